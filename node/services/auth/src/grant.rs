//! Creates and verifies the codes and refresh tokens of apps. `node/shop/src/oauth/mod.rs` describes what the state holds of them.
//!
//! - An *authorization code* is sealed, and contains all that its grant needs. So issuing one writes nothing.
//! - A *refresh token* is the grant's id, its number, and a tag of both. Every node computes the same token, so none is stored.
//! - A *device code* is the request's id and a tag. The person types another code, of eight letters.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use shop::Timestamp;
use shop::ids::{ClientId, GrantId};
use shop::oauth::Person;
use shop::user::Scopes;
use shopnode_base::clock::{NoRandomness, random};
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

/// The version of a code's form. Nodes of two releases may serve the same cluster.
const VERSION: u8 = 1;
/// The place to which codes are bound (`SealKey::seal`).
const CODE: &str = "grant/code";
/// The longest code that is read.
const MAX_CODE_BYTES: usize = 2_048;
/// The letters of codes that people type: no vowels, so no words (RFC 8628, section 6.1).
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";
const USER_CODE_LETTERS: usize = 8;

/// Creates and verifies codes and refresh tokens.
#[derive(Debug, Clone)]
pub struct GrantKeys {
    seal: Arc<SealKey>,
    refresh: DerivedKey,
    devices: DerivedKey,
    user_codes: DerivedKey,
}

/// The contents of an authorization code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorizationCode {
    /// The id of its grant. It contains the time.
    pub id: GrantId,
    pub person: Person,
    pub client: ClientId,
    pub scopes: Scopes,
    pub signed_in_at: Timestamp,
    /// Whether the person has just agreed to the scopes.
    pub has_agreed: bool,
    /// The hash of the address that got the code.
    pub redirect_uri: [u8; 32],
    /// The PKCE challenge: the hash of the verifier.
    pub challenge: Option<[u8; 32]>,
    pub nonce: Option<String>,
    /// The id of the session in which the person got the code.
    pub session: [u8; 16],
}

impl AuthorizationCode {
    /// Returns a new id for the grant of a code.
    ///
    /// # Errors
    /// When the operating system gives no randomness.
    pub fn fresh_id(now: Timestamp) -> Result<GrantId, NoRandomness> {
        let mut id = GrantId::least_at(now);
        id.0[6..].copy_from_slice(&random::<10>()?);
        Ok(id)
    }

    /// Returns whether the app that shows the code is the one that asked for it (RFC 7636, section 4.6). A verifier without a
    /// challenge shows that somebody has removed the challenge.
    pub fn is_proven_by(&self, verifier: Option<&str>) -> bool {
        let shown = verifier.map(|verifier| <[u8; 32]>::from(Sha256::digest(verifier)));
        self.challenge == shown
    }
}

impl GrantKeys {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: Arc<SealKey>) -> Result<Self, SealError> {
        Ok(Self {
            refresh: seal.derive(Purpose::RefreshToken)?,
            devices: seal.derive(Purpose::DeviceCode)?,
            user_codes: seal.derive(Purpose::UserCode)?,
            seal,
        })
    }

    /// # Errors
    /// When it cannot be sealed.
    pub fn seal_code(&self, code: &AuthorizationCode) -> Result<String, SealError> {
        let mut plain = vec![VERSION];
        plain.extend(storage::encode(code).map_err(|_| SealError::Refused)?);
        Ok(URL_SAFE_NO_PAD.encode(self.seal.for_tokens().seal(CODE, &plain)?))
    }

    /// Returns the contents of a code, or `None` if this shop did not create it.
    pub fn open_code(&self, text: &str) -> Option<AuthorizationCode> {
        let sealed = URL_SAFE_NO_PAD.decode(Some(text).filter(|text| text.len() <= MAX_CODE_BYTES)?).ok()?;
        let plain = self.seal.for_tokens().open(CODE, &sealed).ok()?;
        let (&VERSION, body) = plain.split_first()? else { return None };
        storage::decode(body).ok()
    }

    /// Returns the refresh token of a grant with this number.
    pub fn refresh_token(&self, id: GrantId, number: u32) -> String {
        format!("{id}_{number}_{}", URL_SAFE_NO_PAD.encode(self.refresh.sign(&numbered(id, number))))
    }

    /// Returns the grant and the number of a refresh token, or `None` if this shop did not create it.
    pub fn open_refresh_token(&self, text: &str) -> Option<(GrantId, u32)> {
        let (id, rest) = split_id(text)?;
        let (number, tag) = rest.split_once('_')?;
        let number = number.parse().ok()?;
        let tag = URL_SAFE_NO_PAD.decode(tag).ok()?;
        self.refresh.verify(&numbered(id, number), &tag).then_some((id, number))
    }

    /// Returns the code with which a device asks for its tokens.
    pub fn device_code(&self, id: GrantId) -> String {
        format!("{id}_{}", URL_SAFE_NO_PAD.encode(self.devices.sign(&id.0)))
    }

    /// Returns the request of a device code, or `None` if this shop did not create it.
    pub fn open_device_code(&self, text: &str) -> Option<GrantId> {
        let (id, tag) = split_id(text)?;
        let tag = URL_SAFE_NO_PAD.decode(tag).ok()?;
        self.devices.verify(&id.0, &tag).then_some(id)
    }

    /// Returns the tag that replaces the code of a person in the state.
    pub fn user_code_tag(&self, code: &UserCode) -> [u8; 32] {
        self.user_codes.sign(code.0.as_bytes())
    }
}

fn numbered(id: GrantId, number: u32) -> Vec<u8> {
    [&id.0[..], &number.to_be_bytes()].concat()
}

/// Splits a text into a grant's id and what follows after `_`.
fn split_id(text: &str) -> Option<(GrantId, &str)> {
    let (id, rest) = text.split_at_checked(GrantId::PREFIX.len() + 26)?;
    Some((id.parse().ok()?, rest.strip_prefix('_')?))
}

/// The code that a device shows and a person types.
#[derive(Clone, PartialEq, Eq)]
pub struct UserCode(String);

impl UserCode {
    /// Returns the code for a random secret.
    pub fn of(random: &[u8; 32]) -> Self {
        let letter = |byte: &u8| char::from(LETTERS[usize::from(*byte) % LETTERS.len()]);
        Self(random.iter().take(USER_CODE_LETTERS).map(letter).collect())
    }

    /// Reads a code as people type it: in small letters, with spaces or a hyphen.
    pub fn parse(text: &str) -> Option<Self> {
        let letters =
            text.chars().filter(|c| !c.is_whitespace() && !matches!(c, '-' | '\u{2010}'..='\u{2014}'));
        let letters: String = letters.take(USER_CODE_LETTERS + 1).map(|c| c.to_ascii_uppercase()).collect();
        let is_code =
            letters.len() == USER_CODE_LETTERS && letters.bytes().all(|letter| LETTERS.contains(&letter));
        is_code.then_some(Self(letters))
    }

    /// Returns the code as the device shows it: `BCDF-GHJK`.
    pub fn text(&self) -> String {
        let (first, second) = self.0.split_at(USER_CODE_LETTERS / 2);
        format!("{first}-{second}")
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sha2::{Digest, Sha256};
    use shop::Timestamp;
    use shop::ids::{ClientId, CustomerId, GrantId};
    use shop::oauth::Person;
    use shop::user::{Scope, Scopes};
    use shopnode_base::secrets::SealKey;

    use super::{AuthorizationCode, GrantKeys, UserCode};

    fn keys() -> GrantKeys {
        let directory = tempfile::tempdir().unwrap();
        GrantKeys::new(Arc::new(SealKey::create(directory.path()).unwrap())).unwrap()
    }

    fn code(nonce: Option<String>) -> AuthorizationCode {
        AuthorizationCode {
            id: GrantId([1; 16]),
            person: Person::Customer(CustomerId([2; 16])),
            client: ClientId([3; 16]),
            scopes: Scopes::of(&[Scope::OpenId]),
            signed_in_at: Timestamp::from_millis(4),
            has_agreed: true,
            redirect_uri: [5; 32],
            challenge: Some(Sha256::digest("verifier").into()),
            nonce,
            session: [6; 16],
        }
    }

    #[test]
    fn a_code_is_read_back_in_its_own_shop() {
        let others = keys();
        let keys = keys();
        for nonce in [None, Some("n".repeat(512))] {
            let code = code(nonce);
            let text = keys.seal_code(&code).unwrap();
            assert_eq!((keys.open_code(&text), others.open_code(&text)), (Some(code), None));
            assert_eq!(keys.open_code(&text[..text.len() - 2]), None);
        }
        for wrong in ["", "x", "\u{e9}", &"A".repeat(5_000)] {
            assert_eq!(keys.open_code(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_challenge_needs_its_verifier() {
        let with = code(None);
        let without = AuthorizationCode { challenge: None, ..with.clone() };
        let check =
            |code: &AuthorizationCode, verifier, expect| assert_eq!(code.is_proven_by(verifier), expect);
        check(&with, Some("verifier"), true);
        check(&with, Some("other"), false);
        check(&with, None, false);
        check(&without, None, true);
        check(&without, Some("verifier"), false);
    }

    #[test]
    fn tokens_are_the_same_on_every_node_and_none_can_be_made_up() {
        let others = keys();
        let keys = keys();
        for byte in 0..50 {
            let id = GrantId([byte; 16]);
            let token = keys.refresh_token(id, 300);
            assert_eq!(keys.open_refresh_token(&token), Some((id, 300)));
            assert_eq!(others.open_refresh_token(&token), None);
            assert_eq!(keys.open_refresh_token(&token.replacen("_300_", "_301_", 1)), None);
            let device = keys.device_code(id);
            assert_eq!((keys.open_device_code(&device), others.open_device_code(&device)), (Some(id), None));
            assert_eq!(keys.open_refresh_token(&device), None);
        }
        for wrong in ["", "grt_", "grt_\u{e9}", &keys.refresh_token(GrantId([1; 16]), 1)[1..]] {
            assert!(
                keys.open_refresh_token(wrong).is_none() && keys.open_device_code(wrong).is_none(),
                "{wrong}"
            );
        }
    }

    #[test]
    fn a_person_s_code_is_read_as_it_is_typed() {
        let code = UserCode::of(&[7; 32]);
        let shown = code.text();
        assert_eq!((shown.len(), shown.as_bytes()[4]), (9, b'-'));
        for typed in [shown.clone(), shown.to_lowercase(), shown.replace('-', " "), format!(" {shown}\n")] {
            assert!(UserCode::parse(&typed) == Some(code.clone()), "{typed}");
        }
        for wrong in ["", "BCDF-GHJ", "BCDF-GHJKL", "ACDF-GHJK", "BCDF-GHJ\u{e9}", "12345678"] {
            assert!(UserCode::parse(wrong).is_none(), "{wrong}");
        }
    }
}
