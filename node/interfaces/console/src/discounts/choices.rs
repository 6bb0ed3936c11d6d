//! What the form of a discount offers to choose from.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::{Value, json};
use shop::Currency;
use shop::catalog::{Sku, sku};
use shop::storefront::storefront;
use shop::user::Scope;
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::ProductsQuery;
use shopnode_app::lists::list_products;
use shopnode_gateway::Problem;

use crate::kit::{Form, Page, keyed, listed_collections};

const SELECTIONS: [&str; 3] = ["products", "get_products", "excluded"];
/// As many as a promotion can have.
const MAX_CHOSEN: usize = 2_500;
const FOUND_PRODUCTS: u16 = 8;
const MAX_FOUND_VARIANTS: usize = 50;

#[derive(Serialize)]
struct Variant {
    sku: Sku,
    /// `None` if no product has the SKU, or the member may not see products.
    title: Option<String>,
    options: String,
}

/// Returns the currencies in which shoppers pay, the shop's own first.
pub fn currencies(page: &Page) -> Result<Vec<Currency>, Problem> {
    let mut all = page.call.app.read_now(|view| Ok(storefront(view)?.settings.currencies))?.value;
    all.retain(|currency| *currency != page.settings.currency);
    all.insert(0, page.settings.currency);
    Ok(all)
}

/// `stored` is the promotion as JSON, or null.
pub async fn all(page: &Page, stored: &Value, form: Option<&Form>) -> Result<Value, Problem> {
    let rules = page.call.app.read_now(|view| Ok(page.call.app.rules.get(view)?))?.value;
    let methods = rules.shipping.iter().flat_map(|table| &table.methods);
    let methods: BTreeMap<_, _> = methods
        .map(|method| (&method.name, method.title.as_deref().unwrap_or(method.name.as_str())))
        .collect();
    let mut currencies = currencies(page)?;
    for money in ["amounts", "min_subtotals"].iter().filter_map(|name| stored[name].as_array()).flatten() {
        let currency = money["currency"].as_str().and_then(|code| code.parse::<Currency>().ok());
        let unlisted = currency.filter(|currency| !currencies.contains(currency));
        currencies.extend(unlisted);
    }
    let mut offered = BTreeMap::new();
    for selection in SELECTIONS {
        offered.insert(selection, variants(page, selection, stored, form).await?);
    }
    let collections = listed_collections(page).await?;
    Ok(
        json!({"collections": collections, "methods": Vec::from_iter(methods), "currencies": currencies, "variants": offered}),
    )
}

/// Returns the variants that match a selection's search field, and then those that are stored or checked.
async fn variants(
    page: &Page,
    selection: &str,
    stored: &Value,
    form: Option<&Form>,
) -> Result<Value, Problem> {
    let may_see = page.may(Scope::CatalogRead);
    let words = form.map_or("", |form| form.text(&format!("_find_{selection}")));
    let mut skus = Vec::new();
    let mut problem = None;
    if may_see && !words.is_empty() {
        let query = ProductsQuery {
            q: Some(words.to_owned()),
            limit: Limit::new(FOUND_PRODUCTS),
            ..ProductsQuery::default()
        };
        match list_products(&page.call, query).await {
            Ok(found) => {
                let variants = found.value.data.into_iter().flat_map(|product| product.variants);
                skus.extend(variants.map(|variant| variant.sku));
                skus.sort_by_key(|sku| !sku.as_str().eq_ignore_ascii_case(words));
                skus.truncate(MAX_FOUND_VARIANTS);
            }
            Err(refused) => problem = Some(keyed(refused.detail())),
        }
    }
    let is_in_vain = !words.is_empty() && skus.is_empty();
    let checked = form.map_or("", |form| form.text(&format!("{selection}/skus"))).lines().take(MAX_CHOSEN);
    let kept = stored[selection]["skus"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let chosen: BTreeSet<Sku> = checked.chain(kept).filter_map(|text| text.parse().ok()).collect();
    let others: Vec<Sku> = chosen.into_iter().filter(|sku| !skus.contains(sku)).collect();
    skus.extend(others);
    let rows = page.call.app.read_local(move |view| {
        let row = |code: Sku| -> Result<Variant, Problem> {
            let record = sku(view, &code)?.filter(|_| may_see);
            let (title, options) = record.map(|record| (record.title, record.options)).unzip();
            Ok(Variant { sku: code, title, options: options.unwrap_or_default() })
        };
        skus.into_iter().map(row).collect::<Result<Vec<_>, _>>()
    });
    let rows = rows.await?.value;
    Ok(json!({"rows": rows, "is_in_vain": is_in_vain, "problem": problem}))
}
