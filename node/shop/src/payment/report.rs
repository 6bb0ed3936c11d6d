//! Reports about a provider's objects. An adapter translates each response, webhook or look-up into a report.

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::ids::{PaymentId, RefundId};
use crate::money::Money;
use crate::payment::NextAction;
use crate::time::Timestamp;

/// The source of a report. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// The response to a call.
    Answer,
    /// A signed webhook, which may be late, repeated or out of order.
    Webhook,
    /// A look-up that began after the last call had ended.
    Poll,
}

/// The state of one provider object at some moment. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Report {
    Payment(PaymentReport),
    Refund(RefundReport),
}

/// A payment at the provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PaymentReport {
    /// The attempt that the payment's metadata names.
    pub payment: Option<PaymentId>,
    /// The provider's id of the payment, at most 255 bytes.
    pub object: String,
    pub status: PaymentStatus,
    /// The requested amount.
    pub amount: Money,
    /// The authorised amount in minor units, whether or not it is captured.
    pub authorized: i64,
    /// The captured amount in minor units.
    pub captured: i64,
    pub next_action: Option<NextAction>,
    /// The provider's failure code, at most 64 bytes of ASCII.
    pub failure: Option<String>,
    /// When the authorization expires.
    #[serde(with = "Since::<9>")]
    pub capture_before: Option<Timestamp>,
    /// Whether the provider says that the payment is in its test mode.
    #[serde(with = "Since::<10>")]
    pub is_test: bool,
    /// The country in which the card was issued.
    #[serde(with = "Since::<10>")]
    pub card_country: Option<String>,
}

/// The status of a provider's payment. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PaymentStatus {
    Processing,
    RequiresAction,
    Declined,
    Authorized,
    Canceled,
    Captured,
}

impl PaymentStatus {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Processing => "processing",
            Self::RequiresAction => "requires_action",
            Self::Declined => "declined",
            Self::Authorized => "authorized",
            Self::Canceled => "canceled",
            Self::Captured => "captured",
        }
    }
}

/// A refund at the provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundReport {
    /// The refund that the refund's metadata names.
    pub refund: Option<RefundId>,
    /// The provider's id of the refund, at most 255 bytes.
    pub object: String,
    pub status: RefundStatus,
    pub amount: Money,
    /// The provider's failure code, at most 64 bytes of ASCII.
    pub failure: Option<String>,
    /// The refunded attempt, and the provider's id of its payment. With them, an order can adopt the refund.
    #[serde(with = "Since::<10>")]
    pub payment: Option<(PaymentId, String)>,
}

/// The status of a provider's refund. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefundStatus {
    Pending,
    Succeeded,
    Failed,
}

impl RefundStatus {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
        }
    }
}
