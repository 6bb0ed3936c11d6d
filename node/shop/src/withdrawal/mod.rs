//! The withdrawal function: Article 11a of Directive 2011/83/EU, and § 356a BGB.
//!
//! A declaration is always recorded, whoever sends it and whatever it names. It never moves money or cancels anything:
//! at most it opens a return for what has shipped, and stops the rest from shipping until staff decide.

mod commands;
mod delivery;
mod event;
mod exceptions;
mod exchange;
mod goods;
mod model;
pub mod queries;
mod record;
#[cfg(test)]
mod tests;

pub use commands::*;
pub use event::{Changed, Event, Outcome};
pub use exceptions::{seems_business, seems_personalized};
pub(crate) use exchange::refund_earlier_deliveries;
pub(crate) use goods::{any_upheld, check_shipping, settle};
pub use goods::{may_ship, period_seems_over, unshipped, withdrawable};
pub use model::{
    Declaration, OfOrder, OrderWithdrawals, Proof, Resolution, Resolved, Withdrawal, WithdrawalQueues,
    Withdrawals, is_refund_overdue, refund_by,
};
pub(crate) use record::erase_of_order;
