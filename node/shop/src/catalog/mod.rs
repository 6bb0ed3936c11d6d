//! The catalogue: products with their variants, SKUs and prices, and categories.
//!
//! The slice owns the products for sale and their prices. It does not know how many units there are
//! (`inventory`), nor which were sold (`order` copies what it needs from [`SkuRecord`]).

mod category;
pub(crate) mod commands;
mod content;
mod details;
mod event;
mod field;
mod file_size;
mod fold;
mod image;
mod image_removal;
mod indexed;
mod line_field;
mod line_field_value;
pub mod membership;
mod outcome;
mod outline;
mod private_file;
mod product;
mod quantity_rule;
mod queries;
pub mod release;
mod rename;
pub(crate) mod save;
mod sku;
pub mod sku_history;
mod slug;
#[cfg(test)]
mod tests;
mod variant_edits;

pub use category::{Categories, Category, CategoryDetails, CategorySort, Condition};
pub use commands::*;
pub use content::{NetContent, Unit};
pub use details::{Company, MAX_PRICE_RULES, ProductDetails, Safety, Translation, VariantDetails};
pub use event::Event;
pub use field::{
    DeletedFields, Field, FieldDefinition, FieldDisplay, FieldTranslation, FieldType, FieldValue,
    FieldValues, Fields, MAX_FIELDS, field, fields,
};
pub use file_size::{FileSize, SizeUnit};
pub use fold::fold;
pub use image::{ImageSize, ImageSizes, ImageType, image_in, image_size, image_url};
pub(crate) use image_removal::renew_named_images;
pub use image_removal::{DeletedImages, ImageDeletion, NewImage, NewImages, hashes_in, removed_images};
pub use indexed::IndexedProduct;
pub use line_field::{Filled, LineField, LineFieldCause, LineFieldError, LineFieldType, LineFields};
pub use line_field_value::{FilledField, LineFieldValue, LineFieldValues};
pub use outcome::{Change, Outcome, Upserted};
pub use outline::Outline;
pub use private_file::{
    FILE_PIECE_BYTES, FileUpload, FileUploads, MAX_PRIVATE_FILE_BYTES, PrivateFile, PrivateFiles,
    file_checksum, file_pieces, file_upload, incomplete_files, part_missing, private_file,
};
pub use product::{
    Content, MAX_DESCRIPTION_BYTES, MAX_IMAGES, MAX_OPTIONS, MAX_PRICES, MAX_TAGS, MAX_VARIANTS, OldSlugs,
    Product, Products, ProductsByCategory, ProductsBySlug, ProductsByStatus, Status, Variant, VariantContent,
};
pub use quantity_rule::{Quantities, QuantityRule};
pub use queries::{
    Filter, categories, category, indexed_product, indexed_product_by_slug, newest_ids, product,
    product_by_slug, product_id, products, published_ids, sku,
};
pub use save::check_product;
pub use sku::{Backorder, MAX_SKU_LEN, ParseSkuError, SaleTerms, Sku, SkuRecord, Skus};
pub use slug::{MAX_SLUG_CHARS, ParseSlugError, Slug};
pub(crate) use variant_edits::VariantEdits;
