//! What an extension is asked. Apply compares its hash, so these types are a format: add fields only with `Since`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::{Fault, ReadBytes};
use utoipa::ToSchema;

use super::Adviser;
use crate::catalog::{Sku, SkuRecord, Slug};
use crate::money::{Currency, Money};
use crate::order::{LineRequest, Personal, PlaceOrder};
use crate::pricing::{self, Area, Checkout, Occasion, Rules, Shopper};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::user::Address;
use crate::version::POINT_ADVICE_SINCE;

/// A cart at the checkout. It has neither discount codes nor the chosen methods, so one response serves all choices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdviceCart {
    /// The shopper's language for titles and messages, as a BCP 47 tag. Null if an API client has not sent one.
    pub language: Option<String>,
    pub lines: Vec<AdviceLine>,
    /// The sum of the lines before discounts. Rates must be in its currency.
    pub subtotal: Money,
    pub prices_include_tax: bool,
    /// Whether the shop takes the price of a rate to include tax. Otherwise it adds the tax.
    pub rates_include_tax: bool,
    pub customer_group: Option<Slug>,
    /// Where the goods go, which can be a pickup point. Can be null if nothing is shipped, or the order is picked up.
    pub shipping_address: Option<AdviceAddress>,
    pub billing_address: Option<AdviceAddress>,
    /// Null unless the extension may see personal data and the shopper has entered it.
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
    /// The names of the shop's own shipping methods.
    pub shipping_methods: Vec<Slug>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdviceLine {
    pub sku: Sku,
    pub quantity: u32,
    /// The price of one unit before discounts.
    pub unit_price: Money,
    pub needs_shipping: bool,
    /// The weight of one unit.
    pub weight_grams: Option<u32>,
}

/// An address. The name, company, street and city are null unless the extension may see personal data and the shopper has
/// entered them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AdviceAddress {
    #[schema(example = "DE")]
    pub country: String,
    pub region: Option<String>,
    /// In capitals, without spaces and hyphens.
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
    pub city: Option<Private<String>>,
}

impl AdviceCart {
    /// Describes an order whose lines are all for sale. It is rejected if it lacks the shipping address that it needs.
    pub(crate) fn of(
        read: &dyn ReadBytes,
        rules: &Rules,
        occasion: Occasion,
        order: &PlaceOrder,
        currency: Currency,
        lines: &[(&LineRequest, &SkuRecord)],
        shopper: Shopper<'_>,
    ) -> Result<Self, Halt> {
        let personal = order.personal.reveal();
        // A pickup point depends on the chosen method.
        let [destination, residence] = [&personal.shipping_address, &personal.billing_address]
            .map(|address| address.as_ref().map(Area::of));
        let shopper = Shopper { destination, residence, ..shopper };
        let priced = pricing::quote(read, rules, occasion, currency, lines, &shopper, &Checkout::default())?;
        if shopper.destination.is_none() && !rules.is_pickup(&order.checkout) {
            let is_it = |found: &Rejection| found.errors.iter().any(|at| at.pointer == "/shipping_address");
            priced.obstacles.into_iter().find(is_it).map_or(Ok(()), Err)?;
        }
        let lines = lines.iter().zip(&priced.breakdown.lines).map(|((line, record), priced)| AdviceLine {
            sku: line.sku.clone(),
            quantity: line.quantity,
            unit_price: Money::new(priced.unit_price, currency),
            needs_shipping: record.details.needs_shipping,
            weight_grams: record.details.weight_grams,
        });
        let [shipping_address, billing_address] = addresses(personal, occasion.active_version);
        let methods = rules.shipping.iter().flat_map(|table| &table.methods);
        let prices_include_tax = priced.breakdown.prices_include_tax;
        Ok(Self {
            language: personal.details.language.clone(),
            lines: lines.collect(),
            subtotal: Money::new(priced.totals.subtotal, currency),
            prices_include_tax,
            rates_include_tax: prices_include_tax && rules.tax.as_ref().is_some_and(|tax| !tax.net_shipping),
            customer_group: shopper.terms.group,
            shipping_address,
            billing_address,
            email: filled(&personal.email).map(Private),
            shipping_methods: Vec::from_iter(BTreeSet::from_iter(methods.map(|method| method.name.clone()))),
        })
    }

    /// Returns what this extension may see of the cart.
    pub fn shown_to(&self, adviser: &Adviser) -> Self {
        let mut cart = self.clone();
        if !adviser.sees_personal_data {
            cart.email = None;
            for address in cart.shipping_address.iter_mut().chain(&mut cart.billing_address) {
                let AdviceAddress { country, region, postal_code, .. } = std::mem::take(address);
                *address = AdviceAddress { country, region, postal_code, ..AdviceAddress::default() };
            }
        }
        cart
    }

    pub fn hash(&self) -> Result<[u8; 32], Fault> {
        Ok(Sha256::digest(storage::encode(self)?).into())
    }
}

impl AdviceAddress {
    fn of(address: &Address) -> Self {
        let area = Area::of(address);
        let private = |text: &str| filled(text).map(Private);
        Self {
            country: address.country.clone(),
            region: filled(area.region()),
            postal_code: filled(area.bare_postal_code()),
            name: private(&address.name),
            company: address.company.as_deref().and_then(private),
            line1: private(&address.line1),
            line2: address.line2.as_deref().and_then(private),
            city: private(&address.city),
        }
    }
}

/// Returns the shipping and the billing address. A rule about a region must see where the goods really go.
fn addresses(personal: &Personal, active_version: u32) -> [Option<AdviceAddress>; 2] {
    let home = personal.shipping_address.as_ref();
    let billing = personal.billing_address.as_ref();
    let Some(point) = personal.pickup_point.as_ref().filter(|_| active_version >= POINT_ADVICE_SINCE) else {
        return [home.map(AdviceAddress::of), billing.map(AdviceAddress::of)];
    };
    let name = home.map(|home| home.name.clone()).unwrap_or_default();
    let there = Address { name, line2: Some(point.name.clone()), ..point.address() };
    [Some(AdviceAddress::of(&there)), billing.or(home).map(AdviceAddress::of)]
}

fn filled(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
