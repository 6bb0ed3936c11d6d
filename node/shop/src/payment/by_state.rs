//! The index behind the list of payments by state.
//!
//! An order is listed under each state that one of its attempts has, unless the index of the order's status
//! finds it too. `created` is not listed while the order is pending payment, or open (it is paid by hand).
//! `sending` is not listed while it is pending payment. Nearly every order has both states in its first
//! seconds. Listing them would cost it four changes of keys, one of them while it is placed. Orders that are
//! pending or open are few, so reading them all is cheap.
//!
//! `captured` has keys although nearly every order is paid in the end. A search through all orders would be
//! fast only in shops where most are paid. It would be slow in a shop that sells by invoice, or behind a
//! flood of expired orders. The key is written once, at the end of its range.
//!
//! Every change of an order moves its entries. [`IndexStates`](super::IndexStates) adds entries for older
//! orders: logs of earlier releases have this command.

use serde::{Deserialize, Serialize};

use crate::ids::OrderId;
use crate::order::{Order, Status};
use crate::payment::State;
use crate::table;
use crate::tables::Present;

table!(
    /// Orders by the states of their attempts, oldest first. The module says which orders are not in it.
    PaymentsByState: (u8, OrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// The progress of [`IndexStates`](super::IndexStates). None: it has not begun.
    StatesIndexed: () => IndexProgress,
    audit: None, secrets: None, files: None, personal: None;
);

/// The progress of an index that is newer than its records. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum IndexProgress {
    /// The index has orders up to this one, and all that were placed since the index exists.
    UpTo(OrderId),
    /// The index has all orders.
    Complete,
}

storage::versioned!(IndexProgress, 1);

/// Returns the statuses in which an order is not listed under this state, because the index of statuses finds
/// it.
pub const fn found_by_status(state: State) -> &'static [Status] {
    match state {
        State::Created => &[Status::PendingPayment, Status::Open],
        State::Sending => &[Status::PendingPayment],
        _ => &[],
    }
}

/// A set of states: one bit for each, at the position of its key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct States(u16);

impl States {
    /// Returns the states under which an order is listed. At most five, because only one attempt of an order
    /// is not final.
    pub(crate) fn of(order: &Order) -> Self {
        let states = order.attempts.iter().map(|attempt| attempt.state);
        let listed = states.filter(|state| !found_by_status(*state).contains(&order.status));
        Self(listed.fold(0, |bits, state| bits | 1 << state.key()))
    }

    /// Returns the keys of the states.
    pub(crate) fn keys(self) -> impl Iterator<Item = u8> {
        (0..u16::BITS as u8).filter(move |key| self.0 >> key & 1 == 1)
    }

    pub(crate) fn without(self, others: Self) -> Self {
        Self(self.0 & !others.0)
    }
}
