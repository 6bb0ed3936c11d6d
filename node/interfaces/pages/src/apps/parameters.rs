//! The parameters of an app's authorization or logout request.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use shop::Code;
use shopnode_gateway::{Problem, form_pairs};

/// Parameters in their order. Pages send them back as hidden fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Parameters(Vec<(String, String)>);

impl Parameters {
    /// Reads a query or a form. Those without a value count as omitted (RFC 6749, section 3.1).
    ///
    /// # Errors
    /// `invalid_parameter` if one comes twice: the app and the shop might each read another one.
    pub fn read(text: &str) -> Result<Self, Problem> {
        let pairs: Vec<_> = form_pairs(text).into_iter().filter(|(_, value)| !value.is_empty()).collect();
        for (place, (name, _)) in pairs.iter().enumerate() {
            // An app may name several resources (RFC 8707). The shop does not read them.
            if name != "resource" && pairs[..place].iter().any(|(before, _)| before == name) {
                let name: String = name.chars().take(64).collect();
                return Err(Problem::new(Code::InvalidParameter, format!("duplicate parameter {name}")));
            }
        }
        Ok(Self(pairs))
    }

    /// Reads a form.
    ///
    /// # Errors
    /// As [`Parameters::read`], and if it is not UTF-8.
    pub fn of_form(body: &[u8]) -> Result<Self, Problem> {
        let text = std::str::from_utf8(body);
        Self::read(text.map_err(|_| Problem::new(Code::MalformedBody, "the form is not UTF-8"))?)
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    pub fn without(mut self, names: &[&str]) -> Self {
        self.0.retain(|(name, _)| !names.contains(&name.as_str()));
        self
    }

    pub fn with(mut self, name: &str, value: String) -> Self {
        self.0.push((name.to_owned(), value));
        self
    }

    /// Returns the parameters as a query.
    pub fn query(&self) -> String {
        let pair = |(name, value): &(String, String)| format!("{}={}", encoded(name), encoded(value));
        self.0.iter().map(pair).collect::<Vec<_>>().join("&")
    }
}

/// Encodes a text as a part of a query.
pub fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

/// Adds parameters to an address.
pub fn extended(uri: &str, parameters: &[(&str, Option<&str>)]) -> String {
    let mut uri = uri.to_owned();
    for (name, value) in parameters.iter().filter_map(|(name, value)| Some((name, (*value)?))) {
        uri.push(if uri.contains('?') { '&' } else { '?' });
        uri.push_str(&format!("{name}={}", encoded(value)));
    }
    uri
}

#[cfg(test)]
mod tests {
    use super::{Parameters, extended};

    #[test]
    fn parameters_are_read_once_and_written_again() {
        let read = Parameters::read("client_id=a&state=x%26y+z&scope=&nonce=1").unwrap();
        assert_eq!((read.get("state"), read.get("scope")), (Some("x&y z"), None));
        let again = Parameters::read(&read.query()).unwrap();
        assert_eq!(again, read);
        assert_eq!(read.without(&["state", "client_id"]).with("a", "/".into()).query(), "nonce=1&a=%2F");
        assert!(Parameters::read("client_id=a&client_id=a").is_err());
        assert!(Parameters::read("resource=a&resource=b").is_ok());
    }

    #[test]
    fn an_address_keeps_its_own_query() {
        let check =
            |uri, expect| assert_eq!(extended(uri, &[("code", Some("a b")), ("state", None)]), expect);
        check("https://app.example/cb", "https://app.example/cb?code=a%20b");
        check("https://app.example/cb?x=1", "https://app.example/cb?x=1&code=a%20b");
        check("com.example.app:/cb", "com.example.app:/cb?code=a%20b");
    }
}
