//! Reports a purchase once, from a page that has the order's token neither in its address nor in its text.
//!
//! On the way to paying, a buyer who has consented gets the order's link in a cookie that scripts cannot read. Once the order is
//! confirmed, its page leads here, and this page leads back.

use axum::extract::Path;
use axum::response::Response;
use http::StatusCode;
use http::header::{ACCEPT, HeaderMap, HeaderValue, REFERRER_POLICY, REFRESH, SET_COOKIE};
use serde_json::json;
use shop::order::Status;
use shopnode_gateway::consent::has_consent;
use shopnode_gateway::cookies::{PURCHASE, REPORTED, cookie, set_cookie};
use shopnode_gateway::{Call, Problem};

use super::Report;
use crate::response::see_other;
use crate::storefront::cart::DAY_S;
use crate::storefront::order::Opened;
use crate::storefront::visit::Visit;

pub const PATH: &str = "/cart/thank-you";
/// How long after it was placed an order that needs no payment page is a new purchase.
const NEW_MILLIS: u64 = 10 * 60 * 1_000;
/// How long the page can still lead back to the order.
const RETURN_S: u64 = 10 * 60;

/// Remembers the order that this browser is about to pay.
pub fn expect(visit: &Visit, opened: &Opened, mut response: Response) -> Result<Response, Problem> {
    let Opened { id, order, .. } = opened;
    let is_new = order.status == Status::PendingPayment || visit.now.since(order.created_at) < NEW_MILLIS;
    if is_new && is_wanted(visit, opened) {
        let link = format!("{id}.{}", visit.app.keys.guests.for_link(*id, order.link_generation));
        response.headers_mut().append(SET_COOKIE, set_cookie(PURCHASE, &link, DAY_S)?);
    }
    Ok(response)
}

/// Returns the redirect from an order's page, if its purchase is to be reported now.
pub fn detour(visit: &Visit, opened: &Opened) -> Option<Response> {
    let (id, token) = cookie(&opened.call.headers, PURCHASE)?.split_once('.')?;
    let is_expected = id == opened.id.to_string()
        && visit.app.keys.guests.opens_order(opened.id, opened.order.link_generation, token);
    (is_expected && is_due(visit, opened)).then(|| {
        let mut response = see_other(&visit.frame.link(PATH));
        // Otherwise the payment provider would count as the source of the sale.
        response.headers_mut().insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
        response
    })
}

/// Shows the page the first time, and leads to the order from then on.
pub async fn show(visit: Visit, call: Call) -> Result<Response, Problem> {
    let link = cookie(&call.headers, PURCHASE).unwrap_or_default();
    let (id, token) = link.split_once('.').unwrap_or_default();
    let Some(opened) = Opened::read(&visit, &call, Path((id.to_owned(), token.to_owned()))).await? else {
        return Ok(see_other(&visit.frame.link("/")));
    };
    let mut response = opened.redirect("");
    if is_due(&visit, &opened) {
        let page = json!({"head": visit.head(PATH), "number": opened.order.number});
        let visit = visit.reporting(|| Some(Report::of_order(opened.id, &opened.order)));
        response = visit.personal(StatusCode::OK, "pages/thank_you.html", &page)?;
        // For a browser in which the script does not run.
        response.headers_mut().insert(REFRESH, HeaderValue::from_static("8"));
    }
    // Also without the page, or a node that loads no services and one that does could redirect to each other.
    if opened.order.status != Status::PendingPayment {
        response.headers_mut().append(SET_COOKIE, set_cookie(REPORTED, id, DAY_S)?);
        response.headers_mut().append(SET_COOKIE, set_cookie(PURCHASE, link, RETURN_S)?);
    }
    Ok(response)
}

fn is_wanted(visit: &Visit, opened: &Opened) -> bool {
    let headers = &opened.call.headers;
    let services = visit.services.as_ref().filter(|_| !visit.is_preview && !visit.hides_catalogue);
    services.is_some_and(|all| all.list.iter().any(|service| has_consent(all, headers, service.purpose)))
        && cookie(headers, REPORTED) != Some(&opened.id.to_string())
}

/// Safari sends `Sec-Fetch-Mode` only from 16.4. A script's request accepts `*/*` (Fetch Standard, section 4).
fn is_navigation(headers: &HeaderMap) -> bool {
    match headers.get("sec-fetch-mode") {
        Some(mode) => mode == "navigate",
        None => headers.get(ACCEPT).is_none_or(|accepted| accepted != "*/*"),
    }
}

fn is_due(visit: &Visit, opened: &Opened) -> bool {
    // The order's page also polls for the payment, and such a response runs no script.
    is_navigation(&opened.call.headers)
        && (!opened.order.is_test() || visit.app.is_trial())
        && matches!(opened.order.status, Status::Open | Status::Completed)
        && is_wanted(visit, opened)
}
