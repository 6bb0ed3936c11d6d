//! Payments: attempts to pay an order, refunds, and the reports of payment providers.
//!
//! The slice decides which calls go to a provider, under which key, and what the responses mean. It never
//! makes a call. A worker asks [`next_step`], commits [`MarkSending`], calls the provider, and reports the
//! response.

mod account;
mod balance;
pub(crate) mod by_state;
mod call;
mod capabilities;
mod card_limits;
mod commands;
mod connected;
mod dispute;
mod event;
mod exchange;
pub(crate) mod failed_refunds;
pub mod gift_card;
pub mod gift_card_details;
pub mod gift_card_history;
pub mod gift_card_limit;
mod hosted;
mod lost;
mod manual_refunds;
mod model;
pub mod offline;
pub(crate) mod outside;
pub(crate) mod pass_back;
pub(crate) mod pay_later;
pub(crate) mod payout;
mod purpose;
pub mod queries;
pub mod receivable;
pub(crate) mod reminders;
mod report;
mod request;
mod rules;
pub(crate) mod settle;
mod step;
pub mod test_money;
#[cfg(test)]
mod tests;
mod transition;
mod unpaid_goods;
mod warning;

use serde::{Deserialize, Serialize};

use crate::ids::{GiftCardId, OrderId, PaymentId, RefundId, UnmatchedId};
use crate::order::Order;

pub use account::{Account, Credit, CreditSource};
pub use balance::{Balance, WaitingBalances, has_failed_refund, not_given_back, still_owed};
pub use by_state::{IndexProgress, PaymentsByState, StatesIndexed, found_by_status};
pub use call::{Call, Operation};
pub use capabilities::Capabilities;
pub use commands::*;
pub(crate) use connected::require_no_payment;
pub use connected::{Connected, Transaction, WATCH_MILLIS};
pub use dispute::{Dispute, DisputeLosses, DisputeStatus, Loss, Losses, OpenDisputes};
pub use event::{DisputeChanged, Event};
pub(crate) use exchange::pay_with_return;
pub use failed_refunds::{FailedRefunds, FailedRefundsIndexed};
pub use hosted::{HOSTED_METHOD, Hosted};
pub use manual_refunds::{RefundsToSend, is_to_send};
pub(crate) use model::payment_of;
pub use model::{
    Answer, Attempt, CaptureMode, Destination, Intent, MAX_ATTEMPTS, MAX_REFUNDS, Mismatch, NextAction,
    PaymentWork, Provider, Refund, RefundCause, RefundOrigin, RefundState, ResolvedObjects, Sent, State,
    Unmatched, UnmatchedObjects,
};
pub use outside::{OutsideRefund, RefundClass};
pub use pass_back::{FinalRefunds, final_refunds};
pub use pay_later::{DEADLINE_PASSED, ManualPayers, PaymentDeadlines};
pub use payout::Payout;
pub(crate) use purpose::value_of;
pub use purpose::{Purpose, RefundItems, RefundReason, RefundedLine};
pub use report::{PaymentReport, PaymentStatus, RefundReport, RefundStatus, Report, Source};
pub use rules::{CurrencyRule, Rules};
pub(crate) use settle::{ask_for_less, check_at_rest, check_invariants, drop_unsent, open, undo};
pub use step::{
    ABSENT_CERTAIN_MILLIS, BACKOFF_MILLIS, MAX_BACKOFF_MILLIS, MAX_KEYS, RESEND_MILLIS, Step, has_work,
    is_wanted, next_step, next_step_at,
};
pub use warning::Warning;

pub use crate::replay::refunds::adopt::REPLACED;
pub use crate::replay::refunds::classification::Classification;

/// The failure codes that the shop acts on.
pub const RESERVED_CODES: [&str; 4] = [REPLACED, DEADLINE_PASSED, lost::LOST, lost::REFUNDED];

/// The chosen way to pay an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    pub provider: Provider,
    /// The provider's name of the payment method, at most 255 bytes; empty if the provider needs none. Of a gift card
    /// it is the hash of the code, and of a connected provider the connection's name.
    pub method: String,
    /// When the payment is captured; `None`: as the settings say.
    pub capture: Option<CaptureMode>,
}

/// The outcomes of the payments' commands, with orders without personal data. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// An attempt was opened or changed.
    Attempt(PaymentId, Order),
    /// A refund was opened.
    Refund(RefundId, Order),
    /// A report changed the order. The worker asks for its next step.
    Changed(OrderId),
    /// A report had no news.
    NothingNew,
    /// A reported object was listed as unmatched.
    Quarantined(UnmatchedId),
    /// A gift card was issued or changed.
    GiftCard(GiftCardId, gift_card::GiftCard),
    /// The result of each step of [`RecordSteps`].
    Steps(Vec<Result<crate::Outcome, crate::Rejection>>),
    /// Staff asked for a refund, and none was opened: its money waits, or has gone back already.
    Credited(OrderId, Order),
}

impl Outcome {
    /// Names the last refund, if the order has more than `earlier`.
    fn of_refund((id, order): (OrderId, Order), earlier: usize) -> crate::Outcome {
        crate::Outcome::Payment(match order.refunds.len() {
            count if count > earlier => Self::Refund(RefundId::of(id, count as u8), order),
            _ => Self::Credited(id, order),
        })
    }
}
