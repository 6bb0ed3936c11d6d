//! The keys that create and verify credentials, decrypted in memory.

use std::sync::Arc;

use arc_swap::ArcSwapOption;
use shop::Timestamp;
use shopnode_base::secrets::{SealError, SealKey};

use super::account_mail::AccountMailKeys;
use super::derived_secret::DerivedSecret;
use super::grant::GrantKeys;
use super::guest::GuestTokens;
use super::password::Passwords;
use super::sign_in::SignInKeys;
use super::signing::SigningKeys;
use super::staff::StaffKeys;
use super::storefront::StorefrontKeys;
use super::ticket::Tickets;

/// All keys that create or verify credentials.
pub struct Keys {
    pub seal: Arc<SealKey>,
    pub guests: GuestTokens,
    pub passwords: Passwords,
    pub derived_secrets: DerivedSecret,
    pub sign_in: SignInKeys,
    pub account_mails: AccountMailKeys,
    pub staff: StaffKeys,
    /// Compares passwords from browsers that have signed in before. A flood of others does not hold them up.
    pub known_browsers: Passwords,
    /// For the sign-ins of all other browsers. A flood of these keeps no client from its token.
    pub strangers: Passwords,
    pub grants: GrantKeys,
    pub tickets: Tickets,
    pub storefront: StorefrontKeys,
    /// The audience of tokens (`aud`), the same on every node of the cluster.
    pub audience: String,
    /// The issuer of tokens, if the configuration names one for the whole cluster; otherwise any node is.
    pub issuer: Option<String>,
    /// The signing keys, once the node has read them from the state.
    pub signing: ArcSwapOption<ReadKeys>,
}

impl std::fmt::Debug for Keys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keys")
            .field("audience", &self.audience)
            .field("issuer", &self.issuer)
            .finish_non_exhaustive()
    }
}

/// The signing keys as the node read them from the state.
pub struct ReadKeys {
    pub keys: Arc<SigningKeys>,
    /// [`CredentialCache::signing_epoch`](super::CredentialCache::signing_epoch) before they were read.
    pub epoch: u64,
    /// When the first retired key stops verifying tokens.
    pub until: Option<Timestamp>,
}

impl ReadKeys {
    /// Returns whether the state still has the same keys.
    pub fn are_current(&self, epoch: u64, now: Timestamp) -> bool {
        self.epoch == epoch && self.until.is_none_or(|until| now <= until)
    }
}

impl Keys {
    /// Prepares the keys. `public_url` is the configured one, if any.
    ///
    /// # Errors
    /// When the cryptographic library or the operating system refuses.
    pub fn new(seal: Arc<SealKey>, cluster: &str, public_url: Option<String>) -> Result<Self, SealError> {
        Ok(Self {
            guests: GuestTokens::new(&seal)?,
            strangers: Passwords::for_strangers(),
            known_browsers: Passwords::default(),
            passwords: Passwords::default(),
            derived_secrets: DerivedSecret::new(&seal)?,
            sign_in: SignInKeys::new(seal.clone())?,
            account_mails: AccountMailKeys::new(seal.clone())?,
            staff: StaffKeys::new(seal.clone())?,
            grants: GrantKeys::new(seal.clone())?,
            tickets: Tickets::new(&seal)?,
            storefront: StorefrontKeys::new(&seal)?,
            audience: format!("urn:shopnode:{cluster}"),
            issuer: public_url,
            signing: ArcSwapOption::empty(),
            seal,
        })
    }
}
