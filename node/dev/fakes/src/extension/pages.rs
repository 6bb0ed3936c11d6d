//! The page on which a buyer pays, and one that shows how to connect the fake and moves its parcels.

use std::collections::BTreeMap;

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Form, Json, Router};
use http::StatusCode;
use serde_json::{Value, json};
use shop::label::ParcelStatus;
use shopnode_contract::payment::PaymentStatus;

use super::Shared;
use crate::harness::lock;
use crate::sandbox::checkout_page::{escape, page};

type Fields = Form<BTreeMap<String, String>>;

pub(super) fn routes() -> Router<Shared> {
    Router::new()
        .route("/fake/", get(home).post(control))
        .route("/fake/pay/{id}", get(show).post(pay))
        .route("/fake/ledger", get(ledger))
}

async fn home(State(fake): State<Shared>) -> Response {
    let fake = lock(&fake);
    let parcels = fake
        .labels
        .iter()
        .rev()
        .filter(|it| it.label.status != ParcelStatus::Delivered && it.label.cancellation.is_none());
    let buttons = String::from_iter(parcels.take(20).map(|it| {
        format!(
            "<button name=\"deliver\" value=\"{}\">Deliver order {}</button>",
            it.label.id, it.request.order_number
        )
    }));
    let content = format!(
        "<h1><strong>Fake extension</strong></h1>\n<p>Add it in the console under Settings, Connections, with the URL \
         <code>{}</code>. Then enter its secret here.</p>\n<form method=\"post\"><label for=\"secret\">Signing secret</label>\
         <input id=\"secret\" name=\"secret\" value=\"{}\"><button class=\"main\">Save</button></form>\n\
         <form method=\"post\">{buttons}</form>\n<a href=\"/fake/ledger\">Payments and labels</a>",
        fake.base_url,
        escape(&fake.secret)
    );
    page(StatusCode::OK, &content)
}

async fn control(State(fake): State<Shared>, Form(mut fields): Fields) -> Redirect {
    if let Some(secret) = fields.remove("secret") {
        lock(&fake).secret = secret;
    }
    if let Some(id) = fields.get("deliver") {
        lock(&fake).track(id, ParcelStatus::Delivered);
    }
    Redirect::to("/fake/")
}

async fn show(State(fake): State<Shared>, Path(id): Path<String>) -> Result<Response, StatusCode> {
    let fake = lock(&fake);
    let record = &fake.payments[fake.position(&id).ok_or(StatusCode::NOT_FOUND)?];
    let form = if record.now().status == PaymentStatus::Open {
        "<form method=\"post\"><button class=\"main\" name=\"action\" value=\"pay\">Pay</button>\
         <button name=\"action\" value=\"decline\">Decline</button></form>"
    } else {
        "<p role=\"alert\">This payment is no longer open.</p>"
    };
    let title = escape(&record.request.description);
    let amount = record.request.amount;
    let back = escape(&record.request.return_url);
    Ok(page(
        StatusCode::OK,
        &format!(
            "<h1>{title} <strong>{amount}</strong></h1>\n{form}\n<a href=\"{back}\">Back to the shop</a>"
        ),
    ))
}

async fn pay(
    State(fake): State<Shared>,
    Path(id): Path<String>,
    Form(fields): Fields,
) -> Result<Response, StatusCode> {
    let mut fake = lock(&fake);
    let at = fake.position(&id).ok_or(StatusCode::NOT_FOUND)?;
    match fields.get("action").map(String::as_str) {
        Some("pay") => fake.pay(&id),
        Some("decline") => fake.finish(&id, PaymentStatus::Failed),
        _ => return Err(StatusCode::BAD_REQUEST),
    };
    Ok(Redirect::to(&fake.payments[at].request.return_url).into_response())
}

async fn ledger(State(fake): State<Shared>) -> Json<Value> {
    let fake = lock(&fake);
    Json(json!({"payments": fake.payments(), "labels": fake.labels()}))
}
