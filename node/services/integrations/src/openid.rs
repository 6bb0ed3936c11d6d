//! Signs users in at an external identity provider: authorization code with PKCE (OpenID Connect Core 1.0, section 3.1; RFC 7636).
//!
//! It keeps nothing between requests. Each sign-in reads the provider's metadata and keys anew, so the provider may change them at
//! any time. Every request is bounded in time and size, and none is repeated: a code is good once.

use std::fmt;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{RequestBuilder, Url, redirect, retry};
use secrecy::{ExposeSecret, SecretString};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use sha2::{Digest, Sha256};
use shopnode_base::http_client;

use super::stripe::is_loopback;

/// The largest response that is read. Metadata and keys have a few thousand bytes.
const MAX_ANSWER_BYTES: usize = 256 * 1_024;
/// The longest time for one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// How far the provider's clock may be ahead.
const LEEWAY_S: u64 = 60;
/// What a form encodes (WHATWG URL, section 5.2).
const FORM: &AsciiSet = &NON_ALPHANUMERIC.remove(b'*').remove(b'-').remove(b'.').remove(b'_');
/// The algorithms that sign ID tokens. Each of them needs the provider's private key.
const ALGORITHMS: [Algorithm; 4] = [Algorithm::RS256, Algorithm::PS256, Algorithm::ES256, Algorithm::EdDSA];

/// An account of the shop at a provider.
#[derive(Debug, Clone)]
pub struct OpenIdConfig {
    /// The provider's issuer, exactly as its metadata have it.
    pub issuer: Url,
    /// What buttons call the provider.
    pub name: String,
    pub client_id: String,
    pub client_secret: SecretString,
    /// The page of the shop to which the provider sends people back.
    pub redirect_uri: String,
    /// How long ago the person may have signed in there, if that matters.
    pub max_age_s: Option<u64>,
}

/// An outside provider.
pub struct OpenId {
    http: reqwest::Client,
    config: OpenIdConfig,
}

impl fmt::Debug for OpenId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OpenId").field("issuer", &self.config.issuer.as_str()).finish_non_exhaustive()
    }
}

/// The random values of one sign-in. The browser keeps them, sealed.
#[derive(Clone, PartialEq, Eq)]
pub struct Attempt {
    pub state: [u8; 16],
    pub nonce: [u8; 16],
    pub verifier: [u8; 32],
}

/// A person, as the provider knows them.
#[derive(Clone, PartialEq, Eq)]
pub struct ExternalIdentity {
    /// The SHA-256 of issuer and subject. No email address is part of it, because addresses change their owners.
    pub account: [u8; 32],
    /// An email address to begin with. It proves nothing.
    pub email: Option<String>,
}

/// Why a person could not be signed in. The texts have nothing personal.
#[derive(Debug, thiserror::Error)]
pub enum OpenIdError {
    #[error("the identity provider did not respond: {0}")]
    Silent(reqwest::Error),
    #[error("the identity provider returned {status} at {place}")]
    Refused { place: &'static str, status: u16 },
    #[error("the response from the identity provider's {0} cannot be parsed")]
    Unreadable(&'static str),
    #[error("the identity provider's metadata specifies the issuer {0}: configure exactly this issuer")]
    OtherIssuer(String),
    #[error("the URL of the identity provider's {0} is not https")]
    Insecure(&'static str),
    #[error("the ID token is invalid: {0}")]
    Token(&'static str),
}

/// The provider's metadata (OpenID Connect Discovery 1.0, section 3).
#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    #[serde(deserialize_with = "url")]
    authorization_endpoint: Url,
    #[serde(deserialize_with = "url")]
    token_endpoint: Url,
    #[serde(deserialize_with = "url")]
    jwks_uri: Url,
}

fn url<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Url, D::Error> {
    Url::parse(&String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Audience {
    One(String),
    Several(Vec<String>),
}

/// The claims of an ID token that the shop reads.
#[derive(Deserialize)]
struct Claims {
    iss: String,
    sub: String,
    aud: Audience,
    exp: u64,
    iat: u64,
    #[serde(default)]
    azp: Option<String>,
    #[serde(default)]
    nonce: Option<String>,
    #[serde(default)]
    auth_time: Option<u64>,
    #[serde(default)]
    email: Option<String>,
}

impl OpenId {
    /// Creates the client. It sends nothing yet.
    ///
    /// # Errors
    /// When the HTTP client cannot be made.
    pub fn new(config: OpenIdConfig) -> Result<Self, reqwest::Error> {
        let mut builder = http_client::builder(config.issuer.as_str())
            .timeout(REQUEST_TIMEOUT)
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .user_agent(concat!("shopnode/", env!("CARGO_PKG_VERSION")));
        if is_loopback(&config.issuer) {
            builder = builder.no_proxy();
        }
        Ok(Self { http: builder.build()?, config })
    }

    /// Returns the provider's issuer.
    pub fn issuer(&self) -> &str {
        // `Url` writes a slash after a host alone, and issuers mostly have none.
        self.config.issuer.as_str().trim_end_matches('/')
    }

    /// Returns what buttons call the provider.
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// Returns the address at which the person signs in.
    ///
    /// # Errors
    /// When the provider's metadata cannot be read.
    pub async fn authorization_url(&self, attempt: &Attempt) -> Result<Url, OpenIdError> {
        let mut url = self.metadata().await?.authorization_endpoint;
        let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let verifier = text(&attempt.verifier);
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.config.client_id)
            .append_pair("redirect_uri", &self.config.redirect_uri)
            .append_pair("scope", "openid email")
            .append_pair("state", &text(&attempt.state))
            .append_pair("nonce", &text(&attempt.nonce))
            .append_pair("code_challenge", &text(&Sha256::digest(verifier)))
            .append_pair("code_challenge_method", "S256");
        if let Some(max_age_s) = self.config.max_age_s {
            url.query_pairs_mut().append_pair("max_age", &max_age_s.to_string());
        }
        Ok(url)
    }

    /// Exchanges the code for the person. `issuer` is the parameter `iss` of the provider's response, if it has one (RFC 9207).
    ///
    /// # Errors
    /// When the provider refuses the code, or its token is not valid.
    pub async fn person(
        &self,
        attempt: &Attempt,
        code: &str,
        issuer: Option<&str>,
        now_s: u64,
    ) -> Result<ExternalIdentity, OpenIdError> {
        let metadata = self.metadata().await?;
        if issuer.is_some_and(|issuer| issuer != metadata.issuer) {
            return Err(OpenIdError::Token("the response is from a different identity provider"));
        }
        let verifier = URL_SAFE_NO_PAD.encode(attempt.verifier);
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", self.config.redirect_uri.as_str()),
            ("code_verifier", verifier.as_str()),
        ];
        // Both are encoded as in a form first (RFC 6749, section 2.3.1).
        let encoded = |text: &str| utf8_percent_encode(text, FORM).to_string();
        let secret = encoded(self.config.client_secret.expose_secret());
        let request = self.http.post(metadata.token_endpoint).form(&form);
        let request = request.basic_auth(encoded(&self.config.client_id), Some(secret));
        let tokens: Tokens = read("token endpoint", request).await?;
        let keys: JwkSet = read("keys", self.http.get(metadata.jwks_uri)).await?;
        let claims = signed(&tokens.id_token, &keys)?;
        self.check(&claims, attempt, now_s)?;
        let account = Sha256::digest([claims.iss.as_bytes(), &[0], claims.sub.as_bytes()].concat());
        Ok(ExternalIdentity { account: account.into(), email: claims.email })
    }

    async fn metadata(&self) -> Result<Metadata, OpenIdError> {
        let issuer = self.issuer();
        let request = self.http.get(format!("{issuer}/.well-known/openid-configuration"));
        let metadata: Metadata = read("metadata", request).await?;
        if metadata.issuer.trim_end_matches('/') != issuer {
            return Err(OpenIdError::OtherIssuer(metadata.issuer));
        }
        let endpoints = [
            ("authorization endpoint", &metadata.authorization_endpoint),
            ("token endpoint", &metadata.token_endpoint),
            ("keys", &metadata.jwks_uri),
        ];
        // A provider on this machine is for trials. It leads nowhere else.
        let may_be_plain = is_loopback(&self.config.issuer);
        let is_safe = |url: &Url| url.scheme() == "https" || (may_be_plain && is_loopback(url));
        let insecure = endpoints.into_iter().find(|(_, url)| !is_safe(url)).map(|(place, _)| place);
        insecure.map_or(Ok(()), |place| Err(OpenIdError::Insecure(place)))?;
        Ok(metadata)
    }

    /// The checks of section 3.1.3.7 of OpenID Connect Core.
    fn check(&self, claims: &Claims, attempt: &Attempt, now_s: u64) -> Result<(), OpenIdError> {
        let us = &self.config.client_id;
        let is_for_us = match &claims.aud {
            Audience::One(one) => one == us,
            Audience::Several(several) => {
                several.contains(us) && (several.len() == 1 || claims.azp.is_some())
            }
        };
        let nonce = URL_SAFE_NO_PAD.encode(attempt.nonce);
        let wrong = if claims.iss.trim_end_matches('/') != self.issuer() {
            "the issuer does not match"
        } else if !is_for_us || claims.azp.as_ref().is_some_and(|party| party != us) {
            "it was issued to a different client"
        } else if claims.nonce.as_ref() != Some(&nonce) {
            "it belongs to a different sign-in attempt"
        } else if claims.exp <= now_s || claims.iat > now_s + LEEWAY_S {
            "it has expired, or the clocks are out of sync"
        } else if claims.sub.is_empty() || claims.sub.len() > 255 {
            "the subject is empty or too long"
        } else if self.is_too_old(claims.auth_time, now_s) {
            "the user signed in too long ago"
        } else {
            return Ok(());
        };
        Err(OpenIdError::Token(wrong))
    }

    /// Returns whether the provider says that the person's sign-in there is older than the shop has asked for. Not every provider
    /// knows `max_age`, and such a one says nothing.
    fn is_too_old(&self, auth_time: Option<u64>, now_s: u64) -> bool {
        let oldest = self.config.max_age_s.map(|max_age_s| now_s.saturating_sub(max_age_s + LEEWAY_S));
        oldest.zip(auth_time).is_some_and(|(oldest, auth_time)| auth_time < oldest)
    }
}

/// Returns the claims of a token that one of the keys has signed.
fn signed(token: &str, keys: &JwkSet) -> Result<Claims, OpenIdError> {
    let header = decode_header(token).map_err(|_| OpenIdError::Token("it has no header"))?;
    if !ALGORITHMS.contains(&header.alg) {
        return Err(OpenIdError::Token("its algorithm is not accepted"));
    }
    let mut validation = Validation::new(header.alg);
    // The caller checks the claims with the node's own clock.
    validation.set_required_spec_claims(&["exp", "iss", "aud", "sub"]);
    validation.validate_aud = false;
    validation.validate_exp = false;
    let is_named = |key: &&jsonwebtoken::jwk::Jwk| header.kid.is_none() || key.common.key_id == header.kid;
    // A provider may have several keys without a name.
    let mut claims = keys.keys.iter().filter(is_named).filter_map(|key| {
        let key = DecodingKey::from_jwk(key).ok()?;
        decode::<Claims>(token, &key, &validation).ok()
    });
    claims
        .next()
        .map(|token| token.claims)
        .ok_or(OpenIdError::Token("it is not signed by any of the provider's keys"))
}

/// Sends a request, and reads the JSON of its response.
async fn read<T: DeserializeOwned>(place: &'static str, request: RequestBuilder) -> Result<T, OpenIdError> {
    let silent = |error: reqwest::Error| OpenIdError::Silent(error.without_url());
    let mut response = request.send().await.map_err(silent)?;
    let status = response.status();
    if !status.is_success() {
        return Err(OpenIdError::Refused { place, status: status.as_u16() });
    }
    let mut body = Vec::new();
    while let Some(piece) = response.chunk().await.map_err(silent)? {
        if body.len() + piece.len() > MAX_ANSWER_BYTES {
            return Err(OpenIdError::Unreadable(place));
        }
        body.extend_from_slice(&piece);
    }
    serde_json::from_slice(&body).map_err(|_| OpenIdError::Unreadable(place))
}
