//! A page on which a person acts as the carrier.

use axum::extract::{Path, State};
use axum::response::{Html, Redirect};

use super::{PUBLIC_KEY, Parcel, Refusal, SECRET_KEY, Shared};
use crate::harness::lock;

pub(super) async fn show(State(account): State<Shared>) -> Html<String> {
    let rows = String::from_iter(lock(&account).parcels.iter().rev().take(250).map(row));
    Html(format!(
        "<!doctype html><html lang=en><meta name=viewport content='width=device-width'><title>Fake Sendcloud</title>\
         <style>body {{ font: 16px/1.5 system-ui; margin: 1rem }} td, th {{ padding: .4rem; text-align: left }}</style>\
         <h1>Fake Sendcloud</h1><p>Public key <code>{PUBLIC_KEY}</code>, secret key <code>{SECRET_KEY}</code>.</p>\
         <form method=post><table><tr><th>Order<th>Tracking number<th>Status<th>Act as the carrier{rows}</table></form>"
    ))
}

pub(super) async fn advance(
    State(account): State<Shared>,
    Path((id, status)): Path<(u64, String)>,
) -> Result<Redirect, Refusal> {
    lock(&account).set_status(id, &status).ok_or_else(Refusal::not_found)?;
    Ok(Redirect::to("/fake/parcels"))
}

fn row(parcel: &Parcel) -> String {
    let back = ("RETURNED_TO_SENDER", "Return");
    let steps = match parcel.status.as_str() {
        "READY_TO_SEND" => vec![("SHIPMENT_ON_ROUTE", "Collect"), ("CANCELLING", "Cancel at Sendcloud")],
        "ADDRESS_INVALID" => vec![("SHIPMENT_ON_ROUTE", "Correct the address"), back],
        "CANCELLATION_FAILED" => vec![("SHIPMENT_ON_ROUTE", "Collect")],
        "SHIPMENT_ON_ROUTE" if parcel.request["to_service_point"].is_null() => {
            vec![("DELIVERED", "Deliver"), ("ADDRESS_INVALID", "Report an invalid address"), back]
        }
        "SHIPMENT_ON_ROUTE" => vec![("AWAITING_CUSTOMER_PICKUP", "Deliver to the pickup point"), back],
        "AWAITING_CUSTOMER_PICKUP" => vec![("COLLECTED_BY_CUSTOMER", "Hand over"), back],
        "CANCELLING" => vec![("CANCELLED", "Cancel"), ("CANCELLATION_FAILED", "Refuse to cancel")],
        _ => Vec::new(),
    };
    let button = |(status, title)| {
        format!("<button formaction='/fake/parcels/{}/{status}'>{title}</button> ", parcel.id)
    };
    let [order, status] = [parcel.request["order_number"].as_str().unwrap_or_default(), &parcel.status]
        .map(|text| text.replace('&', "&amp;").replace('<', "&lt;"));
    let buttons = String::from_iter(steps.into_iter().map(button));
    format!("<tr><td>{order}<td>{}<td>{status}<td>{buttons}", parcel.tracking_number())
}
