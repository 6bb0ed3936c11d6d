//! The part of a block's index with the prices of one currency and group, from one scheduled change to the next.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use shop::Timestamp;

use super::card::PriceList;
use super::listings::{Block, Part};
use super::mask::{BLOCK, Mask, SparseVariants, bit};
use crate::Error;

/// Where the price ranges start: 0, 100, 200, 500, 1000 and so on, to beyond the highest price.
pub(super) const PRICE_STEPS: [i64; 37] = {
    let mut steps = [0; 37];
    let mut at = 1;
    while at < steps.len() {
        steps[at] = [1, 2, 5][(at - 1) % 3] * 10_i64.pow(2 + (at as u32 - 1) / 3);
        at += 1;
    }
    steps
};

#[derive(Default)]
pub(super) struct Prices {
    /// The variants that have a price, the cheapest first.
    sorted: Vec<Priced>,
    /// The variants of each range, by the position of its start in [`PRICE_STEPS`].
    pub ranges: BTreeMap<usize, SparseVariants>,
    /// The products with a variant whose public price is reduced.
    pub on_sale: Mask,
    period_ms: Range<u64>,
}

/// A variant with its price.
pub(super) struct Priced {
    amount: i64,
    position: u32,
    place: u8,
}

impl Prices {
    pub fn read(block: &Block<'_>, list: PriceList) -> Result<Prices, Error> {
        let mut prices = Prices { period_ms: 0..u64::MAX, ..Prices::default() };
        block.each(list, &mut |place, card, _| {
            prices.period_ms.start = prices.period_ms.start.max(card.period_ms.start);
            prices.period_ms.end = prices.period_ms.end.min(card.period_ms.end);
            for (position, offer) in card.offers.iter().enumerate() {
                if offer.is_on_sale {
                    prices.on_sale |= bit(place);
                }
                let Some(amount) = offer.price else { continue };
                prices.sorted.push(Priced { amount, position: position as u32, place: place as u8 });
                let range = PRICE_STEPS[1..].partition_point(|step| *step <= amount);
                prices.ranges.entry(range).or_default().insert(position, place);
            }
        })?;
        prices.sorted.sort_unstable_by_key(|variant| variant.amount);
        prices.sorted.shrink_to_fit();
        Ok(prices)
    }

    pub fn within(&self, amounts: &RangeInclusive<i64>) -> &[Priced] {
        let rest = &self.sorted[self.sorted.partition_point(|variant| variant.amount < *amounts.start())..];
        &rest[..rest.partition_point(|variant| variant.amount <= *amounts.end())]
    }

    /// Returns the lowest price of these variants, unless it is above `most`. After a few blocks, that ends the search at once.
    pub fn lowest(&self, variants: &[Mask], most: Option<i64>) -> Option<i64> {
        let mut cheap =
            self.sorted.iter().take_while(|variant| most.is_none_or(|most| variant.amount <= most));
        cheap.find(|variant| variant.is_among(variants)).map(|variant| variant.amount)
    }

    /// Returns the highest price of these variants, unless it is below `least`.
    pub fn highest(&self, variants: &[Mask], least: Option<i64>) -> Option<i64> {
        let mut dear =
            self.sorted.iter().rev().take_while(|variant| least.is_none_or(|least| variant.amount >= least));
        dear.find(|variant| variant.is_among(variants)).map(|variant| variant.amount)
    }

    /// Returns each product's lowest price of these variants, by place.
    pub fn lowest_of_each(&self, variants: &[Mask]) -> [Option<i64>; BLOCK] {
        let mut lowest = [None; BLOCK];
        for variant in self.sorted.iter().rev().filter(|variant| variant.is_among(variants)) {
            lowest[usize::from(variant.place)] = Some(variant.amount);
        }
        lowest
    }
}

impl Part for Prices {
    fn bytes(&self) -> usize {
        size_of_val(self.sorted.as_slice()) + self.ranges.values().map(SparseVariants::bytes).sum::<usize>()
    }

    fn is_valid_at(&self, now: Timestamp) -> bool {
        self.period_ms.contains(&now.millis())
    }
}

impl Priced {
    pub fn product(&self) -> Mask {
        bit(self.place.into())
    }

    pub fn add_to(&self, variants: &mut [Mask]) {
        variants[self.position as usize] |= self.product();
    }

    fn is_among(&self, variants: &[Mask]) -> bool {
        variants[self.position as usize] & self.product() != 0
    }
}
