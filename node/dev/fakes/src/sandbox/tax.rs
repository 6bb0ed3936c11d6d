//! Stripe Tax: calculations, the transactions that record them, and reversals.
//!
//! Source: <https://docs.stripe.com/tax/custom>. The rate is 10 % everywhere, and a delivery to Colorado has a fee of 28. The
//! ZIP code `00000` does not exist. Where the documents leave room, the sandbox refuses: a line of 0, and a second
//! transaction of one calculation.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::StatusCode;
use serde::Serialize;
use serde_json::{Value, json};

use super::charge::{AnswerTiming, Executed};
use super::form::Form;
use super::refusal::Refusal;
use super::store::Store;

/// Five fields for each line, and the address.
pub(super) const MAX_FIELDS: usize = 600;
const MAX_LINES: usize = 100;
const MAX_OBJECTS: usize = 100_000;
const MAX_PARTIAL_REVERSALS: usize = 30;
const CALCULATION_LIFETIME_S: i64 = 90 * 24 * 60 * 60;
const DELIVERY_FEE: i64 = 28;
const NOT_TAXABLE: &str = "txcd_00000000";

#[derive(Clone, Copy)]
pub(super) enum Operation {
    Calculate,
    Commit,
    Reverse,
}

#[derive(Default)]
pub(super) struct Tax {
    calculations: BTreeMap<String, Calculation>,
    /// Ids sort in the order of their creation.
    transactions: BTreeMap<String, Transaction>,
    references: BTreeSet<String>,
}

struct Calculation {
    items: Vec<Item>,
    expires_s: i64,
    is_committed: bool,
}

#[derive(Serialize)]
struct Transaction {
    id: String,
    reference: String,
    /// The transaction that this one reverses.
    original: Option<String>,
    is_full_reversal: bool,
    items: Vec<Item>,
}

/// A line, or the shipping cost, which has no reference. In a reversal, `id` is that of the original line.
#[derive(Clone, Serialize)]
struct Item {
    id: String,
    reference: Option<String>,
    amount: i64,
    amount_tax: i64,
}

impl Operation {
    pub(super) fn path(self) -> &'static str {
        match self {
            Operation::Calculate => "/v1/tax/calculations",
            Operation::Commit => "/v1/tax/transactions/create_from_calculation",
            Operation::Reverse => "/v1/tax/transactions/create_reversal",
        }
    }

    pub(super) fn execute(self, store: &mut Store, form: Form, now_s: i64) -> Result<Executed, Refusal> {
        if store.tax.calculations.len() + store.tax.transactions.len() >= MAX_OBJECTS {
            return Err(Refusal::full());
        }
        let body = match self {
            Operation::Calculate => calculate(store, form, now_s),
            Operation::Commit => commit(store, form, now_s),
            Operation::Reverse => reverse(store, form),
        }?;
        Ok(Executed { status: StatusCode::OK, body, notices: Vec::new(), timing: AnswerTiming::AtOnce })
    }
}

impl Tax {
    /// Returns the lines of a calculation or a transaction.
    pub(super) fn line_items(&self, id: &str, limit: usize) -> Result<Value, Refusal> {
        let calculated = self.calculations.get(id).map(|calculation| &calculation.items);
        let items = calculated.or_else(|| self.transactions.get(id).map(|transaction| &transaction.items));
        let items = items.ok_or_else(|| Refusal::missing("tax object", id))?;
        let lines: Vec<_> = items.iter().filter(|item| item.reference.is_some()).collect();
        Ok(
            json!({"object": "list", "data": lines[..limit.min(lines.len())], "has_more": lines.len() > limit}),
        )
    }

    /// Returns what Stripe would bill and report.
    pub(super) fn report(&self) -> Value {
        json!({"calculations": self.calculations.len(), "transactions": Vec::from_iter(self.transactions.values())})
    }

    fn add(&mut self, transaction: Transaction) -> Result<Value, Refusal> {
        if !self.references.insert(transaction.reference.clone()) {
            return Err(Refusal::parameter("reference", "resource_already_exists"));
        }
        let body =
            json!({"id": transaction.id, "object": "tax.transaction", "reference": transaction.reference});
        self.transactions.insert(transaction.id.clone(), transaction);
        Ok(body)
    }

    fn reversals_of<'a>(&'a self, id: &'a str) -> impl Iterator<Item = &'a Transaction> {
        self.transactions.values().filter(move |other| other.original.as_deref() == Some(id))
    }

    /// Returns the amount and the tax of an item that are not reversed.
    fn remaining(&self, transaction: &Transaction, item: &str) -> (i64, i64) {
        let own = transaction.items.iter().filter(|other| other.id == item);
        let reversed = self.reversals_of(&transaction.id).map(|reversal| self.remaining(reversal, item));
        let all = own.map(|item| (item.amount, item.amount_tax)).chain(reversed);
        all.fold((0, 0), |sum, part| (sum.0 + part.0, sum.1 + part.1))
    }
}

fn required(form: &mut Form, name: &str) -> Result<String, Refusal> {
    form.take(name)
        .filter(|text| !text.is_empty())
        .ok_or_else(|| Refusal::parameter(name, "parameter_missing"))
}

fn calculate(store: &mut Store, mut form: Form, now_s: i64) -> Result<Value, Refusal> {
    required(&mut form, "currency")?;
    required(&mut form, "customer_details[address_source]")?;
    let country = required(&mut form, "customer_details[address][country]")?;
    let state = form.take("customer_details[address][state]");
    let postal_code = form.take("customer_details[address][postal_code]");
    let mut items: Vec<Item> = Vec::new();
    for at in 0..MAX_LINES {
        let object = format!("line_items[{at}]");
        let Some(mut item) = taxed(store, &mut form, &object, 1)? else { break };
        form.take_i64(&format!("{object}[quantity]"))?;
        item.reference = Some(required(&mut form, &format!("{object}[reference]"))?);
        if items.iter().any(|other| other.reference == item.reference) {
            return Err(Refusal::parameter(&format!("{object}[reference]"), "parameter_invalid"));
        }
        items.push(item);
    }
    if items.is_empty() {
        return Err(Refusal::parameter("line_items", "parameter_missing"));
    }
    let mut shipping = taxed(store, &mut form, "shipping_cost", 0)?;
    form.finish()?;
    let is_located = match country.as_str() {
        "US" => postal_code.as_deref().is_some_and(is_zip_code),
        "CA" => postal_code.is_some() || state.is_some(),
        _ => true,
    };
    if !is_located {
        return Err(Refusal::parameter("customer_details[address]", "customer_tax_location_invalid"));
    }
    let entry = |amount: i64, taxable: i64, percent: &str, kind: &str| {
        let rate =
            json!({"country": country, "state": state, "percentage_decimal": percent, "tax_type": kind});
        json!({"amount": amount, "taxable_amount": taxable, "tax_rate_details": rate})
    };
    let taxed = || items.iter().chain(&shipping).filter(|item| item.amount_tax > 0);
    let tax = taxed().map(|item| item.amount_tax).sum();
    let taxable = taxed().map(|item| item.amount).sum();
    let mut breakdown = vec![entry(tax, taxable, "10.0", "sales_tax")];
    if let Some(shipping) = shipping.as_mut().filter(|_| country == "US" && state.as_deref() == Some("CO")) {
        shipping.amount_tax += DELIVERY_FEE;
        breakdown.push(entry(DELIVERY_FEE, 0, "0.0", "retail_delivery_fee"));
    }
    let id = store.fresh_id("taxcalc");
    let expires_s = now_s + CALCULATION_LIFETIME_S;
    let body = json!({
        "id": id, "object": "tax.calculation", "expires_at": expires_s, "shipping_cost": shipping, "tax_breakdown": breakdown,
    });
    items.extend(shipping);
    store.tax.calculations.insert(id, Calculation { items, expires_s, is_committed: false });
    Ok(body)
}

/// Reads a line or the shipping cost, and computes its tax.
fn taxed(store: &mut Store, form: &mut Form, object: &str, min: i64) -> Result<Option<Item>, Refusal> {
    let name = |field: &str| format!("{object}[{field}]");
    let Some(amount) = form.take_i64(&name("amount"))? else { return Ok(None) };
    if !(min..=999_999_999_999).contains(&amount) {
        return Err(Refusal::parameter(&name("amount"), "parameter_invalid_integer"));
    }
    let code = form.take(&name("tax_code"));
    let is_code = |code: &str| code.strip_prefix("txcd_").is_some_and(|digits| are_digits(digits, 8));
    if !code.as_deref().is_none_or(is_code) {
        return Err(Refusal::parameter(&name("tax_code"), "parameter_invalid"));
    }
    let amount_tax = match form.take(&name("tax_behavior")).as_deref() {
        _ if code.as_deref() == Some(NOT_TAXABLE) => 0,
        Some("inclusive") => (amount + 5) / 11,
        Some("exclusive") | None => (amount + 5) / 10,
        Some(_) => return Err(Refusal::parameter(&name("tax_behavior"), "parameter_invalid")),
    };
    Ok(Some(Item { id: store.fresh_id("tax_li"), reference: None, amount, amount_tax }))
}

fn are_digits(text: &str, count: usize) -> bool {
    text.len() == count && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_zip_code(code: &str) -> bool {
    let (zip, plus_four) = code.split_once('-').unwrap_or((code, "0000"));
    are_digits(zip, 5) && are_digits(plus_four, 4) && zip != "00000"
}

fn commit(store: &mut Store, mut form: Form, now_s: i64) -> Result<Value, Refusal> {
    let calculation_id = required(&mut form, "calculation")?;
    let reference = required(&mut form, "reference")?;
    form.finish()?;
    let calculation = store.tax.calculations.get(&calculation_id);
    let calculation = calculation.ok_or_else(|| Refusal::missing("tax calculation", &calculation_id))?;
    if calculation.is_committed || calculation.expires_s <= now_s {
        return Err(Refusal::parameter("calculation", "parameter_invalid"));
    }
    let mut items = calculation.items.clone();
    for item in &mut items {
        item.id = store.fresh_id("tax_li");
    }
    let id = store.fresh_id("tax");
    let body =
        store.tax.add(Transaction { id, reference, original: None, is_full_reversal: false, items })?;
    store.tax.calculations.entry(calculation_id).and_modify(|calculation| calculation.is_committed = true);
    Ok(body)
}

fn reverse(store: &mut Store, mut form: Form) -> Result<Value, Refusal> {
    let original_id = required(&mut form, "original_transaction")?;
    let reference = required(&mut form, "reference")?;
    let id = store.fresh_id("tax");
    let tax = &mut store.tax;
    let original = tax.transactions.get(&original_id);
    let original = original.ok_or_else(|| Refusal::missing("tax transaction", &original_id))?;
    if original.is_full_reversal || tax.reversals_of(&original_id).any(|reversal| reversal.is_full_reversal) {
        return Err(Refusal::parameter("original_transaction", "parameter_invalid"));
    }
    let mode = required(&mut form, "mode")?;
    let items = match mode.as_str() {
        // As at Stripe, earlier partial reversals are not deducted.
        "full" => {
            let opposite =
                |item: &Item| Item { amount: -item.amount, amount_tax: -item.amount_tax, ..item.clone() };
            original.items.iter().map(opposite).collect()
        }
        "partial" if tax.reversals_of(&original_id).count() < MAX_PARTIAL_REVERSALS => {
            partial_items(tax, original, &mut form)?
        }
        _ => return Err(Refusal::parameter("mode", "parameter_invalid")),
    };
    form.finish()?;
    tax.add(Transaction {
        id,
        reference,
        original: Some(original_id),
        is_full_reversal: mode == "full",
        items,
    })
}

fn partial_items(tax: &Tax, original: &Transaction, form: &mut Form) -> Result<Vec<Item>, Refusal> {
    let mut items = Vec::new();
    for object in (0..MAX_LINES).map(|at| format!("line_items[{at}]")).chain(["shipping_cost".to_owned()]) {
        let name = |field: &str| format!("{object}[{field}]");
        let Some(amount) = form.take_i64(&name("amount"))? else { continue };
        let amount_tax = form.take_i64(&name("amount_tax"))?;
        let amount_tax =
            amount_tax.ok_or_else(|| Refusal::parameter(&name("amount_tax"), "parameter_missing"))?;
        let (item, reference) = if object == "shipping_cost" {
            (original.items.iter().find(|item| item.reference.is_none()), None)
        } else {
            let id = required(form, &name("original_line_item"))?;
            (original.items.iter().find(|item| item.id == id), Some(required(form, &name("reference"))?))
        };
        let item = item.ok_or_else(|| Refusal::parameter(&object, "resource_missing"))?;
        let (amount_left, tax_left) = tax.remaining(original, &item.id);
        if !(-amount_left..=0).contains(&amount) || !(-tax_left..=0).contains(&amount_tax) {
            return Err(Refusal::parameter(&name("amount"), "parameter_invalid_integer"));
        }
        items.push(Item { id: item.id.clone(), reference, amount, amount_tax });
    }
    if items.is_empty() {
        return Err(Refusal::parameter("line_items", "parameter_missing"));
    }
    Ok(items)
}
