//! Anonymizes finished orders once the periods of the settings have passed since their last change.
//!
//! Placing an order writes nothing for this. Each rule has a cursor that follows its period through the orders, whose ids are in
//! the order of placing. It lists the orders that the rule may cover, and each is read again when its period could have ended.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::ids::{DraftId, OrderId};
use crate::invoice::WaitingInvoices;
use crate::order::drafts::{DraftContent, Drafts, MAX_DRAFTS};
use crate::order::{Order, Orders, Status};
use crate::payment;
use crate::settings::settings;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// The maximum number of orders that one command anonymizes.
const MAX_DUE: usize = 50;
/// A draft can be an offer that is still open, so it stays this long under any period.
const MIN_DRAFT_MILLIS: u64 = 365 * DAY_MILLIS;

/// A key of [`OrdersToAnonymize`].
pub type Listed = (u8, Timestamp, OrderId);

table!(
    /// The last order that each rule has read.
    RetentionCursors: u8 => RetentionCursor,
    audit: None, secrets: None, files: None, personal: None;

    /// Orders by rule, and by the earliest time from which its period can run. So a new period needs no new entries.
    OrdersToAnonymize: (u8, Timestamp, OrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetentionCursor(pub OrderId);

storage::versioned!(RetentionCursor, 1);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    Unpaid,
    All,
}

impl Rule {
    /// Returns the rule as it stands in keys.
    pub const fn key(self) -> u8 {
        match self {
            Self::Unpaid => 0,
            Self::All => 1,
        }
    }

    /// Returns whether the rule has something to erase once the order is finished.
    pub fn covers(self, order: &Order) -> bool {
        let is_covered = match self {
            Self::Unpaid => {
                let has_moved_money = order.captured() > 0 || order.disputes().next().is_some();
                let has_shipped = order.any_shipped() || !order.fulfilments.is_empty();
                !has_moved_money && !has_shipped && order.status != Status::Completed
            }
            Self::All => true,
        };
        is_covered && order.personal.is_some()
    }
}

/// A rule that is switched on.
#[derive(Debug, Clone, Copy)]
pub(super) struct Period {
    pub rule: Rule,
    /// The period is over for what was last changed before this time.
    pub cutoff: Timestamp,
}

impl Period {
    pub fn all(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<Self>, Fault> {
        let settings = settings(read)?;
        let rules = [
            (Rule::Unpaid, settings.anonymize_unpaid_after_days),
            (Rule::All, settings.anonymize_all_after_days),
        ];
        let period = |(rule, days): (Rule, Option<u32>)| {
            Some(Self { rule, cutoff: now.minus_millis(u64::from(days?) * DAY_MILLIS) })
        };
        Ok(rules.into_iter().filter_map(period).collect())
    }

    /// Returns up to `most` orders that are older than the period, and that the rule has not read.
    pub fn unread(
        self,
        read: &dyn ReadBytes,
        now: Timestamp,
        most: usize,
    ) -> Result<Vec<(OrderId, Order)>, Fault> {
        let span = match read.get::<RetentionCursors>(&self.rule.key())? {
            Some(RetentionCursor(last)) if last.created_at() <= now => Span::<Orders>::after(&last),
            // A wrong clock can leave the cursor in the future, where it would skip the orders until then.
            _ => Span::all(),
        };
        let mut found = Vec::new();
        for entry in read.scan(span).take(most) {
            let (id, order) = entry?;
            if id.created_at() >= self.cutoff {
                break;
            }
            found.push((id, order));
        }
        Ok(found)
    }

    /// Returns the listed orders whose period may be over.
    fn due(self) -> Span<OrdersToAnonymize> {
        let rule = self.rule.key();
        Span::<OrdersToAnonymize>::prefix(&rule).until(&(rule, self.cutoff, OrderId([0; 16])))
    }
}

/// Returns the earliest time from which an order's period can run.
pub(super) fn period_start(
    read: &dyn ReadBytes,
    id: OrderId,
    order: &Order,
    now: Timestamp,
) -> Result<Timestamp, Fault> {
    let is_done = is_finished(order) && !read.contains::<WaitingInvoices>(&id)?;
    Ok(if is_done { order.updated_at } else { now })
}

/// Returns whether no goods and no money are outstanding, for which the shop would need the buyer.
fn is_finished(order: &Order) -> bool {
    let has_open_money = order.open_attempt().is_some()
        || payment::is_wanted(order)
        || payment::has_work(order)
        || payment::has_failed_refund(order)
        || !order.refunds.iter().all(|refund| refund.state.is_final())
        || order.balance().is_waiting()
        || order.disputes().any(|dispute| dispute.status.is_open());
    (order.is_ended() || order.status == Status::Completed)
        && !has_open_money
        && !order.returns.iter().any(|one| one.status.is_open())
        && order.restore_hold.is_none()
}

/// Returns whether [`ListOldOrders`](super::ListOldOrders) has work.
pub fn has_unread(read: &dyn ReadBytes, now: Timestamp) -> Result<bool, Fault> {
    for period in Period::all(read, now)? {
        if !period.unread(read, now, 1)?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the next orders for [`AnonymizeOrders`](super::AnonymizeOrders). Only rejected ones are still listed before `after`.
pub fn due(read: &dyn ReadBytes, now: Timestamp, after: Option<Listed>) -> Result<Vec<Listed>, Fault> {
    let mut found = Vec::new();
    for period in Period::all(read, now)? {
        for entry in read.scan(period.due()) {
            let (listed, _) = entry?;
            if Some(listed) > after {
                found.push(listed);
            }
            if found.len() == MAX_DUE {
                return Ok(found);
            }
        }
    }
    Ok(found)
}

/// Returns the drafts with a buyer that have outlasted a period, and their revisions.
pub fn old_drafts(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<(DraftId, u64)>, Fault> {
    let Some(cutoff) = Period::all(read, now)?.iter().map(|period| period.cutoff).max() else {
        return Ok(Vec::new());
    };
    let cutoff = cutoff.min(now.minus_millis(MIN_DRAFT_MILLIS));
    let mut found = Vec::new();
    for entry in read.scan::<Drafts>(Span::all()).take(MAX_DRAFTS) {
        let (id, draft) = entry?;
        if draft.updated_at < cutoff && has_buyer(&draft.content) {
            found.push((id, draft.revision));
        }
    }
    Ok(found)
}

fn has_buyer(draft: &DraftContent) -> bool {
    let personal = draft.personal.reveal();
    draft.customer.is_some()
        || !personal.email.is_empty()
        || personal.phone.is_some()
        || personal.shipping_address.is_some()
        || personal.billing_address.is_some()
}

#[cfg(test)]
mod tests;
