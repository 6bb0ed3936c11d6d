//! The JSON of PayPal's objects.

use jiff::Timestamp;
use serde_json::{Value, json};
use shop::Money;

use super::account::{Action, Order, Refund};

const CURRENCIES: &str =
    "AUD BRL CAD CHF CNY CZK DKK EUR GBP HKD HUF ILS JPY MXN MYR NOK NZD PHP PLN RUB SEK SGD THB TWD USD";
const WITHOUT_DECIMALS: &str = "HUF JPY TWD";

/// Returns the amount, or PayPal's name for its fault.
pub(super) fn read_money(money: &Value) -> Result<Money, &'static str> {
    let [code, value] = ["currency_code", "value"].map(|name| money[name].as_str().unwrap_or_default());
    let currency = code.parse::<shop::Currency>().ok().filter(|_| CURRENCIES.contains(code));
    let currency = currency.ok_or("INVALID_CURRENCY_CODE")?;
    let (whole, part) = value.split_once('.').unwrap_or((value, ""));
    let decimals = if WITHOUT_DECIMALS.contains(code) { 0 } else { 2 };
    if part.len() > decimals {
        return Err("DECIMAL_PRECISION");
    }
    let minor = format!("{whole}{part:0<width$}", width = currency.exponent() as usize).parse().ok();
    Ok(Money::new(minor.filter(|minor: &i64| *minor > 0).ok_or("CANNOT_BE_ZERO_OR_NEGATIVE")?, currency))
}

fn money(money: Money) -> Value {
    let text = money.to_string();
    let code = money.currency.as_str();
    let ends = |it: char| it == ' ' || (it == '.' && WITHOUT_DECIMALS.contains(code));
    json!({"currency_code": code, "value": text.split(ends).next()})
}

fn time(seconds: i64) -> String {
    Timestamp::from_second(seconds).unwrap_or_default().to_string()
}

pub(super) fn order(order: &Order, base_url: &str) -> Value {
    let id = &order.id;
    let mut unit = order.request["purchase_units"][0].clone();
    let mut links = vec![json!({"rel": "self", "href": format!("{base_url}/v2/checkout/orders/{id}")})];
    let status = if order.capture.is_some() {
        unit["payments"] = json!({"captures": [capture(order)]});
        if !order.refunds.is_empty() {
            unit["payments"]["refunds"] = order.refunds.iter().map(refund).collect();
        }
        "COMPLETED"
    } else if order.approval.is_some() {
        "APPROVED"
    } else {
        links.push(json!({"rel": "payer-action", "href": format!("{base_url}/fake/orders/{id}")}));
        "PAYER_ACTION_REQUIRED"
    };
    json!({"id": id, "intent": "CAPTURE", "status": status, "purchase_units": [unit], "links": links})
}

pub(super) fn capture(order: &Order) -> Value {
    let Some(capture) = &order.capture else { return Value::Null };
    let status = match order.refunded() {
        0 => capture.status,
        refunded if refunded < order.captured() => "PARTIALLY_REFUNDED",
        _ => "REFUNDED",
    };
    let mut shown = json!({
        "id": capture.id, "status": status, "amount": money(order.amount), "final_capture": true,
        "invoice_id": order.invoice_id, "custom_id": order.custom_id,
    });
    if status == "PENDING" {
        let awaits_merchant = order.approval == Some(Action::AwaitMerchant);
        let reason = if awaits_merchant { "RECEIVING_PREFERENCE_MANDATES_MANUAL_ACTION" } else { "ECHECK" };
        shown["status_details"] = json!({"reason": reason});
    }
    shown
}

pub(super) fn refund(refund: &Refund) -> Value {
    let Refund { id, invoice_id, custom_id, amount, status, created_s } = refund;
    json!({
        "id": id, "status": status, "amount": money(*amount), "invoice_id": invoice_id, "custom_id": custom_id,
        "create_time": time(*created_s),
    })
}

/// A list shows neither the transaction nor the outcome.
pub(super) fn dispute(order: &Order, has_details: bool) -> Value {
    let Some((dispute, capture)) = order.dispute.as_ref().zip(order.capture.as_ref()) else {
        return Value::Null;
    };
    let mut shown = json!({
        "dispute_id": dispute.id, "reason": "MERCHANDISE_OR_SERVICE_NOT_RECEIVED", "status": "RESOLVED",
        "dispute_amount": money(dispute.amount), "dispute_life_cycle_stage": dispute.stage,
        "create_time": time(dispute.created_s), "update_time": time(dispute.updated_s),
    });
    match dispute.outcome {
        None => {
            shown["status"] = json!("WAITING_FOR_SELLER_RESPONSE");
            shown["seller_response_due_date"] = json!(time(dispute.updated_s + 10 * 24 * 3_600));
        }
        Some(code) if has_details => shown["dispute_outcome"] = json!({"outcome_code": code}),
        Some(_) => {}
    }
    if has_details {
        shown["disputed_transactions"] =
            json!([{"seller_transaction_id": capture.id, "custom": order.custom_id}]);
    }
    shown
}
