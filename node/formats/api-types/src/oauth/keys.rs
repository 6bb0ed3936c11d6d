//! The keys that sign tokens, as staff manage them and as the shop publishes them.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use shop::Timestamp;
use utoipa::ToSchema;

/// The algorithm of a key: `EdDSA` signs access tokens, and `RS256` signs ID tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum SigningAlgorithm {
    #[serde(rename = "EdDSA")]
    EdDsa,
    #[serde(rename = "RS256")]
    Rs256,
}

/// A key that signs tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SigningKeyView {
    /// The key id used in tokens (`kid`).
    pub id: String,
    pub algorithm: SigningAlgorithm,
    /// Whether the key signs new tokens.
    pub signs: bool,
    pub created_at: Timestamp,
    /// When the key was retired. A retired key only verifies tokens that it has already signed.
    pub retired_at: Option<Timestamp>,
}

/// The body of `POST /admin/v1/signing-keys`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SigningKeyInput {
    pub algorithm: SigningAlgorithm,
}

/// A JSON Web Key Set.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct JwksView {
    pub keys: Vec<Jwk>,
}

/// A public key (RFC 8037, section 2).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Jwk {
    /// `OKP` for keys that sign access tokens, `RSA` for those that sign ID tokens.
    #[schema(example = "OKP")]
    pub kty: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "Ed25519")]
    pub crv: Option<String>,
    #[schema(example = "EdDSA")]
    pub alg: String,
    #[serde(rename = "use")]
    #[schema(example = "sig")]
    pub usage: String,
    pub kid: String,
    /// The public key of `OKP`, base64url.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub x: Option<String>,
    /// The modulus of `RSA`, base64url.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub n: Option<String>,
    /// The exponent of `RSA`, base64url.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub e: Option<String>,
}

impl Jwk {
    /// Returns an Ed25519 key, of which `id` is the thumbprint.
    pub fn of(id: &str, public: &[u8; 32]) -> Self {
        Self {
            kty: "OKP".into(),
            crv: Some("Ed25519".into()),
            alg: "EdDSA".into(),
            usage: "sig".into(),
            kid: id.into(),
            x: Some(URL_SAFE_NO_PAD.encode(public)),
            n: None,
            e: None,
        }
    }

    /// Returns an RSA key, of which `id` is the thumbprint.
    pub fn of_rsa(id: &str, modulus: &[u8], exponent: &[u8]) -> Self {
        Self {
            kty: "RSA".into(),
            crv: None,
            alg: "RS256".into(),
            usage: "sig".into(),
            kid: id.into(),
            x: None,
            n: Some(URL_SAFE_NO_PAD.encode(modulus)),
            e: Some(URL_SAFE_NO_PAD.encode(exponent)),
        }
    }
}
