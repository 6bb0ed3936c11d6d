//! Reads PayPal's orders, refunds and amounts.

use serde_json::{Value, json};
use shop::ids::RefundId;
use shop::payment::{CurrencyRule, Rules, Transaction};
use shop::{Currency, Money};

use super::client::{not_done, path_id, unknown};
use crate::payment::{CallError, NextAction, Observed, ObservedRefund, PaymentStatus, RefundStatus, codes};

const CURRENCIES: &str =
    "AUD BRL CAD CHF CNY CZK DKK EUR GBP HKD HUF ILS JPY MXN MYR NOK NZD PHP PLN RUB SEK SGD THB TWD USD";
/// The reasons for which a capture stays pending until the merchant accepts it, or confirms or verifies their account.
const AWAITS_MERCHANT: [&str; 4] = [
    "receiving_preference_mandates_manual_action",
    "international_withdrawal",
    "unilateral",
    "verification_required",
];

pub fn rules() -> Rules {
    let rule = |currency| CurrencyRule { currency, minimum: step(currency), step: step(currency) };
    Rules {
        payment_key_seconds: 6 * 60 * 60,
        refund_key_seconds: 45 * 24 * 60 * 60,
        can_close: false,
        shop_captures: true,
        currencies: CURRENCIES.split(' ').filter_map(|code| code.parse().ok()).map(rule).collect(),
    }
}

/// PayPal takes these two only in whole units, although they have decimals in ISO 4217.
fn step(currency: Currency) -> i64 {
    if matches!(currency.as_str(), "HUF" | "TWD") { 100 } else { 1 }
}

pub(super) fn write_money(Money { amount, currency }: Money) -> Result<Value, CallError> {
    if amount % step(currency) != 0 {
        return Err(not_done("decimals_not_supported", "PayPal takes only whole units of this currency"));
    }
    let width = currency.exponent() as usize;
    let unit = 10_i64.pow(currency.exponent());
    let whole = amount / unit;
    let part = amount % unit;
    let value = if step(currency) == unit { whole.to_string() } else { format!("{whole}.{part:0width$}") };
    Ok(json!({"currency_code": currency.as_str(), "value": value}))
}

pub(super) fn read_money(money: &Value) -> Result<Money, CallError> {
    let currency: Currency = text(&money["currency_code"]).parse().map_err(|_| malformed("currency"))?;
    let value = text(&money["value"]);
    let width = currency.exponent() as usize;
    let (whole, part) = value.split_once('.').unwrap_or((value, ""));
    let part = part.trim_end_matches('0');
    match format!("{whole}{part:0<width$}").parse::<i64>() {
        Ok(amount @ 0..) if !value.is_empty() && part.len() <= width => Ok(Money::new(amount, currency)),
        _ => Err(malformed("amount")),
    }
}

/// Returns the capture that has or may get the money, else a failed one, else null.
pub(super) fn capture_of(order: &Value) -> &Value {
    let captures = &order["purchase_units"][0]["payments"]["captures"];
    list(captures)
        .iter()
        .find(|it| !matches!(text(&it["status"]), "DECLINED" | "FAILED"))
        .unwrap_or(&captures[0])
}

pub(super) fn payment(order: &Value) -> Result<Observed, CallError> {
    let unit = &order["purchase_units"][0];
    let capture = capture_of(order);
    // An order is `COMPLETED` even if its capture is pending or was declined.
    let status = match (text(&capture["status"]), text(&order["status"])) {
        ("COMPLETED" | "PARTIALLY_REFUNDED" | "REFUNDED", _) => PaymentStatus::Captured,
        ("PENDING", _) => PaymentStatus::Processing,
        ("DECLINED" | "FAILED", _) => {
            PaymentStatus::Declined { code: reason(capture).unwrap_or_else(|| "capture_declined".to_owned()) }
        }
        ("", "APPROVED") => PaymentStatus::Authorized,
        ("", "VOIDED") => PaymentStatus::Canceled,
        ("", "CREATED" | "SAVED" | "PAYER_ACTION_REQUIRED") => {
            let url =
                link(order, "payer-action").or(link(order, "approve")).ok_or_else(|| malformed("link"))?;
            PaymentStatus::RequiresAction { next_action: NextAction::Redirect { url: url.to_owned() } }
        }
        _ => return Err(malformed("status")),
    };
    let field = |name: &str| capture.get(name).unwrap_or(&unit[name]);
    let id = path_id(text(&order["id"]))?;
    let attempt = field("invoice_id").as_str();
    let seen = Observed::new(id.to_owned(), attempt.map(str::to_owned), status, read_money(field("amount"))?);
    Ok(Observed { transaction: transaction(capture).map(Box::new), ..seen })
}

/// PayPal's website and emails show the capture's id as the "transaction ID", and never the order's.
fn transaction(capture: &Value) -> Option<Transaction> {
    let pending_reason = reason(capture).filter(|_| capture["status"] == "PENDING");
    Some(Transaction {
        id: path_id(text(&capture["id"])).ok()?.to_owned(),
        awaits_merchant: pending_reason.as_deref().is_some_and(|reason| AWAITS_MERCHANT.contains(&reason)),
        pending_reason,
    })
}

/// Returns why a capture or a refund is pending or has failed.
fn reason(object: &Value) -> Option<String> {
    object["status_details"]["reason"].as_str().filter(|reason| *reason != "OTHER").map(code)
}

pub(super) fn refunds(order: &Value) -> Result<Vec<ObservedRefund>, CallError> {
    list(&order["purchase_units"][0]["payments"]["refunds"]).iter().rev().map(refund).collect()
}

pub(super) fn refund(refund: &Value) -> Result<ObservedRefund, CallError> {
    let status = match text(&refund["status"]) {
        "COMPLETED" => RefundStatus::Succeeded,
        "PENDING" => RefundStatus::Pending,
        status @ ("FAILED" | "CANCELLED") => {
            RefundStatus::Failed { code: reason(refund).unwrap_or_else(|| code(status)) }
        }
        _ => return Err(malformed("status")),
    };
    // A refund from PayPal's website has the payment's references, or whatever the merchant has typed.
    let references = [text(&refund["custom_id"]), text(&refund["invoice_id"])];
    let ours = references.into_iter().find(|id| id.parse::<RefundId>().is_ok()).map(str::to_owned);
    let id = path_id(text(&refund["id"]))?.to_owned();
    let amount = read_money(&refund["amount"])?;
    let created_s = seconds(&refund["create_time"]).unwrap_or(0);
    Ok(ObservedRefund { created_s, ..ObservedRefund::new(id, ours, status, amount) })
}

pub(super) fn link<'a>(object: &'a Value, relation: &str) -> Option<&'a str> {
    list(&object["links"]).iter().find(|link| link["rel"] == relation)?["href"].as_str()
}

pub(super) fn seconds(time: &Value) -> Option<i64> {
    text(time).parse().ok().map(jiff::Timestamp::as_second)
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// Returns one of PayPal's names in the form of the shop's codes.
pub(super) fn code(name: &str) -> String {
    name.chars()
        .take(64)
        .map(|it| if it.is_ascii_alphanumeric() { it.to_ascii_lowercase() } else { '_' })
        .collect()
}

pub(super) fn malformed(what: &str) -> CallError {
    unknown(codes::MALFORMED_ANSWER, &format!("the response has no valid {what}"))
}
