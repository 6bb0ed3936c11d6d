//! The changes of an order's items. Added items are new lines, and removed units count as canceled.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::money::Money;
use crate::order::Order;
use crate::payment::{Attempt, Purpose, RefundedLine, is_wanted};
use crate::rejection::Rejection;
use crate::time::Timestamp;

/// The maximum number of edits of an order.
pub const MAX_EDITS: usize = 50;

/// One change of the items. From an order's first edit on, each cancellation of units is one too.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    pub at: Timestamp,
    /// The positions of the new lines.
    pub added: Range<u16>,
    /// The canceled units, with their full price.
    pub removed: Vec<RefundedLine>,
    /// The positions of the refunds that it opened.
    pub refunds: Range<u8>,
    /// The minor units that were paid until then.
    pub paid: i64,
    /// Below active version 12, the part of `paid` that was beyond the total. It has been refunded, so it cannot pay for added items.
    pub written_off: i64,
}

impl Edit {
    /// Makes the record of a change that only removes units from this order.
    pub(crate) fn of(order: &Order, at: Timestamp, removed: &Purpose) -> Self {
        let lines = order.lines.len() as u16;
        let refunds = order.refunds.len() as u8;
        Self {
            at,
            added: lines..lines,
            removed: removed.lines.clone(),
            refunds: refunds..refunds,
            paid: order.attempts.iter().map(Attempt::settled).sum(),
            written_off: 0,
        }
    }
}

impl Order {
    /// Returns the number of lines with which the order was placed.
    pub(crate) fn placed_lines(&self) -> usize {
        self.edits.first().map_or(self.lines.len(), |edit| edit.added.start.into())
    }

    /// Adds a cancellation of units to the edits, if there are any.
    pub(crate) fn record_cancellation(&mut self, mut edit: Edit) -> Result<(), Rejection> {
        if self.edits.len() >= usize::from(u8::MAX) {
            return Err(Rejection::new(Code::LimitReached, "the order has reached its limit of edits"));
        }
        if !self.edits.is_empty() {
            edit.refunds.end = self.refunds.len() as u8;
            self.edits.push(edit);
        }
        Ok(())
    }

    /// Returns what an edit has left to pay of an order that was paid before.
    pub fn balance_due(&self) -> Option<Money> {
        let is_due = !self.edits.is_empty() && self.captured() > 0 && is_wanted(self);
        is_due.then(|| Money::new(self.due(), self.currency))
    }

    /// Returns whether the customer has to start a payment because of an edit.
    pub fn awaits_further_payment(&self) -> bool {
        !self.edits.is_empty() && is_wanted(self) && self.open_attempt().is_none()
    }
}

/// Rejects a change that was prepared for another state of the order.
pub(crate) fn check_revision(order: &Order, expected: Option<u64>) -> Result<(), Rejection> {
    if expected.is_some_and(|expected| expected != order.revision) {
        let detail = format!("order {} is at revision {}", order.number, order.revision);
        return Err(Rejection::new(Code::PreconditionFailed, detail));
    }
    Ok(())
}
