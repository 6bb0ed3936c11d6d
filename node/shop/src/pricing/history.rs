//! Earlier prices. In the EU, a shop that announces a reduction names the lowest price of the 30 days before it began
//! (Directive 98/6/EC, article 6a). That price is kept for as long as the reduction lasts.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use super::public_price;
use crate::catalog::{Sku, SkuRecord, Skus};
use crate::ctx::Ctx;
use crate::money::{Currency, Money};
use crate::table;
use crate::time::Timestamp;
use crate::version::EXTENDED_SINCE;

const PERIOD_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;
/// The maximum number of earlier prices in one currency.
const MAX_ENDED: usize = 100;

table!(
    /// The earlier prices of variants whose prices were changed.
    PriceHistories: Sku => PriceHistory,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceHistory {
    /// When the variant got the prices and rules that it has. What they did since follows from them.
    pub since: Timestamp,
    /// Public prices with the time at which each ended, oldest first.
    pub ended: Vec<(Timestamp, Money)>,
}

storage::versioned!(PriceHistory, 1);

/// The current public price of a variant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CurrentPrice {
    pub price: Money,
    /// The higher price to display struck through. It never exceeds `lowest_30_days`. Null if the price is
    /// not reduced.
    pub compare_at: Option<Money>,
    /// The lowest price in the 30 days before the current price took effect. Null if there was no other
    /// price.
    pub lowest_30_days: Option<Money>,
}

/// Returns the current prices of a variant, one for each currency. `created_at` is its product's.
pub fn current(
    read: &dyn ReadBytes,
    sku: &Sku,
    record: &SkuRecord,
    created_at: Timestamp,
    now: Timestamp,
) -> Result<Vec<CurrentPrice>, Fault> {
    let stored = read.get::<PriceHistories>(sku)?;
    let is_as_created = record.variant.created_at() <= record.product.created_at()
        && stored.as_ref().is_none_or(|history| history.since <= created_at);
    let history = PriceHistory::until(stored, record, created_at, now);
    let of = |base: &Money| {
        let money = |amount| Money::new(amount, base.currency);
        let price = public_price(record, base.currency, now).unwrap_or(base.amount);
        let lowest = history.positions(base.currency).map(|at| history.ended[at].1.amount).min();
        // Nobody has paid a base price that was set during a sale. One that came with the product is from another shop.
        let is_base_real = lowest.map_or(is_as_created, |lowest| lowest <= base.amount);
        let regular = if is_base_real { base.amount } else { 0 };
        let claimed = record.details.compare_at_in(base.currency).unwrap_or(0).max(regular);
        let compare_at = Some(claimed.min(lowest.unwrap_or(claimed))).filter(|higher| *higher > price);
        CurrentPrice {
            price: money(price),
            compare_at: compare_at.map(money),
            lowest_30_days: lowest.map(money),
        }
    };
    Ok(record.prices.iter().map(of).collect())
}

/// Returns the times at which a public price of the variant begins or ends.
fn scheduled(record: &SkuRecord) -> BTreeSet<Timestamp> {
    let rules = record.details.price_rules.iter().filter(|rule| rule.is_public());
    rules.flat_map(|rule| [rule.from, rule.until]).flatten().collect()
}

/// Records the prices that a change of a variant ends.
pub(crate) fn record(
    ctx: &mut Ctx<'_, '_>,
    sku: &Sku,
    old: &SkuRecord,
    new: &SkuRecord,
    created_at: Timestamp,
) -> Result<(), Fault> {
    let is_same = old.prices == new.prices && old.details.price_rules == new.details.price_rules;
    if is_same || ctx.active_version < EXTENDED_SINCE {
        return Ok(());
    }
    let mut history = PriceHistory::until(ctx.tx.get::<PriceHistories>(sku)?, old, created_at, ctx.now);
    history.step((old, ctx.now), (new, ctx.now));
    ctx.tx.put::<PriceHistories>(sku, &history)
}

/// Records that a variant is new: its rules have had no effect before now.
pub(crate) fn begin(ctx: &mut Ctx<'_, '_>, sku: &Sku, record: &SkuRecord) -> Result<(), Fault> {
    if scheduled(record).is_empty() {
        return Ok(());
    }
    let ended = ctx.tx.get::<PriceHistories>(sku)?.map(|history| history.ended).unwrap_or_default();
    ctx.tx.put::<PriceHistories>(sku, &PriceHistory { since: ctx.now, ended })
}

/// Ends the prices of a variant that is removed and has a history, because its SKU may come back.
pub(crate) fn close(ctx: &mut Ctx<'_, '_>, sku: &Sku) -> Result<(), Fault> {
    if ctx.tx.contains::<PriceHistories>(sku)?
        && let Some(old) = ctx.tx.get::<Skus>(sku)?
    {
        record(ctx, sku, &old, &SkuRecord { prices: Vec::new(), ..old.clone() }, ctx.now)?;
    }
    Ok(())
}

/// Moves the history to the new SKU of a variant. It replaces that of any variant that had this SKU before.
pub(crate) fn follow_sku(ctx: &mut Ctx<'_, '_>, old: &Sku, new: &Sku) -> Result<(), Fault> {
    if let Some(history) = ctx.tx.get::<PriceHistories>(old)? {
        ctx.tx.delete::<PriceHistories>(old)?;
        ctx.tx.put::<PriceHistories>(new, &history)?;
    } else if ctx.tx.contains::<PriceHistories>(new)? {
        ctx.tx.delete::<PriceHistories>(new)?;
    }
    Ok(())
}

impl PriceHistory {
    /// Returns the stored history with the scheduled changes that have happened since.
    fn until(stored: Option<Self>, record: &SkuRecord, created_at: Timestamp, now: Timestamp) -> Self {
        let mut history = stored.unwrap_or(Self { since: created_at, ended: Vec::new() });
        let since = std::mem::replace(&mut history.since, now);
        for at in scheduled(record).into_iter().filter(|at| since < *at && *at <= now) {
            history.step((record, at.minus_millis(1)), (record, at));
        }
        history
    }

    fn step(&mut self, (old, before): (&SkuRecord, Timestamp), (new, at): (&SkuRecord, Timestamp)) {
        for currency in old.prices.iter().map(|price| price.currency) {
            let is_over = |price: &i64| Some(*price) != public_price(new, currency, at);
            if let Some(price) = public_price(old, currency, before).filter(is_over) {
                self.end(at, Money::new(price, currency));
            }
        }
    }

    /// Adds a price that ends, and drops those that can no longer be the lowest.
    fn end(&mut self, at: Timestamp, price: Money) {
        self.ended.retain(|(ended, earlier)| {
            earlier.currency != price.currency
                || (earlier.amount < price.amount && at.since(*ended) < PERIOD_MILLIS)
        });
        self.ended.push((at, price));
        let positions: Vec<usize> = self.positions(price.currency).collect();
        if positions.len() > MAX_ENDED {
            // The lowest price counts for longer. So the shop may understate a reduction, and never overstates one.
            self.ended[positions[0]].0 = self.ended.remove(positions[1]).0;
        }
    }

    fn positions(&self, currency: Currency) -> impl Iterator<Item = usize> {
        (0..self.ended.len()).filter(move |at| self.ended[*at].1.currency == currency)
    }
}
