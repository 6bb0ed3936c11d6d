//! Divides an order's amounts, as it was placed, by the way in which they are taxed.
//!
//! An order stores its tax by rate, and each line's share of that. Say it has 17.47 + 1.22 at 7 %, and its only line at 7 % is
//! 14.97 + 1.05. Then the other 2.50 + 0.17 are the part of shipping that is taxed at 7 %.

use std::cmp::Reverse;

use crate::ledger::{Class, Posting, Subject, by_class};
use crate::order::Order;
use crate::pricing::tax::{TaxLine, TaxReason};
use crate::pricing::{Breakdown, PricedLine, half_up, spread};

/// The position of a tax that the external provider has charged and not named.
const UNNAMED_TAX: u16 = u16::MAX;

/// Returns all units of a line.
pub(super) fn of_line(pricing: &Breakdown, position: u16, line: &PricedLine) -> Posting {
    let subject = Subject::Item(position);
    let net = line.total - line.tax;
    if line.tax_reason == Some(TaxReason::OutsideProvider) {
        return of_provider(&pricing.taxes, subject, net, line.tax);
    }
    let class = Class { reason: line.tax_reason, taxes: line.taxes.iter().map(|share| share.tax).collect() };
    Posting { subject, class, units: 0, net, taxes: line.taxes.iter().map(|share| share.amount).collect() }
}

/// How to divide the shipping of goods that are untaxed for different reasons.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum UntaxedShipping {
    InProportion,
    /// As on the documents of orders from before active version 10.
    AsOnePart,
}

/// Returns the parts of the shipping charge.
pub(crate) fn of_shipping(order: &Order, rule: UntaxedShipping) -> Vec<Posting> {
    let Some(pricing) = &order.pricing else { return Vec::new() };
    let Some(charge) = &pricing.shipping else { return Vec::new() };
    let mut net = charge.total - charge.tax;
    if pricing.tax_calculation.is_some() {
        return vec![of_provider(&pricing.taxes, Subject::Shipping, net, charge.tax)];
    }
    let mut lines = Vec::from_iter((0..).zip(&pricing.lines).map(|(at, line)| of_line(pricing, at, line)));
    let mut left = Vec::from_iter(pricing.taxes.iter().map(|tax| (tax.net, tax.amount)));
    for line in &lines {
        for (at, amount) in line.class.taxes.iter().zip(&line.taxes) {
            if let Some(left) = left.get_mut(usize::from(*at)) {
                *left = (left.0 - line.net, left.1 - amount);
            }
        }
    }
    // Lines that were added later had no say in it.
    lines.truncate(order.placed_lines());
    let (untaxed, taxed): (Vec<_>, Vec<_>) = lines.into_iter().partition(|line| line.taxes.is_empty());
    let mut taxed = Vec::from_iter(taxed.into_iter().map(|line| line.class));
    taxed.sort_by_key(|class| Reverse(class.taxes.len()));
    let is_origin = taxed.iter().any(|class| class.reason == Some(TaxReason::Origin));
    let reason = Some(if is_origin { TaxReason::Origin } else { TaxReason::Destination });
    let unused = |left: &[(i64, i64)]| {
        let taxes = (0..).zip(left).filter(|(_, left)| **left != (0, 0)).map(|(at, _)| at);
        Class { reason, taxes: taxes.collect() }
    };
    // Shipping with a tax category of its own is one part, whatever the lines are.
    let own = unused(&left);
    let is_one_part = own.taxes.iter().all(|at| left[usize::from(*at)].0 == net);
    if is_one_part {
        taxed.retain(|class| class.taxes == own.taxes);
    }
    let mut parts = Vec::new();
    for class in taxed.into_iter().map(Some).chain([None]) {
        let class = class.unwrap_or_else(|| unused(&left));
        let bases = class.taxes.iter().map(|at| left.get(usize::from(*at)).map_or(0, |left| left.0));
        let Some(base) = bases.min() else { continue };
        let mut taxes = Vec::with_capacity(class.taxes.len());
        for at in &class.taxes {
            let Some((all, amount)) = left.get_mut(usize::from(*at)) else { continue };
            let share = if base == *all { *amount } else { half_up(*amount, base, *all) };
            *all -= base;
            *amount -= share;
            taxes.push(share);
        }
        net -= base;
        parts.push(Posting { subject: Subject::Shipping, class, units: 0, net: base, taxes });
    }
    if net != 0 {
        parts.extend(untaxed_shipping(net, &untaxed, rule));
    }
    parts.retain(|part| part.total() != 0);
    parts
}

/// Untaxed shipping shares the reasons of the untaxed goods. A reason that concerns the whole delivery comes first.
fn untaxed_shipping(net: i64, lines: &[Posting], rule: UntaxedShipping) -> Vec<Posting> {
    let rank = |goods: &Posting| match goods.class.reason {
        Some(TaxReason::ReverseCharge) => 2,
        Some(TaxReason::ExemptGoods | TaxReason::ZeroRated) => 1,
        _ => 0,
    };
    let mut classes = by_class(lines, Subject::Shipping);
    classes.retain(|goods| goods.class.reason != Some(TaxReason::GiftCard));
    let first = classes.iter().map(rank).min();
    classes.retain(|goods| Some(rank(goods)) == first);
    if rule == UntaxedShipping::AsOnePart || classes.is_empty() || net < 0 {
        let reason = classes.first().map_or(Some(TaxReason::ExemptGoods), |goods| goods.class.reason);
        return vec![Posting::untaxed(Subject::Shipping, reason, 0, net)];
    }
    let weights = Vec::from_iter(classes.iter().map(|goods| goods.net.max(1)));
    classes.into_iter().zip(spread(net, &weights)).map(|(goods, net)| Posting { net, ..goods }).collect()
}

/// The provider names its rates for the whole order only. An amount gets the one that explains its tax best, or all.
fn of_provider(rates: &[TaxLine], subject: Subject, net: i64, tax: i64) -> Posting {
    let charged = Vec::from_iter((0..).zip(rates).filter(|(_, rate)| rate.percent.millionths() > 0));
    let error = |set: &&[(u16, &TaxLine)]| {
        (tax - set.iter().map(|(_, rate)| rate.percent.of(net)).sum::<i64>()).abs()
    };
    let (positions, taxes) = match charged.chunks(1).chain([&charged[..]]).min_by_key(error) {
        _ if tax == 0 => (Vec::new(), Vec::new()),
        None | Some([]) => (vec![UNNAMED_TAX], vec![tax]),
        Some(set) => {
            let weights = Vec::from_iter(set.iter().map(|(_, rate)| rate.percent.millionths()));
            (set.iter().map(|(at, _)| *at).collect(), spread(tax, &weights))
        }
    };
    let class = Class { reason: Some(TaxReason::OutsideProvider), taxes: positions };
    Posting { subject, class, units: 0, net, taxes }
}
