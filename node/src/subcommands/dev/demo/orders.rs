//! The demo's orders of today, one in each state, a draft and a gift card.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::customers::customers;
use crate::subcommands::dev::api::{Api, text};

/// How often an order is read while it waits for the payment, and the pause in between.
const CHECKS: usize = 300;
const PAUSE: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Delivered,
    Refunded,
    PartlyRefunded,
    Shipped,
    PartlyShipped,
    Canceled,
    Paid,
    Authorized,
    Invoice,
    Prepayment,
    /// The order expires when its hold on the stock ends.
    Declined,
}

/// The oldest is first. None has the SKU of the printed order, so that its stock shows only what the user did.
const ORDERS: [(Stage, [&str; 2]); 11] = [
    (Stage::Delivered, ["CER-01-1", "COF-02-2"]),
    (Stage::Refunded, ["CLO-11-2", "SOA-01-1"]),
    (Stage::PartlyRefunded, ["CAN-04-1", "CHO-03-2"]),
    (Stage::Shipped, ["KIT-19-1", "TEA-04-2"]),
    (Stage::PartlyShipped, ["GAR-14-1", "GAR-02-1"]),
    (Stage::Canceled, ["GAM-02-1", "STA-01-2"]),
    (Stage::Paid, ["TEX-22-2", "CER-19-2"]),
    (Stage::Authorized, ["STA-12-2", "CHO-06-1"]),
    (Stage::Invoice, ["COF-16-3", "CER-11-1"]),
    (Stage::Prepayment, ["SOA-19-2", "CAN-22-1"]),
    (Stage::Declined, ["GAM-10-1", "TEA-13-1"]),
];

pub async fn place_orders(api: &Api) -> Result<()> {
    let mut placed = Vec::new();
    let customers = customers();
    for ((stage, skus), customer) in ORDERS.into_iter().zip(customers.iter().cycle()) {
        let person = customer.personal.reveal();
        let address = person.addresses.first().context("a customer has no address")?;
        let payment = match stage {
            Stage::Authorized => json!({"provider": "sandbox", "method": "card_ok", "capture": "manual"}),
            Stage::Invoice => json!({"provider": "manual", "method": "invoice"}),
            Stage::Prepayment => json!({"provider": "manual", "method": "transfer"}),
            Stage::Declined => json!({"provider": "sandbox", "method": "card_declined"}),
            _ => json!({"provider": "sandbox", "method": "card_ok"}),
        };
        let known = api.get(&format!("/admin/v1/customers?email={}", person.email)).await?;
        let codes: &[&str] = if placed.is_empty() { &["WELCOME10"] } else { &[] };
        let order = json!({
            "currency": "EUR", "email": person.email, "customer_id": known["data"][0]["id"],
            "lines": skus.map(|sku| json!({"sku": sku, "quantity": 1})), "codes": codes,
            "shipping_address": address, "payment": payment,
            "details": {"language": if address.country == "AT" { "de" } else { "en" }},
        });
        placed.push((stage, text(&api.post("/store/v1/orders", &order).await?, "/id")?.to_owned()));
    }
    try_join_all(placed.iter().map(|(stage, id)| advance(api, *stage, id))).await?;
    add_draft_and_gift_card(api).await
}

async fn add_draft_and_gift_card(api: &Api) -> Result<()> {
    let customer = api.get("/admin/v1/customers?email=grace.hopper@example.com").await?["data"][0].take();
    let euros = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    let draft = json!({
        "currency": "EUR", "customer_id": customer["id"], "email": customer["email"],
        "shipping_address": customer["addresses"][0],
        "lines": [
            {"sku": "CER-01-1", "quantity": 6},
            {"title": "Gift wrapping", "quantity": 6, "unit_price": euros(250)},
        ],
    });
    api.post("/admin/v1/drafts", &draft).await?;
    let card = json!({"amount": euros(2_500), "customer_id": customer["id"], "note": "For a late parcel"});
    api.post("/admin/v1/gift-cards", &card).await.map(drop)
}

async fn advance(api: &Api, stage: Stage, id: &str) -> Result<()> {
    let path = format!("/admin/v1/orders/{id}");
    let first_line = json!([{"line": 0, "quantity": 1}]);
    if stage == Stage::PartlyShipped {
        let note = json!({"text": "The second item follows on Monday. The customer knows."});
        api.post(&format!("{path}/notes"), &note).await?;
    }
    if matches!(stage, Stage::Authorized | Stage::Invoice | Stage::Prepayment | Stage::Declined) {
        return Ok(());
    }
    let number = until_paid(api, &path).await?["number"].take();
    match stage {
        Stage::Paid => return Ok(()),
        Stage::Canceled => return api.post(&format!("{path}/cancel"), &json!({})).await.map(drop),
        _ => {}
    }
    let lines = if stage == Stage::PartlyShipped { first_line.clone() } else { Value::Null };
    let tracking = json!({"carrier": "Example Post", "number": format!("EX00340434{number}")});
    api.post(&format!("{path}/fulfilments"), &json!({"lines": lines, "tracking": tracking})).await?;
    if matches!(stage, Stage::Shipped | Stage::PartlyShipped) {
        return Ok(());
    }
    let order = api.get(&path).await?;
    api.post(&format!("/admin/v1/fulfilments/{}/deliver", text(&order, "/fulfilments/0/id")?), &json!({}))
        .await?;
    let refund = match stage {
        Stage::Refunded => json!({}),
        Stage::PartlyRefunded => json!({"lines": first_line}),
        _ => return Ok(()),
    };
    api.post(&format!("{path}/refunds"), &refund).await.map(drop)
}

async fn until_paid(api: &Api, path: &str) -> Result<Value> {
    for _ in 0..CHECKS {
        let order = api.get(path).await?;
        if order["payment_status"] == "paid" {
            return Ok(order);
        }
        tokio::time::sleep(PAUSE).await;
    }
    bail!("GET {path} does not show the order as paid")
}

#[cfg(test)]
mod tests {
    use super::ORDERS;

    #[test]
    fn all_that_is_ordered_is_in_stock() {
        let stock = super::super::demo().unwrap().stock;
        let all: Vec<_> = ORDERS.into_iter().flat_map(|(_, skus)| skus).collect();
        for wanted in &all {
            let count = all.iter().filter(|sku| *sku == wanted).count() as i64;
            assert!(stock.iter().any(|(sku, units)| sku.as_str() == *wanted && *units >= count), "{wanted}");
        }
    }
}
