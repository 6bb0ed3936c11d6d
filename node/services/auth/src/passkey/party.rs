//! Verifies the responses of browsers, step by step as sections 7.1 and 7.2 say.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use reqwest::Url;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use shopnode_base::config::Http;

use super::authenticator_data::AuthenticatorData;
use super::{Refusal, cbor, public_key};

/// The shop as browsers and authenticators know it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RelyingParty {
    /// A domain. Each passkey is bound to it permanently.
    pub id: String,
    /// The origin of the shop's pages.
    pub origin: String,
}

/// What a browser does with a passkey.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ceremony {
    Registration,
    SignIn,
}

/// A passkey that has just been made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewPasskey {
    pub credential: Vec<u8>,
    pub public_key: Vec<u8>,
    pub counter: u32,
    pub is_backed_up: bool,
}

/// What an authenticator has signed besides the challenge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Signed {
    pub counter: u32,
    pub is_backed_up: bool,
}

/// The data that the browser collected (section 5.8.1). Later levels of the specification may add members.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ClientData {
    #[serde(rename = "type")]
    kind: String,
    challenge: String,
    origin: String,
    #[serde(default)]
    cross_origin: Option<bool>,
    #[serde(default)]
    top_origin: Option<String>,
}

impl RelyingParty {
    /// Returns the relying party of this node: the host of `http.public_url`. A node without that setting that listens on this
    /// machine alone is `localhost`, for trials. An IP address cannot have passkeys.
    pub fn of(http: &Http) -> Option<Self> {
        let url = match &http.public_url {
            Some(url) => url.clone(),
            None if http.listen.ip().is_loopback() => {
                let scheme = if http.is_tls() { "https" } else { "http" };
                Url::parse(&format!("{scheme}://localhost:{}", http.listen.port())).ok()?
            }
            None => return None,
        };
        Some(Self { id: url.domain()?.to_owned(), origin: url.origin().ascii_serialization() })
    }

    /// As [`RelyingParty::of`], for staff. A console on a subdomain keeps the shop's id, and so the passkeys from before it moved.
    /// A script of the storefront can ask for those too, but its signature names the wrong origin (section 13.4.8).
    pub fn of_staff(http: &Http) -> Option<Self> {
        let Some(console) = &http.console_url else { return Self::of(http) };
        let name = console.domain()?;
        let parent = Self::of(http)
            .map(|shop| shop.id)
            .filter(|id| id.contains('.') && name.ends_with(&format!(".{id}")));
        Some(Self {
            id: parent.unwrap_or_else(|| name.to_owned()),
            origin: console.origin().ascii_serialization(),
        })
    }

    /// Checks the data that the browser collected, and returns the challenge in them. The caller checks the challenge.
    ///
    /// # Errors
    /// When the data are for another ceremony, or of another page.
    pub fn challenge(&self, ceremony: Ceremony, client_data: &[u8]) -> Result<Vec<u8>, Refusal> {
        let text = client_data.strip_prefix(b"\xef\xbb\xbf").unwrap_or(client_data);
        let found: ClientData = serde_json::from_slice(text).map_err(|_| Refusal::ClientData)?;
        let expected = match ceremony {
            Ceremony::Registration => "webauthn.create",
            Ceremony::SignIn => "webauthn.get",
        };
        if found.kind != expected {
            return Err(Refusal::Ceremony);
        }
        let challenge = URL_SAFE_NO_PAD.decode(&found.challenge).map_err(|_| Refusal::Challenge)?;
        if found.origin != self.origin {
            return Err(Refusal::Origin);
        }
        if found.cross_origin == Some(true) || found.top_origin.is_some() {
            return Err(Refusal::Framed);
        }
        Ok(challenge)
    }

    /// Checks a new passkey. The caller has checked the challenge.
    ///
    /// # Errors
    /// When a step of section 7.1 fails.
    pub fn new_passkey(&self, attestation: &[u8], must_be_verified: bool) -> Result<NewPasskey, Refusal> {
        let object = cbor::only(attestation).ok_or(Refusal::Malformed)?;
        let data = cbor::member(&object, "authData").and_then(|data| data.as_bytes());
        let data = AuthenticatorData::read(data.ok_or(Refusal::Malformed)?)?;
        self.check(&data, must_be_verified)?;
        let credential = data.credential.as_ref().ok_or(Refusal::NoCredential)?;
        public_key::read(credential.public_key)?;
        Ok(NewPasskey {
            credential: credential.id.to_vec(),
            public_key: credential.public_key.to_vec(),
            counter: data.counter,
            is_backed_up: data.is_backed_up(),
        })
    }

    /// Checks the signature of a sign-in. The caller has checked the challenge.
    ///
    /// # Errors
    /// When a step of section 7.2 fails.
    pub fn signed(
        &self,
        known_key: &[u8],
        client_data: &[u8],
        authenticator_data: &[u8],
        signature: &[u8],
        must_be_verified: bool,
    ) -> Result<Signed, Refusal> {
        let data = AuthenticatorData::read(authenticator_data)?;
        self.check(&data, must_be_verified)?;
        let message = [authenticator_data, &Sha256::digest(client_data)].concat();
        let key = public_key::read(known_key)?;
        key.verify_sig(&message, signature).map_err(|_| Refusal::Signature)?;
        Ok(Signed { counter: data.counter, is_backed_up: data.is_backed_up() })
    }

    /// The checks of the authenticator data that both ceremonies have.
    fn check(&self, data: &AuthenticatorData<'_>, must_be_verified: bool) -> Result<(), Refusal> {
        if data.party_hash[..] != Sha256::digest(&self.id)[..] {
            return Err(Refusal::OtherParty);
        }
        if !data.is_present() {
            return Err(Refusal::NotPresent);
        }
        if must_be_verified && !data.is_verified() {
            return Err(Refusal::NotVerified);
        }
        if !data.are_flags_possible() {
            return Err(Refusal::Flags);
        }
        Ok(())
    }
}
