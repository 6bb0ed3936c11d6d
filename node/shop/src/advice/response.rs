//! What an extension responds, and its validation. Commands carry these types, so add fields only with `Since`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::AdviceCart;
use crate::catalog::Slug;
use crate::money::{MAX_AMOUNT_MINOR, Money};
use crate::pricing::shipping::{CarrierService, ShippingBasis, ShippingMethod};

const MAX_RATES: usize = 20;
const MAX_HIDDEN: usize = 50;
const MAX_DAYS: u16 = 365;
/// A rate above this is plausible only for a valuable cart, or in a currency with small units.
const PLAUSIBLE_RATE_MINOR: i64 = 10_000_000;

/// An extension's advice for a cart. An empty object changes nothing. Unknown fields are rejected, because a misspelled
/// `refusal` would let the order pass.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Advice {
    /// Offered beside the shop's own shipping methods. The manifest must declare `shipping_rates`.
    #[schema(max_items = 20)]
    pub rates: Vec<LiveRate>,
    /// Names from the cart's `shipping_methods`. Others are ignored.
    #[schema(max_items = 50)]
    pub hidden_shipping_methods: Vec<Slug>,
    /// Names from the request's `payment_methods`, or `manual` for all offline methods. Gift cards cannot be hidden.
    #[schema(max_items = 50)]
    pub hidden_payment_methods: Vec<String>,
    /// Rejects the order. The shopper sees this line of plain text, so write it in the cart's `language`.
    #[schema(min_length = 1, max_length = 300)]
    pub refusal: Option<String>,
}

/// A shipping method with its price for one cart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LiveRate {
    /// The order's `shipping_method`. It must be the same in every response, and differ from the names of the shop's own
    /// methods and of other extensions' rates.
    pub name: Slug,
    /// One line of plain text in the cart's `language`.
    #[schema(min_length = 1, max_length = 100)]
    pub title: String,
    /// At most 10,000,000 minor units or 100 times the subtotal, whichever is more.
    pub price: Money,
    #[schema(maximum = 365)]
    pub min_days: Option<u16>,
    #[schema(maximum = 365)]
    pub max_days: Option<u16>,
    /// The code of the carrier's service with which the label is bought. It must not need a pickup point.
    #[schema(min_length = 1, max_length = 100)]
    pub service: Option<String>,
    /// The name of the connection that sells `service`, such as `sendcloud`. Defaults to this extension.
    pub carrier: Option<Slug>,
}

/// The first invalid field of a response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidAdvice {
    pub field: String,
    pub expected: String,
}

impl Advice {
    pub fn check(&self, cart: &AdviceCart) -> Result<(), InvalidAdvice> {
        let lengths = [
            ("rates", self.rates.len(), MAX_RATES),
            ("hidden_shipping_methods", self.hidden_shipping_methods.len(), MAX_HIDDEN),
            ("hidden_payment_methods", self.hidden_payment_methods.len(), MAX_HIDDEN),
        ];
        for (field, length, most) in lengths {
            require(length <= most, field, &format!("at most {most} items"))?;
        }
        for (at, rate) in self.rates.iter().enumerate() {
            rate.check(cart, &self.rates[..at])
                .map_err(|wrong| InvalidAdvice { field: format!("rates[{at}].{}", wrong.field), ..wrong })?;
        }
        for (at, name) in self.hidden_payment_methods.iter().enumerate() {
            let is_valid = match name.split_once(':') {
                Some((provider, method)) => {
                    ["manual", "connected"].contains(&provider)
                        && method.parse::<Slug>().is_ok_and(|slug| slug.as_str() == method)
                }
                None => ["stripe", "sandbox", "manual"].contains(&name.as_str()),
            };
            let expected = "`stripe`, `sandbox`, `manual`, `manual:ID` or `connected:NAME`";
            require(is_valid, &format!("hidden_payment_methods[{at}]"), expected)?;
        }
        self.refusal.as_ref().map_or(Ok(()), |message| require_text(message, "refusal", 300))
    }
}

impl LiveRate {
    fn check(&self, cart: &AdviceCart, earlier: &[Self]) -> Result<(), InvalidAdvice> {
        require(
            earlier.iter().all(|other| other.name != self.name),
            "name",
            "a name that no other rate has",
        )?;
        let is_free = !cart.shipping_methods.contains(&self.name);
        require(is_free, "name", "a name that none of the shop's own shipping methods has")?;
        require_text(&self.title, "title", 100)?;
        let Money { amount: subtotal, currency } = cart.subtotal;
        require(self.price.currency == currency, "price.currency", currency.as_str())?;
        let most = subtotal.saturating_mul(100).clamp(PLAUSIBLE_RATE_MINOR, MAX_AMOUNT_MINOR / 10);
        require(
            (0..=most).contains(&self.price.amount),
            "price.amount",
            &format!("0 to {most} minor units"),
        )?;
        let least = self.min_days.unwrap_or(0);
        require(least <= MAX_DAYS, "min_days", &format!("0 to {MAX_DAYS}"))?;
        let is_in_order = self.max_days.is_none_or(|days| (least..=MAX_DAYS).contains(&days));
        require(is_in_order, "max_days", &format!("{least} to {MAX_DAYS}"))?;
        match &self.service {
            Some(service) => require_text(service, "service", 100),
            None => require(self.carrier.is_none(), "service", "the code of a service of `carrier`"),
        }
    }

    pub(super) fn method(&self, extension: &Slug) -> ShippingMethod {
        ShippingMethod {
            name: self.name.clone(),
            title: Some(self.title.clone()),
            zone: Vec::new(),
            pickup_at: None,
            basis: ShippingBasis::Flat,
            price: self.price,
            tiers: Vec::new(),
            free_from: None,
            min_grams: None,
            max_grams: None,
            min_days: self.min_days,
            max_days: self.max_days,
            tax_category: None,
            pickup_address: None,
            service: self.service.clone().map(|code| CarrierService {
                connection: self.carrier.as_ref().unwrap_or(extension).clone(),
                code,
                needs_point: false,
            }),
        }
    }
}

fn require(is_met: bool, field: &str, expected: &str) -> Result<(), InvalidAdvice> {
    is_met.ok_or_else(|| InvalidAdvice { field: field.to_owned(), expected: expected.to_owned() })
}

/// Pages escape the text anyway. A tag is rejected because shoppers would see it, while `< 2 kg` is meant as it stands.
fn require_text(text: &str, field: &str, most: usize) -> Result<(), InvalidAdvice> {
    let begins_tag = |rest: &str| rest.starts_with(|c: char| c.is_ascii_alphabetic() || "/!?".contains(c));
    // Line separators, and the marks that reverse the text after them.
    let is_control =
        |c: char| c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_plain = !text.contains(is_control) && !text.split('<').skip(1).any(begins_tag);
    let fits = !text.trim_ascii().is_empty() && text.chars().count() <= most;
    require(is_plain && fits, field, &format!("one line of 1 to {most} characters, without HTML"))
}
