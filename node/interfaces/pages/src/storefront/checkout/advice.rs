//! Extensions' advice on the checkout's page.

use shop::pricing::Breakdown;
use shop::user::Address;
use shop::{Code, Private};
use shopnode_api_types::pricing::{QuoteInput, QuoteView};

use super::fields::{self, BILLING, MAIN};
use crate::form::Form;
use crate::storefront::payment::PaymentMethod;
use crate::storefront::visit::Visit;

/// Adds what extensions will see of the order, so that the quote's advice also serves the order.
pub fn with_buyer(visit: &Visit, form: &Form, mut input: QuoteInput) -> QuoteInput {
    if !visit.rules.takes_advice() {
        return input;
    }
    input.details.0.language = Some(visit.frame.language.tag().to_owned());
    let places = input.shipping_address.iter_mut().chain(&mut input.billing_address);
    for (place, prefix) in places.zip([MAIN, BILLING]) {
        let Address { name, company, line1, line2, city, .. } = fields::address(form, prefix);
        [place.name, place.company, place.line1, place.line2, place.city] =
            [Some(name), company, Some(line1), line2, Some(city)].map(|part| part.map(Private));
    }
    input
}

pub fn without_hidden(mut methods: Vec<PaymentMethod>, pricing: Option<&Breakdown>) -> Vec<PaymentMethod> {
    methods.retain(|PaymentMethod { input, .. }| {
        let method = input.method.as_deref().unwrap_or_default();
        pricing.is_none_or(|pricing| !shop::advice::hides_payment(pricing, input.provider, method))
    });
    methods
}

/// Returns the name of a text in `[problem]` if advice prevents the order. A theme that does not show the message has it.
pub fn problem(quote: &QuoteView) -> Option<&'static str> {
    quote.obstacles.iter().find_map(|obstacle| match Code::parse(&obstacle.code)? {
        Code::OrderRefused => Some("refused"),
        Code::AdviceUnavailable => Some("advice_unavailable"),
        _ => None,
    })
}

/// Returns why advice prevents the order, in the extension's own words if it has refused it.
pub fn message(visit: &Visit, quote: &QuoteView) -> Option<String> {
    let refusal = quote.obstacles.iter().find(|obstacle| obstacle.code == Code::OrderRefused.as_str());
    refusal.map(|refusal| refusal.detail.to_string()).or_else(|| Some(visit.text("problem", problem(quote)?)))
}
