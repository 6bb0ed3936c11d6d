//! The record of a withdrawal. Structs and enums are stored by position: append only.

use serde::{Deserialize, Serialize};
use storage::Since;
use utoipa::ToSchema;

use crate::calendar::Calendar;
use crate::ids::{OrderId, ReturnId, WithdrawalId};
use crate::private::Private;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

pub(super) const DAY_MILLIS: u64 = 24 * 3_600_000;
/// The queue of withdrawals that are not resolved.
pub(super) const OPEN: u8 = 0;
/// The queue of resolved withdrawals that belong to no order, so that no erasure of an order would reach them.
pub(super) const TO_DELETE: u8 = 1;

table!(
    /// Withdrawals. An id has the time of the declaration.
    Withdrawals: WithdrawalId => Withdrawal,
    audit: Redacted(|id| id.to_string(), |withdrawal| {
        withdrawal.declaration = None;
        withdrawal.resolved.iter_mut().for_each(|resolved| resolved.note = None);
    }),
    secrets: None, files: None, personal: OfOrder + OfAddress;

    /// Withdrawals by their queue, oldest first.
    WithdrawalQueues: (u8, WithdrawalId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// The withdrawals that name an order.
    OrderWithdrawals: OrderId => OfOrder,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfOrder(pub Vec<WithdrawalId>);

storage::versioned!(OfOrder, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Withdrawal {
    /// `None` after an erasure.
    pub declaration: Option<Private<Declaration>>,
    /// The order that it names, and what shows that it comes from the buyer.
    pub order: Option<(OrderId, Proof)>,
    /// Whether it is known which units are withdrawn.
    pub is_accepted: bool,
    /// For each line with withdrawn units that had not shipped: its position, and the units that the order keeps. So it
    /// does not matter by which command staff cancel the others.
    pub keeps: Vec<(u16, u32)>,
    pub returns: Vec<ReturnId>,
    /// Whether the acknowledgement was queued.
    pub is_acknowledged: bool,
    pub resolved: Option<Resolved>,
    /// Whether it was declared with the address of its paid order, or with that of the customer who was signed in.
    #[serde(with = "Since::<10>")]
    pub has_trusted_address: bool,
}

storage::versioned!(Withdrawal, 1);

/// What the consumer has declared. It never changes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declaration {
    pub name: String,
    /// Where the acknowledgement goes.
    pub email: String,
    /// The order's number, or whatever else was typed to name the contract.
    pub contract: String,
    /// The withdrawn items in the consumer's words. Without these and `lines`, the whole order is withdrawn.
    pub items: Option<String>,
    /// The position and the units of each line, as chosen on the order's page.
    #[serde(with = "crate::order::position")]
    pub lines: Vec<(u16, u32)>,
    pub language: Option<String>,
}

/// What connects a withdrawal to its order. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = WithdrawalProof)]
pub enum Proof {
    /// Only the order's number, which anybody can guess.
    Number,
    /// The order's number and its email address.
    Email,
    /// The order's token, or the credentials of its owner.
    Credentials,
    /// Staff have matched it.
    Staff,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resolved {
    pub at: Timestamp,
    pub resolution: Resolution,
    pub note: Option<Private<String>>,
}

/// How a withdrawal has ended. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = WithdrawalResolution)]
pub enum Resolution {
    /// Nothing is left to cancel, to take back or to refund.
    Settled,
    /// There was no right to withdraw.
    Declined,
    /// It was a duplicate or spam, or not from the buyer.
    Dismissed,
}

impl Withdrawal {
    /// Returns the order, if more than its number points to it.
    pub fn matched(&self) -> Option<OrderId> {
        self.order.filter(|(_, proof)| *proof != Proof::Number).map(|(order, _)| order)
    }

    /// Returns whether it is matched, and staff have not dismissed it.
    pub fn is_from_buyer(&self) -> bool {
        let is_dismissed = self.resolved.as_ref().is_some_and(|it| it.resolution == Resolution::Dismissed);
        self.matched().is_some() && !is_dismissed
    }

    pub fn is_open(&self) -> bool {
        self.resolved.is_none()
    }

    pub(super) fn queue(&self) -> Option<u8> {
        if self.is_open() { Some(OPEN) } else { self.matched().is_none().then_some(TO_DELETE) }
    }
}

/// Returns a time on the last day on which the trader may refund (Article 13(1)).
pub fn refund_by(calendar: &Calendar, declared_at: Timestamp) -> Timestamp {
    calendar.after(declared_at, 14)
}

/// Returns whether that day is over.
pub fn is_refund_overdue(calendar: &Calendar, declared_at: Timestamp, now: Timestamp) -> bool {
    now > calendar.last_moment(refund_by(calendar, declared_at))
}
