//! A node's counts for each day and source, and the carts that may still become orders.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::Timestamp;
use shop::ids::CartId;
use shop::traffic::TrafficDay;

use super::visitors::Visitors;
use super::{Counts, Hit, Source, Sums};

/// Anybody can invent sources. Those with more than visits get as much room again.
const SOURCES_PER_DAY: usize = 250;
const MAX_CARTS: usize = 50_000;
const CART_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;

const VISIT: Counts = Counts([1, 0, 0, 0]);
const CART: Counts = Counts([0, 1, 0, 0]);
const CHECKOUT: Counts = Counts([0, 0, 1, 0]);

/// Its JSON is a file in the data directory: only add fields.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Counters {
    /// The key of these counts in the shop's state. Counters that begin at zero need a new one, and a node's id is no such
    /// key: a restored shop uses it again. It is 0 in a file from before 0.6.0.
    pub id: u64,
    /// By dates such as `2026-11-01`.
    days: BTreeMap<String, Sums>,
    /// Each cart's source, and whether its checkout has counted.
    carts: BTreeMap<CartId, (Source, bool)>,
    /// The last event that was searched for orders.
    pub seq: u64,
    #[serde(skip)]
    pub is_unsaved: bool,
    #[serde(skip)]
    visitors: Visitors,
}

impl Counters {
    /// Returns counters at zero, with a new id.
    pub fn fresh() -> Counters {
        Counters { id: rand::random::<u64>().max(1), ..Counters::default() }
    }

    /// `is_own`: this node has served the request.
    pub fn count(&mut self, hit: &Hit, is_own: bool, day: &str, now: Timestamp) {
        match hit {
            Hit::Arrival { visitor, source, is_tagged } => {
                if self.visitors.arrive(*visitor, source, *is_tagged, now) && is_own {
                    self.add(day, source.clone(), VISIT);
                }
            }
            Hit::Cart { visitor, cart } if is_own && !self.carts.contains_key(cart) => {
                let source = self.visitors.source(*visitor, now);
                if self.carts.len() >= MAX_CARTS {
                    self.carts.pop_first();
                }
                self.carts.insert(*cart, (source.clone(), false));
                self.add(day, source, CART);
            }
            Hit::Cart { .. } => {}
            Hit::Checkout { cart } => {
                if let Some((source, has_counted @ false)) = self.carts.get_mut(cart) {
                    *has_counted = true;
                    let source = source.clone();
                    self.add(day, source, CHECKOUT);
                }
            }
        }
    }

    pub fn has_carts(&self) -> bool {
        !self.carts.is_empty()
    }

    /// Counts the order of one of this node's carts, and forgets the cart.
    pub fn count_order(&mut self, cart: CartId, day: &str) {
        if let Some((source, has_checkout)) = self.carts.remove(&cart) {
            self.add(day, source, Counts([0, 0, u64::from(!has_checkout), 1]));
        }
    }

    fn add(&mut self, day: &str, source: Source, counts: Counts) {
        let sums = self.days.entry(day.to_owned()).or_default();
        let most = if counts == VISIT { SOURCES_PER_DAY } else { 2 * SOURCES_PER_DAY };
        let has_room = sums.len() < most || sums.contains_key(&source);
        *sums.entry(if has_room { source } else { Source::other() }).or_default() += counts;
        self.is_unsaved = true;
    }

    /// Deletes the days before `first_day`, and old carts and visitors.
    pub fn trim(&mut self, first_day: &str, now: Timestamp) {
        let before = (self.days.len(), self.carts.len());
        self.days = self.days.split_off(first_day);
        self.carts = self.carts.split_off(&CartId::least_at(now.minus_millis(CART_MILLIS)));
        self.visitors.forget_old(now);
        self.is_unsaved |= before != (self.days.len(), self.carts.len());
    }

    /// Returns the totals of each day, the newest first.
    pub fn days(&self) -> impl Iterator<Item = (&str, TrafficDay)> {
        self.days.iter().rev().map(|(day, sums)| {
            let sources = sums.iter().map(|(source, counts)| (source.0.clone(), counts.0));
            (day.as_str(), TrafficDay(sources.collect()))
        })
    }
}
