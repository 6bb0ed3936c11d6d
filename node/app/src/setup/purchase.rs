//! Tries what a guest would do: it quotes one product to the shop's own address, and looks for a way to pay the total. It calls
//! no provider.

use std::sync::Arc;

use serde_json::json;
use shop::catalog::{self, MAX_VARIANTS, Product, Sku, Status, Variant};
use shop::ids::ProductId;
use shop::inventory::queries::orderable_units;
use shop::order::PlaceOrder;
use shop::pagination::MAX_LIMIT;
use shop::payment::{ManualPayers, offline};
use shop::pricing::tax::{TaxProvider, TaxReason};
use shop::pricing::{Occasion, Priced, Rules};
use shop::providers::health::stripe_health;
use shop::settings::{Hidden, Settings, SetupStep};
use shop::user::Address;
use shop::{Actor, Code, Currency, Detail, Halt, Money, Rejection, detail};
use shopnode_api_types::from_value;
use shopnode_api_types::order::Placing;
use shopnode_api_types::pricing::{QuoteInput, has_currency};
use shopnode_gateway::{App, Problem};
use shopnode_theme::format::encoded;
use storage::{Fault, View};

use super::{Gap, gap, gap_at, path, unless};
use crate::payments::online::online_methods;

const MISSING_PRICES: &str = "/console/settings/shop/prices";

/// Something that can be ordered now.
#[derive(Debug, Clone)]
pub struct Sample {
    product: ProductId,
    /// The storefront's path that starts an order of it.
    pub path: String,
    sku: Sku,
    pub(crate) title: String,
    pub(super) needs_shipping: bool,
}

/// Looks among the first published products. It prefers goods that are shipped, because they test the most.
///
/// # Errors
/// A fault of the store.
pub fn sample(view: &View<'_>, currency: Currency) -> Result<Option<Sample>, Fault> {
    let products = published(view, MAX_LIMIT)?;
    let mut found = None;
    let variants =
        products.iter().flat_map(|(id, product)| product.variants.iter().map(move |it| (*id, product, it)));
    for (id, product, variant) in variants.take(MAX_VARIANTS) {
        if has_currency(&variant.prices, currency) && is_in_stock(view, variant)? {
            let sku = variant.sku.clone();
            let title = product.title.clone();
            let needs_shipping = variant.details.needs_shipping;
            // A comma separates the items of a cart link, which also cannot fill in fields.
            let path = if sku.as_str().contains(',') || !product.details.line_fields.is_empty() {
                format!("/products/{}", encoded(product.slug.as_str()))
            } else {
                format!("/cart/{}:1", encoded(sku.as_str()))
            };
            let sample = Sample { product: id, path, sku, title, needs_shipping };
            if needs_shipping {
                return Ok(Some(sample));
            }
            found.get_or_insert(sample);
        }
    }
    Ok(found)
}

fn published(view: &View<'_>, limit: usize) -> Result<Vec<(ProductId, Product)>, Fault> {
    let filter = catalog::Filter { status: Some(Status::Published), ..catalog::Filter::default() };
    Ok(catalog::products(view, &filter, None, limit)?.items)
}

fn is_in_stock(view: &View<'_>, variant: &Variant) -> Result<bool, Fault> {
    Ok(orderable_units(view, &variant.sku, variant.backorder, &variant.details, None)? != Some(0))
}

pub(super) struct Purchase<'a> {
    app: &'a App,
    settings: &'a Settings,
    rules: Arc<Rules>,
    address: Option<&'a Address>,
    first: Option<(ProductId, Product)>,
    sample: Option<Sample>,
    /// `None` without a sample or an address. The error is why the shop refuses to quote.
    quote: Option<Result<Priced, Detail>>,
}

impl<'a> Purchase<'a> {
    pub fn attempt(
        app: &'a App,
        view: &View<'_>,
        settings: &'a Settings,
        address: Option<&'a Address>,
    ) -> Result<Self, Problem> {
        let rules = app.rules.get(view)?;
        let sample = sample(view, settings.currency)?;
        let mut quote = None;
        if let Some((sample, address)) = sample.as_ref().zip(address) {
            let occasion = Occasion {
                now: app.clock.now(),
                active_version: app.health.active_version(),
                actor: Actor::Guest,
            };
            let mut order = order(app, sample, address, settings.currency)?;
            let mut priced = order.quote(view, &rules, occasion);
            // A quote never chooses pickup by itself.
            if let Ok(first) = &priced
                && first.breakdown.shipping.is_none()
                && let Some(pickup) = first.shipping_options.first()
            {
                order.checkout.shipping_method = Some(pickup.method.clone());
                priced = order.quote(view, &rules, occasion);
            }
            quote = Some(match priced {
                Ok(priced) => Ok(priced),
                Err(Halt::Rejected(rejection)) => Err(rejection.detail),
                Err(fault) => return Err(fault.into()),
            });
        }
        Ok(Self { app, settings, rules, address, first: published(view, 1)?.pop(), sample, quote })
    }

    /// Returns the quote, or what prevents it.
    fn priced(&self) -> Result<(&Priced, &Sample, &Address), Vec<Gap>> {
        match (&self.quote, &self.sample, self.address) {
            (Some(Ok(priced)), Some(sample), Some(address)) => Ok((priced, sample, address)),
            (_, _, None) => {
                Err(gap_at(path(SetupStep::Address), detail!("to check this, the shop needs your address")))
            }
            _ => Err(gap_at(
                "/console/products",
                detail!("to check this, the shop needs a product that can be ordered"),
            )),
        }
    }

    pub fn product(&self) -> Vec<Gap> {
        let Some((id, product)) = &self.first else { return gap(detail!("the shop has no active product")) };
        let title = product.title.as_str();
        let currency = self.settings.currency;
        let has_price =
            |currency| product.variants.iter().any(|variant| has_currency(&variant.prices, currency));
        let own = format!("/console/products/{id}");
        match (&self.sample, &self.quote) {
            (Some(sample), Some(Err(detail))) => {
                gap_at(format!("/console/products/{}", sample.product), detail.clone())
            }
            (Some(_), _) => Vec::new(),
            (None, _) if has_price(currency) => gap_at(own, detail!("`{title}` is out of stock", title)),
            (None, _) => {
                let can_convert = product.variants.iter().any(|variant| !variant.prices.is_empty());
                let detail =
                    detail!("`{title}` has no price in {currency}", title, currency = currency.as_str());
                gap_at(if can_convert { MISSING_PRICES } else { own.as_str() }, detail)
            }
        }
    }

    pub fn shipping(&self) -> Vec<Gap> {
        let methods = self.rules.shipping.as_ref().map_or(&[][..], |table| table.methods.as_slice());
        let currency = self.settings.currency;
        if self.sample.as_ref().is_some_and(|sample| !sample.needs_shipping) && methods.is_empty() {
            return Vec::new();
        }
        // Live rates count as set up. Only a checkout asks for them.
        if self.rules.has_live_rates() {
            return Vec::new();
        }
        if methods.is_empty() && self.rules.expects_live_rates {
            return gap(detail!(
                "the shop has no shipping method, and its extension for live rates is switched off"
            ));
        }
        if methods.is_empty() {
            return gap(detail!("the shop has no shipping method, so it ships to every country for free"));
        }
        if methods.iter().all(|method| method.price.currency != currency) {
            let detail =
                detail!("no shipping method has a price in {currency}", currency = currency.as_str());
            return gap_at(MISSING_PRICES, detail);
        }
        match self.priced() {
            Err(gaps) => gaps,
            Ok((priced, sample, address)) if sample.needs_shipping && priced.breakdown.shipping.is_none() => {
                let title = sample.title.as_str();
                let city = address.city.as_str();
                gap(detail!("no method delivers `{title}` to your own address in {city}", title, city))
            }
            Ok(_) => Vec::new(),
        }
    }

    pub fn tax(&self) -> Vec<Gap> {
        let Some(table) = &self.rules.tax else { return gap(detail!("the shop charges no tax")) };
        let priced = match self.priced() {
            Ok((priced, ..)) => priced,
            Err(gaps) => return gaps,
        };
        if table.provider != TaxProvider::Own {
            return unless(
                self.app.stripe().is_some(),
                detail!("tax comes from Stripe Tax, but Stripe is not connected"),
            );
        }
        let is_missed = priced.breakdown.lines.iter().any(|line| {
            matches!(line.tax_reason, Some(TaxReason::NoRate | TaxReason::NotRegistered | TaxReason::Export))
        });
        unless(
            !is_missed,
            detail!(
                "an order to your own address is not taxed: check the place of your business, and its rate"
            ),
        )
    }

    pub fn payments(&self, view: &View<'_>) -> Result<Vec<Gap>, Fault> {
        let cards = self.app.providers();
        let settings = self.settings;
        if cards.stripe && cards.has_test_key {
            return Ok(gap(detail!("Stripe is in test mode, so cards are not charged")));
        }
        if cards.stripe && stripe_health(view)?.refusal(self.app.clock.now()).is_some() {
            return Ok(gap(detail!("Stripe has refused a request of the shop")));
        }
        for connection in self.app.connected().iter().filter(|it| it.is_offered && it.payments.is_some()) {
            let provider = connection.title.as_str();
            if !connection.account.is_live {
                return Ok(gap(detail!("{provider} is in test mode, so it moves no money", provider)));
            }
            if connection.failing(self.app.clock.now()).is_some() {
                return Ok(gap(detail!("a request to {provider} has failed", provider)));
            }
        }
        if !cards.stripe && !cards.has_live_connection && settings.offline_methods.is_empty() {
            let detail = match cards.sandbox {
                true => detail!("cards go to a sandbox that charges nothing"),
                false => detail!("the checkout has no way to pay"),
            };
            return Ok(gap(detail));
        }
        let total = match self.priced() {
            Ok((priced, ..)) => Money::new(priced.totals.total, settings.currency),
            Err(gaps) => return Ok(gaps),
        };
        if online_methods(self.app, total).iter().any(|method| !method.is_test)
            || self.has_offline_method(view, total)?
        {
            return Ok(Vec::new());
        }
        Ok(gap(detail!("a guest has no way to pay an order of {total} to your own address", total)))
    }

    fn has_offline_method(&self, view: &View<'_>, total: Money) -> Result<bool, Fault> {
        let country = self.address.map(|address| address.country.as_str());
        let settings = self.settings;
        let groups = &self.settings.manual_payment_groups;
        // Where guests cannot order, it is enough that members can pay.
        if settings.hidden_from_public != Hidden::Nothing
            && settings.manual_payments
            && matches!(settings.manual_payments_for, Some(ManualPayers::Customers))
            && (groups.is_empty() || settings.wholesale_groups.iter().all(|group| groups.contains(group)))
        {
            return Ok(settings
                .offline_methods
                .iter()
                .any(|method| method.obstacle(country, total).is_none()));
        }
        Ok(!offline::offered(view, settings, Actor::Guest, country, total)?.is_empty())
    }

    /// Returns whether the checkout would take the order. A shop that skips shipping may deliver only elsewhere.
    pub fn is_possible(&self, view: &View<'_>) -> Result<bool, Fault> {
        let Ok((priced, ..)) = self.priced() else { return Ok(false) };
        let skips = |step| self.settings.skipped_setup_steps.contains(&step);
        let is_accepted = priced.obstacles.iter().all(|obstacle| match obstacle.code {
            // The checkout asks the tax provider, which this quote has not.
            Code::TaxUnavailable => true,
            Code::NoDelivery => skips(SetupStep::Shipping),
            // A shopper would fill in the fields.
            Code::InvalidValue => obstacle.errors.iter().any(|at| at.pointer.contains("/fields/")),
            // A buyer would choose another quantity, or sign in.
            code => shop::order::quantities::Violation::CODES.contains(&code),
        });
        Ok(is_accepted && (skips(SetupStep::Payments) || self.payments(view)?.is_empty()))
    }
}

fn order(app: &App, sample: &Sample, address: &Address, currency: Currency) -> Result<PlaceOrder, Rejection> {
    let Address { country, region, postal_code, .. } = address;
    let input: QuoteInput = from_value(json!({
        "currency": currency, "lines": [{"sku": sample.sku, "quantity": 1}],
        "shipping_address": {"country": country, "region": region, "postal_code": postal_code},
    }))?;
    input.order(Placing { owner: None, is_guest: true, customer: None, providers: app.providers() })
}
