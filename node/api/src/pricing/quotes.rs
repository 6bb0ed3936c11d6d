//! Prices an order without placing it.

use axum::response::Response;
use shop::order::{PlaceOrder, Wanted};
use shop::pricing::{Occasion, Priced};
use shop::user::Scope;
use shop::{Code, Halt};
use shopnode_api_types::pricing::{QuoteInput, QuoteView};
use shopnode_gateway::{Call, Json, Policy, Problem, Routes};
use shopnode_integrations::tax::Purpose;
use storage::View;
use utoipa_axum::routes;

use super::tax_services::{self, NoTax};
use crate::orders::placing;

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(create), Policy::guest_or(Scope::OrdersPlace))
}

/// Calculates the current price of an order, with a breakdown.
///
/// Nothing is stored or reserved.
#[utoipa::path(
    post, path = "/store/v1/quotes", tag = "store", operation_id = "quote",
    request_body = QuoteInput,
    responses((status = 200, description = "The price", body = QuoteView))
)]
async fn create(call: Call, body: Json<QuoteInput>) -> Result<Response, Problem> {
    let (currency, asking) = (body.value.currency, call.clone());
    let (mut input, placing) = (body.value, placing(&call));
    // With the address anybody could find out who has bought here. Where the total itself depends on that, a shopper
    // cannot order without knowing it.
    if (placing.is_guest || placing.customer.is_some())
        && !call.app.read_now(|view| Ok(call.app.rules.get(view)?))?.value.depend_on_earlier_orders()
    {
        input.email = None;
    }
    let mut order = input.order(placing)?;
    let no_tax = Box::pin(tax_services::ask(&call, &mut order, &Purpose::Quote)).await?;
    let seen = call.read(move |view| {
        let mut priced = quote(&asking, view, &order)?;
        if no_tax.is_some() {
            priced.obstacles.retain(|obstacle| obstacle.code != Code::TaxUnavailable);
        }
        if let Some(NoTax::Refused(rejection)) = no_tax
            && !priced.obstacles.contains(&rejection)
        {
            priced.obstacles.insert(0, rejection);
        }
        Ok(QuoteView::of(priced, currency))
    });
    seen.await?.answer()
}

/// Prices an order from this node's state. SKUs are read as they are when it is placed.
pub fn quote(call: &Call, view: &View<'_>, order: &PlaceOrder) -> Result<Priced, Halt> {
    let mut order = order.clone();
    if let Wanted::Lines { lines, .. } = &mut order.wanted {
        for line in lines {
            if let Some(meant) = shop::input::sku(view, &line.sku)? {
                line.sku = meant;
            }
        }
    }
    let (app, actor) = (&call.app, call.principal.actor());
    let occasion = Occasion { now: app.clock.now(), active_version: app.health.active_version(), actor };
    order.quote(view, &*app.rules.get(view)?, occasion)
}
