//! How far a cart is from free shipping.

use serde::Serialize;
use shop::Money;
use shop::catalog::Slug;
use shopnode_api_types::cart::CartView;

use super::visit::Visit;

#[derive(Serialize)]
pub struct FreeShipping {
    missing: Money,
    percent: i64,
    /// The name of the country for which the cart is priced.
    country: String,
}

impl FreeShipping {
    /// Only the methods in the cart's quote count: another may be free, but not carry this weight. Once the shopper has
    /// chosen a method, the bill keeps it, so only that one counts.
    pub fn of(visit: &Visit, cart: &CartView, country: &str, chosen: Option<&Slug>) -> Option<FreeShipping> {
        let quote = cart.quote.as_ref()?;
        if quote.pricing.shipping.as_ref()?.is_pickup {
            return None;
        }
        let deliveries = quote
            .shipping_options
            .iter()
            .filter(|option| !option.is_pickup && chosen.is_none_or(|method| *method == option.method));
        let from = deliveries.filter_map(|option| option.free_from).map(|from| from.amount).min()?;
        let cards = cart.items.iter().filter(|item| item.sellable && item.is_gift_card);
        let cards: i64 = cards.filter_map(|item| item.subtotal).map(|subtotal| subtotal.amount).sum();
        let discount =
            if visit.rules.shipping.as_ref()?.thresholds_after_discounts { quote.discount.amount } else { 0 };
        let reached = match quote.shipping.amount {
            0 => from,
            _ => Some(quote.subtotal.amount - cards - discount).filter(|goods| *goods < from)?,
        };
        Some(FreeShipping {
            missing: Money::new(from - reached, cart.currency),
            percent: (reached * 100).checked_div(from)?,
            country: visit.frame.texts.country(country).to_owned(),
        })
    }
}
