//! What the buyer of an order pays today for units that an edit or an exchange adds.
//!
//! The order is quoted as it will be after the change, so the units that stay count towards quantity breaks and minimums. Only
//! promotions that reduce each unit alike are repeated: an amount off the order, a set or a tier would be given twice.

use storage::{Fault, Read, ReadBytes};

use super::place::Place;
use super::promotion::{self, Candidate, Guests, Promotion, PromotionStatus, Promotions};
use super::quote::Labels;
use super::shipping::Delivery;
use super::{Area, Basket, Breakdown, Checkout, Item, Priced, PricedLine, Replaced, Rules, price};
use crate::catalog::{Sku, SkuRecord, Skus};
use crate::order::{MAX_LINES, Order, totals};
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;
use crate::user::{self, CustomerTerms};

/// An edit or an exchange.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Change<'a> {
    /// The order before the change.
    pub order: &'a Order,
    pub rules: &'a Rules,
    pub now: Timestamp,
    pub active_version: u32,
    pub is_exchange: bool,
}

/// Units of a variant that has a price in the order's currency.
#[derive(Debug, Clone)]
pub(super) struct Units {
    pub sku: Sku,
    pub record: SkuRecord,
    pub list_price: i64,
    pub surcharge: i64,
    pub quantity: u32,
}

pub(super) struct Requote<'a> {
    pub change: Change<'a>,
    /// The order's lines as they were ordered; `None` for one that the catalog no longer has.
    pub ordered: Vec<Option<Units>>,
    /// The added units, and then those that stay.
    resulting: Vec<Units>,
    /// The promotions that added units get, without the conditions that are met already.
    pub promotions: Vec<Promotion>,
    labels: Labels,
    terms: CustomerTerms,
    /// The destination and the residence.
    places: [Option<Area>; 2],
    market: Option<Area>,
    checkout: Checkout,
}

impl Units {
    pub fn read(read: &dyn ReadBytes, order: &Order, sku: Sku, quantity: u32) -> Result<Option<Self>, Fault> {
        let Some(record) = read.get::<Skus>(&sku)? else { return Ok(None) };
        let list_price = record.price_in(order.currency).map(|price| price.amount);
        Ok(list_price.map(|list_price| Self { sku, record, list_price, surcharge: 0, quantity }))
    }
}

impl<'a> Requote<'a> {
    pub fn read(
        read: &dyn ReadBytes,
        change: Change<'a>,
        replaced: &[Replaced],
        added: Vec<Units>,
    ) -> Result<Self, Halt> {
        let Change { order, rules, now, active_version, .. } = change;
        let mut ordered = Vec::new();
        let mut resulting = added;
        for (position, line) in (0..=u16::MAX).zip(&order.lines) {
            let units = Units::read(read, order, line.current_sku(read)?, line.quantity)?
                .filter(|units| units.record.product == line.product)
                .map(|units| Units { surcharge: order.line_surcharge(position.into()), ..units });
            let leaving: u32 = replaced.iter().filter(|old| old.line == position).map(|old| old.units).sum();
            let quantity = order.priced_units(line).saturating_sub(order.refunded_units(position) + leaving);
            if quantity > 0 && !storage::planted!("edit-ignores-kept-units") {
                resulting.extend(units.clone().map(|units| Units { quantity, ..units }));
            }
            ordered.push(units);
        }
        resulting.truncate(MAX_LINES);

        let offered = offered_promotions(read, change)?;
        let products = resulting.iter().map(|units| units.record.product);
        let shipping = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
        let mut requote = Self {
            change,
            ordered,
            labels: Labels::read(read, rules, now, active_version, order.currency, offered.iter(), products)?,
            resulting,
            promotions: Vec::new(),
            terms: terms_of(read, order)?,
            places: order.personal.as_ref().map(|personal| personal.reveal().places()).unwrap_or_default(),
            market: None,
            checkout: Checkout {
                shipping_method: shipping.map(|charge| charge.method.clone()),
                ..Checkout::default()
            },
        };
        let basket = requote.basket(requote.resulting.iter());
        let quoted = price(&basket, rules, &candidates(&offered))?.breakdown;
        requote.market = price::market(&basket, rules).map(|(area, _)| area.clone());
        let applies = |promotion: &Promotion| {
            has_applied(Some(&quoted), promotion) || has_applied(order.pricing.as_deref(), promotion)
        };
        requote.promotions =
            offered.into_iter().filter(applies).filter_map(Promotion::for_further_units).collect();
        Ok(requote)
    }

    /// Prices added units before promotions.
    pub fn added(&self, units: &Units) -> Result<PricedLine, Rejection> {
        self.line(units, self.resulting.iter())
    }

    /// Prices ordered units before promotions, as if they were ordered today.
    pub fn reordered(&self, units: &Units) -> Result<PricedLine, Rejection> {
        self.line(units, self.ordered.iter().flatten())
    }

    /// Applies promotions to the line of these units. The result has that one line.
    pub fn promote(&self, units: &Units, line: PricedLine, promotions: &[Promotion]) -> Breakdown {
        let mut priced = Priced::default();
        priced.breakdown.lines.push(line);
        let basket = self.basket([units].into_iter());
        promotion::apply(
            &basket,
            self.place().as_ref(),
            &candidates(promotions),
            &Delivery::default(),
            &mut priced,
        );
        priced.breakdown
    }

    fn line<'b>(
        &'b self,
        units: &Units,
        all: impl Iterator<Item = &'b Units>,
    ) -> Result<PricedLine, Rejection> {
        let basket = self.basket(all.filter(|other| other.sku == units.sku));
        price::line(&self.item(units), &basket, self.place().as_ref()).ok_or_else(|| totals::too_large(0))
    }

    fn place(&self) -> Option<Place<'_>> {
        self.market.as_ref().map(|area| Place::new(area, self.change.active_version))
    }

    fn basket<'b>(&'b self, units: impl Iterator<Item = &'b Units>) -> Basket<'b> {
        let Change { order, now, active_version, .. } = self.change;
        let [destination, residence] = self.places.each_ref().map(Option::as_ref);
        Basket {
            now,
            active_version,
            currency: order.currency,
            items: units.map(|units| self.item(units)).collect(),
            destination,
            residence,
            group: self.terms.group.as_ref().or_else(|| order.pricing.as_ref()?.group.as_ref()),
            exemptions: &self.terms.tax_exemptions,
            checkout: &self.checkout,
        }
    }

    fn item<'b>(&'b self, units: &'b Units) -> Item<'b> {
        let (categories, tags) = self.labels.of(units.record.product);
        Item {
            sku: &units.sku,
            quantity: units.quantity,
            base_price: units.list_price,
            surcharge: units.surcharge,
            details: &units.record.details,
            is_gift_card: units.record.is_gift_card,
            categories,
            tags,
        }
    }
}

/// Returns today's terms of the order's customer. The customer of a draft can belong to any client.
pub(super) fn terms_of(read: &dyn ReadBytes, order: &Order) -> Result<CustomerTerms, Fault> {
    let customer = order.customer.map(|id| user::customer(read, id, None)).transpose()?.flatten();
    let personal = customer.and_then(|customer| customer.personal);
    Ok(personal.map(|personal| personal.into_inner().terms).unwrap_or_default())
}

/// Returns the order's promotions and the automatic ones. A change counts no use, so it gives no further one with a limit.
fn offered_promotions(
    read: &dyn ReadBytes,
    Change { order, rules, .. }: Change<'_>,
) -> Result<Vec<Promotion>, Fault> {
    let mut offered = rules.automatic.clone();
    for result in order.pricing.iter().flat_map(|pricing| &pricing.promotions) {
        if offered.iter().all(|known| known.name != result.name)
            && let Some(promotion) = read.get::<Promotions>(&result.name)?
            && (result.code.is_some() || result.status == PromotionStatus::Applied)
        {
            offered.push(Promotion { code: result.code.clone(), ..promotion });
        }
    }
    offered.retain(|promotion| {
        let is_limited = promotion.first_order
            || promotion.single_use_codes
            || promotion.max_uses.or(promotion.max_uses_per_customer).is_some();
        let is_refused = promotion.guests == Some(Guests::Refused) && order.customer.is_none();
        has_applied(order.pricing.as_deref(), promotion) || !(promotion.paused || is_limited || is_refused)
    });
    Ok(offered)
}

fn has_applied(breakdown: Option<&Breakdown>, promotion: &Promotion) -> bool {
    let mut results = breakdown.into_iter().flat_map(|breakdown| &breakdown.promotions);
    results.any(|result| result.name == promotion.name && result.status == PromotionStatus::Applied)
}

fn candidates(promotions: &[Promotion]) -> Vec<Candidate<'_>> {
    promotions.iter().map(|promotion| Candidate { promotion, barred: None }).collect()
}
