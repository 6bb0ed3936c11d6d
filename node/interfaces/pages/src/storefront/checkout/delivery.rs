//! Whether an order is shipped or picked up, and whether its address says enough to tell how.

use serde::Serialize;
use shop::{Code, Currency};
use shopnode_api_types::pricing::QuoteView;
use shopnode_app::pickup_points::needs_phone;
use shopnode_gateway::Call;

use super::fields::{self, MAIN};
use crate::form::Form;
use crate::storefront::visit::Visit;

const MIN_PHONE_DIGITS: usize = 5;

/// The value `page.delivery` of the checkout.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Delivery {
    /// Whether the shop offers both shipping and pickup.
    has_choice: bool,
    pub is_pickup: bool,
    /// Whether there is no shipping method yet, and the rest of the address may bring one.
    needs_address: bool,
    /// Whether the shop does not deliver to the address that was entered.
    #[serde(skip)]
    pub is_refused: bool,
    /// Whether the chosen method's carrier needs a phone number.
    #[serde(skip)]
    pub needs_phone: bool,
}

impl Delivery {
    pub fn of(visit: &Visit, form: &Form, quote: &QuoteView) -> Delivery {
        let has_none = quote.obstacles.iter().any(|obstacle| obstacle.code == Code::NoDelivery.as_str());
        let has_input = fields::is_filled(form, MAIN) || form.optional("region").is_some();
        let awaits_rates = visit.rules.has_live_rates() && quote.pricing.advice.is_empty();
        let is_known = has_input && undecided_fields(quote).is_empty() && !awaits_rates;
        let offers_pickup = quote.shipping_options.iter().any(|option| option.is_pickup);
        Delivery {
            has_choice: offers_pickup && ships(visit, quote.total.currency),
            is_pickup: is_pickup(quote),
            needs_address: has_none && !is_known,
            is_refused: has_none && is_known,
            needs_phone: false,
        }
    }

    /// Adds what the carrier of the chosen method needs.
    pub async fn with_requirements(mut self, call: &Call, form: &Form, quote: &QuoteView) -> Delivery {
        if let Some(service) = quote.pricing.shipping.as_ref().and_then(|charge| charge.service.as_ref()) {
            self.needs_phone = Box::pin(needs_phone(call, service, form.text("country"))).await;
        }
        self
    }

    /// Returns the name of a field that the carrier needs, and that has no usable value.
    pub fn missing(self, form: &Form) -> Option<String> {
        let digits = form.text("phone").chars().filter(|c| c.is_numeric()).count();
        (self.needs_phone && digits < MIN_PHONE_DIGITS).then(|| "phone".to_owned())
    }
}

/// Returns the fields of the shipping address without which the order cannot be priced.
pub fn undecided_fields(quote: &QuoteView) -> Vec<&str> {
    let pointers = quote.obstacles.iter().filter_map(|obstacle| obstacle.pointer.as_deref());
    pointers.filter_map(|pointer| pointer.strip_prefix("/shipping_address/")).collect()
}

pub fn is_pickup(quote: &QuoteView) -> bool {
    quote.pricing.shipping.as_ref().is_some_and(|charge| charge.is_pickup)
}

/// Reads the field `delivery`. Without it, the field `shipping_method` decides, unless the shop offers only pickup.
pub fn wants_pickup(visit: &Visit, form: &Form, currency: Currency) -> Option<bool> {
    if !ships(visit, currency) {
        return Some(true);
    }
    form.optional("delivery").map(|way| way == "pickup")
}

fn ships(visit: &Visit, currency: Currency) -> bool {
    let mut methods = visit.rules.shipping.iter().flat_map(|table| &table.methods);
    visit.rules.has_live_rates()
        || methods.any(|method| method.pickup_at.is_none() && method.price.currency == currency)
}
