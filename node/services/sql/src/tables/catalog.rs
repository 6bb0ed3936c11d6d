//! Products, their variants and prices, and categories.

use std::collections::BTreeSet;

use rusqlite::types::Value;
use shop::catalog::{Categories, Category, Product, Products, Slug, Status, Variant};
use shop::ids::ProductId;
use shop::money::Money;
use shop::user::Scope;
use storage::Fault;

use super::listings;
use super::lists::{self, ADMIN_PRODUCT_WORDS};
use super::product_hashes::{self, PRODUCT_HASHES};
use crate::lists::sales::{SALES, add_sales};
use crate::lists::unpriced::{CURRENCY_SETS, add_currency_sets};
use crate::record::{Projected, Tables};
use crate::schema::{Cell, Kind, Rows, Table, json, table};
use crate::words::fold;

const CATALOG: Kind = Kind::Public(Scope::CatalogRead);

/// The tables of a product that `stable_rows` fills. They do not depend on prices.
const STABLE_TABLES: Tables = &[
    &VARIANTS,
    &PRODUCT_CATEGORIES,
    &PRODUCT_TAGS,
    &listings::CATALOG_CODES,
    &listings::CATALOG_LANGUAGES,
    &listings::CATALOG_TITLES,
    &listings::CATALOG_ATTRIBUTES,
    &listings::CATALOG_DESCRIPTIONS,
    &listings::CATALOG_FIELDS,
    &ADMIN_PRODUCT_WORDS,
    &PRODUCT_HASHES,
];

impl Projected for Products {
    const TABLES: &'static [&'static Table] = &[
        &PRODUCTS,
        &VARIANTS,
        &PRICES,
        &PRODUCT_CATEGORIES,
        &PRODUCT_TAGS,
        &CURRENCY_SETS,
        &SALES,
        &listings::CATALOG_CARDS,
        &listings::CATALOG_CODES,
        &listings::CATALOG_LANGUAGES,
        &listings::CATALOG_TITLES,
        &listings::CATALOG_ATTRIBUTES,
        &listings::CATALOG_DESCRIPTIONS,
        &listings::CATALOG_FIELDS,
        &ADMIN_PRODUCT_WORDS,
        &PRODUCT_HASHES,
    ];

    fn owner(id: &ProductId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(&id: &ProductId, product: &Product, rows: &mut Rows) {
        add_product(rows, id, product);
        for (position, variant) in product.variants.iter().enumerate() {
            variant.prices.iter().for_each(|price| add_price(rows, id, position, variant, *price));
        }
        add_currency_sets(rows, id, product);
        add_sales(rows, id, product);
        if product.status == Status::Published {
            listings::add_card(rows, id, product);
        }
    }

    fn stable_rows(
        &id: &ProductId,
        product: Product,
        stored_hash: Option<i64>,
        rows: &mut Rows,
    ) -> Result<Tables, Fault> {
        let product = product_hashes::without_prices(product);
        let hash = product_hashes::hash(&product)?;
        if stored_hash == Some(hash) {
            return Ok(STABLE_TABLES);
        }
        product_hashes::add_hash(rows, id, hash);
        lists::index_product(rows, &product);
        for (position, variant) in product.variants.iter().enumerate() {
            add_variant(rows, id, position, variant);
        }
        for category in product.categories().collect::<BTreeSet<_>>() {
            add_product_category(rows, id, category);
        }
        for tag in product.tags.iter().map(|tag| fold(tag.trim())).collect::<BTreeSet<_>>() {
            add_product_tag(rows, id, tag);
        }
        if product.status == Status::Published {
            listings::add_words(rows, id, &product);
        }
        Ok(&[])
    }
}

table! {
    /// Products of every status.
    PRODUCTS {
        name: "products",
        kind: CATALOG,
        owner: &["id"],
        key: &["id"],
        // `lists` refers to these by their position.
        indexes: &["(status, id)", "(vendor COLLATE NOCASE, id)", "(lower(substr(title, 1, 100)), id)", "(updated_at, id)"],
    }
    fn add_product(id: ProductId, product: &Product) {
        id TEXT = id,
        slug TEXT = &product.slug,
        title TEXT = &product.title,
        /// `draft`, `published` or `archived`
        status TEXT = product.status.as_str(),
        /// The slug of the main category
        category TEXT = product.category.as_ref(),
        vendor TEXT = product.vendor.as_ref(),
        /// A JSON array
        tags TEXT = json(&product.tags),
        /// The names of the options, as a JSON array
        options TEXT = json(&product.options),
        created_at TEXT = product.created_at,
        updated_at TEXT = product.updated_at,
    }
}

table! {
    /// The variants of each product.
    VARIANTS {
        name: "variants",
        kind: CATALOG,
        owner: &["product_id"],
        key: &["product_id", "position"],
        indexes: &["(id)", "(sku)"],
    }
    fn add_variant(id: ProductId, position: usize, variant: &Variant) {
        id TEXT = variant.id,
        product_id TEXT = id,
        /// The position in the product, from 0
        position INTEGER = position,
        sku TEXT = &variant.sku,
        barcode TEXT = variant.details.barcode.as_ref(),
        /// The value of each of the product's options, as a JSON array
        options TEXT = json(&variant.options),
        weight_grams INTEGER = variant.details.weight_grams,
        tax_category TEXT = variant.details.tax_category.as_ref(),
        /// 1 or 0
        tracks_stock INTEGER = variant.details.tracks_stock,
        /// `allow` or `refuse`
        backorder TEXT = json(&variant.backorder),
        /// The merchant's cost per unit
        cost INTEGER [CatalogWrite] = variant.details.cost.map(|cost| cost.amount),
        cost_currency TEXT [CatalogWrite] = variant.details.cost.map(|cost| cost.currency),
    }
}

table! {
    /// The base price of each variant in each currency, without price rules.
    PRICES { name: "prices", kind: CATALOG, owner: &["product_id"], key: &["product_id", "position", "currency"] }
    fn add_price(id: ProductId, position: usize, variant: &Variant, price: Money) {
        product_id TEXT = id,
        /// The position of the variant in its product
        position INTEGER = position,
        sku TEXT = &variant.sku,
        currency TEXT = price.currency,
        amount INTEGER = price.amount,
        compare_at INTEGER = variant.details.compare_at_in(price.currency),
    }
}

table! {
    /// All categories that list a product, including its main one.
    PRODUCT_CATEGORIES {
        name: "product_categories",
        kind: CATALOG,
        owner: &["product_id"],
        key: &["product_id", "category"],
        indexes: &["(category)"],
    }
    fn add_product_category(id: ProductId, category: &Slug) {
        product_id TEXT = id,
        /// The category's slug
        category TEXT = category,
    }
}

table! {
    /// The folded tags of products of every status.
    PRODUCT_TAGS { name: "admin_product_tags", owner: &["product_id"], key: &["product_id", "tag"], indexes: &["(tag)"] }
    fn add_product_tag(id: ProductId, tag: String) {
        product_id TEXT = id,
        tag TEXT = tag,
    }
}

impl Projected for Categories {
    const TABLES: &'static [&'static Table] = &[&CATEGORIES];

    fn owner(slug: &Slug) -> Vec<Value> {
        vec![slug.cell()]
    }

    fn rows(slug: &Slug, category: &Category, rows: &mut Rows) {
        add_category(rows, slug, category);
    }
}

table! {
    /// Categories.
    CATEGORIES { name: "categories", kind: CATALOG, owner: &["slug"], key: &["slug"] }
    fn add_category(slug: &Slug, category: &Category) {
        slug TEXT = slug,
        title TEXT = &category.title,
        created_at TEXT = category.created_at,
        updated_at TEXT = category.updated_at,
        /// The slug of the category that this one is a subcategory of
        parent TEXT = category.details.parent.as_ref(),
        /// HTML or plain text
        description TEXT = &category.details.description,
    }
}
