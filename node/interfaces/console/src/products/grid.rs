//! The grid of prices and stock. A field is named `COLUMN/CURRENCY_OR_LOCATION/SKU`.

use axum::response::Response;
use serde_json::{Value, json};
use shop::inventory::Stock;
use shop::user::Scope;
use shop::{Code, Currency, detail};
use shopnode_api_types::catalog::{MAX_CHANGED_VALUES, PercentChange};
use shopnode_api_types::from_value;
use shopnode_app::catalog::changes::change_variants;
use shopnode_app::stock::{item_of, repoint};
use shopnode_gateway::Problem;
use storage::Read;

use super::{choices, confirm_free, list, wrong};
use crate::history::undo_parameter;
use crate::kit::{Form, Page, Screen, done};
use crate::stock::open_locations;

/// Each row has two prices, and all of them must fit into one request.
const MAX_ROWS: usize = MAX_CHANGED_VALUES / 2;

pub async fn show(page: Page) -> Result<Screen, Problem> {
    screen(page, None).await
}

/// With a change by per cent, each row also has the price that it would get.
async fn screen(page: Page, change: Option<(PercentChange, Option<u8>)>) -> Result<Screen, Problem> {
    let locations = open_locations(&page).await?;
    let asked = page.parameter("location");
    let location =
        locations.iter().find(|known| asked == Some(known.id.to_string().as_str())).or(locations.first());
    let location = location.map(|location| location.id);
    let rows = async {
        let currency: Currency = match page.parameter("currency") {
            Some(code) => {
                code.parse().map_err(|_| Problem::new(Code::InvalidParameter, "there is no such currency"))?
            }
            None => page.settings.currency,
        };
        let found = list::indexed_products(&page, &["currency", "location"]).await?;
        let read = page.call.read(move |view| {
            let variants = found.data.iter().flat_map(|(id, product)| {
                product.variants.iter().map(move |variant| (id, product, variant))
            });
            let mut rows = Vec::new();
            for (id, product, variant) in variants.take(MAX_ROWS) {
                let mut on_hand = None;
                if let Some(location) = location.filter(|_| variant.details.tracks_stock) {
                    let row = view.get::<Stock>(&(variant.sku.clone(), location))?;
                    on_hand = Some(row.map_or(0, |row| row.levels.on_hand));
                }
                let price = variant.prices.iter().find(|price| price.currency == currency);
                let changed = price.zip(change).map(|(price, (change, ending))| change.of(*price, ending));
                rows.push(json!({
                    "id": id, "title": product.title, "image": product.images.first(), "options": variant.options,
                    "sku": variant.sku, "price": price, "changed": changed,
                    "compare_at": variant.details.compare_at_in(currency), "on_hand": on_hand,
                }));
            }
            let all: usize = found.data.iter().map(|(_, product)| product.variants.len()).sum();
            let left_out = all - rows.len();
            Ok(json!({"rows": rows, "left_out": left_out, "currency": currency, "list": {"next_cursor": found.next_cursor}}))
        });
        Ok(read.await?.value)
    };
    let stock =
        json!({"locations": locations, "location": location, "may_count": page.may(Scope::StockWrite)});
    Ok(page.list("products/grid.html", rows.await)?.and(stock).and(choices(&page).await?))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let (prices, counts) =
            if form.text("_form") == "percent" { (by_percent(&form)?, Vec::new()) } else { cells(&form)? };
        let next = format!("{}?{}", form.call.path, form.text("_list").trim_start_matches('?'));
        if prices.is_empty() && counts.is_empty() {
            return Ok(next);
        }
        let bodies = |cells: &[Cell]| Vec::from_iter(cells.iter().map(|(_, body)| body.clone()));
        let input = from_value(json!({"prices": bodies(&prices), "stock": bodies(&counts)}))?;
        let changed = change_variants(&form.call, input, form.fingerprint).await.map_err(|problem| {
            repoint(problem, |pointer| {
                let field =
                    |list, cells: &[Cell]| Some(format!("/{}", cells.get(item_of(pointer, list)?.0)?.0));
                field("/prices", &prices).or_else(|| field("/stock", &counts))
            })
        })?;
        let undo =
            if counts.is_empty() { undo_parameter(changed.index, prices.len()) } else { String::new() };
        Ok(format!("{}&count={}{undo}", done(next, "changed"), prices.len() + counts.len()))
    };
    form.submit(saved, screen(page, percent_change(&form).ok())).await
}

/// The name of a field, and its change as the API takes it.
type Cell = (String, Value);

/// Returns the changed prices and the changed counts.
fn cells(form: &Form) -> Result<(Vec<Cell>, Vec<Cell>), Problem> {
    let mut prices = Vec::new();
    let mut counts = Vec::new();
    for change in form.changes()? {
        let name = change.name.to_owned();
        let before = change.before;
        let after = change.after;
        match change.name.splitn(3, '/').collect::<Vec<_>>()[..] {
            ["count", ..] if after.is_null() => return Err(wrong(&name, detail!("enter a whole number"))),
            ["count", location, sku] => {
                counts.push((
                    name,
                    json!({"sku": sku, "location_id": location, "on_hand": after, "if_on_hand": before}),
                ));
            }
            // A short pasted column must not take products off sale.
            ["price", ..] if after.is_null() => return Err(wrong(&name, detail!("enter a price"))),
            [column, currency, sku] => {
                let body = json!({
                    "sku": sku, "currency": currency, "compare_at": column == "compare_at",
                    "amount": after, "remove": after.is_null(), "if_amount": before,
                });
                prices.push((name, body));
            }
            _ => {}
        }
    }
    Ok((prices, counts))
}

/// Returns the percentage, and the ending to round to.
fn percent_change(form: &Form) -> Result<(PercentChange, Option<u8>), Problem> {
    let ending = if form.text("ending").is_empty() { None } else { Some(form.parse("ending")?) };
    Ok((form.parse("percent")?, ending))
}

/// Returns a change of each price that the page showed, which `price` lists as `AMOUNT SKU`.
fn by_percent(form: &Form) -> Result<Vec<Cell>, Problem> {
    let (percent, ending) = percent_change(form)?;
    if percent.makes_free() {
        confirm_free(form, "percent")?;
    }
    let change = |(amount, sku): (&str, &str)| {
        let currency = form.text("currency");
        let percent = form.text("percent");
        let body = json!({"sku": sku, "currency": currency, "percent": percent, "ending": ending, "if_amount": amount.parse::<i64>().ok()});
        ("percent".to_owned(), body)
    };
    Ok(form.all("price").filter_map(|shown| shown.split_once(' ')).map(change).collect())
}
