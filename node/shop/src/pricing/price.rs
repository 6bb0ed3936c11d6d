//! The one function that prices a cart: unit prices, discounts on products and on the order, shipping, its discounts, tax.

use serde::{Deserialize, Serialize};

use super::place::{Missing, Place};
use super::promotion::{self, Candidate};
use super::shipping::{Delivery, ShippingOption};
use super::tax::{self, Exemption, ExternalTax, TaxRequest, VatCheck};
use super::{Area, Breakdown, PricedLine, Rules, kept, unit_price};
use crate::advice::{Advised, GivenAdvice};
use crate::catalog::{Sku, Slug, VariantDetails};
use crate::codes::Code;
use crate::money::Currency;
use crate::order::{Totals, max_lines, totals};
use crate::rejection::Rejection;
use crate::time::Timestamp;

/// What the shopper has chosen, and what the node has found out before it proposed the order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkout {
    /// Promotion codes, in capitals.
    pub codes: Vec<String>,
    /// `None`: the cheapest delivery.
    pub shipping_method: Option<Slug>,
    pub vat_check: Option<VatCheck>,
    pub outside_tax: Option<ExternalTax>,
    /// The buyer's ticket, while the waiting room allows one buyer for each.
    #[serde(default, with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub ticket: Option<crate::guard::TicketId>,
    /// Whether the buyer agrees to lose the right of withdrawal for downloads.
    #[serde(default, with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub waives_withdrawal: bool,
    /// The service for which the node has looked up the order's pickup point.
    #[serde(default, with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub point_service: Option<super::shipping::CarrierService>,
    #[serde(default, with = "storage::Since::<10>", skip_serializing_if = "storage::since::is_omitted")]
    pub advice: Vec<GivenAdvice>,
}

/// Everything about a cart and its buyer that the price depends on.
#[derive(Debug, Clone)]
pub struct Basket<'a> {
    pub now: Timestamp,
    pub active_version: u32,
    pub currency: Currency,
    pub items: Vec<Item<'a>>,
    /// Where the goods go.
    pub destination: Option<&'a Area>,
    /// Where the buyer lives: it decides the tax of what is not shipped.
    pub residence: Option<&'a Area>,
    pub group: Option<&'a Slug>,
    pub exemptions: &'a [Exemption],
    pub checkout: &'a Checkout,
}

/// One of the buyer's addresses.
#[derive(Debug, Clone, Copy)]
pub(super) enum BuyerAddress {
    Shipping,
    Billing,
}

impl<'a> Basket<'a> {
    /// Returns the place that decides the price and the tax of goods, or of what is not shipped, and which of the buyer's
    /// addresses it is. A place of pickup is none of them, even if it equals one.
    pub(super) fn deciding_place(
        &self,
        is_goods: bool,
        pickup_at: Option<&'a Area>,
    ) -> Option<(&'a Area, Option<BuyerAddress>)> {
        let shipping = self.destination.map(|area| (area, Some(BuyerAddress::Shipping)));
        let billing = self.residence.map(|area| (area, Some(BuyerAddress::Billing)));
        match is_goods {
            true => pickup_at.map(|area| (area, None)).or(shipping).or(billing),
            false => billing.or(shipping),
        }
    }
}

impl BuyerAddress {
    /// Adds the obstacle that `subject` depends on a part that this address lacks.
    pub(super) fn require(self, missing: Missing, subject: &str, obstacles: &mut Vec<Rejection>) {
        let address = match self {
            Self::Shipping => "shipping_address",
            Self::Billing => "billing_address",
        };
        let (field, detail) = match missing {
            Missing::Region => ("region", "the state or province: enter its name or code"),
            Missing::PostalCode => ("postal_code", "the postal code: enter all of it"),
        };
        let pointer = format!("/{address}/{field}");
        if !obstacles.iter().flat_map(|obstacle| &obstacle.errors).any(|at| at.pointer == pointer) {
            obstacles.push(Rejection::at(
                Code::InvalidValue,
                pointer,
                format!("{subject} depends on {detail}"),
            ));
        }
    }
}

#[derive(Debug, Clone)]
pub struct Item<'a> {
    pub sku: &'a Sku,
    pub quantity: u32,
    pub base_price: i64,
    /// What the line's fields add to the price of a unit.
    pub surcharge: i64,
    pub details: &'a VariantDetails,
    pub is_gift_card: bool,
    pub categories: &'a [Slug],
    pub tags: &'a [String],
}

/// A priced cart.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Priced {
    pub totals: Totals,
    pub breakdown: Breakdown,
    pub shipping_options: Vec<ShippingOption>,
    /// Why the cart cannot be ordered as it is. With any of them the total is an estimate.
    pub obstacles: Vec<Rejection>,
    /// What to ask the external tax provider, if the shop has one and the checkout lacks its response.
    pub tax_question: Option<TaxRequest>,
}

/// Prices a cart. It is rejected only if it is too large.
pub fn price(basket: &Basket<'_>, rules: &Rules, candidates: &[Candidate<'_>]) -> Result<Priced, Rejection> {
    let mut priced = Priced::default();
    priced.breakdown.group = basket.group.cloned();
    let (market, address) = market(basket, rules).unzip();
    let located = market.map(|area| Place::new(area, basket.active_version));
    let place = located.as_ref();
    if let Some((address, place)) = address.flatten().zip(place)
        && let Some(missing) = missing_for_offers(basket, place, candidates)
    {
        address.require(missing, "the price", &mut priced.obstacles);
    }

    priced.breakdown.lines = lines(basket, place)?;
    let subtotal = priced.breakdown.lines.iter().map(|line| line.subtotal).sum();
    let advised = Advised::of(rules, &basket.checkout.advice);
    let delivery = Delivery::of(
        rules.shipping.as_ref(),
        &advised,
        basket,
        basket.destination.or(market),
        subtotal,
        &mut priced.obstacles,
    );
    let shipping_discount = kept::discount(&rules.kept, basket, &mut priced, |basket, priced| {
        promotion::apply(basket, place, candidates, &delivery, priced)
    });

    let goods = priced.breakdown.lines.iter().map(|line| line.total).sum();
    priced.shipping_options = delivery.options(goods);
    priced.breakdown.shipping = delivery.charge(goods, shipping_discount);
    if let Some(table) = &rules.tax {
        tax::parcel::apply(rules, table, basket, delivery.chosen(goods), &mut priced);
        kept::round_as_paid(&rules.kept, &mut priced.breakdown);
    }
    advised.record(rules, &mut priced);
    priced.totals = add_up(&priced.breakdown)?;
    Ok(priced)
}

/// Returns the place whose prices and promotions count: where the buyer gets the goods.
pub(super) fn market<'a>(basket: &Basket<'a>, rules: &'a Rules) -> Option<(&'a Area, Option<BuyerAddress>)> {
    let has_goods = basket.items.iter().any(|item| item.details.needs_shipping);
    let mut methods = rules.shipping.iter().flat_map(|table| &table.methods);
    let wanted = basket.checkout.shipping_method.as_ref();
    let method = wanted.and_then(|name| methods.find(|method| method.name == *name));
    let known = basket.deciding_place(has_goods, method.and_then(|method| method.pickup_at.as_ref()));
    known.or(rules.tax.as_ref().map(|tax| (&tax.home, None)))
}

/// Returns the part that an address lacks to tell whether a price rule or a promotion is for its market.
fn missing_for_offers(
    basket: &Basket<'_>,
    place: &Place<'_>,
    candidates: &[Candidate<'_>],
) -> Option<Missing> {
    let rules = basket.items.iter().flat_map(|item| &item.details.price_rules).filter(|rule| {
        rule.is_current(basket.currency, basket.now)
            && rule.group.as_ref().is_none_or(|group| basket.group == Some(group))
    });
    let promotions = candidates.iter().filter(|candidate| candidate.barred.is_none());
    let markets = rules.map(|rule| &rule.areas).chain(promotions.map(|candidate| &candidate.promotion.areas));
    let place = place.among(markets.clone().flatten());
    markets
        .filter(|areas| place.certain_fit(areas).is_none())
        .flatten()
        .find_map(|area| place.missing_for(area))
}

fn lines(basket: &Basket<'_>, place: Option<&Place<'_>>) -> Result<Vec<PricedLine>, Rejection> {
    let most = max_lines(basket.active_version);
    if basket.items.len() > most {
        return Err(Rejection::at(
            Code::InvalidValue,
            "/lines",
            format!("a cart can have at most {most} lines"),
        ));
    }
    let items = basket.items.iter().enumerate();
    items
        .map(|(position, item)| line(item, basket, place).ok_or_else(|| totals::too_large(position)))
        .collect()
}

/// Prices an item before promotions, unless it is too large.
pub(super) fn line(item: &Item<'_>, basket: &Basket<'_>, place: Option<&Place<'_>>) -> Option<PricedLine> {
    let rule = unit_price::lowest(item, basket, place);
    let price = rule.map_or(item.base_price, |rule| rule.price.amount);
    let line = PricedLine::at(price, item.surcharge, item.quantity)?;
    Some(PricedLine { price_list: rule.map(|rule| rule.list.clone()), ..line })
}

fn add_up(breakdown: &Breakdown) -> Result<Totals, Rejection> {
    let mut sums = breakdown.shipping.as_ref().map_or_else(Totals::default, |charge| Totals {
        shipping: charge.price - charge.discount,
        tax: charge.tax,
        total: charge.total,
        ..Totals::default()
    });
    for (position, line) in breakdown.lines.iter().enumerate() {
        let parts = [
            (&mut sums.subtotal, line.subtotal),
            (&mut sums.discount, line.discount),
            (&mut sums.tax, line.tax),
            (&mut sums.total, line.total),
        ];
        for (sum, part) in parts {
            *sum = totals::sum(*sum, part).ok_or_else(|| totals::too_large(position))?;
        }
    }
    Ok(sums)
}
