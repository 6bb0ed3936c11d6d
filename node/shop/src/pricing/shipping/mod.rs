//! Shipping: which methods serve a cart, and what each costs.

mod model;
mod weights;

use std::collections::BTreeSet;

pub use model::{
    CarrierService, Shipping, ShippingBasis, ShippingCharge, ShippingMethod, ShippingOption, ShippingTable,
    ShippingTier,
};
pub(crate) use weights::check_weights;

use super::place::Place;
use super::price::BuyerAddress;
use super::{Area, Basket};
use crate::advice::Advised;
use crate::catalog::Slug;
use crate::codes::Code;
use crate::detail;
use crate::money::{MAX_AMOUNT_MINOR, Money};
use crate::rejection::Rejection;

impl ShippingTable {
    /// Returns the service of the first method with this name whose zone fits the place best, whatever the cart is.
    pub fn service_for(&self, name: &Slug, area: &Area, active_version: u32) -> Option<&CarrierService> {
        let place = Place::new(area, active_version);
        let fit = |method: &ShippingMethod| method.zone.iter().filter_map(|area| place.fit(area)).max();
        let named = self.methods.iter().rev().filter(|method| method.name == *name);
        let (method, fit) = named.map(|method| (method, fit(method))).max_by_key(|(_, fit)| *fit)?;
        method.service.as_ref().filter(|service| fit.is_some() || service.needs_point)
    }
}

/// The methods that serve a cart. Their prices may depend on what discounts leave of the goods.
#[derive(Debug, Default)]
pub(super) struct Delivery<'a> {
    methods: Vec<&'a ShippingMethod>,
    wanted: Option<&'a Slug>,
    units: i64,
    grams: i64,
    /// The subtotal, if thresholds ignore discounts.
    counted: Option<i64>,
    /// The price of the gift cards, which no threshold counts.
    gift_cards: i64,
}

impl<'a> Delivery<'a> {
    pub fn of(
        table: Option<&'a ShippingTable>,
        advised: &'a Advised<'_>,
        basket: &Basket<'a>,
        place: Option<&Area>,
        subtotal: i64,
        obstacles: &mut Vec<Rejection>,
    ) -> Self {
        let shipped = || basket.items.iter().filter(|item| item.details.needs_shipping);
        let units = shipped().map(|item| i64::from(item.quantity)).sum();
        let own = table.map_or(&[][..], |table| table.methods.as_slice());
        if units == 0 || (own.is_empty() && !advised.expects_live_rates) {
            return Self::default();
        }
        let grams = shipped()
            .map(|item| i64::from(item.details.weight_grams.unwrap_or(0)) * i64::from(item.quantity))
            .sum();

        let zones = own.iter().flat_map(|method| &method.zone);
        let place = place.map(|area| Place::new(area, basket.active_version).among(zones));
        let fit =
            |method: &ShippingMethod| method.zone.iter().filter_map(|area| place.as_ref()?.fit(area)).max();
        let priced = own.iter().filter(|method| method.price.currency == basket.currency);
        let zone = priced.clone().filter_map(fit).max();
        let serves = |method: &&ShippingMethod| {
            method.carries(grams) && (method.pickup_at.is_some() || (zone.is_some() && fit(method) == zone))
        };
        let gift_cards = basket.items.iter().filter(|item| item.is_gift_card);
        // A hidden method still decides the zone, so that those of a wider zone do not take its place.
        let offered = priced.clone().filter(serves).filter(|method| !advised.hides(method));
        let delivery = Self {
            methods: offered.chain(&advised.rates).collect(),
            wanted: basket.checkout.shipping_method.as_ref(),
            units,
            grams,
            counted: table.is_none_or(|table| !table.thresholds_after_discounts).then_some(subtotal),
            gift_cards: gift_cards.map(|item| item.base_price * i64::from(item.quantity)).sum(),
        };
        let chosen = delivery.chosen(subtotal);
        if chosen.is_some_and(|method| method.pickup_at.is_some()) {
            return delivery;
        }
        if basket.destination.is_none() {
            let detail = detail!("a shipping address is required for goods that are shipped");
            obstacles.push(Rejection::at(Code::InvalidValue, "/shipping_address", detail));
            return delivery;
        }
        let missing =
            |method: &ShippingMethod| method.zone.iter().find_map(|area| place.as_ref()?.missing_for(area));
        if let Some((method, part)) = priced.clone().find_map(|method| Some((method, missing(method)?))) {
            // One zone like `FR | MC` gives the address the same methods either way.
            let is_apart = |other: &ShippingMethod| fit(other) != zone && missing(other).is_none();
            let is_one_zone = zone.is_some()
                && place.and_then(|place| place.certain_fit(&method.zone)) == zone
                && priced.clone().all(|other| other.zone == method.zone || is_apart(other));
            if !is_one_zone {
                BuyerAddress::Shipping.require(part, "shipping", obstacles);
            }
        }
        if chosen.is_none() {
            obstacles.push(delivery.refusal(own, advised, basket, zone.is_some()));
        }
        delivery
    }

    /// Returns the method that the shopper wants, or else the cheapest delivery.
    pub fn chosen(&self, goods: i64) -> Option<&'a ShippingMethod> {
        self.cheapest(self.wanted, goods)
    }

    /// Returns whether discounts on the goods can change the price.
    pub fn counts_discounts(&self) -> bool {
        self.counted.is_none() && !self.methods.is_empty()
    }

    pub fn price(&self, goods: i64) -> i64 {
        self.chosen(goods).map_or(0, |method| self.price_of(method, goods))
    }

    /// Returns the charge before tax.
    pub fn charge(&self, goods: i64, discount: i64) -> Option<ShippingCharge> {
        let method = self.chosen(goods)?;
        let price = self.price_of(method, goods);
        let standard_price =
            self.cheapest(None, goods).map_or(price, |cheapest| self.price_of(cheapest, goods));
        Some(ShippingCharge {
            method: method.name.clone(),
            title: method.title.clone(),
            is_pickup: method.pickup_at.is_some(),
            price,
            standard_price,
            discount,
            tax: 0,
            total: price - discount,
            service: method.service.clone(),
            pickup_address: method.pickup_address.clone(),
        })
    }

    /// Returns the shopper's options, the cheapest first.
    pub fn options(&self, goods: i64) -> Vec<ShippingOption> {
        let option = |method: &&ShippingMethod| ShippingOption {
            method: method.name.clone(),
            title: method.title.clone(),
            is_pickup: method.pickup_at.is_some(),
            price: Money::new(self.price_of(method, goods), method.price.currency),
            free_from: method.free_from,
            min_days: method.min_days,
            max_days: method.max_days,
            needs_point: method.needs_point(),
            pickup_address: method.pickup_address.clone(),
        };
        let mut options: Vec<_> = self.methods.iter().map(option).collect();
        options.sort_by_key(|option| option.price.amount);
        options
    }

    fn cheapest(&self, name: Option<&Slug>, goods: i64) -> Option<&'a ShippingMethod> {
        let is_meant =
            |method: &&ShippingMethod| name.map_or(method.pickup_at.is_none(), |name| method.name == *name);
        // A client that names no method has no pickup point either.
        let rank = |method: &&ShippingMethod| (method.needs_point(), self.price_of(method, goods));
        self.methods.iter().copied().filter(is_meant).min_by_key(rank)
    }

    fn price_of(&self, method: &ShippingMethod, goods: i64) -> i64 {
        let goods = self.counted.unwrap_or(goods) - self.gift_cards;
        let tier = |value: i64| {
            let reached = method.tiers.iter().filter(|tier| tier.from <= value).max_by_key(|tier| tier.from);
            reached.map_or(method.price, |tier| tier.price).amount
        };
        match method.basis {
            _ if method.free_from.is_some_and(|least| goods >= least.amount) => 0,
            ShippingBasis::Flat => method.price.amount,
            ShippingBasis::Weight => tier(self.grams),
            ShippingBasis::Subtotal => tier(goods),
            ShippingBasis::Units => tier(self.units).saturating_mul(self.units).min(MAX_AMOUNT_MINOR + 1),
        }
    }

    fn refusal(
        &self,
        own: &[ShippingMethod],
        advised: &Advised<'_>,
        basket: &Basket<'_>,
        is_in_a_zone: bool,
    ) -> Rejection {
        let list = |names: BTreeSet<String>| {
            if names.is_empty() { "none".to_owned() } else { Vec::from_iter(names).join(", ") }
        };
        let (pointer, detail) = if advised.is_awaited {
            let detail = "live rates are only in the quotes and orders of a complete address";
            ("/shipping_method", detail.to_owned())
        } else if is_in_a_zone || advised.expects_live_rates {
            let names = list(self.methods.iter().map(|method| method.name.to_string()).collect());
            (
                "/shipping_method",
                format!("the shipping methods available for {} g to this address are: {names}", self.grams),
            )
        } else {
            let priced = own.iter().filter(|method| method.price.currency == basket.currency);
            let areas = list(priced.flat_map(|method| &method.zone).map(Area::to_string).collect());
            (
                "/shipping_address",
                format!("the available destinations for orders in {} are: {areas}", basket.currency),
            )
        };
        Rejection::at(Code::NoDelivery, pointer, detail)
    }
}
