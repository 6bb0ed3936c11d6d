//! Prices units that replace others of the same product, in an exchange or an edit.
//!
//! A shirt with a list price of 50.00 was bought for 40.00. Another size at 50.00 costs exactly 40.00, and one at 60.00
//! costs 48.00. Only the amounts count, so it does not matter what gave the discount, or whether it has ended.

use std::collections::BTreeMap;

use storage::{Fault, Read, ReadBytes};

use super::promotion::{PromotionResult, PromotionStatus};
use super::tax::TaxReason;
use super::{Basket, Breakdown, DiscountShare, Priced, PricedLine, Rules, half_up, spread};
use crate::catalog::{LineFieldValues, LineFields, Sku, Skus, Slug};
use crate::ledger::Subject;
use crate::order::{Order, Totals, totals};

/// The most minor units by which rounding can change the tax of a line.
const ROUNDING_MINOR: i64 = 2;

/// The price that a new line takes over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeptPrice {
    /// The line before tax, without the shares of its discount.
    line: PricedLine,
    promotions: Vec<PromotionResult>,
    /// What was paid for the old units, if both variants have the same list price and surcharge.
    paid: Option<Totals>,
    /// Set if the tax of the old units was corrected.
    exemption: Option<TaxReason>,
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
        rules: &Rules,
        order: &Order,
        mut replaced: Vec<Replaced>,
        lines: &mut Vec<L>,
        item: fn(&mut L) -> Option<NewLine<'_>>,
    ) -> Result<BTreeMap<usize, Self>, Fault> {
        let mut kept = BTreeMap::new();
        let mut at = 0;
        while at < lines.len() && !has_switched(rules, order) {
            let mut rest = lines[at].clone();
            if let Some((sku, values, quantity)) = item(&mut lines[at])
                && let Some((units, price)) = Self::take(read, order, &mut replaced, sku, values, *quantity)?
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

    /// Takes up to `wanted` units of the SKU's product from one replaced line. Returns their number and their price.
    fn take(
        read: &dyn ReadBytes,
        order: &Order,
        replaced: &mut [Replaced],
        sku: &Sku,
        values: &LineFieldValues,
        wanted: u32,
    ) -> Result<Option<(u32, Self)>, Fault> {
        let Some(record) = read.get::<Skus>(sku)? else { return Ok(None) };
        let Some(list) = record.price_in(order.currency).map(|price| price.amount) else { return Ok(None) };
        for old in replaced {
            let (sold, units) = (&order.lines[usize::from(old.line)], wanted.min(old.units));
            if sold.product != record.product || units == 0 {
                continue;
            }
            let old_list = read
                .get::<Skus>(&sold.current_sku(read)?)?
                .and_then(|it| Some(it.price_in(order.currency)?.amount));
            let old_surcharge = order.line_surcharge(old.line.into());
            let old_price = sold.unit_price - old_surcharge;
            let old_list = old_list.unwrap_or(old_price);
            let (is_equal, is_reduced) = (list == old_list, old.value.discount > 0 || old_price < old_list);
            // The same fields cost what they did, whatever their values are.
            let surcharge = match order.line_values(old.line).0.keys().eq(values.0.keys()) {
                true => old_surcharge,
                false => LineFields::default().fill(read, &record, values, Some(order.currency))?.surcharge,
            };
            let unit_price = surcharge
                + if is_equal { old_price } else { half_up(list, old_price.min(old_list), old_list) };
            let applies = if is_equal { is_reduced || units == wanted } else { is_reduced && old_list > 0 };
            let Some(subtotal) = totals::subtotal(unit_price, units).filter(|_| applies) else { continue };
            let paid = old.take(units);
            let discount = half_up(subtotal, paid.discount.min(paid.subtotal).max(0), paid.subtotal);
            let (price_list, promotions) = sources(order, old.line, discount).unwrap_or_default();
            let total = subtotal - discount;
            let line = PricedLine {
                unit_price,
                surcharge,
                price_list,
                subtotal,
                discount,
                total,
                ..PricedLine::default()
            };
            let exemption = order.exemption(Subject::Item(old.line));
            let paid = (is_equal && surcharge == old_surcharge).then_some(paid);
            return Ok(Some((units, Self { line, promotions, exemption, paid })));
        }
        Ok(None)
    }
}

impl Replaced {
    fn take(&mut self, units: u32) -> Totals {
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
fn sources(order: &Order, position: u16, discount: i64) -> Option<(Option<Slug>, Vec<PromotionResult>)> {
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
    let (mut others, kept) = (basket.clone(), kept.range(..basket.items.len()));
    for (at, _) in kept.clone().rev() {
        others.items.remove(*at);
        priced.breakdown.lines.remove(*at);
    }
    let off_shipping = if others.items.is_empty() { 0 } else { promote(&others, priced) };
    let Breakdown { lines, promotions, .. } = &mut priced.breakdown;
    for (at, price) in kept {
        let mut line = price.line.clone();
        for result in &price.promotions {
            let position =
                promotions.iter().position(|it| it.name == result.name).unwrap_or(promotions.len());
            match promotions.get_mut(position) {
                Some(known) => {
                    (known.status, known.amount) = (PromotionStatus::Applied, known.amount + result.amount)
                }
                None => promotions.push(result.clone()),
            }
            line.discounts.push(DiscountShare { promotion: position as u16, amount: result.amount });
        }
        lines.insert(*at, line);
    }
    off_shipping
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
                (rate.net, rate.amount) = (rate.net - (line.total - line.tax), rate.amount - share.amount);
            }
            let total = price.paid.map_or(line.total - line.tax, |paid| paid.total);
            line.tax_in_prices = line.subtotal - line.discount - total;
            (line.tax, line.total, line.tax_reason) = (0, total, price.exemption);
        }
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
