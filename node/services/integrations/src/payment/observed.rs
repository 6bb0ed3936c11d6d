//! What a provider reports of payments, refunds and disputes.

use shop::payment::{Dispute, Transaction};
use shop::{Money, Timestamp};

/// A Checkout Session at the provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedSession {
    pub session_id: String,
    /// An open session is `RequiresAction` and an expired one `Canceled`, each under the session's id. Otherwise this
    /// is the session's payment: `Processing` while it clears, and `Declined` only if it has failed permanently.
    pub payment: Observed,
}

impl From<Observed> for ObservedSession {
    fn from(payment: Observed) -> Self {
        Self { session_id: payment.provider_id.clone(), payment }
    }
}

/// A payment at the provider, as one message shows it. Messages arrive twice, late and out of order. Merge them
/// by taking the later state and the larger amounts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Observed {
    /// The provider's id of the payment.
    pub provider_id: String,
    /// Our attempt, from the payment's metadata. `None`: this shop did not create the payment, or its metadata
    /// is gone.
    pub attempt_id: Option<String>,
    /// Our order, from the payment's metadata.
    pub order_id: Option<String>,
    pub status: PaymentStatus,
    /// The amount of the payment.
    pub amount: Money,
    /// Reserved or captured so far, as far as this message proves it, in minor units of the amount's currency.
    pub authorized_minor: i64,
    /// Captured so far, as far as this message proves it.
    pub captured_minor: i64,
    /// Refunded so far, pending refunds included, as far as this message proves it.
    pub refunded_minor: i64,
    /// The refunds that the message shows, newest first.
    pub refunds: Vec<ObservedRefund>,
    /// Whether `refunds` is complete. Webhooks and declined payments do not show all refunds.
    pub refunds_complete: bool,
    /// When the authorization expires, if the message shows it.
    pub capture_before: Option<Timestamp>,
    /// The country in which the card was issued, if the message shows it.
    pub card_country: Option<String>,
    pub transaction: Option<Box<Transaction>>,
    /// Whether the message says that the payment is in the provider's test mode.
    pub is_test: bool,
    /// When the provider created the payment, in seconds since 1970.
    pub created_s: i64,
    pub source: Source,
}

impl Observed {
    /// Returns a payment that is approved or captured in full, if at all. It shows no refunds.
    pub fn new(
        provider_id: String,
        attempt_id: Option<String>,
        status: PaymentStatus,
        amount: Money,
    ) -> Self {
        let captured_minor = if status == PaymentStatus::Captured { amount.amount } else { 0 };
        Self {
            provider_id,
            attempt_id,
            order_id: None,
            authorized_minor: if status == PaymentStatus::Authorized {
                amount.amount
            } else {
                captured_minor
            },
            status,
            amount,
            captured_minor,
            refunded_minor: 0,
            refunds: Vec::new(),
            refunds_complete: false,
            capture_before: None,
            card_country: None,
            transaction: None,
            is_test: false,
            created_s: 0,
            source: Source::Poll,
        }
    }

    /// Adds all refunds of the payment.
    pub fn with_refunds(self, refunds: Vec<ObservedRefund>) -> Self {
        Self { refunds, refunds_complete: true, ..self }
    }

    /// Returns the refunds, oldest first. Each names this payment and its attempt, even one without metadata.
    pub fn refunds_in_order(&self) -> impl Iterator<Item = ObservedRefund> {
        self.refunds.iter().rev().map(|refund| ObservedRefund {
            provider_id: Some(self.provider_id.clone()),
            attempt_id: self.attempt_id.clone(),
            ..refund.clone()
        })
    }
}

/// The state of a payment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PaymentStatus {
    /// Created but not confirmed: call `confirm`.
    RequiresConfirmation,
    /// Created, and waiting for a card or another method. None was refused.
    RequiresMethod,
    /// The shopper must act first.
    RequiresAction { next_action: NextAction },
    /// The bank has not answered yet.
    Processing,
    /// The money is reserved, or the buyer has approved that the shop captures it.
    Authorized,
    /// The money is captured.
    Captured,
    /// The payment is canceled.
    Canceled,
    /// The bank refused. The provider's code says why, `[a-z0-9_]{1,64}`.
    Declined { code: String },
}

impl PaymentStatus {
    /// Returns whether the payment was never confirmed.
    pub fn is_before_confirmation(&self) -> bool {
        matches!(self, PaymentStatus::RequiresConfirmation | PaymentStatus::RequiresMethod)
    }

    /// Returns whether the payment was never confirmed or is canceled. Such a payment says nothing about the
    /// attempt, which may have others.
    pub fn is_idle(&self) -> bool {
        self.is_before_confirmation() || *self == PaymentStatus::Canceled
    }
}

/// What the shopper must do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextAction {
    /// Open this page. Its URL is https, or http on this machine.
    Redirect { url: String },
    /// An action that needs the provider's own library in the browser.
    ProviderLibrary,
}

/// The source of an observation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// The response to a call that changes the payment.
    Answer,
    /// The response to a look-up.
    Poll,
    /// A signed webhook.
    Webhook { event_id: String },
}

/// A refund at the provider, as one message shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedRefund {
    /// The provider's id of the refund.
    pub provider_refund_id: String,
    /// The provider's id of the payment.
    pub provider_id: Option<String>,
    /// Our refund, from the refund's metadata. `None`: staff made it at the provider.
    pub refund_id: Option<String>,
    /// Our attempt, from the refund's metadata.
    pub attempt_id: Option<String>,
    pub status: RefundStatus,
    /// Whether the refund is pending because the merchant's balance is too low.
    pub lacks_funds: bool,
    pub amount: Money,
    /// When the provider created the refund, in seconds since 1970.
    pub created_s: i64,
    pub source: Source,
}

impl ObservedRefund {
    /// Returns a refund of the payment that the call has named.
    pub fn new(
        provider_refund_id: String,
        refund_id: Option<String>,
        status: RefundStatus,
        amount: Money,
    ) -> Self {
        Self {
            provider_refund_id,
            provider_id: None,
            refund_id,
            attempt_id: None,
            status,
            lacks_funds: false,
            amount,
            created_s: 0,
            source: Source::Poll,
        }
    }
}

/// The state of a refund. A refund that succeeded can still fail days later, when the bank returns the money.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RefundStatus {
    Pending,
    Succeeded,
    /// The provider's reason, `[a-z0-9_]{1,64}`.
    Failed {
        code: String,
    },
}

/// A dispute at the provider, as one message shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedDispute {
    /// The provider's id of the payment. A charge that another system made may have none.
    pub provider_id: Option<String>,
    pub dispute: Dispute,
}

/// The result of a search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// At most ten. More than one means that the attempt was sent under different keys, or that a failed call
    /// left a payment behind.
    pub payments: Vec<Observed>,
    /// Whether the whole window was searched. An empty result that is not complete proves nothing.
    pub complete: bool,
}

#[derive(Debug, Clone)]
pub struct Listed<T> {
    pub items: Vec<T>,
    /// `None` on the last page.
    pub next: Option<String>,
}
