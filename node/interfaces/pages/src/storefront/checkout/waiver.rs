//! The box with which a consumer agrees to get downloads at once, and gives up the right to withdraw from them
//! (Directive 2011/83/EU, Article 16(m)). It is never saved with the cart, so it is never ticked in advance.

use serde::Serialize;
use shop::Money;
use shopnode_api_types::country::Country;

use crate::form::Form;
use crate::storefront::visit::Visit;

pub const FIELD: &str = "waive_withdrawal";

#[derive(Clone, Copy, Serialize)]
pub struct Waiver {
    /// Whether the page has the box: the order is not free, and the shop or the buyer is where the right applies.
    pub applies: bool,
    pub is_given: bool,
    #[serde(skip)]
    pub is_missing: bool,
}

impl Waiver {
    pub fn read(visit: &Visit, form: &Form, total: Money) -> Self {
        let has_right =
            |code: &str| code == "GB" || Country::read(code).is_ok_and(|country| country.is_in_eea);
        let countries =
            [visit.settings.country.as_deref(), form.optional("country"), form.optional("billing_country")];
        let applies = total.amount > 0
            && (visit.frame.has_withdrawal || countries.into_iter().flatten().any(has_right));
        let is_given = applies && form.has(FIELD);
        Self { applies, is_given, is_missing: applies && !is_given }
    }
}

/// Returns the visit that renders a checkout with these values: the built-in theme's, if the merchant's has no box.
pub fn visit_with_box(visit: &Visit, waiver: Option<Waiver>, values: &impl Serialize) -> Visit {
    let may_lack_box = visit.theme.number != 0 && waiver.is_some_and(|waiver| waiver.applies);
    if may_lack_box
        && let Ok(page) = visit.theme.render("pages/checkout.html", &visit.frame, values)
        && !page.contains(FIELD)
    {
        return visit.with_built_in_theme();
    }
    visit.clone()
}
