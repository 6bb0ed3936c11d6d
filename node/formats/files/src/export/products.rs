//! Products in Shopify's format (Help Center, "Using CSV files to import and export products"). Columns that begin with
//! `Shopnode` hold what that format cannot say. `import/own.rs` reads them.

use std::collections::BTreeMap;

use shop::catalog::{self, Backorder, Company, Product, Slug, Status, Variant};
use shop::ids::ProductId;
use shop::inventory::{Stock, StockRow, queries};
use shop::money::{Currency, Money};
use shopnode_api_types::pricing::ShopZone;
use storage::{Fault, Read, View};

use super::sheet::{Rows, columns, json, plain, text, truth};
use super::stock::on_hand;
use super::{Cell, Context, Sheet};
use crate::import::{EXEMPT, TITLE_OPTION, images_by_sku, sale_rules};

pub const PRODUCTS: Sheet<ProductId> = Sheet { name: "products", header: PRODUCT, rows };

/// What one row shows. The first row has the product's own data, and each row has the next variant and the next image.
struct Shown<'a> {
    product: &'a Product,
    at: usize,
    /// The `Type` of the product.
    kind: Option<&'a str>,
    category_titles: &'a BTreeMap<&'a Slug, String>,
    /// The images that show the variant.
    variant_images: &'a [&'a String],
    /// The variant's stock at the default location, if it is tracked.
    stock: Option<StockRow>,
}

fn rows(view: &View<'_>, id: &ProductId, context: &Context) -> Result<Rows, Fault> {
    let Some(product) = catalog::product(view, *id)? else { return Ok(Vec::new()) };
    let mut titles: BTreeMap<&Slug, String> = BTreeMap::new();
    for slug in product.categories() {
        titles.extend(catalog::category(view, slug)?.map(|category| (slug, category.title)));
    }
    // The import derives a slug from the type. If the title leads to another slug, the type is the slug itself.
    let kind = product.category.as_ref().map(|slug| match titles.get(slug) {
        Some(title) if Slug::derive(title).as_ref() == Some(slug) => titles.remove(slug).unwrap_or_default(),
        _ => slug.to_string(),
    });
    let location = queries::locations(view)?.default_location();
    let images = images_by_sku(&product.images, &product.details.image_variants);
    let zone = context.zone.iana_name().and_then(ShopZone::named).unwrap_or_default();
    let mut rows = Vec::new();
    for at in 0..product.variants.len().max(product.images.len()) {
        let stock = match (product.variants.get(at).filter(|variant| variant.details.tracks_stock), location)
        {
            (Some(variant), Some(location)) => {
                Some(view.get::<Stock>(&(variant.sku.clone(), location))?.unwrap_or_default())
            }
            _ => None,
        };
        let variant_images = product.variants.get(at).and_then(|variant| images.get(&variant.sku));
        let variant_images = variant_images.map(Vec::as_slice).unwrap_or_default();
        let shown = Shown {
            product: &product,
            at,
            kind: kind.as_deref(),
            category_titles: &titles,
            variant_images,
            stock,
        };
        let mut cells = row(&shown, context.currency, &zone);
        cells.extend(context.fields.cells((at == 0).then_some(&product.details)));
        rows.push(cells);
    }
    Ok(rows)
}

// There is no column `Published`: it would overrule an edit of `Status`.
columns! {
    PRODUCT, fn row(shown: &Shown<'_>, currency: Currency, zone: &ShopZone) {
        let (product, variant, image) = (shown.product, shown.product.variants.get(shown.at), shown.product.images.get(shown.at));
        let first = |cell: &dyn Fn() -> Cell| if shown.at == 0 { cell() } else { Cell::default() };
        let each = |cell: &dyn Fn(&Variant) -> Cell| variant.map(cell).unwrap_or_default();
        let name = |option: usize| first(&|| text(product.options.get(option)));
        let value = |option: usize| text(variant.and_then(|variant| variant.options.get(option)));
        let content = variant.and_then(|variant| variant.details.net_content);
        let (rule, group_rules) = variant.map(|variant| sale_rules::split(&variant.details.quantity_rules)).unwrap_or_default();
        let safety = &product.details.safety;
        let company = |company: &Option<Company>, part: fn(&Company) -> &String| first(&|| text(company.as_ref().map(part)));
    }
    "Handle" => Cell::text(product.slug.as_str()),
    "Title" => first(&|| Cell::text(&product.title)),
    "Body (HTML)" => first(&|| Cell::text(&product.description)),
    "Vendor" => first(&|| text(product.vendor.as_ref())),
    "Type" => first(&|| text(shown.kind)),
    "Tags" => first(&|| Cell::text(product.tags.join(", "))),
    "Option1 Name" => first(&|| first_option(product)),
    "Option1 Value" => each(&|variant| Cell::text(variant.options.first().map_or("Default Title", String::as_str))),
    "Option2 Name" => name(1),
    "Option2 Value" => value(1),
    "Option3 Name" => name(2),
    "Option3 Value" => value(2),
    "Variant SKU" => each(&|variant| Cell::text(variant.sku.as_str())),
    "Variant Grams" => each(&|variant| plain(variant.details.weight_grams)),
    "Variant Inventory Tracker" => each(&|variant| plain(variant.details.tracks_stock.then_some("shopify"))),
    "Variant Inventory Qty" [StockRead] => shown.stock.as_ref().map(on_hand).unwrap_or_default(),
    "Variant Inventory Policy" =>
        each(&|variant| Cell::plain(if variant.backorder == Backorder::Allow { "continue" } else { "deny" })),
    "Variant Fulfillment Service" => each(&|_| Cell::plain("manual")),
    "Variant Price" => each(&|variant| amount_in(&variant.prices, currency)),
    "Variant Compare At Price" => each(&|variant| amount_in(&variant.details.compare_at, currency)),
    "Variant Requires Shipping" => each(&|variant| truth(variant.details.needs_shipping)),
    "Variant Taxable" => each(&|variant| truth(tax_category(variant) != Some(EXEMPT))),
    "Variant Barcode" => each(&|variant| text(variant.details.barcode.as_ref())),
    "Image Src" => text(image),
    "Image Alt Text" => text(image.and_then(|url| product.details.image_texts.get(url))),
    "Gift Card" => first(&|| truth(product.details.is_gift_card)),
    "SEO Title" => first(&|| text(product.details.seo_title.as_ref())),
    "SEO Description" => first(&|| text(product.details.seo_description.as_ref())),
    "Cost per item" [CatalogWrite] => each(&|variant| match variant.details.cost {
        Some(cost) if cost.currency == currency => Cell::amount(cost.amount, currency),
        cost => plain(cost),
    }),
    "Status" => first(&|| Cell::plain(if product.status == Status::Published { "active" } else { product.status.as_str() })),
    "Option4 Name" => name(3),
    "Option4 Value" => value(3),
    "Option5 Name" => name(4),
    "Option5 Value" => value(4),
    "Shopnode Currency" => each(&|_| Cell::plain(currency)),
    "Shopnode Other Prices" => each(&|variant| others(&variant.prices, currency)),
    "Shopnode Other Compare At Prices" => each(&|variant| others(&variant.details.compare_at, currency)),
    "Shopnode Price Rules" [CatalogWrite] => each(&|variant| json(&variant.details.price_rules)),
    "Shopnode Tax Category" => each(&|variant| text(tax_category(variant).filter(|category| *category != EXEMPT))),
    "Shopnode Origin" => each(&|variant| text(variant.details.origin.as_ref())),
    "Shopnode HS Code" => each(&|variant| text(variant.details.hs_code.as_ref())),
    "Shopnode Categories" => first(&|| slugs(&product.details.categories)),
    "Shopnode Category Titles" => first(&|| json(shown.category_titles)),
    "Shopnode Translations" => first(&|| json(&product.details.translations)),
    "Shopnode Metadata" => first(&|| json(&product.details.metadata)),
    "Shopnode Exported Qty" [StockRead] => plain(shown.stock.as_ref().map(|stock| stock.levels.on_hand)),
    "Variant Image" => text(shown.variant_images.first()),
    "Shopnode More Variant Images" => json(&shown.variant_images.get(1..)),
    "Unit Price Total Measure" => plain(content.map(|content| content.quantity)),
    "Unit Price Total Measure Unit" => plain(content.map(|content| content.unit.as_str())),
    "Shopnode Swatches" => first(&|| json(&product.details.swatches)),
    "Shopnode Manufacturer" => company(&safety.manufacturer, |company| &company.name),
    "Shopnode Manufacturer Address" => company(&safety.manufacturer, |company| &company.address),
    "Shopnode Manufacturer Contact" => company(&safety.manufacturer, |company| &company.contact),
    "Shopnode Responsible Person" => company(&safety.responsible_person, |company| &company.name),
    "Shopnode Responsible Person Address" => company(&safety.responsible_person, |company| &company.address),
    "Shopnode Responsible Person Contact" => company(&safety.responsible_person, |company| &company.contact),
    "Shopnode Warnings" => first(&|| text(safety.warnings.as_ref())),
    "Shopnode Min Quantity" => plain(rule.min_quantity),
    "Shopnode Max Quantity" => plain(rule.max_quantity),
    "Shopnode Quantity Step" => plain(rule.step),
    "Shopnode Group Quantity Rules" [CatalogWrite] => json(&group_rules),
    "Shopnode Max Per Customer" => first(&|| plain(product.details.max_per_customer)),
    "Shopnode Available From" => first(&|| text(product.details.available_from.map(|time| zone.show(time)))),
    "Shopnode Ships From" => first(&|| text(product.details.ships_from.map(|date| date.to_string()))),
    "Shopnode Line Fields" => first(&|| json(&product.details.line_fields)),
    "Shopnode Downloads" [CatalogWrite] => each(&|variant| slugs(&variant.details.downloads)),
}

/// In Shopify's format, the option `Title` with the value `Default Title` stands for no options.
fn first_option(product: &Product) -> Cell {
    let is_default =
        |variant: &Variant| variant.options.first().is_some_and(|value| value.trim() == "Default Title");
    match product.options.first() {
        None => Cell::plain("Title"),
        Some(name) if name.trim() == "Title" && product.variants.iter().any(is_default) => {
            Cell::plain(TITLE_OPTION)
        }
        Some(name) => Cell::text(name),
    }
}

fn slugs(slugs: &[Slug]) -> Cell {
    Cell::text(Vec::from_iter(slugs.iter().map(Slug::as_str)).join(", "))
}

fn tax_category(variant: &Variant) -> Option<&str> {
    variant.details.tax_category.as_ref().map(Slug::as_str)
}

fn amount_in(amounts: &[Money], currency: Currency) -> Cell {
    let found = amounts.iter().find(|money| money.currency == currency);
    found.map(|money| Cell::amount(money.amount, currency)).unwrap_or_default()
}

fn others(amounts: &[Money], currency: Currency) -> Cell {
    let others = amounts.iter().filter(|money| money.currency != currency);
    Cell::plain(others.map(Money::to_string).collect::<Vec<_>>().join(" | "))
}
