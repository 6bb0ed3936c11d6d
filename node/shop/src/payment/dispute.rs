//! Disputes: a cardholder asks the bank to reverse a payment.
//!
//! Source: <https://docs.stripe.com/disputes/how-disputes-work>.

use serde::{Deserialize, Serialize};

use crate::ids::{OrderId, PaymentId};
use crate::money::Money;
use crate::order::Order;
use crate::payment::Attempt;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

table!(
    /// Orders with a dispute that is not decided.
    OpenDisputes: OrderId => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// When the disputes of each order were lost. The books need the day.
    DisputeLosses: OrderId => Losses,
    audit: None, secrets: None, files: None, personal: None;
);

/// Oldest first. A dispute has at most two.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Losses(pub Vec<Loss>);

storage::versioned!(Losses, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    pub payment: PaymentId,
    /// The provider's id of the dispute.
    pub object: String,
    /// Negative if a lost dispute is won after all.
    pub amount: Money,
    pub at: Timestamp,
}

/// A dispute of a payment, as the provider last reported it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dispute {
    /// The provider's id of the dispute, at most 255 bytes.
    pub object: String,
    pub status: DisputeStatus,
    pub amount: Money,
    /// The provider's code, like `fraudulent`; at most 64 bytes of ASCII.
    pub reason: String,
    /// The deadline for evidence.
    pub respond_by: Option<Timestamp>,
}

/// The status of a dispute, with Stripe's names. A `warning_` is an inquiry, which takes no money. Append-only.
/// During an appeal, the cardholder keeps the money of the lost dispute.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DisputeStatus {
    WarningNeedsResponse,
    WarningUnderReview,
    WarningClosed,
    NeedsResponse,
    UnderReview,
    Prevented,
    Lost,
    Won,
    AppealNeedsResponse,
    AppealUnderReview,
}

impl DisputeStatus {
    pub const fn is_appeal(self) -> bool {
        matches!(self, Self::AppealNeedsResponse | Self::AppealUnderReview)
    }

    /// Returns whether it is an inquiry that has not ended.
    pub const fn is_inquiry(self) -> bool {
        matches!(self, Self::WarningNeedsResponse | Self::WarningUnderReview)
    }

    /// Returns whether the cardholder has got the money back.
    pub const fn is_lost(self) -> bool {
        self.is_appeal() || matches!(self, Self::Lost)
    }

    /// Returns whether a report of this status replaces the known one. A dispute moves down the list as far as `Won`, so
    /// reports may arrive in any order. Only an appeal can lead back to where it began, so there the last report counts.
    pub(crate) fn follows(self, known: Self) -> bool {
        let rank = |status: Self| if status.is_appeal() { Self::Lost } else { status };
        self != known && rank(self) >= rank(known)
    }

    pub const fn is_open(self) -> bool {
        self.is_appeal()
            || matches!(
                self,
                Self::WarningNeedsResponse
                    | Self::WarningUnderReview
                    | Self::NeedsResponse
                    | Self::UnderReview
            )
    }

    /// Returns whether the shop cannot count on the money: the dispute is open or lost.
    pub const fn is_adverse(self) -> bool {
        self.is_open() || matches!(self, Self::Lost)
    }
}

impl Attempt {
    /// Returns the minor units that lost disputes have returned to the cardholder.
    pub(crate) fn lost(&self) -> i64 {
        self.disputed(DisputeStatus::is_lost)
    }

    /// Returns the minor units that the bank has taken back, also for disputes that are not decided.
    pub(crate) fn withdrawn(&self) -> i64 {
        self.lost()
            + self.disputed(|status| {
                matches!(status, DisputeStatus::NeedsResponse | DisputeStatus::UnderReview)
            })
    }

    fn disputed(&self, counts: fn(DisputeStatus) -> bool) -> i64 {
        let counted = self.disputes.iter().filter(|dispute| counts(dispute.status));
        counted.map(|dispute| dispute.amount.amount).sum()
    }
}

impl Order {
    pub fn disputes(&self) -> impl Iterator<Item = &Dispute> {
        self.attempts.iter().flat_map(|attempt| &attempt.disputes)
    }
}
