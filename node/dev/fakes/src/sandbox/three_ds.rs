//! Serves the page on which the holder of a `card_3ds` confirms or refuses a payment, like a bank's page.

use std::collections::HashMap;

use axum::extract::{Form, Path, Query, State};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response};

use super::charge::{self, NOT_AUTHENTICATED, RequestContext};
use super::store::{App, IntentStatus, Store};

/// Serves the page. `?outcome=complete` and `?outcome=fail` decide at once; without them the page asks.
pub(super) async fn page(
    State(app): State<App>,
    Path(id): Path<String>,
    Query(query): Query<HashMap<String, String>>,
) -> Response {
    if let Some(outcome) = query.get("outcome") {
        return answer(&app, &id, outcome);
    }
    let status = app.store().intents.get(&id).map(|intent| intent.status);
    match status {
        None => (StatusCode::NOT_FOUND, Html(plain("Payment not found."))).into_response(),
        Some(IntentStatus::RequiresAction) => Html(question()).into_response(),
        Some(status) => {
            Html(plain(&format!("Nothing to do: the payment is {}.", status.as_str()))).into_response()
        }
    }
}

/// Handles the page's form, with the field `outcome`.
pub(super) async fn decide(
    State(app): State<App>,
    Path(id): Path<String>,
    Form(fields): Form<HashMap<String, String>>,
) -> Response {
    answer(&app, &id, fields.get("outcome").map_or("", String::as_str))
}

fn answer(app: &App, id: &str, outcome: &str) -> Response {
    let context = RequestContext::without_request(app);
    let executed = {
        let mut store = app.store();
        match (store.intents.get(id).map(|intent| intent.status), outcome) {
            (None, _) => {
                return (StatusCode::NOT_FOUND, Html(plain("Payment not found."))).into_response();
            }
            (Some(IntentStatus::RequiresAction), "complete") => charge::pay(&mut store, id, context),
            (Some(IntentStatus::RequiresAction), "fail") => {
                charge::decline(&mut store, id, NOT_AUTHENTICATED, context)
            }
            (Some(IntentStatus::RequiresAction), _) => {
                let message = "The field outcome must be complete or fail.";
                return (StatusCode::BAD_REQUEST, Html(plain(message))).into_response();
            }
            (Some(status), _) => {
                let message = format!("Nothing to do: the payment is {}.", status.as_str());
                return (StatusCode::CONFLICT, Html(plain(&message))).into_response();
            }
        }
    };
    app.announce(executed.notices);
    let back = way_back(&app.store(), id);
    let back =
        back.map_or_else(String::new, |url| format!(" <a href=\"{}\">Back to the shop</a>", attribute(&url)));
    Html(plain(&format!("Thank you. You can go back to the shop.{back}"))).into_response()
}

/// Returns the shop's return URL, with the parameters that Stripe adds
/// (<https://docs.stripe.com/payments/payment-intents/verifying-status>).
fn way_back(store: &Store, id: &str) -> Option<String> {
    let intent = store.intents.get(id)?;
    let mut url = reqwest::Url::parse(intent.return_url.as_ref()?).ok()?;
    if !matches!(url.scheme(), "http" | "https") {
        return None;
    }
    let result = if intent.error.is_some() { "failed" } else { "succeeded" };
    url.query_pairs_mut()
        .append_pair("payment_intent", id)
        .append_pair("payment_intent_client_secret", &super::objects::client_secret(id))
        .append_pair("redirect_status", result);
    Some(url.into())
}

fn attribute(text: &str) -> String {
    text.replace('&', "&amp;").replace('"', "&quot;").replace('<', "&lt;")
}

fn question() -> String {
    plain(
        "Your bank asks you to confirm this payment.</p><form method=\"post\"><button name=\"outcome\" \
         value=\"complete\">Yes, pay</button> <button name=\"outcome\" value=\"fail\">No</button></form><p>",
    )
}

/// Returns a page with this HTML. Callers pass only texts from this file, and the escaped URL of the shop.
fn plain(text: &str) -> String {
    format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Sandbox bank</title><p>{text}</p></html>\n"
    )
}
