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
    let mut form = Vec::new();
    for (position, (at, share)) in shares.iter().enumerate().filter(|(_, share)| share.total > 0).enumerate()
    {
        let is_shipping = at + 1 == shares.len();
        let reference = if is_shipping { DELIVERY_LINE.to_owned() } else { at.to_string() };
        let object = match line_item(lines, &reference) {
            None if is_shipping => "shipping_cost".to_owned(),
            line => {
                let object = format!("line_items[{position}]");
                form.push((format!("{object}[original_line_item]"), line?["id"].as_str()?.to_owned()));
                form.push((format!("{object}[reference]"), reference));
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
