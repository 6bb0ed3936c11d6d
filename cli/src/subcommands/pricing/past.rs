//! Finds the rules that the shop had at an earlier time, by taking back the changes in its audit trail.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::Timestamp;
use shop::catalog::{Sku, Slug};
use shop::pricing::PriceRule;
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::ShippingMethod;
use shop::pricing::tax::TaxRate;
use shopnode_api_types::Page;
use shopnode_api_types::audit::{AuditEntryDetail, AuditEntryView, AuditMemberView};
use shopnode_files::rule_sheet::{History, PriceRow, Row, differing};
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;

/// The maximum number of changes that are taken back in one object.
const MAX_ENTRIES: usize = 100;

pub trait Past: Row {
    /// The scope without which [`Past::at`] is refused.
    const SCOPE: &'static str = "audit:read";

    /// Returns the rules at `time` and since, at least for the keys of `wanted`. A rule whose past is unknown is left out, so it counts as newer.
    async fn at(
        context: &Context,
        time: Timestamp,
        stored: &[Self],
        wanted: &[&Self],
    ) -> Result<History<Self>, Failure>;
}

impl Past for TaxRate {
    async fn at(
        context: &Context,
        time: Timestamp,
        stored: &[Self],
        _: &[&Self],
    ) -> Result<History<Self>, Failure> {
        let tables = versions(context, time, "tax", "/rates", json!({"rates": stored})).await?;
        Ok(history(tables, |table| list(&table["rates"])))
    }
}

impl Past for ShippingMethod {
    async fn at(
        context: &Context,
        time: Timestamp,
        stored: &[Self],
        _: &[&Self],
    ) -> Result<History<Self>, Failure> {
        let tables = versions(context, time, "shipping", "/methods", json!({"methods": stored})).await?;
        Ok(history(tables, |table| list(&table["methods"])))
    }
}

impl Past for Promotion {
    async fn at(
        context: &Context,
        time: Timestamp,
        stored: &[Self],
        wanted: &[&Self],
    ) -> Result<History<Self>, Failure> {
        let stored = BTreeMap::from_iter(stored.iter().map(|rule| (&rule.name, rule)));
        let mut all = History::default();
        for name in wanted.iter().map(|rule| &rule.name) {
            let now = stored.get(name).map_or_else(|| json!({}), |rule| json!(rule));
            let versions = versions(context, time, &format!("promotions/{name}"), "", now).await?;
            let History { then, since } = history(versions, |mut rule| {
                // The trail counts single-use codes under the same object.
                if let Some(fields) = rule.as_object_mut() {
                    fields.remove("codes");
                }
                Vec::from_iter(field::<Self>(&rule))
            });
            all.then.extend(then);
            all.since.extend(since);
        }
        Ok(all)
    }
}

/// Price rules are parts of products, which have a time of their own. The trail only tells what has changed in them.
impl Past for PriceRow {
    const SCOPE: &'static str = "catalog:read";

    async fn at(
        context: &Context,
        time: Timestamp,
        stored: &[Self],
        wanted: &[&Self],
    ) -> Result<History<Self>, Failure> {
        let query = json!({"updated_at[gte]": time});
        let mut newer: Vec<Value> = super::matching(context, &op::ListProducts.at([]), query).await?;
        newer.retain(|product| field::<Timestamp>(&product["updated_at"]).is_some_and(|at| at >= time));
        let newer_skus = BTreeSet::from_iter(newer.iter().flat_map(skus));
        let wanted_skus = BTreeSet::from_iter(wanted.iter().map(|row| &row.sku));
        let older = stored.iter().filter(|row| !newer_skus.contains(&row.sku));
        let mut all = History { then: Vec::from_iter(older.cloned()), since: Vec::new() };
        if !newer_skus.iter().any(|sku| wanted_skus.contains(sku)) {
            return Ok(all);
        }
        let unknown = match lists_changed_in_bulk(context, time, &newer).await {
            Err(Failure::Refused(refusal)) if refusal.status == 403 => return Ok(all),
            lists => lists?,
        };
        for product in &newer {
            if skus(product).iter().any(|sku| wanted_skus.contains(sku)) {
                let History { then, since } = price_history(context, time, product).await?;
                all.then.extend(then.into_iter().filter(|row| !unknown.contains(&row.rule.list)));
                all.since.extend(since);
            }
        }
        // The bulk change may have deleted these very rules.
        let unsure =
            wanted.iter().filter(|row| newer_skus.contains(&row.sku) && unknown.contains(&row.rule.list));
        all.since.extend(unsure.copied().cloned());
        Ok(all)
    }
}

/// Returns the price lists that were changed in more products than the trail names. The first product stands for the others.
async fn lists_changed_in_bulk(
    context: &Context,
    time: Timestamp,
    products: &[Value],
) -> Result<BTreeSet<Slug>, Failure> {
    let query = json!({"command": "pricing.set_prices", "created_at[gte]": time});
    let entries: Vec<AuditEntryView> = super::matching(context, &op::ListAudit.at([]), query).await?;
    let bulk = entries.iter().filter(|entry| entry.records as usize > entry.objects.len());
    let first = BTreeSet::from_iter(bulk.filter_map(|entry| entry.objects.first()).map(String::as_str));
    let mut lists = BTreeSet::new();
    for product in products {
        if product["id"].as_str().is_some_and(|id| first.contains(id)) {
            let now = prices(product);
            let History { then, since } = price_history(context, time, product).await?;
            let changed =
                differing(&now, &then).into_iter().chain(differing(then.iter().chain(&since), &now));
            lists.extend(changed.map(|row| row.rule.list.clone()));
        }
    }
    Ok(lists)
}

async fn price_history(
    context: &Context,
    time: Timestamp,
    product: &Value,
) -> Result<History<PriceRow>, Failure> {
    let id = product["id"].as_str().unwrap_or_default();
    let versions = versions(context, time, id, "/variants", product.clone()).await?;
    Ok(history(versions, |product| prices(&product)))
}

fn prices(product: &Value) -> Vec<PriceRow> {
    let mut rows = Vec::new();
    for variant in product["variants"].as_array().into_iter().flatten() {
        if let Some(sku) = field::<Sku>(&variant["sku"]) {
            let rules = list::<PriceRule>(&variant["details"]["price_rules"]);
            rows.extend(rules.into_iter().map(|rule| PriceRow { sku: sku.clone(), rule }));
        }
    }
    rows
}

fn skus(product: &Value) -> Vec<Sku> {
    product["variants"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|variant| field(&variant["sku"]))
        .collect()
}

/// Reads the rules of an object's versions, of which the last is the oldest.
fn history<T>(mut versions: Vec<Value>, rules: impl Fn(Value) -> Vec<T>) -> History<T> {
    let then = versions.pop().map(&rules).unwrap_or_default();
    History { then, since: versions.into_iter().flat_map(rules).collect() }
}

/// Takes back the changes to one part of an object, and returns each version, newest first. The last is null if the trail does
/// not have them all.
async fn versions(
    context: &Context,
    time: Timestamp,
    object: &str,
    part: &str,
    mut value: Value,
) -> Result<Vec<Value>, Failure> {
    let query = json!({"object": object, "created_at[gte]": time, "limit": MAX_ENTRIES});
    let answer = context.client.get(&op::ListAudit.at([]), &query).await?;
    let entries: Page<AuditEntryView> = output::read(&answer.body)?;
    if entries.next_cursor.is_some() {
        return Ok(vec![Value::Null]);
    }
    let mut versions = vec![value.clone()];
    for entry in entries.data {
        let detail: AuditEntryDetail = context.client.fetch(&op::GetAuditEntry.at([&entry.index])).await?;
        for change in detail.changes.iter().rev().filter(|change| change.object == object) {
            let mut members = change.members.iter().filter(|member| member.pointer.starts_with(part));
            if change.omitted || members.any(|member| take_back(&mut value, member).is_none()) {
                versions.push(Value::Null);
                return Ok(versions);
            }
            versions.push(value.clone());
        }
    }
    Ok(versions)
}

/// Gives a field its old value. Returns `None` if there is no place for it.
fn take_back(value: &mut Value, member: &AuditMemberView) -> Option<()> {
    let (parent, name) = member.pointer.rsplit_once('/')?;
    let name = name.replace("~1", "/").replace("~0", "~");
    match value.pointer_mut(parent)? {
        Value::Object(fields) if member.before.is_null() => {
            fields.remove(&name);
        }
        Value::Object(fields) => {
            fields.insert(name, member.before.clone());
        }
        Value::Array(items) => items.get_mut(name.parse::<usize>().ok()?)?.clone_from(&member.before),
        _ => return None,
    }
    Some(())
}

fn field<T: DeserializeOwned>(value: &Value) -> Option<T> {
    serde_json::from_value(value.clone()).ok()
}

fn list<T: DeserializeOwned>(value: &Value) -> Vec<T> {
    field(value).unwrap_or_default()
}
