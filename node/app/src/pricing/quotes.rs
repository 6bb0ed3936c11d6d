//! Prices an order without placing it.

use shop::cart::unpaid::without_holds;
use shop::ids::CartId;
use shop::order::{PlaceOrder, Wanted};
use shop::pricing::{Occasion, Priced};
use shop::settings::Hidden;
use shop::{Code, Currency, Halt};
use shopnode_api_types::pricing::{QuoteInput, QuoteView};
use shopnode_api_types::user::AddressWarning;
use shopnode_gateway::{Call, Problem, ReadResult, Viewer};
use shopnode_integrations::tax::Purpose;
use storage::ReadBytes;

use super::advice::advise_quote;
use super::tax_services::{self, NoTax};
use crate::orders::placing;

/// Prices an order, and calls the tax services as far as the rate limits for quotes allow.
///
/// # Errors
/// `invalid_value`, and as [`Call::read`].
pub async fn create_quote(call: &Call, input: QuoteInput) -> Result<ReadResult<QuoteView>, Problem> {
    quote_for_cart(call, input, None).await
}

/// As [`create_quote`]. What the cart's earlier order holds counts as available.
///
/// # Errors
/// As [`create_quote`].
pub async fn quote_for_cart(
    call: &Call,
    mut input: QuoteInput,
    cart: Option<CartId>,
) -> Result<ReadResult<QuoteView>, Problem> {
    let currency = input.currency;
    let placing = placing(call);
    let mut withheld = None;
    // With the address anybody could find out who has bought here. Where the total itself depends on that, a shopper
    // cannot order without knowing it.
    if (placing.is_guest || placing.customer.is_some())
        && !call.app.read_now(|view| Ok(call.app.rules.get(view)?))?.value.depend_on_earlier_orders()
    {
        withheld = input.email.take();
    }
    let mut order = input.order(placing)?;
    crate::pickup_points::resolve(call, &mut order).await?;
    advise_quote(call, &mut order, withheld).await?;
    quote_order(call, order, currency, cart).await
}

pub(crate) async fn quote_order(
    call: &Call,
    mut order: PlaceOrder,
    currency: Currency,
    cart: Option<CartId>,
) -> Result<ReadResult<QuoteView>, Problem> {
    let asking = call.clone();
    let no_tax = Box::pin(tax_services::call_services(call, &mut order, &Purpose::Quote, cart)).await?;
    let lines = if let Wanted::Lines { lines, .. } = &order.wanted { lines.len() } else { usize::MAX };
    call.catch_up().await?;
    let seen = call.app.read_lines(lines, move |view| {
        let mut priced = quote(&asking, &without_holds(view, cart)?, &order)?;
        if no_tax.is_some() {
            priced.obstacles.retain(|obstacle| obstacle.code != Code::TaxUnavailable);
        }
        if let Some(NoTax::Refused(rejection)) = no_tax
            && !priced.obstacles.contains(&rejection)
        {
            priced.obstacles.insert(0, rejection);
        }
        let address_warnings = AddressWarning::of_order(order.personal.reveal());
        Ok(QuoteView { address_warnings, ..QuoteView::of(priced, currency) })
    });
    seen.await
}

/// Prices an order from this node's state. SKUs are read as they are when it is placed.
pub(crate) fn quote(call: &Call, view: &dyn ReadBytes, order: &PlaceOrder) -> Result<Priced, Halt> {
    let (order, occasion) = prepare(call, view, order)?;
    order.quote(view, &*call.app.rules.get(view)?, occasion)
}

/// Returns the order as apply would get it, if the caller may see prices.
pub(super) fn prepare(
    call: &Call,
    view: &dyn ReadBytes,
    order: &PlaceOrder,
) -> Result<(PlaceOrder, Occasion), Halt> {
    if call.principal.is_guest() || call.principal.customer().is_some() {
        Viewer::read(view, &call.principal)?.hidden.require(Hidden::Prices)?;
    }
    let mut order = order.clone();
    if let Wanted::Lines { lines, .. } = &mut order.wanted {
        for line in lines {
            if let Some(meant) = shop::input::sku(view, &line.sku)? {
                line.sku = meant;
            }
        }
    }
    let app = &call.app;
    let actor = call.principal.actor();
    let occasion =
        Occasion { now: app.health.shop_time(), active_version: app.health.active_version(), actor };
    Ok((order, occasion))
}
