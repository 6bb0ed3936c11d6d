//! Creates and verifies the credentials of staff. `node/shop/src/staff/` has what is stored of them: hashes, tags, sealed bytes.
//!
//! - A *session token* is `sts_`, the 26 characters of the session's id, `_`, and a tag of the id, as for customers.
//! - The *secret of an authenticator app* follows from what it replaces: an invitation, or the earlier secret. So every node shows
//!   the same one until it is set, and none is stored before.
//! - A *recovery code* has 10 characters of Crockford's base32, which is 50 bits.
//! - A *device token* is sealed. It shows that a browser has signed in to an account before.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::ids::{StaffId, StaffSessionId};
use shop::staff::RECOVERY_CODES;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};
use zeroize::Zeroizing;

use super::totp::SECRET_BYTES;

const VERSION: u8 = 1;
/// The places to which sealed bytes are bound (`SealKey::seal`).
const DEVICE: &str = "staff/device";
const TOTP: &str = "staff/totp";
/// The longest device token that is read. The token for the longest email address is shorter.
const MAX_TOKEN_BYTES: usize = 1_024;
/// The length of a session's id: `sts_` and 26 characters.
const SESSION_ID_BYTES: usize = 30;
/// Crockford's base32, in small letters.
const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
const RECOVERY_CHARS: usize = 10;

/// The first byte of each message that the key for secrets signs, so that no tag serves two purposes.
#[derive(Clone, Copy)]
enum Kind {
    Totp = 1,
    RecoveryCode = 2,
    RecoveryTag = 3,
    Account = 4,
}

/// Creates and verifies credentials of staff.
#[derive(Debug, Clone)]
pub struct StaffKeys {
    seal: Arc<SealKey>,
    sessions: DerivedKey,
    secrets: DerivedKey,
}

/// A browser or a program in which a member has signed in before.
#[derive(Clone, PartialEq, Eq)]
pub struct StaffDevice {
    pub id: [u8; 16],
    pub email: String,
}

impl StaffKeys {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: Arc<SealKey>) -> Result<Self, SealError> {
        Ok(Self {
            sessions: seal.derive(Purpose::StaffSession)?,
            secrets: seal.derive(Purpose::StaffSecret)?,
            seal,
        })
    }

    /// Returns the token of a session.
    pub fn session_token(&self, id: StaffSessionId) -> String {
        format!("{id}_{}", URL_SAFE_NO_PAD.encode(self.sessions.sign(&id.0)))
    }

    /// Returns the session of a token, or `None` if this shop did not create the token. The session may have ended.
    pub fn session(&self, token: &str) -> Option<StaffSessionId> {
        // The tag may have underscores itself.
        let (id, tag) = token.split_at_checked(SESSION_ID_BYTES)?;
        let id: StaffSessionId = id.parse().ok()?;
        let tag = URL_SAFE_NO_PAD.decode(tag.strip_prefix('_')?).ok()?;
        self.sessions.verify(&id.0, &tag).then_some(id)
    }

    /// Returns the next secret for a member's authenticator app. `replaced` is what it replaces.
    pub fn next_totp(&self, replaced: &[u8]) -> Zeroizing<[u8; SECRET_BYTES]> {
        let tag = Zeroizing::new(self.tag(Kind::Totp, &[replaced]));
        let mut secret = Zeroizing::new([0; SECRET_BYTES]);
        secret.copy_from_slice(&tag[..SECRET_BYTES]);
        secret
    }

    /// # Errors
    /// When it cannot be sealed.
    pub fn seal_totp(&self, secret: &[u8; SECRET_BYTES]) -> Result<Vec<u8>, SealError> {
        self.seal.seal(TOTP, secret)
    }

    /// # Errors
    /// When this node has another seal key.
    pub fn open_totp(&self, sealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, SealError> {
        self.seal.open(TOTP, sealed)
    }

    /// Returns new recovery codes: the same ones for the same seed.
    pub fn recovery_codes(&self, seed: &[u8; 32]) -> Vec<String> {
        let code = |number: u8| {
            let tag = self.tag(Kind::RecoveryCode, &[seed, &[number]]);
            tag[..RECOVERY_CHARS].iter().map(|byte| char::from(ALPHABET[usize::from(byte & 31)])).collect()
        };
        (0..RECOVERY_CODES as u8).map(code).collect()
    }

    /// Returns the tag that replaces a recovery code in the state.
    pub fn recovery_tag(&self, member: StaffId, code: &str) -> [u8; 32] {
        self.tag(Kind::RecoveryTag, &[&member.0, code.as_bytes()])
    }

    /// Returns the number under which failed sign-ins for an email address are counted.
    pub fn account(&self, email: &str) -> [u8; 16] {
        let mut account = [0; 16];
        account.copy_from_slice(&self.tag(Kind::Account, &[email.as_bytes()])[..16]);
        account
    }

    /// # Errors
    /// When it cannot be sealed.
    pub fn device_token(&self, device: &StaffDevice) -> Result<String, SealError> {
        let plain = [&[VERSION][..], &device.id, device.email.as_bytes()].concat();
        Ok(URL_SAFE_NO_PAD.encode(self.seal.for_tokens().seal(DEVICE, &plain)?))
    }

    /// Returns the device of a token, or `None` if this shop did not create the token.
    pub fn device(&self, token: &str) -> Option<StaffDevice> {
        let token = Some(token).filter(|token| token.len() <= MAX_TOKEN_BYTES)?;
        let plain = self.seal.for_tokens().open(DEVICE, &URL_SAFE_NO_PAD.decode(token).ok()?).ok()?;
        let ([VERSION], rest) = plain.split_first_chunk::<1>()? else { return None };
        let (id, email) = rest.split_first_chunk::<16>()?;
        Some(StaffDevice { id: *id, email: String::from_utf8(email.to_vec()).ok()? })
    }

    fn tag(&self, kind: Kind, parts: &[&[u8]]) -> [u8; 32] {
        self.secrets.sign(&[&[kind as u8][..], &parts.concat()].concat())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use shop::ids::{SessionId, StaffId, StaffSessionId};
    use shopnode_base::secrets::SealKey;

    use super::{StaffDevice, StaffKeys};
    use crate::SignInKeys;

    fn keys() -> (StaffKeys, Arc<SealKey>) {
        let directory = tempfile::tempdir().unwrap();
        let seal = Arc::new(SealKey::create(directory.path()).unwrap());
        (StaffKeys::new(seal.clone()).unwrap(), seal)
    }

    #[test]
    fn a_session_s_token_is_good_in_one_shop_and_none_can_be_made_up() {
        let (others, _) = keys();
        let (keys, seal) = keys();
        for number in 0..50 {
            let id = StaffSessionId([number; 16]);
            let token = keys.session_token(id);
            assert_eq!((token.len(), keys.session(&token), others.session(&token)), (74, Some(id), None));
        }
        let of_customer = SignInKeys::new(seal).unwrap().session_token(SessionId([1; 16]));
        let token = keys.session_token(StaffSessionId([1; 16]));
        let renamed = of_customer.replacen("ses_", "sts_", 1);
        for wrong in ["", "sts_", &token[..30], &token[..73], &token[1..], &renamed, &of_customer, "\u{e9}"] {
            assert_eq!(keys.session(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn secrets_follow_from_what_they_replace() {
        let (others, _) = keys();
        let (keys, _) = keys();
        assert_eq!(keys.next_totp(b"a"), keys.next_totp(b"a"));
        assert_ne!(keys.next_totp(b"a"), keys.next_totp(b"b"));
        assert_ne!(keys.next_totp(b"a"), others.next_totp(b"a"));
        let sealed = keys.seal_totp(&keys.next_totp(b"a")).unwrap();
        assert_eq!(keys.open_totp(&sealed).unwrap().as_slice(), keys.next_totp(b"a").as_slice());

        let codes = keys.recovery_codes(&[1; 32]);
        assert_eq!(codes, keys.recovery_codes(&[1; 32]));
        assert!(codes.iter().all(|code| code.len() == 10 && code.is_ascii()), "{codes:?}");
        assert_eq!(codes.iter().collect::<BTreeSet<_>>().len(), 10);
        let tag = |member| keys.recovery_tag(StaffId([member; 16]), &codes[0]);
        assert!(tag(1) == tag(1) && tag(1) != tag(2));
    }

    #[test]
    fn a_device_s_token_is_read_back_and_every_other_text_is_none() {
        let (keys, _) = keys();
        let device = StaffDevice { id: [7; 16], email: "ada@example.com".into() };
        let token = keys.device_token(&device).unwrap();
        assert!(keys.device(&token) == Some(device));
        assert!(
            !String::from_utf8_lossy(&URL_SAFE_NO_PAD.decode(&token).unwrap()).contains("ada@example.com")
        );
        for wrong in ["", "x", &token[1..], &"A".repeat(5_000), "\u{e9}"] {
            assert!(keys.device(wrong).is_none(), "{wrong}");
        }
    }
}
