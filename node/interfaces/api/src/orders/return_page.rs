//! The page that a shopper returns to from the bank. It shows the status of the order. The page contains no personal
//! data and no items, because its URL is its only protection.

use std::sync::LazyLock;

use axum::response::Response;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::StatusCode;
use http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName, HeaderValue, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use sha2::{Digest, Sha256};
use shop::ids::OrderId;
use shop::order::{Order, Status, queries};
use shop::payment::{Provider, State};
use shopnode_app::payments::returning::look_up_session;
use shopnode_gateway::{Call, OwnErrorBody, Problem};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ReturnFromBank, show);
}

const STYLE: &str = "body{font:1.1rem/1.5 system-ui,sans-serif;max-width:32rem;margin:15vh auto 0;padding:0 1.5rem}h1{font-size:1.5rem}";

/// The content security policy: the page loads, sends and frames nothing, and uses only this style.
static CONTENT_POLICY: LazyLock<String> = LazyLock::new(|| {
    let style = BASE64_STANDARD.encode(Sha256::digest(STYLE));
    format!(
        "default-src 'none'; style-src 'sha256-{style}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    )
});

const ROBOTS: HeaderName = HeaderName::from_static("x-robots-tag");

async fn show(call: Call, id: String) -> Result<Response, Problem> {
    // People open this address, so an incomplete one also gets a page.
    let id: Option<OrderId> = id.parse().ok();
    let seen = call.read_records(|view| {
        let order = id.map(|id| queries::get(view, id)).transpose()?.flatten();
        Ok((order, shop::settings::settings(view)?.store_name))
    });
    let (order, shop) = seen.await?.value;
    let Some((id, order)) = id.zip(order) else {
        let page = render(&shop, "Unknown order", "No order was found for this link.", None);
        return Ok(respond(StatusCode::NOT_FOUND, page));
    };
    let newer = look_up_session(&call, id, &order).await;
    let order = newer.unwrap_or(order);
    let status = PageStatus::of(&order);
    let (title, text) = status.words();
    let title = format!("Order {}: {title}", order.number);
    // The address of this page without its parameters, whatever path a proxy publishes it under.
    let again = (status == PageStatus::Waiting).then_some("return");
    Ok(respond(StatusCode::OK, render(&shop, &title, text, again)))
}

/// The status of an order on the return page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PageStatus {
    Confirmed,
    Waiting,
    Clearing,
    NotPaid,
    PartlyPaid,
    Over,
}

impl PageStatus {
    fn of(order: &Order) -> PageStatus {
        match order.status {
            Status::Open | Status::Completed => PageStatus::Confirmed,
            Status::Canceled | Status::Expired => PageStatus::Over,
            Status::PendingPayment => match order.latest_attempt().map(|(_, attempt)| attempt) {
                Some(attempt) if attempt.provider == Provider::GiftCard => PageStatus::PartlyPaid,
                Some(attempt) if attempt.is_clearing() => PageStatus::Clearing,
                Some(attempt) if !attempt.state.is_final() || attempt.state == State::Captured => {
                    PageStatus::Waiting
                }
                _ if order.attempts.iter().any(|attempt| attempt.provider == Provider::GiftCard) => {
                    PageStatus::PartlyPaid
                }
                _ => PageStatus::NotPaid,
            },
        }
    }

    fn words(self) -> (&'static str, &'static str) {
        match self {
            PageStatus::Confirmed => ("thank you", "Your order is confirmed."),
            PageStatus::Waiting => (
                "your payment is being checked",
                "This takes a moment, and the page refreshes automatically. You can also close it: your payment will still be processed.",
            ),
            PageStatus::Clearing => (
                "your payment is on its way",
                "This can take several days. Your items are reserved, and your order is confirmed when the payment arrives.",
            ),
            PageStatus::NotPaid => (
                "not paid",
                "The payment did not go through, and nothing was charged. Go back to the shop to try again or to use another payment method.",
            ),
            PageStatus::PartlyPaid => (
                "partially paid",
                "Your gift card covered part of the total. Go back to the shop to pay the rest. Otherwise the amount is refunded to your gift card.",
            ),
            PageStatus::Over => (
                "canceled or expired",
                "This order was canceled or has expired. Any amount that you paid will be refunded.",
            ),
        }
    }
}

fn render(shop: &str, title: &str, text: &str, again: Option<&str>) -> String {
    let shop = escape(shop);
    let title = escape(title);
    let text = escape(text);
    let again = again.map_or_else(String::new, |path| {
        format!("<meta http-equiv=\"refresh\" content=\"4;url={}\">\n", escape(path))
    });
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n{again}<title>{title}</title>\n<style>{STYLE}</style>\n\
         <main>\n<p>{shop}</p>\n<h1>{title}</h1>\n<p>{text}</p>\n</main>\n</html>\n"
    )
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

fn respond(status: StatusCode, page: String) -> Response {
    let mut response = Response::new(page.into());
    *response.status_mut() = status;
    response.extensions_mut().insert(OwnErrorBody);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(ROBOTS, HeaderValue::from_static("noindex"));
    if let Ok(policy) = HeaderValue::from_str(&CONTENT_POLICY) {
        headers.insert(CONTENT_SECURITY_POLICY, policy);
    }
    response
}
