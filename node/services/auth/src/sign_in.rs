//! Creates and verifies customers' credentials: sign-in codes, device tokens and session tokens. The state holds a code only as
//! a tag or sealed, and no token. `node/shop/src/user/sign_in.rs` describes how a customer signs in, and
//! `commands/sign_in.rs` beside it compares a code.
//!
//! - A *device token* is sealed. It contains the id of the browser or app that requested a code, and the email address.
//! - A *session token* is `ses_`, the 26 characters of the session's id, `_`, and a tag of the id. Every node computes the same
//!   token, so none is stored. A node rejects an invented token without reading the state.
//!
//! A sealed token begins with a version byte. Browsers keep it for a year, so a new form gets a new version.

use std::net::IpAddr;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::ids::SessionId;
use shop::user::NETWORK_BYTES;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

const VERSION: u8 = 1;
/// The place to which device tokens are bound (`SealKey::seal`).
const DEVICE: &str = "sign-in/device";
/// The longest device token that is read. The token for the longest email address is shorter.
const MAX_TOKEN_BYTES: usize = 1_024;
/// The length of a session's id: `ses_` and 26 characters.
const SESSION_ID_BYTES: usize = 30;
/// The number of digits in a code.
pub const CODE_DIGITS: usize = 8;

/// Creates and verifies codes, device tokens and session tokens.
#[derive(Debug, Clone)]
pub struct SignInKeys {
    seal: Arc<SealKey>,
    addresses: DerivedKey,
    codes: DerivedKey,
    sessions: DerivedKey,
}

/// A browser or an app that has requested a code.
#[derive(Clone, PartialEq, Eq)]
pub struct Device {
    pub id: [u8; 16],
    /// The email address of its newest request.
    pub email: String,
    /// Whether the device has signed in to this address.
    pub is_known: bool,
}

impl SignInKeys {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: Arc<SealKey>) -> Result<Self, SealError> {
        Ok(Self {
            addresses: seal.derive(Purpose::SignInAddress)?,
            codes: seal.derive(Purpose::SignInCode)?,
            sessions: seal.derive(Purpose::Session)?,
            seal,
        })
    }

    /// Returns the tag that replaces an email address in the state.
    pub fn address_tag(&self, email: &str) -> [u8; 32] {
        self.addresses.sign(email.as_bytes())
    }

    /// Returns the tag of the network that an address is in: of IPv6 its /64, which one household has.
    pub fn network_tag(&self, address: IpAddr) -> [u8; NETWORK_BYTES] {
        let network = match address {
            IpAddr::V4(address) => u64::from(address.to_bits()),
            IpAddr::V6(address) => (address.to_bits() >> 64) as u64,
        };
        // No email address begins with this byte.
        let tag = self.addresses.sign(&[&[0][..], &network.to_be_bytes()].concat());
        let mut first = [0; NETWORK_BYTES];
        first.copy_from_slice(&tag[..NETWORK_BYTES]);
        first
    }

    /// Returns the tag that replaces a code in the state. The same code has another tag for another device or email address.
    pub fn code_tag(&self, device: &Device, code: &str) -> [u8; 32] {
        let message = [&device.id[..], &self.address_tag(&device.email), code.as_bytes()].concat();
        self.codes.sign(&message)
    }

    /// # Errors
    /// When it cannot be sealed.
    pub fn device_token(&self, device: &Device) -> Result<String, SealError> {
        let plain = [&[VERSION, u8::from(device.is_known)][..], &device.id, device.email.as_bytes()].concat();
        Ok(URL_SAFE_NO_PAD.encode(self.seal.for_tokens().seal(DEVICE, &plain)?))
    }

    /// Returns the device of a token, or `None` if this shop did not create the token.
    pub fn device(&self, token: &str) -> Option<Device> {
        let sealed =
            URL_SAFE_NO_PAD.decode(Some(token).filter(|token| token.len() <= MAX_TOKEN_BYTES)?).ok()?;
        let plain = self.seal.for_tokens().open(DEVICE, &sealed).ok()?;
        let ([VERSION, is_known], rest) = plain.split_first_chunk::<2>()? else { return None };
        let (id, email) = rest.split_first_chunk::<16>()?;
        Some(Device { id: *id, email: String::from_utf8(email.to_vec()).ok()?, is_known: *is_known == 1 })
    }

    /// Returns the token of a session.
    pub fn session_token(&self, id: SessionId) -> String {
        format!("{id}_{}", URL_SAFE_NO_PAD.encode(self.sessions.sign(&id.0)))
    }

    /// Returns the session of a token, or `None` if this shop did not create the token. The session may have ended: only the state
    /// shows that.
    pub fn session(&self, token: &str) -> Option<SessionId> {
        // The tag may have underscores itself.
        let (id, tag) = token.split_at_checked(SESSION_ID_BYTES)?;
        let tag = tag.strip_prefix('_')?;
        let id: SessionId = id.parse().ok()?;
        let tag = URL_SAFE_NO_PAD.decode(tag).ok()?;
        self.sessions.verify(&id.0, &tag).then_some(id)
    }
}

/// Returns the code for a random number.
pub fn code_of(random: [u8; 8]) -> String {
    format!("{:0CODE_DIGITS$}", u64::from_be_bytes(random) % 10_u64.pow(CODE_DIGITS as u32))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use shop::ids::SessionId;
    use shopnode_base::secrets::SealKey;

    use super::{DEVICE, Device, SignInKeys, code_of};

    fn keys() -> (SignInKeys, Arc<SealKey>) {
        let directory = tempfile::tempdir().unwrap();
        let seal = Arc::new(SealKey::create(directory.path()).unwrap());
        (SignInKeys::new(seal.clone()).unwrap(), seal)
    }

    fn device() -> Device {
        Device { id: [7; 16], email: "ada@example.com".into(), is_known: true }
    }

    #[test]
    fn a_session_s_token_is_good_in_one_shop_and_none_can_be_made_up() {
        let (others, _) = keys();
        let (keys, _) = keys();
        for number in 0..50 {
            // Some of the tags have an underscore.
            let id = SessionId([number; 16]);
            let token = keys.session_token(id);
            assert_eq!((token.len(), keys.session(&token)), (74, Some(id)));
            assert_eq!(others.session(&token), None);
        }
        let token = keys.session_token(SessionId([1; 16]));
        let other = keys.session_token(SessionId([2; 16]));
        let swapped = format!("{}{}", &token[..30], &other[30..]);
        let multibyte = format!("{}\u{e9}{}", &token[..29], &token[30..]);
        for wrong in
            ["", "ses_", &token[..30], &token[..73], &token[1..], &format!("{token}A"), &swapped, &multibyte]
        {
            assert_eq!(keys.session(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_device_s_token_is_read_back_and_every_other_text_is_none() {
        let (keys, _) = keys();
        let token = keys.device_token(&device()).unwrap();
        assert!(keys.device(&token) == Some(device()));
        assert!(
            !String::from_utf8_lossy(&URL_SAFE_NO_PAD.decode(&token).unwrap()).contains("ada@example.com")
        );
        for wrong in ["", "x", &token[1..], &token[..token.len() - 2], &"A".repeat(5_000), "\u{e9}"] {
            assert!(keys.device(wrong).is_none(), "{wrong}");
        }
        let longest = Device { email: format!("{}@example.com", "a".repeat(242)), ..device() };
        assert!(keys.device(&keys.device_token(&longest).unwrap()) == Some(longest));
    }

    #[test]
    fn a_code_is_one_of_a_device_and_an_address() {
        let (keys, _) = keys();
        let tag = keys.code_tag(&device(), "00000001");
        assert_eq!(keys.code_tag(&Device { is_known: false, ..device() }, "00000001"), tag);
        assert_ne!(keys.code_tag(&device(), "00000002"), tag);
        assert_ne!(keys.code_tag(&Device { id: [8; 16], ..device() }, "00000001"), tag);
        assert_ne!(keys.code_tag(&Device { email: "eve@example.com".into(), ..device() }, "00000001"), tag);
        assert_eq!((code_of([0; 8]).as_str(), code_of([255; 8]).len()), ("00000000", 8));
    }

    /// Browsers keep device tokens for a year.
    #[test]
    fn the_sealed_form_stays_as_it_is() {
        let (keys, seal) = keys();
        let token = URL_SAFE_NO_PAD.decode(keys.device_token(&device()).unwrap()).unwrap();
        let expected = [&[1, 1][..], &[7; 16], b"ada@example.com"].concat();
        assert_eq!(*seal.open(DEVICE, &token).unwrap(), expected);
    }
}
