//! What a payment provider can do. Apply and the worker branch on this, and not on which provider it is.
//!
//! It is not stored, but apply computes with it. So a change of a value needs a new active version.

use crate::payment::{Attempt, Provider, Rules};

/// The default promises nothing.
#[derive(Debug, Clone, Copy, Default)]
pub struct Capabilities {
    /// An authorization reserves money, which staff can capture. Otherwise only the capture shows that the buyer can pay.
    pub reserves_money: bool,
    /// The buyer's page moves no money: the shop has to capture it.
    pub shop_captures: bool,
    /// The shop can ask to close a page.
    pub can_close: bool,
    /// Every attempt gets a final result. Otherwise the shop tries more often, and then gives the attempt up.
    pub ends_attempts: bool,
    /// A page and its payment have different ids, and the payment has calls of its own.
    pub has_sessions: bool,
    /// Every refund is reported, under a unique id and with ours. Otherwise the shop also lists refunds before it repeats one.
    pub tracks_refunds: bool,
    /// A key returns its first response for as long as the shop repeats a call. Otherwise [`Rules`] has its lifetime.
    pub keeps_keys: bool,
}

impl Capabilities {
    pub(super) const CARD_PROCESSOR: Self = Self {
        reserves_money: true,
        shop_captures: false,
        can_close: true,
        ends_attempts: true,
        has_sessions: true,
        tracks_refunds: true,
        keeps_keys: true,
    };
}

impl Provider {
    /// Returns whether it can also charge a card without a page.
    pub fn charges_cards(self) -> bool {
        matches!(self, Self::Sandbox | Self::Stripe)
    }

    /// Returns whether its money is test money; `None` if that depends on the account.
    pub(super) fn is_test(self) -> Option<bool> {
        match self {
            Self::Sandbox => Some(true),
            Self::Manual | Self::GiftCard => Some(false),
            Self::Stripe | Self::Connected => None,
        }
    }
}

impl Attempt {
    pub fn capabilities(&self) -> Capabilities {
        match self.rules() {
            Some(&Rules { shop_captures, can_close, .. }) => {
                Capabilities { shop_captures, can_close, ..Capabilities::default() }
            }
            None => Capabilities::CARD_PROCESSOR,
        }
    }
}
