use serde::{Deserialize, Serialize};
use shop::bill::Bill;
use shop::catalog::{LineFieldValues, Slug};
use shop::ids::CustomerId;
use shop::money::{Currency, Money};
use shop::order::{Personal, PlaceOrder, Totals, Wanted};
use shop::pricing::promotion::MAX_CODES;
use shop::pricing::shipping::ShippingOption;
use shop::pricing::tax::VatResult;
use shop::pricing::{Breakdown, Checkout, Priced};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::user::{Address, BuyerDetails};
use shop::{Detail, input};
use utoipa::{IntoParams, ToSchema};

use super::promotion::read_code;
use crate::order::{LineInput, Placing};
use crate::payment::PaymentInput;
use crate::pickup_point::PickupPointInput;
use crate::user::{AddressWarning, read_email, read_vat_id};
use crate::{Checks, item, member};

/// The body of `POST /store/v1/quotes`: an order body, which may be incomplete.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuoteInput {
    pub currency: Currency,
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Vec<LineInput>,
    /// If omitted, the quote is for the shop's home country.
    pub shipping_address: Option<PlaceInput>,
    pub billing_address: Option<PlaceInput>,
    pub shipping_method: Option<Slug>,
    /// Required if the shipping option has `needs_point`, and otherwise not allowed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_point: Option<PickupPointInput>,
    #[schema(max_items = 5)]
    #[serde(default)]
    pub codes: Vec<String>,
    pub customer_id: Option<CustomerId>,
    /// Used to evaluate promotions with a per-customer limit. For shoppers, it is used only if an automatic
    /// promotion has such a limit.
    #[schema(value_type = Option<String>, max_length = 254)]
    pub email: Option<Private<String>>,
    /// Shorthand for `details.vat_id`.
    #[schema(value_type = Option<String>)]
    pub vat_id: Option<Private<String>>,
    /// Only `vat_id` is used, and `language` for the advice of extensions.
    #[schema(value_type = BuyerDetails)]
    #[serde(default)]
    pub details: Private<BuyerDetails>,
    /// Ignored.
    #[schema(value_type = Option<String>)]
    pub phone: Option<Private<String>>,
    /// Ignored.
    pub expected_total: Option<Money>,
    /// Ignored.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub waive_withdrawal: bool,
    /// Ignored.
    #[serde(default, skip_serializing_if = "LineFieldValues::is_empty")]
    pub checkout_fields: LineFieldValues,
    /// Ignored.
    pub payment: Option<PaymentInput>,
}

/// A full or partial address. The country, region and postal code decide the price. An extension that may see personal data
/// also gets the name, company, street and city.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PlaceInput {
    #[schema(example = "DE")]
    pub country: String,
    pub region: Option<String>,
    pub postal_code: Option<String>,
    #[schema(value_type = Option<String>)]
    pub name: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub company: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub line1: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub line2: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub district: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub city: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub phone: Option<Private<String>>,
}

/// The query of `GET /store/v1/carts/{id}`: the shopper's choices so far.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct CartQuery {
    /// The destination country.
    pub country: Option<String>,
    pub region: Option<String>,
    pub postal_code: Option<String>,
    pub shipping_method: Option<Slug>,
    /// Comma-separated promotion codes.
    pub codes: Option<String>,
    pub customer_id: Option<CustomerId>,
}

/// What an order would cost now: `total = subtotal − discount + shipping + tax − tax_in_prices`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QuoteView {
    pub subtotal: Money,
    pub discount: Money,
    /// The shipping cost, after shipping discounts.
    pub shipping: Money,
    pub tax: Money,
    /// The tax included in gross prices. 0 for net prices.
    pub tax_in_prices: Money,
    pub total: Money,
    /// Whether the order's tax may differ, because the tax provider or VIES was not queried or did not
    /// respond.
    #[serde(default)]
    pub tax_is_estimate: bool,
    pub pricing: Breakdown,
    pub shipping_options: Vec<ShippingOption>,
    /// Reasons other than stock why this order would be rejected. If there are any, the total is an estimate.
    pub obstacles: Vec<Obstacle>,
    /// Postal codes that do not match their country or state. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub address_warnings: Vec<AddressWarning>,
}

/// An error that the order would be rejected with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Obstacle {
    pub code: String,
    #[schema(value_type = String)]
    pub detail: Detail,
    /// A JSON Pointer to the field in the order's body.
    pub pointer: Option<String>,
}

pub(crate) fn read_checkout(
    checks: &mut Checks,
    codes: &[String],
    shipping_method: Option<Slug>,
) -> Checkout {
    checks.length("/codes", codes.len(), 0..=MAX_CODES, "codes");
    let codes = codes
        .iter()
        .take(MAX_CODES)
        .enumerate()
        .map(|(at, code)| read_code(checks, &item("/codes", at), code));
    Checkout { codes: codes.collect(), shipping_method, ..Checkout::default() }
}

impl QuoteInput {
    /// Returns the order whose price is wanted. It is never proposed.
    pub fn order(self, placing: Placing) -> Result<PlaceOrder, Rejection> {
        let mut checks = Checks::new();
        let lines = LineInput::all(&mut checks, "/lines", self.lines, 1);
        let vat_id = read_vat_id(&mut checks, "/vat_id", self.vat_id.map(Private::into_inner).as_deref());
        let of_details = read_vat_id(&mut checks, "/details/vat_id", self.details.reveal().vat_id.as_deref());
        if vat_id.is_some() && of_details.is_some() && vat_id != of_details {
            checks.fail("/vat_id", "vat_id differs from details.vat_id: send only one of them");
        }
        let vat_id = vat_id.or(of_details);
        // Quotes have always ignored a wrong tag.
        let language = self.details.reveal().language.as_deref().map(input::line).filter(|tag| {
            let mut checks = Checks::new();
            checks.language("/details/language", tag);
            checks.finish().is_ok()
        });
        let personal = Personal {
            recipients: Default::default(),
            pickup_point: self.pickup_point.map(|chosen| chosen.read(&mut checks)),
            fields: None,
            email: self
                .email
                .map(|typed| read_email(&mut checks, "/email", typed.reveal()))
                .unwrap_or_default(),
            shipping_address: self.shipping_address.map(|place| place.read(&mut checks, "/shipping_address")),
            billing_address: self.billing_address.map(|place| place.read(&mut checks, "/billing_address")),
            phone: None,
            details: BuyerDetails { vat_id, language, ..BuyerDetails::default() },
            internal: Default::default(),
        };
        let checkout = read_checkout(&mut checks, &self.codes, self.shipping_method);
        checks.finish()?;
        Ok(PlaceOrder {
            wanted: Wanted::Lines { currency: self.currency, lines },
            owner: placing.owner,
            customer: placing.customer_for(self.customer_id)?,
            personal: Private(personal),
            expected_total: None,
            payment: None,
            checkout,
        })
    }
}

impl PlaceInput {
    fn read(self, checks: &mut Checks, pointer: &str) -> Address {
        let country = input::country(&self.country).unwrap_or_default().to_owned();
        if country.is_empty() {
            checks.fail(
                member(pointer, "country"),
                input::refused(&self.country, "expected a country code, like DE"),
            );
        }
        let region = self.region.as_deref().map(input::line);
        let postal_code = self.postal_code.as_deref().map(input::code);
        checks.optional_line(&member(pointer, "region"), region.as_deref(), 0..=200);
        checks.optional_line(&member(pointer, "postal_code"), postal_code.as_deref(), 0..=32);
        // An order would be rejected for a longer part, but quotes have always ignored it.
        let [name, company, city, line1, line2] =
            [self.name, self.company, self.city, self.line1, self.line2]
                .map(|part| part.map(Private::into_inner).filter(|part| part.len() <= 1_000));
        let [name, company, city] = [name, company, city].map(|part| part.as_deref().map(input::line));
        let name = name.unwrap_or_default();
        let city = city.unwrap_or_default();
        let (line1, line2) = line1.map(|first| input::lines(&first, line2.as_deref())).unwrap_or_default();
        Address { name, company, line1, line2, city, country, region, postal_code, ..Address::default() }
    }
}

impl CartQuery {
    /// Returns the request for a quote for a cart's lines.
    pub fn input(self, currency: Currency, lines: Vec<LineInput>) -> QuoteInput {
        let Self { country, region, postal_code, shipping_method, codes, customer_id } = self;
        let codes = codes.iter().flat_map(|codes| codes.split(',')).filter(|code| !code.trim().is_empty());
        QuoteInput {
            currency,
            lines,
            shipping_address: country.map(|country| PlaceInput {
                country,
                region,
                postal_code,
                ..PlaceInput::default()
            }),
            billing_address: None,
            pickup_point: None,
            shipping_method,
            codes: codes.map(str::to_owned).collect(),
            customer_id,
            email: None,
            vat_id: None,
            details: Private::default(),
            checkout_fields: LineFieldValues::default(),
            phone: None,
            expected_total: None,
            waive_withdrawal: false,
            payment: None,
        }
    }
}

impl QuoteView {
    pub fn bill(&self) -> Bill {
        let totals = Totals {
            subtotal: self.subtotal.amount,
            discount: self.discount.amount,
            tax: self.tax.amount,
            shipping: self.shipping.amount,
            total: self.total.amount,
        };
        Bill::of_quote(self.total.currency, totals, &self.pricing)
    }

    pub fn of(priced: Priced, currency: Currency) -> Self {
        let totals = priced.totals;
        let money = |amount| Money::new(amount, currency);
        let obstacle = |rejection: Rejection| Obstacle {
            code: rejection.code.as_str().to_owned(),
            detail: rejection.detail,
            pointer: rejection.errors.into_iter().next().map(|at| at.pointer),
        };
        Self {
            subtotal: money(totals.subtotal),
            discount: money(totals.discount),
            shipping: money(totals.shipping),
            tax: money(totals.tax),
            tax_in_prices: money(totals.tax_in_prices()),
            total: money(totals.total),
            tax_is_estimate: priced.tax_question.is_some()
                || priced
                    .breakdown
                    .vat_check
                    .as_ref()
                    .is_some_and(|check| check.result == VatResult::Unavailable),
            pricing: priced.breakdown,
            shipping_options: priced.shipping_options,
            obstacles: priced.obstacles.into_iter().map(obstacle).collect(),
            address_warnings: Vec::new(),
        }
    }
}
