//! A collection's condition as a row of its form: `{kind, value, currency}`.

use serde_json::{Value, json};
use shop::catalog::{Condition, Slug};
use shop::{Detail, Money, detail};
use shopnode_base::language::Language;
use shopnode_files::import::{Decimal, minor_units};
use shopnode_theme::format::decimal;

use crate::kit::Page;

pub(super) fn row(page: &Page, condition: &Condition) -> Value {
    let text = |kind: &str, value: &str| json!({"kind": kind, "value": value});
    let price = |kind: &str, price: &Money| {
        let value = decimal(*price).replace('.', if page.language == Language::GERMAN { "," } else { "." });
        json!({"kind": kind, "value": value, "currency": price.currency})
    };
    match condition {
        Condition::Tag(tag) => text("tag", tag),
        Condition::NotTag(tag) => text("not_tag", tag),
        Condition::Vendor(vendor) => text("vendor", vendor),
        Condition::TitleContains(words) => text("title_contains", words),
        Condition::Category(slug) => text("category", slug.as_str()),
        Condition::PriceBelow(limit) => price("price_below", limit),
        Condition::PriceFrom(limit) => price("price_from", limit),
        Condition::OnSale(is) => text(if *is { "on_sale" } else { "not_on_sale" }, ""),
        Condition::InStock(is) => text(if *is { "in_stock" } else { "sold_out" }, ""),
    }
}

/// Returns the condition of a row, or what is wrong with its value.
pub(super) fn read(page: &Page, row: &Value) -> Result<Condition, Detail> {
    let value = row["value"].as_str().unwrap_or_default().to_owned();
    let price = || {
        let currency =
            row["currency"].as_str().and_then(|code| code.parse().ok()).unwrap_or(page.settings.currency);
        let sign = if page.language == Language::GERMAN { Decimal::Comma } else { Decimal::Point };
        minor_units(&value, currency, Some(sign)).map(|amount| Money::new(amount, currency))
    };
    Ok(match row["kind"].as_str().unwrap_or("tag") {
        kind @ ("on_sale" | "not_on_sale") => Condition::OnSale(kind == "on_sale"),
        kind @ ("in_stock" | "sold_out") => Condition::InStock(kind == "in_stock"),
        _ if value.is_empty() => return Err(detail!("fill in this field").into()),
        "price_below" => Condition::PriceBelow(price()?),
        "price_from" => Condition::PriceFrom(price()?),
        "category" => {
            Condition::Category(Slug::derive(&value).ok_or(detail!("enter a name with a letter or a digit"))?)
        }
        "title_contains" => Condition::TitleContains(value),
        "vendor" => Condition::Vendor(value),
        "not_tag" => Condition::NotTag(value),
        "tag" => Condition::Tag(value),
        _ => return Err("choose a condition".into()),
    })
}
