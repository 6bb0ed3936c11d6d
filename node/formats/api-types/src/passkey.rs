//! Passkeys in the HTTP API. What the browser reads and writes has the specification's own names (Web Authentication, Level 3,
//! sections 5.1.8 and 5.1.9), so that a page or an app can pass it on unchanged.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use shop::ids::PasskeyId;
use shop::passkey::{MAX_NAME_CHARS, Passkey};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::Checks;

/// The maximum number of stored transports, and the maximum length of each.
const MAX_TRANSPORTS: usize = 8;
const MAX_TRANSPORT_CHARS: usize = 32;

/// Bytes as base64url without padding (RFC 4648, section 5).
#[derive(Debug, Clone, PartialEq, Eq, ToSchema)]
#[schema(value_type = String, example = "AQIDBA")]
pub struct Base64Url(pub Vec<u8>);

impl Serialize for Base64Url {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&URL_SAFE_NO_PAD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Base64Url {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = URL_SAFE_NO_PAD.decode(text);
        bytes.map(Self).map_err(|_| D::Error::custom("expected base64url without padding"))
    }
}

/// One of the caller's passkeys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PasskeyView {
    pub id: PasskeyId,
    #[schema(value_type = String, example = "Firefox on Linux")]
    pub name: Private<String>,
    /// Whether the passkey is backed up, and therefore available on other devices. If not, it is lost with
    /// its device.
    pub is_backed_up: bool,
    pub created_at: Timestamp,
    /// When the passkey was last used to sign in, accurate to one day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_used_at: Option<Timestamp>,
}

impl PasskeyView {
    pub fn of(id: PasskeyId, passkey: &Passkey) -> Self {
        Self {
            id,
            name: passkey.name.clone(),
            is_backed_up: passkey.is_backed_up,
            created_at: id.created_at(),
            last_used_at: passkey.last_used_at,
        }
    }
}

/// The response to adding a passkey.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PasskeyAddedView {
    pub id: PasskeyId,
}

/// The body of `PATCH /store/v1/me/passkeys/{id}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeyNameInput {
    #[schema(value_type = String, min_length = 1, max_length = 60, example = "My phone")]
    pub name: Private<String>,
}

impl PasskeyNameInput {
    /// Returns the name without spaces around it.
    pub fn checked(&self) -> Result<Private<String>, Rejection> {
        let name = self.name.reveal().trim();
        let mut checks = Checks::new();
        checks.line("/name", name, 1..=MAX_NAME_CHARS);
        checks.finish()?;
        Ok(Private(name.to_owned()))
    }
}

/// The body of `POST /store/v1/me/passkeys`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeyInput {
    /// The passkey's name. Defaults to the name of the browser.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, min_length = 1, max_length = 60)]
    pub name: Option<Private<String>>,
    pub credential: NewCredential,
}

/// The result of `navigator.credentials.create()`: a `RegistrationResponseJSON`. Fields not listed here are
/// ignored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NewCredential {
    pub response: NewCredentialResponse,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NewCredentialResponse {
    #[serde(rename = "clientDataJSON")]
    pub client_data: Base64Url,
    pub attestation_object: Base64Url,
    #[serde(default)]
    pub transports: Vec<String>,
}

impl NewCredentialResponse {
    /// Returns the well-formed transports. Browsers may report transports that are newer than this release.
    pub fn known_transports(&self) -> Vec<String> {
        let has_form = |text: &&String| {
            (1..=MAX_TRANSPORT_CHARS).contains(&text.len())
                && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        };
        self.transports.iter().filter(has_form).take(MAX_TRANSPORTS).cloned().collect()
    }
}

/// The body of `POST /store/v1/session/passkey`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeySignInInput {
    pub credential: SignedCredential,
}

/// The result of `navigator.credentials.get()`: an `AuthenticationResponseJSON`. Fields not listed here are
/// ignored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SignedCredential {
    pub raw_id: Base64Url,
    pub response: SignedCredentialResponse,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SignedCredentialResponse {
    #[serde(rename = "clientDataJSON")]
    pub client_data: Base64Url,
    pub authenticator_data: Base64Url,
    pub signature: Base64Url,
    /// Identifies the user. Passkeys always provide it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_handle: Option<Base64Url>,
}

/// The options for `navigator.credentials.create()`: a `PublicKeyCredentialCreationOptionsJSON`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasskeyCreationOptions {
    pub rp: RelyingPartyView,
    pub user: PasskeyUserView,
    pub challenge: Base64Url,
    pub pub_key_cred_params: Vec<PasskeyAlgorithm>,
    /// The timeout in milliseconds.
    #[schema(example = 300_000)]
    pub timeout: u64,
    pub exclude_credentials: Vec<KnownCredential>,
    pub authenticator_selection: AuthenticatorSelection,
    #[schema(example = "none")]
    pub attestation: String,
}

/// The relying party: the shop, as authenticators identify it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelyingPartyView {
    #[schema(example = "shop.example")]
    pub id: String,
    pub name: String,
}

/// The user account, as authenticators display it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasskeyUserView {
    pub id: Base64Url,
    #[schema(value_type = String, example = "ada@example.com")]
    pub name: Private<String>,
    #[schema(value_type = String)]
    pub display_name: Private<String>,
}

/// An algorithm that the shop accepts, by its IANA COSE identifier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PasskeyAlgorithm {
    #[serde(rename = "type")]
    #[schema(example = "public-key")]
    pub kind: String,
    pub alg: i32,
}

/// A passkey that the user has already registered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KnownCredential {
    #[serde(rename = "type")]
    #[schema(example = "public-key")]
    pub kind: String,
    pub id: Base64Url,
    pub transports: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuthenticatorSelection {
    #[schema(example = "required")]
    pub resident_key: String,
    /// Equivalent to `residentKey`, for browsers that support only WebAuthn Level 1.
    pub require_resident_key: bool,
    #[schema(example = "preferred")]
    pub user_verification: String,
}

/// The options for `navigator.credentials.get()`: a `PublicKeyCredentialRequestOptionsJSON`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasskeyRequestOptions {
    pub challenge: Base64Url,
    /// The timeout in milliseconds.
    #[schema(example = 300_000)]
    pub timeout: u64,
    #[schema(example = "shop.example")]
    pub rp_id: String,
    #[schema(example = "preferred")]
    pub user_verification: String,
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::private::Private;

    use super::{NewCredentialResponse, PasskeyNameInput, PasskeySignInInput};

    #[test]
    fn an_answer_of_a_browser_is_read_with_members_that_are_new() {
        let body = json!({"credential": {"id": "AQ", "rawId": "AQ", "type": "public-key", "newer": 1, "response": {
            "clientDataJSON": "e30", "authenticatorData": "AA", "signature": "_-8", "userHandle": null, "newer": []}}});
        let read: PasskeySignInInput = serde_json::from_value(body.clone()).unwrap();
        assert_eq!(read.credential.response.client_data.0, b"{}");
        assert_eq!(read.credential.response.signature.0, [0xff, 0xef]);
        for wrong in ["/+8=", "_-8=", "!", "\u{e9}"] {
            let mut body = body.clone();
            body["credential"]["response"]["signature"] = json!(wrong);
            assert!(serde_json::from_value::<PasskeySignInInput>(body).is_err(), "{wrong}");
        }
    }

    #[test]
    fn transports_are_kept_if_they_look_like_one() {
        let mut named: Vec<&str> = vec!["internal", "", "USB", "a b", "smart-card"];
        let long = "x".repeat(33);
        named.extend([long.as_str(), "1", "2", "3", "4", "5", "6", "7", "8"]);
        let response = json!({"clientDataJSON": "", "attestationObject": "", "transports": named});
        let response: NewCredentialResponse = serde_json::from_value(response).unwrap();
        assert_eq!(response.known_transports(), ["internal", "smart-card", "1", "2", "3", "4", "5", "6"]);
    }

    #[test]
    fn a_name_is_one_line() {
        let check = |name: &str, expect: Option<&str>| {
            let name = PasskeyNameInput { name: Private(name.into()) }.checked().ok();
            assert_eq!(name.map(Private::into_inner).as_deref(), expect);
        };
        check(" My phone ", Some("My phone"));
        for wrong in ["", " ", "a\nb", &"x".repeat(61)] {
            check(wrong, None);
        }
    }
}
