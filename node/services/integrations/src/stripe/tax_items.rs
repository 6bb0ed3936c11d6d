//! Fits the lines of an order into the 100 line items of a tax calculation.
//!
//! In a larger order, the lines of one tax category share an item. That is right only if the rate does not depend on the unit
//! price, as it does for clothing in New York. So the cheapest and the dearest line keep their own items, which shows whether it
//! does.

use shop::pricing::tax::Taxable;
use shop::pricing::{half_up, spread};

const MAX_ITEMS: usize = 100;
/// Starts the reference of a shared item. A hexadecimal digit for every four lines follows, from which a reversal finds them.
const SHARED: &str = "lines-";
/// How far the rounding of several jurisdictions can move an item's tax, in minor units.
const ROUNDING_MINOR: i64 = 5;

pub(super) struct Item {
    pub reference: String,
    pub sum: Taxable,
    positions: Vec<usize>,
}

/// Leaves out free lines, because Stripe takes only positive amounts.
pub(super) fn items(lines: &[Taxable]) -> Vec<Item> {
    let mut priced = Vec::from_iter((0..lines.len()).filter(|at| lines[*at].amount > 0));
    if priced.len() <= MAX_ITEMS {
        return priced.chunks(1).map(|one| Item::of(lines, one)).collect();
    }
    let class = |at: &usize| (&lines[*at].category, lines[*at].is_gross);
    priced.sort_by_key(|at| (class(at), lines[*at].amount / i64::from(lines[*at].quantity.max(1))));
    let parts = priced.chunk_by(|a, b| class(a) == class(b)).flat_map(|alike| {
        let (cheapest, rest) = alike.split_at(1);
        let (middle, dearest) = rest.split_at(rest.len().saturating_sub(1));
        [cheapest, middle, dearest]
    });
    parts.filter(|part| !part.is_empty()).map(|part| Item::of(lines, part)).collect()
}

impl Item {
    fn of(lines: &[Taxable], positions: &[usize]) -> Self {
        let mut digits = vec![0_u32; lines.len().div_ceil(4)];
        let mut sum = Taxable { amount: 0, quantity: 0, ..lines[positions[0]].clone() };
        for at in positions {
            digits[*at / 4] |= 1 << (*at % 4);
            sum.amount += lines[*at].amount;
            sum.quantity += lines[*at].quantity;
        }
        let reference = match positions {
            [only] => only.to_string(),
            _ => SHARED
                .chars()
                .chain(digits.into_iter().filter_map(|bits| char::from_digit(bits, 16)))
                .collect(),
        };
        Self { reference, sum, positions: positions.to_vec() }
    }
}

/// Returns whether the item with this reference has a line.
pub(super) fn has_line(reference: &str, at: usize) -> bool {
    match reference.strip_prefix(SHARED) {
        Some(digits) => digits
            .chars()
            .nth(at / 4)
            .and_then(|digit| digit.to_digit(16))
            .is_some_and(|bits| bits >> (at % 4) & 1 == 1),
        None => reference.parse::<usize>() == Ok(at),
    }
}

/// Returns the tax of each line from that of each item, or `None` if the lines of a shared item may have different rates.
pub(super) fn tax_of_lines(lines: &[Taxable], items: &[Item], taxes: &[i64]) -> Option<Vec<i64>> {
    let mut all = vec![0; lines.len()];
    for (at, item) in items.iter().enumerate() {
        let has_same_rate = |other: usize| {
            let (small, large) =
                if items[other].sum.amount < item.sum.amount { (other, at) } else { (at, other) };
            let expected = half_up(taxes[large], items[small].sum.amount, items[large].sum.amount);
            (taxes[small] - expected).abs() <= ROUNDING_MINOR
        };
        // A shared item is between the cheapest and the dearest line of its category.
        if item.positions.len() > 1 && !(has_same_rate(at - 1) && has_same_rate(at + 1)) {
            return None;
        }
        let amounts = Vec::from_iter(item.positions.iter().map(|line| lines[*line].amount));
        item.positions.iter().zip(spread(taxes[at], &amounts)).for_each(|(line, tax)| all[*line] = tax);
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use super::{Taxable, items, tax_of_lines};

    #[test]
    fn a_rate_that_depends_on_the_price_is_not_averaged() {
        let line =
            |dollars: i64| Taxable { amount: dollars * 100, quantity: 1, category: None, is_gross: false };
        let lines = Vec::from_iter((1..=120).map(line));
        let items = items(&lines);
        let flat = Vec::from_iter(items.iter().map(|item| item.sum.amount / 10));
        assert_eq!(
            tax_of_lines(&lines, &items, &flat),
            Some((1..=120).map(|dollars| dollars * 10).collect())
        );
        assert_eq!(tax_of_lines(&lines, &items, &[0, 0, 1_200]), None);
    }
}
