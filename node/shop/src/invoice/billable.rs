//! Computes what the documents of an order should add up to: what was sold, less what was refunded.

use std::borrow::Cow;

use crate::invoice::classes;
use crate::invoice::ledger::{self, Class, Entry, Ledger, Subject};
use crate::order::{Line, Order, Status};
use crate::payment::{Attempt, RefundState, has_failed_refund, not_given_back};
use crate::pricing::tax::TaxReason;
use crate::pricing::{half_up, spread};

pub(super) fn billable(order: &Order, ledger: &Ledger) -> Vec<Entry> {
    if matches!(order.status, Status::Canceled | Status::Expired) {
        return Vec::new();
    }
    let order = &*with_owed_refunds(order);
    let (mut entries, mut sold) = (Vec::new(), order.refundable_shipping());
    for (position, line) in (0..).zip(&order.lines) {
        sold += (line.total - order.refunded_amount(position)).max(0);
        let units = if position < ledger.whole_lines { order.priced_units(line) } else { line.shipped() };
        if units > 0 {
            entries.push(item(order, position, line, units));
        }
    }
    if entries.is_empty() {
        return entries;
    }
    // Gift cards are delivered at once, and the parcel later.
    if ledger.whole_lines > 0 || order.any_goods_shipped() || order.all_shipped() {
        entries.extend(shares(&classes::of_shipping(order), order.refundable_shipping()));
    }
    // It is not the sum of the refunds' goodwill: that may have paid for units that were canceled later.
    let goodwill = (sold - earned(order)).clamp(0, ledger::total(&entries));
    let before = ledger.entries.iter().filter(|entry| entry.subject == Subject::Goodwill);
    let spread = spread_goodwill(&entries, before, goodwill);
    entries.extend(spread);
    entries
}

/// A refund that failed is still owed to the buyer, so its credit note stands until staff repeat it.
fn with_owed_refunds(order: &Order) -> Cow<'_, Order> {
    if !has_failed_refund(order) {
        return Cow::Borrowed(order);
    }
    let mut owed = Vec::from_iter((0..order.attempts.len()).map(|position| not_given_back(order, position)));
    let mut order = order.clone();
    for refund in order.refunds.iter_mut().rev().filter(|refund| refund.has_failed()) {
        let position = usize::from(refund.payment.ordinal()).saturating_sub(1);
        if let Some(owed) = owed.get_mut(position).filter(|owed| **owed >= refund.amount) {
            *owed -= refund.amount;
            refund.state = RefundState::Pending;
        }
    }
    Cow::Owned(order)
}

/// Returns the minor units that the shop keeps once the order is paid.
fn earned(order: &Order) -> i64 {
    let refunded = order.refunding();
    // What was too little to charge counts as paid, but is not refunded.
    let paid: i64 = order.attempts.iter().map(Attempt::settled).sum();
    let kept = if refunded >= order.captured() { 0 } else { paid - refunded };
    kept + order.due().max(0)
}

/// Returns what is not refunded of so many units of a line. Like refunds, it counts units from the last.
fn item(order: &Order, position: u8, line: &Line, units: u32) -> Entry {
    let kept = units.saturating_sub(order.refunded_units(position));
    let left = |total: i64| (total - order.refunded_amount(position)).max(0);
    let priced = order.pricing.as_ref().and_then(|all| Some((all, all.lines.get(usize::from(position))?)));
    let Some((pricing, priced)) = priced else {
        let (subject, net) = (Subject::Item(position), left(line.unit_price * i64::from(units)));
        return Entry { subject, class: Class::default(), units: kept.into(), net, taxes: Vec::new() };
    };
    let [all, of_kept] = [units, kept].map(|count| priced.value(count, line.quantity - units, line.quantity));
    let total = left(all.total);
    let tax = if total == of_kept.total { of_kept.tax } else { half_up(all.tax, total, all.total) };
    classes::of_line(pricing, position, priced).part(kept.into(), total, tax)
}

/// Returns parts of the entries, in proportion, that add up to an amount. It is at most their sum.
fn shares(entries: &[Entry], amount: i64) -> Vec<Entry> {
    let totals = Vec::from_iter(entries.iter().map(Entry::total));
    let shares = entries.iter().zip(spread(amount, &totals));
    shares.map(|(entry, share)| entry.part(0, share, half_up(entry.tax(), share, entry.total()))).collect()
}

/// Spreads goodwill over the classes of what was sold. What earlier credit notes have stays in its class, as far as
/// that class still has so much.
fn spread_goodwill<'a>(sold: &[Entry], before: impl Iterator<Item = &'a Entry>, amount: i64) -> Vec<Entry> {
    let mut room = ledger::by_class(sold, Subject::Goodwill);
    let mut given = Vec::new();
    for earlier in before.map(|entry| entry.times(-1)) {
        if let Some(room) = room.iter().find(|room| room.class == earlier.class) {
            let fits = earlier.net <= room.net && earlier.taxes.iter().zip(&room.taxes).all(|(a, b)| a <= b);
            let part = || shares(std::slice::from_ref(room), earlier.total().min(room.total()));
            given.extend(if fits { vec![earlier] } else { part() });
        }
    }
    if ledger::total(&given) > amount {
        given = shares(&given, amount);
    }
    given.iter().for_each(|entry| ledger::post(&mut room, entry, -1));
    // Goodwill lowers the price of goods before that of gift cards, which keep their value.
    let (cards, goods): (Vec<_>, Vec<_>) =
        room.into_iter().partition(|entry| entry.class.reason == Some(TaxReason::GiftCard));
    for room in [goods, cards] {
        let rest = (amount - ledger::total(&given)).min(ledger::total(&room));
        shares(&room, rest).iter().for_each(|entry| ledger::post(&mut given, entry, 1));
    }
    given.iter().map(|entry| entry.times(-1)).collect()
}
