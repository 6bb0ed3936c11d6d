//! Counts the units that can come back, and those of a return that are still to be refunded.
//!
//! Staff can also refund units on the order itself. Such a refund counts for the returns that existed before it, oldest
//! first, so that a unit is never refunded or restocked twice.

use std::borrow::Cow;

use crate::calendar::Calendar;
use crate::inventory::{self, Outstanding};
use crate::order::Order;
use crate::payment::{Credit, CreditSource, Purpose};
use crate::replay::refunds::opening;
use crate::time::Timestamp;
use crate::version::RESTOCK_AT_SOURCE_SINCE;

/// What refunds on the order itself have done with the units of a return.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Elsewhere {
    pub refunded: u32,
    pub restocked: u32,
}

impl Order {
    /// Returns the shipped units of a line that are in no return and not refunded. Gift cards cannot be returned.
    pub fn returnable_units(&self, position: u16) -> u32 {
        let Some(line) = self.lines.get(usize::from(position)).filter(|line| !line.is_gift_card()) else {
            return 0;
        };
        let unrefunded: u32 = self.unrefunded(position).iter().sum();
        line.shipped().saturating_sub(self.refunded_units(position) + unrefunded)
    }

    /// Returns the units of a line for which the customer can request a return now.
    pub fn requestable_units(
        &self,
        position: u16,
        calendar: &Calendar,
        window_days: u16,
        now: Timestamp,
    ) -> u32 {
        let recent = self.fulfilments.iter().filter(|parcel| {
            let from = parcel.delivered_at.unwrap_or(parcel.shipped_at);
            window_days > 0 && now < calendar.deadline(from, window_days.into())
        });
        let of_line = recent.flat_map(|parcel| &parcel.lines).filter(|(line, _)| *line == position);
        self.returnable_units(position).min(of_line.map(|(_, units)| units).sum())
    }

    /// Returns, for each of the order's returns, what other refunds have done with its units of a line.
    pub fn elsewhere(&self, position: u16) -> Vec<Elsewhere> {
        if self.returns.is_empty() {
            return Vec::new();
        }
        let mut found = vec![Elsewhere::default(); self.returns.len()];
        let unsettled = self.unsettled(position);
        for credit in self.item_credits().iter().filter(|it| !matches!(it.source, CreditSource::Return(_))) {
            let mut refunded = units(&credit.purpose, position);
            let of_line = credit.purpose.restocked.iter().filter(|(line, _)| *line == position);
            let mut restocked: u32 = of_line.map(|(_, units)| units).sum();
            for (unsettled, found) in unsettled.iter().zip(&mut found).take(credit.returns.into()) {
                let part = refunded.min(unsettled - found.refunded);
                found.refunded += part;
                refunded -= part;
                let part = restocked.min(unsettled - found.restocked);
                found.restocked += part;
                restocked -= part;
            }
        }
        found
    }

    /// Returns the units of a line that the return at `at` would refund.
    pub(super) fn units_to_refund(&self, at: usize, position: u16) -> u32 {
        let Some(line) = self.lines.get(usize::from(position)) else { return 0 };
        let left = line.shipped().saturating_sub(self.refunded_units(position));
        left.min(self.unrefunded(position).get(at).copied().unwrap_or(0))
    }

    /// Returns the units of a line that have come back, and whose refund has failed and was not repeated.
    pub(crate) fn units_of_failed_returns(&self, position: u16) -> u32 {
        let returns = self.returns.iter().zip(self.unrefunded(position));
        returns.filter(|(one, _)| one.settlement.is_some()).map(|(_, units)| units).sum()
    }

    /// Returns the units of a line that returns and refunds have put back into stock.
    pub(crate) fn restocked_units(&self, position: u16) -> u32 {
        let lines = self.returns.iter().flat_map(|one| &one.lines);
        let credits = self.item_credits();
        let by_refunds = credits.iter().flat_map(|credit| credit.purpose.restocked.iter().copied());
        let all = lines.map(|line| (line.line, line.restocked)).chain(by_refunds);
        all.filter(|(line, _)| *line == position).map(|(_, units)| units).sum()
    }

    /// Adds further units of a line to the rows that shipped them. Units are alike, so the locations get them back in the
    /// order in which they shipped.
    pub(crate) fn add_to_sources(
        &self,
        rows: &mut Outstanding,
        position: u16,
        mut units: u32,
        active_version: u32,
    ) {
        let Some(line) = self.lines.get(usize::from(position)) else { return };
        let mut earlier = self.restocked_units(position);
        let mut sources = line.allocations.iter().filter(|allocation| allocation.shipped > 0).peekable();
        while let Some(source) = sources.next() {
            let takes_rest = active_version < RESTOCK_AT_SOURCE_SINCE || sources.peek().is_none();
            let part = if takes_rest { units } else { units.min(source.shipped.saturating_sub(earlier)) };
            if part > 0 {
                inventory::add_to(rows, &line.sku, line.variant, source.location, part);
            }
            units -= part;
            earlier = earlier.saturating_sub(source.shipped);
        }
    }

    /// Returns, for each return, its units of a line that nothing has credited.
    fn unrefunded(&self, position: u16) -> Vec<u32> {
        let returns = self.unsettled(position).into_iter().zip(self.elsewhere(position));
        returns.map(|(unsettled, elsewhere)| unsettled - elsewhere.refunded).collect()
    }

    /// Returns, for each return, its units of a line that it has not credited itself.
    fn unsettled(&self, position: u16) -> Vec<u32> {
        let mut left = Vec::from_iter(self.returns.iter().map(|one| one.units(position)));
        for credit in self.item_credits().iter() {
            if let CreditSource::Return(at) = credit.source
                && let Some(left) = left.get_mut(usize::from(at))
            {
                *left = left.saturating_sub(units(&credit.purpose, position));
            }
        }
        left
    }

    fn item_credits(&self) -> Cow<'_, [Credit]> {
        match self.account {
            Some(_) => Cow::Borrowed(self.credits()),
            None => opening::credits(self).collect(),
        }
    }
}

fn units(purpose: &Purpose, position: u16) -> u32 {
    let of_line = purpose.lines.iter().filter(|line| line.line == position && !line.is_removed);
    of_line.map(|line| line.quantity).sum()
}
