//! Adds up the counts of days and nodes.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::AddAssign;

use serde::{Deserialize, Serialize};
use shop::traffic::TrafficDay;

use super::Source;

const MAX_SUMS: usize = 10_000;

/// Visits, carts, checkouts and orders.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts(pub [u64; 4]);

impl AddAssign for Counts {
    fn add_assign(&mut self, other: Counts) {
        for (own, other) in self.0.iter_mut().zip(other.0) {
            *own = own.saturating_add(other);
        }
    }
}

pub type Sums = BTreeMap<Source, Counts>;

/// Sorts what sells most first.
pub fn ranked(sums: Sums) -> Vec<(Source, Counts)> {
    let mut ranked = Vec::from_iter(sums);
    ranked.sort_by_key(|&(_, Counts([visits, carts, _, orders]))| Reverse((orders, carts, visits)));
    ranked
}

/// Adds days to the sums. If there are too many sources then, the weakest become [`Source::other`].
pub fn add_days(sums: &mut Sums, days: impl IntoIterator<Item = TrafficDay>) {
    for (source, counts) in days.into_iter().flat_map(|day| day.0) {
        *sums.entry(Source(source)).or_default() += Counts(counts);
    }
    if sums.len() > MAX_SUMS {
        for (source, counts) in ranked(std::mem::take(sums)) {
            let source = if sums.len() < MAX_SUMS { source } else { Source::other() };
            *sums.entry(source).or_default() += counts;
        }
    }
}
