//! The bill of the cart's page. It follows what the shopper has chosen at the checkout, but asks no outside service.

use shop::catalog::Slug;
use shop::user::Address;
use shopnode_api_types::cart::CartView;
use shopnode_api_types::pricing::CartQuery;
use shopnode_gateway::Problem;

use super::draft::{Question, with_gift_cards};
use super::fields::{self, MAIN};
use super::saved;
use crate::form::Form;
use crate::storefront::bill::BillView;
use crate::storefront::cart::OwnCart;
use crate::storefront::summary::assumed_country;
use crate::storefront::visit::Visit;

pub struct Estimate {
    pub view: CartView,
    pub bill: Option<BillView>,
    /// The country for which the cart is priced.
    pub country: Option<String>,
    /// The shopper's choice, if it is offered.
    pub shipping_method: Option<Slug>,
}

impl Estimate {
    pub async fn of(visit: &Visit, cart: &OwnCart) -> Result<Estimate, Problem> {
        let form = saved::as_left(cart);
        let mut question = Question::read(visit, &form, cart)?;
        let mut place = chosen_place(visit, &form).unwrap_or_else(|| assumed_place(visit));
        // Each round drops at least one of the question's few parts.
        let view = loop {
            let query = CartQuery { shipping_method: question.shipping_method.clone(), ..place.clone() };
            let priced = cart.priced(visit, query).await;
            let has_dropped = match priced.as_ref().ok().and_then(|view| view.quote.as_ref()) {
                Some(quote) => question.drop_unusable(visit, quote),
                // The input was saved without a check.
                None => [place.region.take(), place.postal_code.take()].iter().any(Option::is_some),
            };
            if !has_dropped {
                break priced?;
            }
        };
        let bill = match &view.quote {
            Some(quote) => {
                let bill = with_gift_cards(visit, quote, &mut quote.bill(), &question.codes)?;
                Some(BillView { is_estimate: true, ..bill })
            }
            None => None,
        };
        Ok(Estimate { view, bill, country: place.country, shipping_method: question.shipping_method })
    }
}

/// Returns a member's address, or else the shop's own country.
pub(super) fn assumed_place(visit: &Visit) -> CartQuery {
    let address = visit.member.as_ref().and_then(|member| member.address.as_ref());
    CartQuery {
        country: assumed_country(visit).map(str::to_owned),
        region: address.map(|address| address.region().to_owned()),
        postal_code: address.map(|address| address.postal_code().to_owned()),
        ..CartQuery::default()
    }
}

/// As at the checkout, a member's own address counts until another is filled in.
fn chosen_place(visit: &Visit, form: &Form) -> Option<CartQuery> {
    let has_address = visit.member.as_ref().is_some_and(|member| member.address.is_some());
    if has_address && !fields::is_filled(form, MAIN) {
        return None;
    }
    let country = shop::input::country(form.text("country"))?;
    let Address { region, postal_code, .. } = fields::address(form, MAIN);
    Some(CartQuery { country: Some(country.to_owned()), region, postal_code, ..CartQuery::default() })
}
