//! The pages on which a person acts as the buyer, and later as PayPal.

use axum::extract::{Form, Path, State};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Json, Router};
use http::StatusCode;
use serde::Deserialize;
use serde_json::json;

use super::account::{Action, Order};
use super::{CLIENT_ID, SECRET, Shared};
use crate::harness::lock;
use crate::sandbox::checkout_page::{escape, page};

#[derive(Deserialize)]
struct Choice {
    outcome: Action,
}

pub(super) fn routes() -> Router<Shared> {
    let ledger =
        async |State(account): State<Shared>| Json(Vec::from_iter(lock(&account).orders.values().cloned()));
    Router::new()
        .route("/fake/", get(list))
        .route("/fake/orders/{id}", get(show).post(act))
        .route("/fake/ledger", get(ledger))
}

async fn list(State(account): State<Shared>) -> Response {
    let row = |it: &Order| format!("<p><a href=\"orders/{}\">{}</a>: {}</p>", it.id, title(it), it.amount);
    let rows: String = lock(&account).orders.values().rev().take(50).map(row).collect();
    let help =
        format!("Connect with the client ID <code>{CLIENT_ID}</code> and the secret <code>{SECRET}</code>.");
    page(StatusCode::OK, &format!("<h1><strong>Fake PayPal</strong></h1><p>{help}</p>{rows}"))
}

async fn show(State(account): State<Shared>, Path(id): Path<String>) -> Response {
    let Some(order) = lock(&account).order(&id) else {
        return page(StatusCode::NOT_FOUND, "<h1>This payment has expired, or does not exist.</h1>");
    };
    let buttons: String = order.actions().iter().copied().map(button).collect();
    let link = match order.capture {
        None => {
            format!("<a href=\"{}\">Cancel and return to the shop</a>", escape(&back(&order, "cancel_url")))
        }
        Some(_) => "<a href=\"/fake/\">All payments</a>".to_owned(),
    };
    let heading = format!("<h1>Fake PayPal: {} <strong>{}</strong></h1>", title(&order), order.amount);
    page(StatusCode::OK, &format!("{heading}<form method=\"post\">{buttons}</form>{link}"))
}

async fn act(State(account): State<Shared>, Path(id): Path<String>, Form(choice): Form<Choice>) -> Response {
    let order = lock(&account).act(&id, choice.outcome);
    match order {
        Some(_) if choice.outcome == Action::ApproveAndClose => {
            page(StatusCode::OK, "<h1>Approved. You can close this tab.</h1>")
        }
        Some(order) if order.capture.is_none() => {
            Redirect::to(&format!("{}&PayerID=FAKEBUYER2345", back(&order, "return_url"))).into_response()
        }
        _ => show(State(account), Path(id)).await,
    }
}

fn title(order: &Order) -> String {
    escape(order.request["purchase_units"][0]["description"].as_str().unwrap_or(&order.id))
}

/// PayPal adds the order's ID to the shop's addresses.
fn back(order: &Order, name: &str) -> String {
    let url =
        order.request["payment_source"]["paypal"]["experience_context"][name].as_str().unwrap_or("/fake/");
    format!("{url}{}token={}", if url.contains('?') { '&' } else { '?' }, order.id)
}

fn button(action: Action) -> String {
    let label = match action {
        Action::Approve => "Approve",
        Action::ApproveAndClose => "Approve and close the tab <small>You do not return to the shop</small>",
        Action::Decline => "Decline <small>You approve, but your bank refuses</small>",
        Action::PayLater => "Pay later <small>The payment is pending until you decide on this page</small>",
        Action::AwaitMerchant => "Hold <small>The merchant has to accept the payment</small>",
        Action::RefuseAddress => {
            "Refuse the address <small>You pay, but the capture fails while it has an address</small>"
        }
        Action::Settle => "Complete the payment",
        Action::Deny => "Deny the payment",
        Action::Refund => "Refund outside the shop",
        Action::Dispute => "Open a dispute",
        Action::Escalate => "Escalate to a claim",
        Action::Win => "Decide for the seller",
        Action::Lose => "Decide for the buyer",
    };
    let class = if action == Action::Approve { "main" } else { "" };
    format!("<button name=\"outcome\" value={} class=\"{class}\">{label}</button>", json!(action))
}
