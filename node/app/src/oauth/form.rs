//! Reads the form that an app sends.

use std::collections::BTreeMap;

use shopnode_gateway::form_pairs;

use super::error::TokenError;

/// The parameters that the endpoints know. The server must ignore others (RFC 6749, section 3.2).
const KNOWN: [&str; 10] = [
    "grant_type",
    "client_id",
    "client_secret",
    "scope",
    "code",
    "redirect_uri",
    "code_verifier",
    "refresh_token",
    "device_code",
    "token",
];

/// The known parameters of the form.
#[derive(Debug, Default)]
pub(crate) struct Form(BTreeMap<&'static str, String>);

impl Form {
    pub fn read(body: &[u8]) -> Result<Self, TokenError> {
        let text = std::str::from_utf8(body)
            .map_err(|_| TokenError::new("invalid_request", "the body is not UTF-8"))?;
        let mut form = BTreeMap::new();
        // A parameter without a value counts as omitted (section 3.2): many clients send an empty secret beside HTTP
        // Basic.
        for (name, value) in form_pairs(text).into_iter().filter(|(_, value)| !value.is_empty()) {
            let Some(name) = KNOWN.into_iter().find(|known| *known == name) else { continue };
            if form.insert(name, value).is_some() {
                return Err(TokenError::new("invalid_request", "a parameter is included more than once"));
            }
        }
        Ok(Self(form))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Returns a parameter that the request needs.
    pub fn need(&self, name: &str) -> Result<&str, TokenError> {
        self.get(name).ok_or(TokenError::new("invalid_request", "a required parameter is missing"))
    }
}
