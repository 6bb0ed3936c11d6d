//! The salt of the tokens that browsers and apps hold. Whoever has a backup has the seal key too, and can make such tokens
//! until the shop has a salt that the backup lacks.

use std::sync::{Arc, PoisonError, RwLock};

use aws_lc_rs::hmac;
use zeroize::Zeroizing;

use super::{KEY_BYTES, SealKey};

/// This node's copy of the salt in the state. Clones share it. A shop has no salt until it first ends its tokens.
#[derive(Debug, Clone, Default)]
pub struct TokenSalt(Arc<RwLock<Option<[u8; 32]>>>);

impl TokenSalt {
    pub fn set(&self, salt: Option<[u8; 32]>) {
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = salt;
    }

    pub(super) fn get(&self) -> Option<[u8; 32]> {
        *self.0.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl SealKey {
    /// Returns a copy whose tokens follow `salt`. So do those of the keys that it derives.
    pub fn with_salt(&self, salt: TokenSalt) -> SealKey {
        SealKey { key: self.key.clone(), id: self.id, salt: Some(salt) }
    }

    /// Returns the key that seals a token now. What it has sealed does not open with the next salt, so it must not be stored.
    pub fn for_tokens(&self) -> SealKey {
        let Some(salt) = self.salt.as_ref().and_then(TokenSalt::get) else {
            return SealKey { key: self.key.clone(), id: self.id, salt: None };
        };
        // Associated data would not do: with the key of GCM, one token shows what they add to any tag.
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &salt), self.key.as_slice());
        let mut key = Zeroizing::new([0; KEY_BYTES]);
        key.copy_from_slice(tag.as_ref());
        SealKey::from_bytes(key)
    }
}
