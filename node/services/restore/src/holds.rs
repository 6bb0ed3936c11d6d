//! Holds the orders whose later changes are discarded, so that none ships that was canceled, ships twice, or gives refunded
//! files back.

use std::collections::{BTreeMap, BTreeSet};

use shop::ids::{OrderId, RefundId};
use shop::order::downloads::Access;
use shop::order::notes::{Note, OrderNotes, notes};
use shop::order::{self, Line, Order, Orders, Status};
use shop::payment::{MarkRefundSent, PaymentDeadlines, Provider, RefundState, is_to_send};
use shop::{Actor, Command, Private, Timestamp};
use storage::{Fault, Read, Txn};

use super::later::Later;
use super::report::Section;

pub const WITHDRAWAL: &str = "a withdrawal";
pub const REFUND: &str = "a refund";
const SHIPMENT: &str = "a shipment";

impl Later {
    pub fn compare_progress(&mut self, id: OrderId, first: &Order, last: &Order) {
        let mut changes = lost_changes(first, last);
        let ended = ended_downloads(first, last, !changes.is_empty());
        if !ended.is_empty() {
            changes.push("the end of a download");
            self.ended_downloads.entry(id).or_default().extend(ended);
        }
        for change in changes {
            self.lost_changes.entry(id).or_default().insert(change);
        }
        // Staff would be asked to transfer the money again.
        for (ordinal, (old, new)) in (1..=u8::MAX).zip(first.refunds.iter().zip(&last.refunds)) {
            if is_to_send(first, old) && new.state == RefundState::Succeeded && old.amount == new.amount {
                self.add(MarkRefundSent { refund: RefundId::of(id, ordinal) });
            }
        }
    }

    /// Gives each order a note with its lost changes. If the order can still ship or has lost files, the note holds it.
    pub fn carry_over_holds(&mut self, tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
        let mut new_ids = BTreeSet::new();
        for (id, changes) in std::mem::take(&mut self.lost_changes) {
            let Some(order) = tx.get::<Orders>(&id)?.filter(|order| order.personal.is_some()) else {
                continue;
            };
            let ended = self.ended_downloads.remove(&id).unwrap_or_default();
            // A closed order that has shipped was reopened by a late payment, which will reopen it again.
            let can_ship =
                matches!(order.status, Status::PendingPayment | Status::Open) || changes.contains(SHIPMENT);
            let is_hold = can_ship || !ended.is_empty();
            let changes = Vec::from_iter(changes).join(", ");
            let mut text = format!("A restore discarded {changes}. Enter this again, but pay nothing twice.");
            self.report.number_order(id, order.number);
            self.report.note(if is_hold { Section::Held } else { Section::ToEnter }, id, changes);
            if is_hold {
                text.push_str(" The order is on hold until you delete this note. Record a lost shipment right after that.");
                hold(tx, id, order, ended)?;
            }
            let mut all = notes(&*tx, id)?;
            all.last_id = all.last_id.saturating_add(1);
            all.notes.push(Note {
                id: all.last_id,
                author: Actor::System,
                at: now,
                text: Private(text),
                receipt: None,
                is_hold,
            });
            tx.put::<OrderNotes>(&id, &all)?;
            new_ids.insert((id, all.last_id));
        }
        // A discarded note may have had the same id.
        self.repeat.retain(|(command, _)| match command {
            Command::Order(order::Command::DeleteNote(delete)) => {
                !new_ids.contains(&(delete.order, delete.note))
            }
            _ => true,
        });
        Ok(())
    }
}

fn hold(tx: &mut Txn<'_>, id: OrderId, mut order: Order, ended: BTreeMap<u16, Access>) -> Result<(), Fault> {
    if let Some(deadline) = order.pay_by() {
        tx.delete::<PaymentDeadlines>(&(deadline, id))?;
    }
    // An earlier restore may hold the order already.
    order.restore_hold.get_or_insert_default().ended_downloads.extend(ended);
    tx.put::<Orders>(&id, &order)
}

/// Returns the lines whose files the buyer has lost. Without other lost changes, an order that is unpaid or lacks the line is
/// that of a timeline which never had it.
fn ended_downloads(first: &Order, last: &Order, has_lost_changes: bool) -> Vec<(u16, Access)> {
    let mut ended = Vec::new();
    for (position, line) in (0..).zip(&first.lines) {
        let access = last.download_access(position);
        let has_ended = match access {
            Access::Refunded => true,
            Access::Canceled | Access::Unpaid => has_lost_changes,
            _ => false,
        };
        if has_ended && line.may_have_files() && first.download_access(position) == Access::Granted {
            ended.push((position, access));
        }
    }
    ended
}

/// Card payments are not among them, because the shop reads those from the processor.
fn lost_changes(first: &Order, last: &Order) -> Vec<&'static str> {
    // The carrier still has a label that was being bought, so the shop finds that shipment again.
    let claimed = first.requested_label().into_iter().flat_map(|label| &label.lines);
    let claimed: u32 = claimed.map(|(_, units)| units).sum();
    let is_corrected = first.personal.as_ref().zip(last.personal.as_ref()).is_some_and(|(old, new)| {
        let old = old.reveal();
        let new = new.reveal();
        old.shipping_address != new.shipping_address
            || old.pickup_point != new.pickup_point
            || old.fields != new.fields
    });
    let all = [
        ("a cancellation", canceled_units(last) > canceled_units(first)),
        (WITHDRAWAL, last.has_withdrawal && !first.has_withdrawal),
        (SHIPMENT, shipped_goods(last) > shipped_goods(first) + claimed),
        ("an edit", last.edits.len() > first.edits.len()),
        ("a correction of the address or the fields", is_corrected),
        (REFUND, last.refunding() > first.refunding()),
        ("a manual or gift card payment", paid_without_provider(last) > paid_without_provider(first)),
        ("the reversal of a payment", paid_without_provider(last) < paid_without_provider(first)),
    ];
    all.into_iter().filter(|(_, is_lost)| *is_lost).map(|(change, _)| change).collect()
}

fn canceled_units(order: &Order) -> u32 {
    let units = |line: &Line| if order.cancel_wanted { line.quantity } else { order.canceled_units(line) };
    order.lines.iter().map(units).sum()
}

fn shipped_goods(order: &Order) -> u32 {
    order.lines.iter().filter(|line| line.needs_fulfilment()).map(Line::shipped).sum()
}

fn paid_without_provider(order: &Order) -> i64 {
    let own = order.attempts.iter().filter(|it| matches!(it.provider, Provider::Manual | Provider::GiftCard));
    own.map(|attempt| attempt.captured).sum()
}
