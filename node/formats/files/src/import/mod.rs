//! Reads the product and inventory files that Shopify exports, as a pure function. It returns products, stock and
//! errors by row and column, one product after the other.
//!
//! A file is read twice. [`Survey`] finds out whether it can be read to its end, its decimal sign, and which
//! handles and SKUs it repeats. [`Products`] then reads product by product, so memory does not grow with the
//! file.
//!
//! A product has several rows with the same handle. Any of them can have the product's own data: title,
//! description, vendor, type, tags, status. Each row with an option value, a SKU or a price has a variant.
//! Other rows have only a further image. A product with an error is left out whole, and the others are
//! imported. Data without a column in the file stays as it is.
//!
//! More kinds of files are read: this shop's own product export (`own.rs`), lists of SKUs (`list.rs`), and WooCommerce's
//! product export (`woocommerce/`).

pub(crate) mod amount;
mod columns;
mod content;
mod details;
mod fields;
mod fit;
mod group;
mod handle;
mod inventory;
mod list;
mod matrixify;
mod metafields;
mod net_content;
mod notes;
mod origin;
pub(crate) mod own;
mod places;
mod product_rows;
mod products;
pub(crate) mod qualifiers;
mod replaced;
mod rows;
pub(crate) mod sale_rules;
mod shared_cells;
mod sku;
mod stock;
mod survey;
mod systems;
#[cfg(test)]
mod tests;
mod unsaid;
mod variant_images;
mod view;
mod weight;
mod woocommerce;

pub use amount::{Decimal, minor_units, units};
pub use content::{ContentFile, ContentKind, MAX_CONTENT_BYTES, Plan, Shop, Step};
pub(crate) use details::EXEMPT;
pub use fields::{FieldSupport, field_number};
pub(crate) use group::{Numbers, TITLE_OPTION};
pub use inventory::Inventory;
pub use list::{Edits, Listed};
pub use notes::Notes;
pub use origin::Origin;
pub use places::{Place, Places};
pub use products::{Part, Products};
use shop::catalog::Content;
use shopnode_api_types::catalog::{HasImages, short_hash};
pub use stock::{Counted, StockChange};
pub use survey::{Hints, Survey};
pub(crate) use variant_images::images_by_sku;
pub use view::{ImportOptions, ImportQuery, ImportView, MAX_KEPT_BYTES};
pub use weight::{grams, weight_text};

/// The largest file: 256 MiB.
pub const MAX_FILE_BYTES: u64 = 256 * 1024 * 1024;
/// The maximum number of rows in a file.
pub const MAX_ROWS: u32 = 500_000;
/// The most errors of an import that the shop keeps, and the most changes in a preview.
pub const MAX_KEPT_ITEMS: u32 = 10_000;

/// A product of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    pub content: Content,
    pub stock: Vec<Counted>,
    pub places: Places,
    pub origin: Origin,
}

impl Found {
    /// Replaces the file's URLs by the copies that the shop's product has of them.
    fn keep_copies(&mut self, known: &Content) {
        let copied = &known.details.copied_images;
        if copied.is_empty() {
            return;
        }
        let used = known.image_urls();
        let mut replace =
            |url: &str| copied.get(&short_hash(url)).filter(|copy| used.contains(*copy)).cloned();
        self.content.map_images(&mut replace);
        for row in &mut self.origin.skus {
            row.image.iter_mut().chain(&mut row.more_images).for_each(|url| url.map_images(&mut replace));
        }
        self.content.details.copied_images.clone_from(copied);
    }
}

/// Reads truth values as Shopify writes them, and as spreadsheets in other languages save them.
pub(crate) fn truth(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "true" | "yes" | "ja" | "1" | "wahr" | "vrai" | "verdadero" | "vero" | "waar" | "verdadeiro" => {
            Some(true)
        }
        "false" | "no" | "nein" | "0" | "falsch" | "faux" | "falso" | "onwaar" => Some(false),
        _ => None,
    }
}
