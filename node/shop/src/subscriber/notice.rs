//! Notices: the emails that visitors ask for. Unlike a notification, a notice has no order, so it has its own address and
//! expires. All of this is stored by position: append only.

use serde::{Deserialize, Serialize};

use super::{Consent, DAY_MILLIS};
use crate::ids::{CartId, CustomerId, NoticeId, ProductId, VariantId};
use crate::tables::Present;
use crate::{Private, Timestamp, table};

/// The queues: emails for which a person waits, the other emails, and deletions.
pub(super) const PROMPT: u8 = 0;
pub(super) const BULK: u8 = 1;
pub(super) const EXPIRY: u8 = 2;
pub(crate) const SENDING_QUEUES: [u8; 2] = [PROMPT, BULK];

table!(
    /// Notices, oldest first.
    Notices: NoticeId => Notice,
    audit: None, secrets: None, files: None, personal: OfAddress;

    /// Notices by queue, and by the time at which they are due there.
    NoticeQueues: (u8, Timestamp, NoticeId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// Notices by [`EmailKey::mailbox`](super::EmailKey::mailbox).
    NoticesByEmail: ([u8; 32], NoticeId) => Present,
    audit: None, secrets: None, files: None, personal: Index;

    /// The notices that wait for a variant's stock.
    StockWaitlist: (ProductId, VariantId, NoticeId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// The visitor's normalised address: the recipient, or the sender of a message to the merchant.
    pub email: Private<String>,
    pub language: String,
    pub content: Content,
    pub state: State,
}
storage::versioned!(Notice, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// Its link confirms this consent for as long as the notice exists.
    Confirmation(Consent),
    BackInStock {
        product: ProductId,
        variant: VariantId,
    },
    CheckoutReminder {
        cart: CartId,
        left_at: Timestamp,
    },
    ContactMessage {
        name: Private<String>,
        message: Private<String>,
    },
    /// Tells the merchant of this customer's application.
    BusinessApplication(CustomerId),
    BusinessApproved(CustomerId),
    BusinessDeclined(CustomerId),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    AwaitingStock,
    Pending { next_at: Timestamp, tries: u32 },
    Sent { at: Timestamp },
    Failed { at: Timestamp, reason: String },
}

impl Content {
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Confirmation(_) => "confirmation",
            Self::BackInStock { .. } => "back_in_stock",
            Self::CheckoutReminder { .. } => "checkout_reminder",
            Self::ContactMessage { .. } => "contact_message",
            Self::BusinessApplication(_) => "business_application",
            Self::BusinessApproved(_) => "business_approved",
            Self::BusinessDeclined(_) => "business_declined",
        }
    }
}

impl State {
    pub(crate) fn due(next_at: Timestamp) -> Self {
        Self::Pending { next_at, tries: 0 }
    }

    pub fn ended_at(&self) -> Option<Timestamp> {
        match self {
            Self::Sent { at } | Self::Failed { at, .. } => Some(*at),
            Self::AwaitingStock | Self::Pending { .. } => None,
        }
    }
}

impl Notice {
    pub fn expires_at(&self, id: NoticeId) -> Timestamp {
        let (start, days) = match (&self.content, self.state.ended_at()) {
            (Content::Confirmation(_), _) => (id.created_at(), 7),
            (_, Some(ended_at)) => (ended_at, 30),
            (Content::BackInStock { .. }, None) => (id.created_at(), 180),
            (Content::CheckoutReminder { left_at, .. }, None) => (*left_at, 2),
            (_, None) => (id.created_at(), 30),
        };
        start.plus_millis(days * DAY_MILLIS)
    }

    pub(super) fn queue_keys(&self, id: NoticeId) -> impl Iterator<Item = (u8, Timestamp, NoticeId)> {
        let is_prompt =
            !matches!(self.content, Content::BackInStock { .. } | Content::CheckoutReminder { .. });
        let due = match self.state {
            State::Pending { next_at, .. } => Some((if is_prompt { PROMPT } else { BULK }, next_at, id)),
            _ => None,
        };
        due.into_iter().chain([(EXPIRY, self.expires_at(id), id)])
    }

    pub(super) fn waitlist_key(&self, id: NoticeId) -> Option<(ProductId, VariantId, NoticeId)> {
        let Content::BackInStock { product, variant } = self.content else { return None };
        (self.state == State::AwaitingStock).then_some((product, variant, id))
    }
}
