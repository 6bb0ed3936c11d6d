//! Collections, in Matrixify's columns. Each rule and each picked product has a row of its own, so that deleting the row removes
//! nothing else.

use shop::catalog::{self, Category, CategorySort, Condition, Slug};
use storage::{Fault, View};

use super::sheet::{Rows, columns, json, plain, text};
use super::{Cell, Context, Sheet};
use crate::stamp::stamp;

pub const COLLECTIONS: Sheet<Slug> = Sheet { name: "collections", header: COLLECTION, rows };

fn rows(view: &View<'_>, slug: &Slug, _: &Context) -> Result<Rows, Fault> {
    let Some(category) = catalog::category(view, slug)? else { return Ok(Vec::new()) };
    let stamp = stamp(view, slug.as_str(), &(&category.title, &*category.details))?;
    let mut rows = vec![row(slug, &stamp, Some(&category), None, None)];
    rows.extend(category.details.conditions.iter().map(|rule| row(slug, &stamp, None, Some(rule), None)));
    for (position, id) in (1..).zip(&category.details.products) {
        rows.extend(
            catalog::product(view, *id)?.map(|it| row(slug, &stamp, None, None, Some((&it.slug, position)))),
        );
    }
    Ok(rows)
}

columns! {
    COLLECTION, fn row(slug: &Slug, stamp: &str, category: Option<&Category>, rule: Option<&Condition>, product: Option<(&Slug, u32)>) {
        let details = category.map(|category| &category.details);
        let (field, relation, value) = rule.map(rule_cells).unwrap_or_default();
    }
    "Handle" => Cell::text(slug.as_str()),
    "Title" => text(category.map(|category| &category.title)),
    "Body HTML" => text(details.map(|details| &details.description)),
    "Image Src" => text(details.and_then(|details| details.image.as_ref())),
    "SEO Title" => text(details.and_then(|details| details.seo_title.as_ref())),
    "SEO Description" => text(details.and_then(|details| details.seo_description.as_ref())),
    "Sort Order" => plain(details.map(|details| sort_order(details.sort))),
    "Must Match" => plain(details.map(|details| if details.match_any { "any condition" } else { "all conditions" })),
    "Rule: Product Column" => Cell::plain(field),
    "Rule: Relation" => Cell::plain(relation),
    "Rule: Condition" => value,
    "Product: Handle" => text(product.map(|(slug, _)| slug.as_str())),
    "Product: Position" => plain(product.map(|(_, position)| position)),
    "Shopnode Parent" => text(details.and_then(|details| details.parent.as_ref()).map(Slug::as_str)),
    "Shopnode Position" => plain(details.map(|details| details.position)),
    "Shopnode Translations" => json(&details.map(|details| &details.translations)),
    "Shopnode Export Stamp" => Cell::plain(stamp),
}

fn sort_order(sort: CategorySort) -> &'static str {
    match sort {
        CategorySort::Manual => "Manual",
        CategorySort::BestSelling => "Best Selling",
        CategorySort::Newest => "Created Descending",
        CategorySort::PriceAscending => "Price",
        CategorySort::PriceDescending => "Price Descending",
    }
}

fn rule_cells(rule: &Condition) -> (&'static str, &'static str, Cell) {
    match rule {
        Condition::Tag(tag) => ("Tag", "Equals", Cell::text(tag)),
        Condition::NotTag(tag) => ("Tag", "Not Equals", Cell::text(tag)),
        Condition::Vendor(vendor) => ("Vendor", "Equals", Cell::text(vendor)),
        Condition::TitleContains(words) => ("Title", "Contains", Cell::text(words)),
        Condition::Category(slug) => ("Type", "Equals", Cell::text(slug.as_str())),
        Condition::PriceBelow(price) => ("Variant Price", "Less Than", Cell::plain(price)),
        Condition::PriceFrom(price) => ("Variant Price", "At Least", Cell::plain(price)),
        Condition::OnSale(true) => ("Variant Compare At Price", "Is Not Empty", Cell::default()),
        Condition::OnSale(false) => ("Variant Compare At Price", "Is Empty", Cell::default()),
        Condition::InStock(true) => ("Variant Inventory", "Greater Than", Cell::plain(0)),
        Condition::InStock(false) => ("Variant Inventory", "Less Than", Cell::plain(1)),
    }
}
