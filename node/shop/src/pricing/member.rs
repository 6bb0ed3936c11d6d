//! The prices that the catalogue shows to a customer in a group. They come from the steps that price an order, without
//! promotions and shipping.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::place::Place;
use super::price::market;
use super::{Area, Basket, Checkout, Item, Priced, PricedLine, Rules, tax, unit_price};
use crate::catalog::{Quantities, Sku, VariantDetails};
use crate::money::Money;
use crate::time::Timestamp;
use crate::user::CustomerTerms;

/// A customer in a group, as their checkout would begin.
#[derive(Debug, Clone)]
pub struct Member {
    pub terms: CustomerTerms,
    pub address: Option<Area>,
    pub checkout: Checkout,
    pub rules: Arc<Rules>,
    pub now: Timestamp,
    pub active_version: u32,
}

/// The customer's price of one unit, from a quantity on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct QuantityPrice {
    pub min_quantity: u32,
    pub price: Money,
    /// False if the shop's prices are net, or if the tax in them is deducted for this customer.
    pub includes_tax: bool,
}

/// A variant, apart from its price.
#[derive(Debug, Clone, Copy)]
pub struct Goods<'a> {
    pub sku: &'a Sku,
    pub details: &'a VariantDetails,
    pub is_gift_card: bool,
}

impl Member {
    /// Returns the price of the smallest quantity that the customer can order, and then each lower one.
    pub fn prices(&self, goods: Goods<'_>, base: Money) -> Vec<QuantityPrice> {
        let breaks = goods.details.price_rules.iter().filter_map(|rule| rule.min_quantity);
        let valid = Quantities::of(goods.details, self.terms.group.as_ref());
        let quantities: BTreeSet<u32> =
            breaks.chain([1]).filter_map(|quantity| valid.fit(quantity)).collect();
        let price = |min_quantity| {
            let basket = self.basket(goods, base, min_quantity);
            let place = market(&basket, &self.rules).map(|(area, _)| Place::new(area, self.active_version));
            let rule = unit_price::lowest(&basket.items[0], &basket, place.as_ref());
            QuantityPrice { min_quantity, ..self.taxed(goods, rule.map_or(base, |rule| rule.price)) }
        };
        let mut prices = Vec::from_iter(quantities.into_iter().map(price));
        prices.dedup_by_key(|each| each.price);
        prices
    }

    /// Returns what one unit at this price costs the customer. A net price stays as it is.
    pub fn taxed(&self, goods: Goods<'_>, price: Money) -> QuantityPrice {
        let mut priced = Priced::default();
        priced.breakdown.lines.push(PricedLine { total: price.amount, ..PricedLine::default() });
        if let Some(table) = &self.rules.tax {
            tax::charge(table, &self.basket(goods, price, 1), None, false, &mut priced);
        }
        let line = &priced.breakdown.lines[0];
        let is_gross = priced.breakdown.prices_include_tax;
        QuantityPrice {
            min_quantity: 1,
            price: if is_gross { Money::new(line.total, price.currency) } else { price },
            includes_tax: is_gross && (line.tax > 0 || line.tax_in_prices == 0),
        }
    }

    /// As [`Member::taxed`], for goods at the standard rate.
    pub fn taxed_as_standard(&self, price: Money) -> Option<QuantityPrice> {
        let sku = &"ANY".parse().ok()?;
        let details = &VariantDetails::default();
        Some(self.taxed(Goods { sku, details, is_gift_card: false }, price))
    }

    fn basket<'a>(&'a self, goods: Goods<'a>, base: Money, quantity: u32) -> Basket<'a> {
        let Goods { sku, details, is_gift_card } = goods;
        let base_price = base.amount;
        Basket {
            now: self.now,
            active_version: self.active_version,
            currency: base.currency,
            items: vec![Item {
                sku,
                quantity,
                base_price,
                details,
                is_gift_card,
                surcharge: 0,
                categories: &[],
                tags: &[],
            }],
            destination: self.address.as_ref(),
            residence: None,
            group: self.terms.group.as_ref(),
            exemptions: &self.terms.tax_exemptions,
            checkout: &self.checkout,
        }
    }
}
