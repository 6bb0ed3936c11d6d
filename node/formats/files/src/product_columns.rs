//! The columns of product files, for import and export. They follow Shopify's format (Help Center, "Using CSV files to import
//! and export products"). Columns that begin with `Shopnode` hold what that format cannot say.

use std::collections::BTreeMap;

use shop::Detail;
use shop::catalog::{Backorder, Company, Product, ProductDetails, Slug, Status, Variant, VariantDetails};
use shop::inventory::StockRow;
use shop::money::{Currency, Money};
use shopnode_api_types::pricing::ShopZone;

use crate::export::sheet::{columns, json, plain, text, truth};
use crate::export::{Cell, on_hand};
use crate::import::{EXEMPT, Numbers, TITLE_OPTION, own, sale_rules};
use crate::rule_sheet::Dates;

/// Declares each column as `Column: "name" | "other name", product.field = value => @Scope cell;`.
///
/// - `product.field` or `variant.field` is the field of the details that the column alone holds. Errors in the field name the
///   column, and this shop's own files keep the field if they lack the column.
/// - `= value` reads the field from a cell that is not empty. Without it, the import has its own code for the column.
/// - `=> cell` exports the column under its first name, to those who have the scope.
macro_rules! product_columns {
    (
        fn read($text:ident, $numbers:ident, $dates:ident);
        $header:ident, fn $row:ident $arguments:tt $variables:tt
        $(
            $column:ident: $($name:literal)|+
            $(, product.$of_product:ident $(= $product_value:expr)?)?
            $(, variant.$of_variant:ident $(= $variant_value:expr)?)?
            $(=> $(@$scope:ident)? $cell:expr)?;
        )*
    ) => {
        /// The import lists all other columns as unused. `qualifiers.rs` has those that it must not ignore.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Column { $($column,)* }

        columns! { $header, fn $row $arguments $variables $($((Column::$column.names()[0]) $([$scope])? => $cell,)?)* }

        impl Column {
            pub const ALL: &[Column] = &[$(Column::$column,)*];

            /// The names of the column in headers, in upper or lower case.
            pub const fn names(self) -> &'static [&'static str] {
                match self { $(Column::$column => &[$($name),+],)* }
            }

            /// Returns whether the column alone holds a field of the product's details.
            pub fn has_product_field(self) -> bool {
                [$($((Column::$column, stringify!($of_product)),)?)*].iter().any(|(column, _)| *column == self)
            }

            pub fn of_field(field: &str) -> Option<Column> {
                match field {
                    $($(stringify!($of_product) => Some(Column::$column),)?)*
                    $($(stringify!($of_variant) => Some(Column::$column),)?)*
                    _ => None,
                }
            }

            pub fn read_product(
                self, into: &mut ProductDetails, $text: &str, $numbers: Numbers, $dates: &mut Dates,
            ) -> Result<(), Detail> {
                $($($(if self == Column::$column { into.$of_product = $product_value; })?)?)*
                Ok(())
            }

            pub fn read_variant(self, into: &mut VariantDetails, $text: &str, $numbers: Numbers) -> Result<(), Detail> {
                $($($(if self == Column::$column { into.$of_variant = $variant_value; })?)?)*
                Ok(())
            }
        }

        pub(crate) fn keep_of_product(said: &mut ProductDetails, known: &ProductDetails, lacks: impl Fn(Column) -> bool) {
            $($(own::keep(&mut said.$of_product, &known.$of_product, |_, _| lacks(Column::$column));)?)*
        }

        pub(crate) fn keep_of_variant(said: &mut VariantDetails, known: &VariantDetails, lacks: impl Fn(Column) -> bool) {
            $($(own::keep(&mut said.$of_variant, &known.$of_variant, |_, _| lacks(Column::$column));)?)*
        }
    };
}

/// What one row shows. The first row has the product's own data, and each row has the next variant and the next image.
pub(crate) struct Shown<'a> {
    pub product: &'a Product,
    pub at: usize,
    /// The `Type` of the product.
    pub kind: Option<&'a str>,
    pub category_titles: &'a BTreeMap<&'a Slug, String>,
    /// The images that show the variant.
    pub variant_images: &'a [&'a String],
    /// The variant's stock at the default location, if it is tracked.
    pub stock: Option<StockRow>,
    pub stamp: &'a str,
}

// The first name is from Shopify's exports until 2026, the second from those since. Matrixify's names come last.
product_columns! {
    fn read(cell, numbers, dates);
    PRODUCT, fn row(shown: &Shown<'_>, currency: Currency, zone: &ShopZone) {
        let product = shown.product;
        let variant = shown.product.variants.get(shown.at);
        let image = shown.product.images.get(shown.at);
        let first = |cell: &dyn Fn() -> Cell| if shown.at == 0 { cell() } else { Cell::default() };
        let each = |cell: &dyn Fn(&Variant) -> Cell| variant.map(cell).unwrap_or_default();
        let name = |option: usize| first(&|| text(product.options.get(option)));
        let value = |option: usize| text(variant.and_then(|variant| variant.options.get(option)));
        let content = variant.and_then(|variant| variant.details.net_content);
        let (rule, group_rules) = variant.map(|variant| sale_rules::split(&variant.details.quantity_rules)).unwrap_or_default();
        let safety = &product.details.safety;
        let company = |company: &Option<Company>, part: fn(&Company) -> &String| first(&|| text(company.as_ref().map(part)));
    }
    Handle: "Handle" | "URL handle" => Cell::text(product.slug.as_str());
    Title: "Title" => first(&|| Cell::text(&product.title));
    Body: "Body (HTML)" | "Description" | "Body HTML" => first(&|| Cell::text(&product.description));
    Vendor: "Vendor" => first(&|| text(product.vendor.as_ref()));
    Type: "Type" => first(&|| text(shown.kind));
    Tags: "Tags" => first(&|| Cell::text(product.tags.join(", ")));
    Option1Name: "Option1 Name" => first(&|| first_option(product));
    Option1Value: "Option1 Value"
        => each(&|variant| Cell::text(variant.options.first().map_or("Default Title", String::as_str)));
    Option2Name: "Option2 Name" => name(1);
    Option2Value: "Option2 Value" => value(1);
    Option3Name: "Option3 Name" => name(2);
    Option3Value: "Option3 Value" => value(2);
    VariantSku: "Variant SKU" | "SKU" => each(&|variant| Cell::text(variant.sku.as_str()));
    Grams: "Variant Grams" | "Weight value (grams)", variant.weight_grams
        => each(&|variant| plain(variant.details.weight_grams));
    VariantInventoryTracker: "Variant Inventory Tracker" | "Inventory tracker", variant.tracks_stock
        => each(&|variant| plain(variant.details.tracks_stock.then_some("shopify")));
    VariantInventoryQty: "Variant Inventory Qty" | "Inventory quantity"
        => @StockRead shown.stock.as_ref().map(on_hand).unwrap_or_default();
    VariantInventoryPolicy: "Variant Inventory Policy" | "Continue selling when out of stock"
        => each(&|variant| Cell::plain(if variant.backorder == Backorder::Allow { "continue" } else { "deny" }));
    Fulfillment: "Variant Fulfillment Service" => each(&|_| Cell::plain("manual"));
    VariantPrice: "Variant Price" | "Price" => each(&|variant| amount_in(&variant.prices, currency));
    CompareAt: "Variant Compare At Price" | "Compare-at price"
        => each(&|variant| amount_in(&variant.details.compare_at, currency));
    RequiresShipping: "Variant Requires Shipping" | "Requires shipping", variant.needs_shipping
        => each(&|variant| truth(variant.details.needs_shipping));
    Taxable: "Variant Taxable" | "Charge tax" => each(&|variant| truth(tax_category(variant) != Some(EXEMPT)));
    Barcode: "Variant Barcode" | "Barcode", variant.barcode
        => each(&|variant| text(variant.details.barcode.as_ref()));
    ImageSrc: "Image Src" | "Product image URL" => text(image);
    ImageAltText: "Image Alt Text" => text(image.and_then(|url| product.details.image_texts.get(url)));
    GiftCard: "Gift Card" => first(&|| truth(product.details.is_gift_card));
    SeoTitle: "SEO Title" | "Metafield: title_tag [string]" | "Metafield: title_tag", product.seo_title
        => first(&|| text(product.details.seo_title.as_ref()));
    SeoDescription: "SEO Description" | "Metafield: description_tag [string]" | "Metafield: description_tag",
        product.seo_description => first(&|| text(product.details.seo_description.as_ref()));
    Cost: "Cost per item" | "Variant Cost", variant.cost = Some(own::cost(cell, numbers)?)
        => @CatalogWrite each(&|variant| match variant.details.cost {
            Some(cost) if cost.currency == currency => Cell::amount(cost.amount, currency),
            cost => plain(cost),
        });
    Status: "Status"
        => first(&|| Cell::plain(if product.status == Status::Published { "active" } else { product.status.as_str() }));
    Option4Name: "Option4 Name" => name(3);
    Option4Value: "Option4 Value" => value(3);
    Option5Name: "Option5 Name" => name(4);
    Option5Value: "Option5 Value" => value(4);
    OwnCurrency: "Shopnode Currency" => each(&|_| Cell::plain(currency));
    OtherPrices: "Shopnode Other Prices" => each(&|variant| others(&variant.prices, currency));
    OtherCompareAt: "Shopnode Other Compare At Prices"
        => each(&|variant| others(&variant.details.compare_at, currency));
    PriceRules: "Shopnode Price Rules", variant.price_rules = own::json(cell)?
        => @CatalogWrite each(&|variant| json(&variant.details.price_rules));
    TaxCategory: "Shopnode Tax Category"
        => each(&|variant| text(tax_category(variant).filter(|category| *category != EXEMPT)));
    Origin: "Shopnode Origin", variant.origin = Some(own::parse(cell)?)
        => each(&|variant| text(variant.details.origin.as_ref()));
    HsCode: "Shopnode HS Code", variant.hs_code = Some(own::parse(cell)?)
        => each(&|variant| text(variant.details.hs_code.as_ref()));
    Categories: "Shopnode Categories" => first(&|| slugs(&product.details.categories));
    CategoryTitles: "Shopnode Category Titles" => first(&|| json(shown.category_titles));
    Translations: "Shopnode Translations", product.translations = own::json(cell)?
        => first(&|| json(&product.details.translations));
    Metadata: "Shopnode Metadata", product.metadata = own::json(cell)? => first(&|| json(&product.details.metadata));
    ExportedQty: "Shopnode Exported Qty" => @StockRead plain(shown.stock.as_ref().map(|stock| stock.levels.on_hand));
    VariantImage: "Variant Image" | "Variant image URL" => text(shown.variant_images.first());
    MoreVariantImages: "Shopnode More Variant Images" => json(&shown.variant_images.get(1..));
    Measure: "Unit Price Total Measure", variant.net_content => plain(content.map(|content| content.quantity));
    MeasureUnit: "Unit Price Total Measure Unit" => plain(content.map(|content| content.unit.as_str()));
    Swatches: "Shopnode Swatches", product.swatches = own::json(cell)? => first(&|| json(&product.details.swatches));
    Manufacturer: "Shopnode Manufacturer" => company(&safety.manufacturer, |company| &company.name);
    ManufacturerAddress: "Shopnode Manufacturer Address"
        => company(&safety.manufacturer, |company| &company.address);
    ManufacturerContact: "Shopnode Manufacturer Contact"
        => company(&safety.manufacturer, |company| &company.contact);
    Responsible: "Shopnode Responsible Person" => company(&safety.responsible_person, |company| &company.name);
    ResponsibleAddress: "Shopnode Responsible Person Address"
        => company(&safety.responsible_person, |company| &company.address);
    ResponsibleContact: "Shopnode Responsible Person Contact"
        => company(&safety.responsible_person, |company| &company.contact);
    Warnings: "Shopnode Warnings" => first(&|| text(safety.warnings.as_ref()));
    MinQuantity: "Shopnode Min Quantity" => plain(rule.min_quantity);
    MaxQuantity: "Shopnode Max Quantity" => plain(rule.max_quantity);
    QuantityStep: "Shopnode Quantity Step" => plain(rule.step);
    GroupQuantityRules: "Shopnode Group Quantity Rules" => @CatalogWrite json(&group_rules);
    MaxPerCustomer: "Shopnode Max Per Customer",
        product.max_per_customer = Some(sale_rules::quantity(cell, numbers.decimal)?)
        => first(&|| plain(product.details.max_per_customer));
    AvailableFrom: "Shopnode Available From", product.available_from = Some(dates.read(cell)?)
        => first(&|| text(product.details.available_from.map(|time| zone.show(time))));
    ShipsFrom: "Shopnode Ships From", product.ships_from = Some(dates.day(cell)?)
        => first(&|| text(product.details.ships_from.map(|date| date.to_string())));
    LineFields: "Shopnode Line Fields", product.line_fields = own::json(cell)?
        => first(&|| json(&product.details.line_fields));
    Downloads: "Shopnode Downloads", variant.downloads = own::slugs(cell)?
        => @CatalogWrite each(&|variant| slugs(&variant.details.downloads));
    VariantPosition: "Variant Position" => each(&|_| Cell::plain(shown.at + 1));
    ImagePosition: "Image Position" => plain(image.map(|_| shown.at + 1));
    // Others could find the costs by trying which ones give this hash.
    Stamp: "Shopnode Export Stamp" => @CatalogWrite Cell::plain(shown.stamp);

    // `export/fields.rs` writes these after the custom fields.
    FieldTranslations: "Shopnode Field Translations", product.field_translations = own::json(cell)?;
    FieldDefinitions: "Shopnode Field Definitions";

    // The others are only read. An exported `Published` would overrule an edit of `Status`.
    Published: "Published" | "Published on online store";
    Location: "Location";
    OnHandNew: "On hand (new)";
    OnHand: "On hand" | "On hand (current)";
    Available: "Available" | "Available (not editable)";
    Committed: "Committed" | "Committed (not editable)";
    Unavailable: "Unavailable" | "Unavailable (not editable)";
    Collection: "Collection";
    Weight: "Variant Weight";
    WeightUnit: "Variant Weight Unit";
    Command: "Command";
    VariantCommand: "Variant Command";
    ImageCommand: "Image Command";
    TagsCommand: "Tags Command";
    Currency: "Currency" | "Currency code";
    ListCompareAt: "Compare at price" | "Compare at" | "Compare-at";
    ListCost: "Cost";
    ListWeight: "Weight";
    ListUnits: "Stock" | "Quantity" | "Qty" | "On_hand";
    Held: "Held";
    Safety: "Safety";
    LowAt: "Low at";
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
