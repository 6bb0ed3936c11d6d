//! Keys for single purposes, derived from the seal key. Every node derives the same keys, and none is ever stored.

use std::borrow::Cow;
use std::fmt;

use aws_lc_rs::hkdf::{HKDF_SHA256, KeyType, Salt};
use aws_lc_rs::hmac;
use zeroize::Zeroizing;

use super::{KEY_BYTES, SealError, SealKey, TokenSalt};

/// The purpose of a derived key. Its label is part of the derivation: a changed label invalidates everything signed
/// with the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// The token with which a guest reads an order.
    OrderToken,
    /// The token with which a guest opens a cart.
    CartToken,
    /// Secrets that the node creates for clients: see `auth::DerivedSecret`.
    MintedSecret,
    /// Tags that replace email addresses in the records of sign-in codes.
    SignInAddress,
    /// Tags that replace sign-in codes in the state.
    SignInCode,
    /// Tokens of customers' sessions.
    Session,
    /// Tokens that undo a change of an email address.
    UndoEmailChange,
    /// Tokens of the sessions of staff.
    StaffSession,
    /// Secrets of authenticator apps and recovery codes, and the tags that replace them.
    StaffSecret,
    /// Refresh tokens of apps.
    RefreshToken,
    /// Codes with which a device asks for its tokens.
    DeviceCode,
    /// Tags that replace the codes that devices show in the state.
    UserCode,
    /// The links that confirm a subscription, or restore a cart.
    Subscription,
    /// The links that end a subscription.
    Unsubscribe,
    /// Tickets of the waiting room.
    Ticket,
    /// The password of a storefront that is not open yet, and the tags of visitors.
    Storefront,
    /// The cookies that open such a storefront, and the links that preview a theme.
    StorefrontPass,
    /// The keys of the pieces of an archive.
    Archive,
    /// The fingerprint by which nodes compare their passphrases for backups.
    Passphrase,
    /// The fingerprints by which nodes compare the secrets of their configurations.
    Setting,
}

impl Purpose {
    const fn label(self) -> &'static str {
        match self {
            Purpose::OrderToken => "order-token",
            Purpose::CartToken => "cart-token",
            Purpose::MintedSecret => "minted-secret",
            Purpose::SignInAddress => "sign-in-address",
            Purpose::SignInCode => "sign-in-code",
            Purpose::Session => "session",
            Purpose::UndoEmailChange => "undo-email-change",
            Purpose::StaffSession => "staff-session",
            Purpose::StaffSecret => "staff-secret",
            Purpose::RefreshToken => "refresh-token",
            Purpose::DeviceCode => "device-code",
            Purpose::UserCode => "user-code",
            Purpose::Subscription | Purpose::Unsubscribe => "subscription",
            Purpose::Ticket => "ticket",
            Purpose::Storefront | Purpose::StorefrontPass => "storefront",
            Purpose::Archive => "archive",
            Purpose::Passphrase => "passphrase",
            Purpose::Setting => "setting",
        }
    }

    /// Returns whether a new [`TokenSalt`] ends what the key has signed.
    const fn is_salted(self) -> bool {
        match self {
            Purpose::OrderToken
            | Purpose::CartToken
            | Purpose::Session
            | Purpose::UndoEmailChange
            | Purpose::StaffSession
            | Purpose::RefreshToken
            | Purpose::DeviceCode
            | Purpose::Subscription
            | Purpose::Ticket
            | Purpose::StorefrontPass => true,
            // The link in any email that was ever sent must still unsubscribe.
            Purpose::Unsubscribe => false,
            // These tags are stored, or compared with those of other nodes.
            Purpose::MintedSecret
            | Purpose::SignInAddress
            | Purpose::SignInCode
            | Purpose::StaffSecret
            | Purpose::UserCode
            | Purpose::Storefront
            | Purpose::Archive
            | Purpose::Passphrase
            | Purpose::Setting => false,
        }
    }
}

/// A key for HMAC-SHA256 (RFC 2104), for one purpose.
#[derive(Clone)]
pub struct DerivedKey {
    key: hmac::Key,
    salt: Option<TokenSalt>,
}

impl DerivedKey {
    /// Returns the tag of `message`.
    pub fn sign(&self, message: &[u8]) -> [u8; 32] {
        let mut tag = [0; 32];
        tag.copy_from_slice(hmac::sign(&self.key, &self.salted(message)).as_ref());
        tag
    }

    /// Returns whether `tag` is the tag of `message`. The comparison takes constant time.
    pub fn verify(&self, message: &[u8], tag: &[u8]) -> bool {
        hmac::verify(&self.key, &self.salted(message), tag).is_ok()
    }

    fn salted<'a>(&self, message: &'a [u8]) -> Cow<'a, [u8]> {
        match self.salt.as_ref().and_then(TokenSalt::get) {
            Some(salt) => Cow::Owned([&salt[..], message].concat()),
            None => Cow::Borrowed(message),
        }
    }
}

impl fmt::Debug for DerivedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DerivedKey")
    }
}

struct DerivedBytes;

impl KeyType for DerivedBytes {
    fn len(&self) -> usize {
        KEY_BYTES
    }
}

impl SealKey {
    /// Derives the key for a purpose by HKDF-SHA256 (RFC 5869).
    ///
    /// # Errors
    /// When the cryptographic library fails. It never returns an invalid key.
    pub fn derive(&self, purpose: Purpose) -> Result<DerivedKey, SealError> {
        let mut bytes = Zeroizing::new([0; KEY_BYTES]);
        let secret = Salt::new(HKDF_SHA256, b"shopnode derived keys, 1").extract(self.key.as_slice());
        let info = [purpose.label().as_bytes()];
        secret
            .expand(&info, DerivedBytes)
            .and_then(|key| key.fill(bytes.as_mut_slice()))
            .map_err(|_| SealError::Refused)?;
        let key = hmac::Key::new(hmac::HMAC_SHA256, bytes.as_slice());
        Ok(DerivedKey { key, salt: self.salt.clone().filter(|_| purpose.is_salted()) })
    }
}
