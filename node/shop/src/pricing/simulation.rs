//! Prices past orders twice, by today's rules and with a draft, so that the difference is the draft's alone.
//!
//! The orders keep their unit prices and codes. Limits on uses are not counted, and the shop's own rates
//! replace an external provider.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use super::promotion::{Candidate, Promotion, by_code};
use super::quote::Labels;
use super::{Basket, Checkout, Item, Priced, Rules, price};
use crate::advice::GivenAdvice;
use crate::catalog::{Skus, VariantDetails};
use crate::codes::Code;
use crate::money::{Currency, Money};
use crate::order::{Order, Status};
use crate::rejection::Rejection;
use crate::time::Timestamp;
use crate::user::Customers;

/// The effect that a draft would have had on past orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Simulated {
    /// The number of confirmed orders that were priced.
    pub orders: u64,
    /// The number of priced orders whose totals differ.
    pub changed: u64,
    /// The number of priced orders that are undeliverable only with the draft.
    pub undeliverable: u64,
    /// The number of confirmed orders that could not be priced, such as those whose address was erased.
    pub skipped: u64,
    pub differences: Vec<SimulatedDifference>,
}

/// The difference in totals that the draft causes (with the draft minus without it), in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SimulatedDifference {
    pub currency: Currency,
    pub discount: i64,
    pub shipping: i64,
    pub tax: i64,
    pub total: i64,
}

impl Simulated {
    /// Adds one order.
    pub fn compare(
        &mut self,
        read: &dyn ReadBytes,
        order: &Order,
        [today, draft]: [&Rules; 2],
        now: Timestamp,
        active_version: u32,
    ) -> Result<(), Fault> {
        if !matches!(order.status, Status::Open | Status::Completed) {
            return Ok(());
        }
        let reprice = |rules| reprice(read, order, rules, now, active_version);
        let Some((before, after)) = reprice(today)?.zip(reprice(draft)?) else {
            self.skipped += 1;
            return Ok(());
        };
        self.orders += 1;
        if is_undeliverable(&after) && !is_undeliverable(&before) {
            self.undeliverable += 1;
        } else if before.totals != after.totals {
            let before = before.totals;
            let after = after.totals;
            self.changed += 1;
            self.add_difference(SimulatedDifference {
                currency: order.currency,
                discount: after.discount - before.discount,
                shipping: after.shipping - before.shipping,
                tax: after.tax - before.tax,
                total: after.total - before.total,
            });
        }
        Ok(())
    }

    /// Adds the result for further orders.
    pub fn add(&mut self, more: Self) {
        self.orders += more.orders;
        self.changed += more.changed;
        self.undeliverable += more.undeliverable;
        self.skipped += more.skipped;
        more.differences.into_iter().for_each(|difference| self.add_difference(difference));
    }

    fn add_difference(&mut self, more: SimulatedDifference) {
        let Some(sum) = self.differences.iter_mut().find(|sum| sum.currency == more.currency) else {
            return self.differences.push(more);
        };
        for (sum, part) in [
            (&mut sum.discount, more.discount),
            (&mut sum.shipping, more.shipping),
            (&mut sum.tax, more.tax),
            (&mut sum.total, more.total),
        ] {
            *sum = sum.saturating_add(part);
        }
    }
}

fn is_undeliverable(priced: &Priced) -> bool {
    // An order that was picked up has no address to send it to.
    let lacks_address =
        |obstacle: &Rejection| obstacle.errors.iter().any(|at| at.pointer == "/shipping_address");
    priced.obstacles.iter().any(|obstacle| obstacle.code == Code::NoDelivery || lacks_address(obstacle))
}

fn reprice(
    read: &dyn ReadBytes,
    order: &Order,
    rules: &Rules,
    now: Timestamp,
    active_version: u32,
) -> Result<Option<Priced>, Fault> {
    let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) else { return Ok(None) };
    let placed = order.pricing.as_deref();
    let mut entered = Vec::<Promotion>::new();
    for code in placed.iter().flat_map(|placed| &placed.promotions).filter_map(|result| result.code.as_ref())
    {
        let is_there =
            |old: &Promotion| rules.automatic.iter().chain(&entered).any(|other| other.name == old.name);
        let old = by_code(read, code)?.filter(|old| !is_there(old));
        entered.extend(old.map(|old| Promotion { until: None, ..old }));
    }
    let promotions = rules.automatic.iter().chain(&entered);
    let products = order.lines.iter().map(|line| line.product);
    let labels =
        Labels::read(read, rules, now, active_version, order.currency, promotions.clone(), products)?;
    let mut details = Vec::with_capacity(order.lines.len());
    for (at, line) in order.lines.iter().enumerate() {
        let sku = line.current_sku(read)?;
        let mut today = read.get::<Skus>(&sku)?.map(|record| record.details).unwrap_or_default();
        // What a price rule had reduced stays reduced, for promotions that leave such goods out.
        if placed.and_then(|placed| placed.lines.get(at)).is_some_and(|line| line.price_list.is_some()) {
            today.compare_at = vec![Money::new(line.unit_price.saturating_add(1), order.currency)];
        }
        details.push((sku, VariantDetails { price_rules: Vec::new(), ..today }));
    }
    let items = order.lines.iter().zip(&details).enumerate().map(|(at, (line, (sku, details)))| {
        let (categories, tags) = labels.of(line.product);
        Item {
            sku,
            quantity: line.quantity,
            base_price: line.unit_price - order.line_surcharge(at),
            surcharge: order.line_surcharge(at),
            details,
            is_gift_card: line.is_gift_card(),
            categories,
            tags,
        }
    });
    let customer = order.customer.map(|id| read.get::<Customers>(&id)).transpose()?.flatten();
    let terms = customer
        .and_then(|customer| customer.personal)
        .map(|personal| personal.into_inner().terms)
        .unwrap_or_default();
    let [destination, residence] = personal.places();
    let cheapest =
        Checkout { vat_check: placed.and_then(|placed| placed.vat_check.clone()), ..Checkout::default() };
    let shipping_method = placed.and_then(|placed| Some(placed.shipping.as_ref()?.method.clone()));
    let advice = Vec::from_iter(placed.and_then(|placed| GivenAdvice::of_order(placed, order.currency)));
    let basket = Basket {
        now,
        active_version,
        currency: order.currency,
        items: items.collect(),
        destination: destination.as_ref(),
        residence: residence.as_ref(),
        group: terms.group.as_ref(),
        exemptions: &terms.tax_exemptions,
        checkout: &Checkout { shipping_method, advice, ..cheapest.clone() },
    };
    let candidates: Vec<_> = promotions.map(|promotion| Candidate { promotion, barred: None }).collect();
    let as_chosen = price(&basket, rules, &candidates).ok().filter(|priced| !is_undeliverable(priced));
    Ok(as_chosen.or_else(|| price(&Basket { checkout: &cheapest, ..basket }, rules, &candidates).ok()))
}
