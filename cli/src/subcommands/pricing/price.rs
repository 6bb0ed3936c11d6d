//! `shopctl price`.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use shop::catalog::{Sku, Slug};
use shop::pricing::{Area, PriceRule};
use shop::{Currency, Money};
use shopnode_api_types::pricing::{QuoteView, VariantPrices};
use shopnode_files::rule_sheet::PriceRow;
use shopnode_operations::{self as op, Operation};

use super::file::{Sheet, export};
use super::{conversion, idle, view};
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, PAGING};
use crate::subcommands::payment::amount;
use crate::subcommands::product;
use crate::table::Table;
use crate::verb::{Layout, Request, Verb};

/// This many variants fit into one command, even with all the rules that they may have.
const VARIANTS_PER_COMMAND: usize = 25;

pub const NOUN: Verb = noun! {
    /// Manage sales, quantity prices and price lists, and quote orders
    "price":

    /// List the price rules
    "list"(..PAGING) => read(op::ListPrices) via list();
    /// Set the regular price of a variant. Its price rules stay
    "set"(
        sku: Sku,
        /// Such as 12.50EUR. Prices in other currencies stay
        price: Vec<Money> [Required] = amount::parse,
    ) => patch(op::PatchVariant).says("updated the variant {$sku}").shows(product::view::ONE)
        via product::change_variant(sku, price);
    /// Import price rules. Replaces the rules of the file's variants in the file's price lists, and keeps all
    /// others
    "import"(..sheet: Sheet) => run(import(sheet));
    /// Export all price rules as CSV, or as JSON (`-o json`)
    "export" => run(export_all());
    /// Delete a price list or a sale
    "delete"(
        list: Slug,
        /// Only for this variant
        --sku: Option<Sku>,
    ) => run(delete(list, sku));
    /// Show what an order would cost now, with a breakdown
    "quote"(
        /// Order lines, e.g. TEA-1 or TEA-1=3
        lines "SKU[=UNITS]": Vec<String> [Required],
        /// Default: the shop's currency
        --currency: Option<Currency> => "currency",
        /// Shipping destination, e.g. FR or US-TX/78701
        --to "PLACE": Option<Area>,
        /// Promotion code. Can be repeated
        --code: Vec<String> => "codes",
        /// Shipping method (default: the cheapest)
        --method: Option<Slug> => "shipping_method",
    ) => change(op::Quote).shows(&[SUMS, Layout::with(typed!(breakdown)).unless_empty()])
        via quote(lines, to);
    ..conversion::MISSING;
    ..conversion::CONVERT;
};

const SUMS: Layout = details! {
    "subtotal": money("subtotal"),
    "discount": money("discount"),
    "shipping": money("shipping"),
    "tax": money("tax"),
    "tax in prices": money("tax_in_prices"),
    "total": money("total"),
    "obstacle": each("obstacles").item("{detail}"),
};

async fn list(request: Request<'_>) -> Result<(), Failure> {
    let table = |found: Vec<VariantPrices>| vec![view::rules(request.context, &rows(&found))];
    paging::list_with(&request, &|found| output::decode(found).map(table)).await
}

async fn import(context: &Context, sheet: Sheet) -> Result<(), Failure> {
    let received: Vec<Value> = super::all(context, &op::ListPrices.at([])).await?;
    let stored: Vec<VariantPrices> = super::typed(&received)?;
    let rules = sheet.numbered(context, &rows(&stored)).await?;
    idle::prices(context, &rules).await?;
    let mut lists = BTreeMap::<Slug, BTreeMap<Sku, Vec<PriceRule>>>::new();
    for (_, PriceRow { sku, rule }) in rules {
        lists.entry(rule.list.clone()).or_default().entry(sku).or_default().push(rule);
    }
    let received = BTreeMap::from_iter(stored.iter().map(|variant| &variant.sku).zip(&received));
    let mut changes = BTreeMap::<Slug, BTreeMap<Sku, Value>>::new();
    for (list, variants) in lists {
        let change = changes.entry(list).or_default();
        for (sku, rules) in variants {
            let old = received.get(&sku).map_or(&Value::Null, |variant| &variant["rules"]);
            change.insert(sku, keep_unknown::<Vec<PriceRule>>(old, &rules)?);
        }
    }
    for (list, variants) in changes {
        replace(context, &list, variants).await?;
    }
    Ok(())
}

async fn export_all(context: &Context) -> Result<(), Failure> {
    if context.output.is_json() {
        return super::export_json(context, &op::ListPrices.at([])).await;
    }
    export(context, &rows(&super::all(context, &op::ListPrices.at([])).await?))
}

async fn delete(context: &Context, list: Slug, sku: Option<Sku>) -> Result<(), Failure> {
    let mut found = rows(&super::all(context, &op::ListPrices.at([])).await?);
    found.retain(|row| row.rule.list == list && sku.as_ref().is_none_or(|sku| row.sku == *sku));
    if found.is_empty() {
        return Err(Failure::Failed(format!("the list {list} has no such prices: see `shopctl price list`")));
    }
    replace(context, &list, found.into_iter().map(|row| (row.sku, json!([]))).collect()).await
}

fn rows(variants: &[VariantPrices]) -> Vec<PriceRow> {
    let rules = variants.iter().flat_map(|variant| variant.rules.iter().map(|rule| (&variant.sku, rule)));
    rules.map(|(sku, rule)| PriceRow { sku: sku.clone(), rule: rule.clone() }).collect()
}

async fn replace(context: &Context, list: &Slug, variants: BTreeMap<Sku, Value>) -> Result<(), Failure> {
    let variants: Vec<_> =
        variants.into_iter().map(|(sku, rules)| json!({"sku": sku, "rules": rules})).collect();
    for (step, part) in variants.chunks(VARIANTS_PER_COMMAND).enumerate() {
        let body = Payload::json(&json!({"list": list, "variants": part}))?;
        let done = step * VARIANTS_PER_COMMAND;
        let put = context.client.change(&op::PutPrices.at([]), body).await;
        put.inspect_err(|_| {
            context
                .output
                .say(&format!("stopped in the list {list} after {done} variants; it is safe to retry, with --overwrite for an export"))
        })?;
    }
    context.output.say(&format!("variants changed in the list {list}: {}", variants.len()));
    Ok(())
}

async fn quote(mut request: Request<'_>, lines: Vec<String>, to: Option<Area>) -> Result<(), Failure> {
    if !request.is_given("currency") {
        let storefront: Value = request.context.client.fetch(&op::GetStoreStorefront.at([])).await?;
        let unnamed = || Failure::Failed("the shop does not name its currency: pass --currency".into());
        request.set(&["currency"], storefront["currency"].as_str().ok_or_else(unnamed)?.into());
    }
    let lines = lines.iter().map(|line| line.rsplit_once('=').unwrap_or((line, "1")));
    request.set(&["lines"], lines.map(|(sku, quantity)| json!({"sku": sku, "quantity": quantity})).collect());
    if let Some(to) = to {
        let address =
            json!({"country": to.country(), "region": to.region(), "postal_code": to.postal_code()});
        request.set(&["shipping_address"], address);
    }
    request.finish().await
}

fn breakdown(quote: &QuoteView) -> Table {
    view::breakdown(&quote.pricing, quote.total.currency)
}
