//! The products of a draft's lines, and the search for more.

use serde::Serialize;
use shop::catalog::{self, LineField, Sku, Status};
use shop::inventory::queries::availability;
use shop::order::DraftLine;
use shop::user::Scope;
use shop::{Currency, Money};
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::ProductsQuery;
use shopnode_app::lists::list_products;
use shopnode_gateway::Problem;
use storage::{Fault, View};

use crate::kit::Page;

const MAX_PRODUCTS: u16 = 8;
const MAX_FOUND: usize = 12;
const MAX_OPTION_WORDS: usize = 3;

/// A variant, as far as the member may see it.
#[derive(Serialize)]
pub struct Item {
    pub sku: Sku,
    title: String,
    options: String,
    image: Option<String>,
    price: Option<Money>,
    /// `None` if more can be sold than is in stock.
    available: Option<i64>,
    has_quantity_rules: bool,
    line_fields: Vec<LineField>,
}

/// Returns the product of each line that has one.
pub async fn of_lines(
    page: &Page,
    lines: &[DraftLine],
    currency: Currency,
) -> Result<Vec<Option<Item>>, Problem> {
    let may_see = page.may(Scope::CatalogRead);
    load(page, lines.iter().map(|line| line.sku.clone().filter(|_| may_see)).collect(), currency).await
}

/// Returns the variant with this SKU, or else the variants for sale that the words mean.
pub async fn find(page: &Page, words: &str, currency: Currency) -> Result<Vec<Item>, Problem> {
    if words.is_empty() || !page.may(Scope::CatalogRead) {
        return Ok(Vec::new());
    }
    let exact = match words.parse::<Sku>() {
        Ok(typed) => page.call.read_records(|view| Ok(shop::input::sku(view, &typed)?)).await?.value,
        Err(_) => None,
    };
    let skus = match exact {
        Some(sku) => vec![sku],
        None => search(page, words).await?,
    };
    let found = load(page, skus.into_iter().take(MAX_FOUND).map(Some).collect(), currency).await?;
    Ok(found.into_iter().flatten().collect())
}

async fn search(page: &Page, words: &str) -> Result<Vec<Sku>, Problem> {
    let words = words.to_lowercase();
    let words = Vec::from_iter(words.split_whitespace());
    let mut named = Vec::new();
    let mut others = Vec::new();
    // The list finds whole products and knows no options, but the last words may name a variant: "linen shirt blue m".
    for length in (1..=words.len()).rev().take(1 + MAX_OPTION_WORDS) {
        let query = ProductsQuery {
            q: Some(words[..length].join(" ")),
            status: Some(Status::Published),
            limit: Limit::new(MAX_PRODUCTS),
            ..ProductsQuery::default()
        };
        for product in list_products(&page.call, query).await?.value.data {
            for variant in product.variants {
                let options = Vec::from_iter(variant.options.into_values()).join(" ");
                let barcode = variant.details.barcode.unwrap_or_default();
                let text = format!("{} {options} {} {barcode}", product.title, variant.sku).to_lowercase();
                if words.iter().all(|word| text.split_whitespace().any(|own| own.starts_with(*word))) {
                    named.push(variant.sku);
                } else if length == words.len() {
                    others.push(variant.sku);
                }
            }
        }
        if !named.is_empty() || !others.is_empty() {
            break;
        }
    }
    Ok(if named.is_empty() { others } else { named })
}

async fn load(page: &Page, skus: Vec<Option<Sku>>, currency: Currency) -> Result<Vec<Option<Item>>, Problem> {
    let sees_stock = page.may(Scope::StockRead);
    let items = page.call.read(move |view| {
        let one = |sku: Option<Sku>| sku.map_or(Ok(None), |sku| item(view, sku, currency, sees_stock));
        Ok(skus.into_iter().map(one).collect::<Result<Vec<_>, Fault>>()?)
    });
    Ok(items.await?.value)
}

fn item(view: &View<'_>, sku: Sku, currency: Currency, sees_stock: bool) -> Result<Option<Item>, Fault> {
    let Some(record) = catalog::sku(view, &sku)? else { return Ok(None) };
    let product = catalog::indexed_product(view, record.product)?;
    let image = product.as_ref().and_then(|product| product.image_of(&sku)).cloned();
    let is_limited = record.details.tracks_stock && record.backorder == catalog::Backorder::Refuse;
    let stock = if sees_stock && is_limited { availability(view, &sku)? } else { None };
    let price = record.price_in(currency);
    let available = stock.map(|stock| stock.units);
    let line_fields = product.map(|product| product.details.line_fields.clone()).unwrap_or_default();
    Ok(Some(Item {
        sku,
        has_quantity_rules: record.has_quantity_rules(),
        title: record.title,
        options: record.options,
        image,
        price,
        available,
        line_fields,
    }))
}
