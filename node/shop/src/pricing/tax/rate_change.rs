//! Moves an order's tax to the rates that have replaced those of its placing. What the buyer pays stays as it is.
//!
//! A mug was ordered for 11.90, which is 10.00 + 1.90 at 19 %. The rate becomes 21 %, so the mug is now 9.83 + 2.07. With net
//! prices too: the 0.17 that the price has lost are then its `tax_in_prices`.

use storage::{Fault, Read, ReadBytes};

use super::{ShippingTax, TaxLine, TaxRate, TaxTable};
use crate::catalog::{Skus, Slug};
use crate::ledger::{UntaxedShipping, shipping_parts};
use crate::order::Order;
use crate::pricing::arithmetic::WHOLE;
use crate::pricing::{Breakdown, Percent, PricedLine, Rules, TaxShare, half_up, spread};
use crate::time::Timestamp;

/// A line, or a share of shipping, that bears one tax.
#[derive(Debug, Clone)]
struct Part {
    line: Option<usize>,
    category: Option<Slug>,
    /// The position of its tax in the breakdown.
    position: u16,
    total: i64,
    tax: i64,
}

/// Gives the order the rates that are in force `at` a time. Returns whether that has changed any.
pub(crate) fn rerate(
    read: &dyn ReadBytes,
    rules: &Rules,
    order: &mut Order,
    at: Timestamp,
) -> Result<bool, Fault> {
    let (Some(table), Some(pricing)) = (&rules.tax, order.pricing.as_deref()) else { return Ok(false) };
    // A tax correction has credited the old tax, and an external provider keeps its own record.
    let is_exempted = order.adjustments.iter().any(|adjustment| !adjustment.exemptions.is_empty());
    if is_exempted || pricing.tax_calculation.is_some() {
        return Ok(false);
    }
    let mut parts = line_parts(read, order, pricing)?;
    parts.extend(shares_of_shipping(rules, table, order, pricing, &parts));

    let mut changed = pricing.clone();
    let mut moved = Vec::new();
    for part in parts {
        let Some(charged) = pricing.taxes.get(usize::from(part.position)) else { continue };
        if let Some(percent) = table.successor(charged, part.category.as_ref(), order.created_at, at) {
            moved.push((position_of(&mut changed.taxes, charged, percent), part));
        }
    }
    if moved.is_empty() {
        return Ok(false);
    }
    moved.sort_by_key(|(position, _)| *position);
    for alike in moved.chunk_by(|a, b| !table.round_per_line && a.0 == b.0) {
        let position = alike[0].0;
        let rate = changed.taxes[usize::from(position)].percent.millionths();
        let totals = Vec::from_iter(alike.iter().map(|(_, part)| part.total));
        let tax = half_up(totals.iter().sum(), rate, WHOLE + rate);
        for ((_, part), share) in alike.iter().zip(spread(tax, &totals)) {
            move_part(&mut changed, part, position, share);
        }
    }
    let before = pricing.clone();
    adopt(order, &before, changed);
    Ok(true)
}

impl TaxTable {
    /// Returns the rate that a line in net prices bears `at` a time, if that is not the rate at which it was ordered.
    pub(in crate::pricing) fn changed_rate(
        &self,
        order: &Order,
        position: u16,
        category: Option<&Slug>,
        at: Timestamp,
    ) -> Option<Percent> {
        let pricing = order.pricing.as_deref().filter(|pricing| !pricing.prices_include_tax)?;
        let line = pricing.lines.get(usize::from(position))?;
        let [share] = &line.taxes[..] else { return None };
        let charged = pricing.taxes.get(usize::from(share.tax))?;
        let is_rerated = line.tax_in_prices != 0;
        self.successor(charged, category, order.created_at, at).or(is_rerated.then_some(charged.percent))
    }

    /// Returns the EU rate that has replaced a charged one between two times.
    fn successor(
        &self,
        charged: &TaxLine,
        category: Option<&Slug>,
        placed_at: Timestamp,
        at: Timestamp,
    ) -> Option<Percent> {
        let percent_at = |time| {
            let rate = self.in_force(charged, category, time).or_else(|| self.in_force(charged, None, time));
            rate.map(|rate| rate.percent)
        };
        let is_explained = percent_at(placed_at) == Some(charged.percent);
        percent_at(at)
            .filter(|now| is_explained && *now != charged.percent && self.is_in_eu(&charged.area, true))
    }

    fn in_force(&self, charged: &TaxLine, category: Option<&Slug>, at: Timestamp) -> Option<&TaxRate> {
        let alike = self.rates.iter().filter(|rate| {
            rate.area == charged.area && rate.name == charged.name && rate.category.as_ref() == category
        });
        alike.filter(|rate| rate.from.is_none_or(|from| from <= at)).max_by_key(|rate| rate.from)
    }
}

/// An order does not keep the categories of its lines, so they are those of today's variants.
fn line_parts(read: &dyn ReadBytes, order: &Order, pricing: &Breakdown) -> Result<Vec<Part>, Fault> {
    let mut parts = Vec::new();
    for (at, (line, priced)) in order.lines.iter().zip(&pricing.lines).enumerate() {
        let [share] = &priced.taxes[..] else { continue };
        let record = read.get::<Skus>(&line.current_sku(read)?)?;
        let category = record.and_then(|record| record.details.tax_category);
        parts.push(Part {
            line: Some(at),
            category,
            position: share.tax,
            total: priced.total,
            tax: priced.tax,
        });
    }
    Ok(parts)
}

/// Shipping that is taxed as its goods follows them, also if goods of one rate now get different ones.
fn shares_of_shipping(
    rules: &Rules,
    table: &TaxTable,
    order: &Order,
    pricing: &Breakdown,
    lines: &[Part],
) -> Vec<Part> {
    let Some(charge) = &pricing.shipping else { return Vec::new() };
    let mut methods = rules.shipping.iter().flat_map(|shipping| &shipping.methods);
    let own =
        methods.find(|method| method.name == charge.method).and_then(|method| method.tax_category.clone());
    let mut shares = Vec::new();
    for posting in shipping_parts(order, UntaxedShipping::InProportion) {
        let [position] = posting.class.taxes[..] else { continue };
        let charged = pricing.taxes.get(usize::from(position));
        let standard = charged.and_then(|charged| table.in_force(charged, None, order.created_at));
        let is_as_goods = own.is_none() && standard.is_none_or(|rate| rate.shipping == ShippingTax::AsGoods);
        let was_shipped_with = |at: usize| at < order.placed_lines() && !order.lines[at].is_service;
        let goods = Vec::from_iter(lines.iter().filter(|part| {
            is_as_goods
                && part.position == position
                && part.total > 0
                && part.line.is_some_and(was_shipped_with)
        }));
        let share = |category, total, tax| Part { line: None, category, position, total, tax };
        if goods.is_empty() {
            shares.push(share(own.clone(), posting.total(), posting.tax()));
            continue;
        }
        let totals = spread(posting.total(), &Vec::from_iter(goods.iter().map(|part| part.total)));
        let taxes = spread(posting.tax(), &totals);
        for ((part, total), tax) in goods.iter().zip(totals).zip(taxes) {
            shares.push(share(part.category.clone(), total, tax));
        }
    }
    shares
}

/// Returns the position of a tax at another rate, which is added if there is none. The ledger refers to the old positions.
fn position_of(taxes: &mut Vec<TaxLine>, charged: &TaxLine, percent: Percent) -> u16 {
    let is_it =
        |tax: &TaxLine| tax.percent == percent && tax.name == charged.name && tax.area == charged.area;
    let position = taxes.iter().position(is_it).unwrap_or(taxes.len());
    if position == taxes.len() {
        taxes.push(TaxLine { percent, net: 0, amount: 0, ..charged.clone() });
    }
    position as u16
}

fn move_part(pricing: &mut Breakdown, part: &Part, position: u16, tax: i64) {
    let old = &mut pricing.taxes[usize::from(part.position)];
    old.net -= part.total - part.tax;
    old.amount -= part.tax;
    let new = &mut pricing.taxes[usize::from(position)];
    new.net += part.total - tax;
    new.amount += tax;
    if let Some(at) = part.line {
        let line = &mut pricing.lines[at];
        line.tax_in_prices += tax - part.tax;
        line.tax = tax;
        line.taxes = vec![TaxShare { tax: position, amount: tax }];
    } else if let Some(charge) = &mut pricing.shipping {
        charge.tax += tax - part.tax;
    }
}

/// Gives the order its new breakdown. Its own lines and totals leave out canceled units.
fn adopt(order: &mut Order, before: &Breakdown, after: Breakdown) {
    let sold = Vec::from_iter(order.lines.iter().map(|line| order.priced_units(line)));
    for ((line, units), (old, new)) in
        order.lines.iter_mut().zip(sold).zip(before.lines.iter().zip(&after.lines))
    {
        let value = |priced: &PricedLine| priced.value(units, line.quantity - units, line.quantity);
        let tax = value(new).tax - value(old).tax;
        let discount = value(new).discount - value(old).discount;
        line.tax += tax;
        line.discount += discount;
        order.totals.tax += tax;
        order.totals.discount += discount;
    }
    if let (Some(old), Some(new)) = (&before.shipping, &after.shipping) {
        order.totals.tax += new.tax - old.tax;
    }
    order.pricing = Some(Box::new(after));
}
