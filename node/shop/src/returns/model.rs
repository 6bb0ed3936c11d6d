//! The record of a return.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::ids::{GiftCardId, OrderId, ReturnId};
use crate::order::{Order, ReturnStatus};
use crate::payment::Purpose;
use crate::private::Private;
use crate::rejection::Rejection;
use crate::time::Timestamp;

/// The maximum number of returns of an order.
pub const MAX_RETURNS: usize = 50;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Return {
    pub status: Status,
    pub origin: Origin,
    pub lines: Vec<Line>,
    /// When the customer withdrew from the contract. Such a return cannot be rejected.
    pub withdrawn_at: Option<Timestamp>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub received_at: Option<Timestamp>,
    /// The number of refunds that the order had when the return was opened. Later ones may be for its units.
    pub earlier_refunds: u8,
    /// `None` until it is closed, and if it was closed without a refund.
    pub settlement: Option<Settlement>,
}

// `requested → approved → received → closed`. Until it is received, a return can be rejected or canceled. Append-only:
// the position is part of keys.
/// The status of a return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ReturnState)]
pub enum Status {
    Requested,
    Approved,
    Received,
    Closed,
    Rejected,
    Canceled,
}

/// Who opened a return: the customer, staff, or the customer's withdrawal from the contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ReturnOrigin)]
pub enum Origin {
    Customer,
    Staff,
    Withdrawal,
}

/// Why units come back. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = ReturnReason)]
pub enum Reason {
    TooSmall,
    TooLarge,
    ChangedMind,
    NotAsDescribed,
    WrongItem,
    Damaged,
    Other,
}

/// The units of one line of the order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// The line's position in the order.
    pub line: u16,
    /// The units that were announced.
    pub quantity: u32,
    pub reason: Option<Reason>,
    pub received: u32,
    /// The received units that this return has put back into stock.
    pub restocked: u32,
}

/// A line of a new return.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WantedLine {
    /// The line's position in the order.
    #[serde(with = "crate::order::position")]
    pub line: u16,
    pub quantity: u32,
    pub reason: Option<Reason>,
    pub note: Option<Private<String>>,
}

/// Where the value of a return went. Amounts are in minor units, with tax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settlement {
    pub at: Timestamp,
    /// The part that lowered what was due. It also lists the units for which nothing went back, so that they count as
    /// refunded.
    pub credit: Purpose,
    /// The positions of the refunds that it opened.
    pub refunds: Range<u8>,
    /// What the shop kept for a loss of value, or as a fee.
    pub deduction: i64,
    pub gift_card: Option<GiftCardId>,
    /// The new order of an exchange.
    pub exchange: Option<OrderId>,
    /// Below active version 12, what did not go back because a lost dispute had taken the money.
    #[serde(with = "storage::Since::<10>")]
    pub withheld: Purpose,
}

impl Status {
    pub const ALL: [Self; 6] =
        [Self::Requested, Self::Approved, Self::Received, Self::Closed, Self::Rejected, Self::Canceled];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Requested => "requested",
            Self::Approved => "approved",
            Self::Received => "received",
            Self::Closed => "closed",
            Self::Rejected => "rejected",
            Self::Canceled => "canceled",
        }
    }

    /// Returns whether the goods are still expected.
    pub const fn is_awaited(self) -> bool {
        matches!(self, Self::Requested | Self::Approved)
    }

    pub const fn is_open(self) -> bool {
        matches!(self, Self::Requested | Self::Approved | Self::Received)
    }
}

impl Reason {
    pub const ALL: [Self; 7] = [
        Self::TooSmall,
        Self::TooLarge,
        Self::ChangedMind,
        Self::NotAsDescribed,
        Self::WrongItem,
        Self::Damaged,
        Self::Other,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::TooSmall => "too_small",
            Self::TooLarge => "too_large",
            Self::ChangedMind => "changed_mind",
            Self::NotAsDescribed => "not_as_described",
            Self::WrongItem => "wrong_item",
            Self::Damaged => "damaged",
            Self::Other => "other",
        }
    }
}

impl Return {
    /// Returns the units of an order's line that are expected, or have come back.
    pub fn units(&self, position: u16) -> u32 {
        let line = self.lines.iter().find(|line| line.line == position);
        line.map_or(0, |line| match self.status {
            Status::Requested | Status::Approved => line.quantity,
            Status::Received | Status::Closed => line.received,
            Status::Rejected | Status::Canceled => 0,
        })
    }
}

/// Returns a return's number for people, such as `1042-R1`.
pub fn number(order_number: u64, id: ReturnId) -> String {
    format!("{order_number}-R{}", id.ordinal())
}

impl ReturnId {
    /// Returns the position in `Order::returns`. An id that no return can have is beyond its end.
    pub fn position(self) -> usize {
        usize::from(self.ordinal()).wrapping_sub(1)
    }
}

pub(super) fn not_found(id: ReturnId) -> Rejection {
    Rejection::new(Code::NotFound, format!("there is no return {id}"))
}

impl Order {
    /// Returns one of this order's returns, or rejects with `not_found`.
    pub fn find_return(&self, id: ReturnId) -> Result<&Return, Rejection> {
        self.returns.get(id.position()).ok_or_else(|| not_found(id))
    }

    /// Returns the returns with their ids, oldest first. `id` is the order's.
    pub fn returns_with_ids(&self, id: OrderId) -> impl Iterator<Item = (ReturnId, &Return)> {
        (1..=u8::MAX).map(move |ordinal| ReturnId::of(id, ordinal)).zip(&self.returns)
    }

    /// Returns the status of the return that is least advanced. Canceled returns do not count.
    pub fn return_status(&self) -> ReturnStatus {
        let statuses = [
            (Status::Requested, ReturnStatus::Requested),
            (Status::Approved, ReturnStatus::Approved),
            (Status::Received, ReturnStatus::Received),
            (Status::Closed, ReturnStatus::Closed),
            (Status::Rejected, ReturnStatus::Rejected),
        ];
        let found =
            statuses.into_iter().find(|(status, _)| self.returns.iter().any(|one| one.status == *status));
        found.map_or(ReturnStatus::None, |(_, status)| status)
    }

    /// Returns what returns and adjustments have taken off the amount that was due at the time.
    pub(crate) fn reductions_of_due(&self) -> impl Iterator<Item = &Purpose> {
        let settlements = self.returns.iter().filter_map(|one| one.settlement.as_ref());
        let adjustments = self.adjustments.iter().map(|adjustment| &adjustment.credit);
        settlements.map(|settlement| &settlement.credit).chain(adjustments)
    }
}
