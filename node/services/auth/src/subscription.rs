//! The links in emails to subscribers. A token is an id with a MAC, so no node stores it and it shows no address.

use std::fmt::Display;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

#[derive(Debug, Clone, Copy)]
pub enum LinkAction {
    Confirm,
    Unsubscribe,
    RestoreCart,
}

impl LinkAction {
    /// The path is signed, so a token works for one action only.
    pub const fn path(self) -> &'static str {
        match self {
            Self::Confirm => "/subscription/confirm",
            Self::Unsubscribe => "/subscription/unsubscribe",
            Self::RestoreCart => "/cart/restore",
        }
    }
}

#[derive(Debug, Clone)]
pub struct SubscriptionLinks {
    unsubscribe: DerivedKey,
    others: DerivedKey,
}

impl SubscriptionLinks {
    pub(crate) fn new(seal: &SealKey) -> Result<Self, SealError> {
        Ok(Self {
            unsubscribe: seal.derive(Purpose::Unsubscribe)?,
            others: seal.derive(Purpose::Subscription)?,
        })
    }

    fn key(&self, action: LinkAction) -> &DerivedKey {
        match action {
            LinkAction::Unsubscribe => &self.unsubscribe,
            LinkAction::Confirm | LinkAction::RestoreCart => &self.others,
        }
    }

    pub fn url(&self, base: &str, action: LinkAction, id: &dyn Display) -> String {
        let path = action.path();
        let tag = URL_SAFE_NO_PAD.encode(self.key(action).sign(format!("{path} {id}").as_bytes()));
        // The id is last, because mail programs leave a final `-` out of a link.
        format!("{base}{path}?token={tag}.{id}")
    }

    /// Returns the id in a token that this shop has made for the action.
    pub fn id<'t>(&self, action: LinkAction, token: &'t str) -> Option<&'t str> {
        let (tag, id) = token.trim().split_once('.')?;
        self.key(action)
            .verify(format!("{} {id}", action.path()).as_bytes(), &URL_SAFE_NO_PAD.decode(tag).ok()?)
            .then_some(id)
    }
}
