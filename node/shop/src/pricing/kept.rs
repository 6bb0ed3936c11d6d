//! The prices that the new lines of an edit or an exchange get from their order, and how they enter a calculation.

mod by_quote;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use storage::ReadBytes;

use super::arithmetic::WHOLE;
use super::promotion::PromotionResult;
use super::requote::{Change, Requote};
use super::tax::TaxReason;
use super::{Basket, Breakdown, DiscountShare, Percent, Priced, PricedLine, Rules, half_up, spread};
use crate::catalog::{LineFieldValues, Sku, Slug};
use crate::order::{Order, Totals};
use crate::rejection::Halt;
use crate::replay;
use crate::version::REQUOTE_SINCE;

/// The most minor units by which rounding can change the tax of a line.
const ROUNDING_MINOR: i64 = 2;

/// The price that a new line takes over.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KeptPrice {
    /// The line before tax, without the shares of its discount.
    pub(crate) line: PricedLine,
    pub(crate) promotions: Vec<PromotionResult>,
    /// What was paid for the old units, if both variants have the same list price and surcharge.
    pub(crate) paid: Option<Totals>,
    /// Set if the old units have a net price, and their VAT rate has changed since they were ordered.
    pub(crate) changed_rate: Option<Percent>,
    /// Set if the tax of the old units was corrected.
    pub(crate) exemption: Option<TaxReason>,
    /// False if the line has only its unit price, and the promotions of its new order still apply.
    pub(crate) is_final: bool,
}

/// The SKU, the values and the quantity of a line.
type NewLine<'a> = (&'a Sku, &'a LineFieldValues, &'a mut u32);

/// Units that leave an order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Replaced {
    /// The line's position in the order.
    pub line: u16,
    pub units: u32,
    pub value: Totals,
}

impl KeptPrice {
    /// Matches new lines to replaced units, and returns their prices by position. Units of a line beyond its match become a
    /// further line. `item` describes a line that has no price of its own.
    pub(crate) fn find<L: Clone>(
        read: &dyn ReadBytes,
        change: Change<'_>,
        mut replaced: Vec<Replaced>,
        lines: &mut Vec<L>,
        item: fn(&mut L) -> Option<NewLine<'_>>,
    ) -> Result<BTreeMap<usize, Self>, Halt> {
        let mut kept = BTreeMap::new();
        if lines.is_empty() || has_switched(change.rules, change.order) {
            return Ok(kept);
        }
        let mut requote = None;
        if change.active_version >= REQUOTE_SINCE {
            let mut added = Vec::new();
            for (sku, values, quantity) in lines.iter_mut().filter_map(item) {
                added.extend(by_quote::wanted(read, change.order, sku, values, *quantity)?);
            }
            requote = Some(Requote::read(read, change, &replaced, added)?);
        }
        let mut take = |sku: &Sku, values: &LineFieldValues, quantity| match &requote {
            Some(requote) => by_quote::take(read, requote, &mut replaced, sku, values, quantity),
            None => Ok(replay::kept_price::take(read, change.order, &mut replaced, sku, values, quantity)?),
        };
        let mut at = 0;
        while at < lines.len() {
            let mut rest = lines[at].clone();
            if let Some((sku, values, quantity)) = item(&mut lines[at])
                && let Some((units, price)) = take(sku, values, *quantity)?
            {
                *quantity = units;
                kept.insert(at, price);
                if let Some((.., further)) = item(&mut rest)
                    && *further > units
                {
                    *further -= units;
                    lines.push(rest);
                }
            }
            at += 1;
        }
        Ok(kept)
    }

    /// Returns whether a part of the discount comes from this promotion.
    pub(crate) fn has(&self, promotion: &Slug) -> bool {
        self.promotions.iter().any(|result| result.name == *promotion)
    }
}

impl Replaced {
    pub(crate) fn take(&mut self, units: u32) -> Totals {
        let Totals { subtotal, discount, tax, total, .. } = self.value;
        let tax_in_prices = self.value.tax_in_prices();
        let all = PricedLine { subtotal, discount, tax_in_prices, tax, total, ..PricedLine::default() };
        let part = all.value(units, 0, self.units);
        self.value.take(part);
        self.units -= units;
        part
    }
}

/// Returns whether the shop has switched between gross and net prices, so that old prices mean something else.
fn has_switched(rules: &Rules, order: &Order) -> bool {
    let taxed = order.pricing.as_ref().filter(|pricing| !pricing.taxes.is_empty());
    taxed.zip(rules.tax.as_ref()).is_some_and(|(old, table)| {
        old.prices_include_tax
            != (table.prices_include_tax && !table.net_currencies.contains(&order.currency))
    })
}

/// Returns the price list of a line, and its promotions with their shares of `discount`.
pub(crate) fn sources(
    order: &Order,
    position: u16,
    discount: i64,
) -> Option<(Option<Slug>, Vec<PromotionResult>)> {
    let pricing = order.pricing.as_ref()?;
    let line = pricing.lines.get(usize::from(position))?;
    let amounts = spread(discount, &Vec::from_iter(line.discounts.iter().map(|share| share.amount)));
    let promotions = line.discounts.iter().zip(amounts).filter_map(|(share, amount)| {
        Some(PromotionResult { amount, ..pricing.promotions.get(usize::from(share.promotion))?.clone() })
    });
    Some((line.price_list.clone(), promotions.collect()))
}

/// Gives lines their kept prices, and lets `promote` discount only the others. Returns its discount on shipping.
pub(super) fn discount(
    kept: &BTreeMap<usize, KeptPrice>,
    basket: &Basket<'_>,
    priced: &mut Priced,
    promote: impl FnOnce(&Basket<'_>, &mut Priced) -> i64,
) -> i64 {
    if kept.is_empty() {
        return promote(basket, priced);
    }
    let kept = kept.range(..basket.items.len());
    for (at, price) in kept.clone().filter(|(_, price)| !price.is_final) {
        priced.breakdown.lines[*at] = price.line.clone();
    }
    let kept = kept.filter(|(_, price)| price.is_final);
    let mut others = basket.clone();
    for (at, _) in kept.clone().rev() {
        others.items.remove(*at);
        priced.breakdown.lines.remove(*at);
    }
    let off_shipping = if others.items.is_empty() { 0 } else { promote(&others, priced) };
    for (at, price) in kept {
        let mut line = price.line.clone();
        for result in &price.promotions {
            let promotion = priced.breakdown.add_promotion(result);
            line.discounts.push(DiscountShare { promotion, amount: result.amount });
        }
        priced.breakdown.lines.insert(*at, line);
    }
    off_shipping
}

/// Lets a line in net prices cost what its old units did, although their rate has changed. Its net amount gives way.
fn keep_gross_price(price: &KeptPrice, at: usize, breakdown: &mut Breakdown) {
    let Some((paid, percent)) = price.paid.zip(price.changed_rate) else { return };
    let Some(line) = breakdown.lines.get_mut(at) else { return };
    let [share] = &mut line.taxes[..] else { return };
    let rate = &mut breakdown.taxes[usize::from(share.tax)];
    // Another destination or category explains the difference instead.
    if rate.percent != percent {
        return;
    }
    let tax = half_up(paid.total, percent.millionths(), WHOLE + percent.millionths());
    let net_change = (paid.total - tax) - (line.total - line.tax);
    rate.net += net_change;
    rate.amount += tax - line.tax;
    share.amount = tax;
    line.tax_in_prices -= net_change;
    line.tax = tax;
    line.total = paid.total;
}

/// Rounds the tax of each line as that of its old units was rounded, so that an even swap leaves no cent to pay. A line whose
/// old units were freed from tax has none either.
pub(super) fn round_as_paid(kept: &BTreeMap<usize, KeptPrice>, breakdown: &mut Breakdown) {
    // A provider reports the amounts that it has calculated.
    if breakdown.tax_calculation.is_some() {
        return;
    }
    for (at, price) in kept {
        if let Some(line) = breakdown.lines.get_mut(*at).filter(|_| price.exemption.is_some()) {
            for share in std::mem::take(&mut line.taxes) {
                let rate = &mut breakdown.taxes[usize::from(share.tax)];
                rate.net -= line.total - line.tax;
                rate.amount -= share.amount;
            }
            let total = price.paid.map_or(line.total - line.tax, |paid| paid.total);
            line.tax_in_prices = line.subtotal - line.discount - total;
            line.tax = 0;
            line.total = total;
            line.tax_reason = price.exemption;
        }
        keep_gross_price(price, *at, breakdown);
        let Some((line, paid)) = breakdown.lines.get_mut(*at).zip(price.paid) else { continue };
        let total = paid.total - line.total;
        let tax = if line.tax_in_prices == 0 { total } else { paid.tax - line.tax };
        if total.abs().max(tax.abs()) > ROUNDING_MINOR {
            continue;
        }
        match line.taxes.iter_mut().find(|share| share.amount > 0 && share.amount + tax >= 0) {
            Some(share) => {
                share.amount += tax;
                breakdown.taxes[usize::from(share.tax)].amount += tax;
            }
            None if tax == 0 => {}
            None => continue,
        }
        for share in &line.taxes {
            breakdown.taxes[usize::from(share.tax)].net += total - tax;
        }
        line.tax += tax;
        line.tax_in_prices += tax - total;
        line.total += total;
    }
}
