//! Records sales and refunds at Stripe Tax. Source: <https://docs.stripe.com/tax/custom#tax-transaction>.
//!
//! A repeated call gets the first response under its idempotency key. After Stripe has forgotten the key, it refuses the
//! call, because a reference is unique among all transactions. So nothing is ever recorded twice.

use serde_json::Value;
use shop::ids::OrderId;
use shop::pricing::tax::transactions::{Share, TaxCall, TaxCallError, TaxRequest};
use shop::{Currency, Money};

use super::Stripe;
use super::client::{Answer, path_id};
use super::tax::{DELIVERY_LINE, describe, line_item};
use super::tax_items::has_line;
use super::units::to_stripe;
use crate::payment::{CallError, IdempotencyKey};

const TRANSACTIONS: &str = "/v1/tax/transactions";

impl Stripe {
    /// Makes an order's call, and returns the id of the new transaction.
    pub async fn record_tax(&self, order: OrderId, call: &TaxCall) -> Result<String, TaxCallError> {
        let reference = call.reference(order);
        let key = IdempotencyKey::of_tax(&reference, call.spent_keys);
        let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let mut form = vec![field("reference", &reference)];
        let action = match &call.request {
            TaxRequest::Commit { calculation } => {
                form.push(field("calculation", calculation));
                "create_from_calculation"
            }
            TaxRequest::Cancel { transaction } => {
                form.extend([field("mode", "full"), field("original_transaction", transaction)]);
                "create_reversal"
            }
            TaxRequest::Reverse { sale, currency, shares } => {
                let path = format!("{TRANSACTIONS}/{}/line_items", path_id(sale).map_err(unanswered)?);
                let lines = json(self.client.get(&path, &vec![("limit", "100".to_owned())], None).await)?;
                form.extend([field("mode", "partial"), field("original_transaction", sale)]);
                form.extend(reversed(shares, *currency, &lines).ok_or_else(|| TaxCallError {
                    detail: "Stripe cannot express an amount, or lacks a line".to_owned(),
                    is_refusal: true,
                    is_stored: false,
                })?);
                "create_reversal"
            }
        };
        let created = json(self.client.post(&format!("{TRANSACTIONS}/{action}"), &form, &key, None).await)?;
        path_id(created["id"].as_str().unwrap_or_default()).map(str::to_owned).map_err(unanswered)
    }
}

/// Returns the fields of a partial reversal. `lines` are those of the sale.
fn reversed(shares: &[Share], currency: Currency, lines: &Value) -> Option<Vec<(String, String)>> {
    // The sum for each item of the sale. `None` is its shipping cost.
    let mut sums: Vec<(Option<&Value>, Share)> = Vec::new();
    for (at, share) in shares.iter().enumerate().filter(|(_, share)| share.total > 0) {
        let has_it =
            |item: &&Value| item["reference"].as_str().is_some_and(|reference| has_line(reference, at));
        let item = match at + 1 == shares.len() {
            true => line_item(lines, DELIVERY_LINE),
            false => Some(lines["data"].as_array()?.iter().find(has_it)?),
        };
        match sums.iter_mut().find(|(known, _)| *known == item) {
            Some((_, sum)) => {
                sum.total += share.total;
                sum.tax += share.tax;
            }
            None => sums.push((item, *share)),
        }
    }
    let mut form = Vec::new();
    for (position, (item, share)) in sums.into_iter().enumerate() {
        let object = match item {
            None => "shipping_cost".to_owned(),
            Some(item) => {
                let object = format!("line_items[{position}]");
                form.push((format!("{object}[original_line_item]"), item["id"].as_str()?.to_owned()));
                form.push((format!("{object}[reference]"), item["reference"].as_str()?.to_owned()));
                object
            }
        };
        let amount = if share.is_gross { share.total } else { share.total - share.tax };
        for (name, amount) in [("amount", amount), ("amount_tax", share.tax)] {
            form.push((format!("{object}[{name}]"), (-to_stripe(Money::new(amount, currency))?).to_string()));
        }
    }
    Some(form)
}

fn json(answer: Result<Answer, CallError>) -> Result<Value, TaxCallError> {
    let answer = answer.map_err(unanswered)?;
    let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    if answer.status == 200 {
        return Ok(body);
    }
    Err(TaxCallError {
        detail: describe(answer.status, &body),
        is_refusal: matches!(answer.status, 400 | 402 | 404),
        is_stored: answer.replayed,
    })
}

fn unanswered(error: CallError) -> TaxCallError {
    TaxCallError { detail: error.to_string(), is_refusal: false, is_stored: false }
}
