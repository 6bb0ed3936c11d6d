//! Computes tax once for each rate, and spreads it over the lines, so that they add up and refunds are exact.

use super::{TaxLine, TaxRate, Treatment};
use crate::pricing::arithmetic::{WHOLE, half_up, spread};
use crate::pricing::{Breakdown, TaxShare};

/// An amount that is taxed in one way: a line, or a share of shipping.
#[derive(Debug)]
pub(super) struct Part {
    line: Option<usize>,
    pub amount: i64,
    is_gross: bool,
    pub treatment: usize,
    tax: i64,
    tax_in_price: i64,
}

impl Part {
    pub fn new(line: Option<usize>, amount: i64, is_gross: bool, treatment: usize) -> Self {
        Self { line, amount, is_gross, treatment, tax: 0, tax_in_price: 0 }
    }
}

/// The tax at one rate on one part.
struct Levy<'a> {
    part: usize,
    rate: &'a TaxRate,
    /// 100 %, and for a gross amount all rates that it contains, in millionths.
    base: i64,
    amount: i64,
}

/// Returns the sum of rates in millionths.
pub(super) fn sum(rates: &[&TaxRate]) -> i64 {
    rates.iter().map(|rate| rate.percent.millionths()).sum()
}

pub(super) fn charge(
    mut parts: Vec<Part>,
    treatments: &[Treatment<'_>],
    per_line: bool,
    breakdown: &mut Breakdown,
) {
    // A gross price that contains another tax than the buyer owes becomes net first.
    let contained = |part: &Part| treatments[part.treatment].contained.as_deref().filter(|_| part.is_gross);
    for levy in levies(&parts, per_line, |part| contained(part).unwrap_or_default()) {
        parts[levy.part].tax_in_price += levy.amount;
    }
    for part in parts.iter_mut().filter(|part| contained(part).is_some()) {
        part.amount -= part.tax_in_price;
        part.is_gross = false;
    }

    let charged = levies(&parts, per_line, |part| &treatments[part.treatment].charged);
    for levy in &charged {
        let part = &mut parts[levy.part];
        part.tax += levy.amount;
        if part.is_gross {
            part.tax_in_price += levy.amount;
            part.amount -= levy.amount;
        }
    }
    for Levy { part, rate, amount, .. } in charged {
        let at = tax_line(&mut breakdown.taxes, rate);
        breakdown.taxes[at].net += parts[part].amount;
        breakdown.taxes[at].amount += amount;
        if let Some(line) = parts[part].line {
            breakdown.lines[line].taxes.push(TaxShare { tax: at as u16, amount });
        }
    }
    for part in parts {
        if let Some(line) = part.line.map(|at| &mut breakdown.lines[at]) {
            line.tax = part.tax;
            line.tax_in_prices = part.tax_in_price;
            line.total = part.amount + part.tax;
            line.tax_reason = Some(treatments[part.treatment].reason);
        } else if let Some(shipping) = &mut breakdown.shipping {
            shipping.tax += part.tax;
            shipping.total += part.tax - part.tax_in_price;
        }
    }
}

fn levies<'a>(
    parts: &[Part],
    per_line: bool,
    rates_of: impl Fn(&Part) -> &'a [&'a TaxRate],
) -> Vec<Levy<'a>> {
    let mut levies = Vec::new();
    for (at, part) in parts.iter().enumerate() {
        let rates = rates_of(part);
        let base = if part.is_gross { WHOLE + sum(rates) } else { WHOLE };
        levies.extend(rates.iter().map(|rate| Levy { part: at, rate, base, amount: 0 }));
    }
    let key = |levy: &Levy<'a>| (levy.rate.percent.millionths(), levy.base, &levy.rate.name, &levy.rate.area);
    levies.sort_by_key(key);
    let mut left: Vec<i64> = parts.iter().map(|part| part.amount).collect();
    for alike in levies.chunk_by_mut(|a, b| !per_line && key(a) == key(b)) {
        let amounts: Vec<i64> = alike.iter().map(|levy| parts[levy.part].amount).collect();
        let tax = half_up(amounts.iter().sum(), alike[0].rate.percent.millionths(), alike[0].base);
        for (levy, share) in alike.iter_mut().zip(spread(tax, &amounts)) {
            // Two taxes that are both rounded up must not take more than a gross cent has.
            levy.amount = if parts[levy.part].is_gross { share.min(left[levy.part]) } else { share };
            left[levy.part] -= levy.amount;
        }
    }
    levies
}

/// Returns the position of a rate's line, which is added if there is none.
fn tax_line(taxes: &mut Vec<TaxLine>, rate: &TaxRate) -> usize {
    let known = taxes
        .iter()
        .position(|tax| tax.percent == rate.percent && tax.name == rate.name && tax.area == rate.area);
    known.unwrap_or_else(|| {
        taxes.push(TaxLine {
            name: rate.name.clone(),
            percent: rate.percent,
            area: rate.area.clone(),
            net: 0,
            amount: 0,
        });
        taxes.len() - 1
    })
}
