//! Products and their variants.

use serde::{Deserialize, Serialize};

use crate::catalog::{Backorder, ProductDetails, SaleTerms, Sku, SkuRecord, Slug, VariantDetails};
use crate::extended::extended;
use crate::ids::{ProductId, VariantId};
use crate::money::Money;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

/// The maximum number of variants of a product.
pub const MAX_VARIANTS: usize = 2_048;
/// The maximum number of options of a product.
pub const MAX_OPTIONS: usize = 5;
/// The maximum number of currencies that a variant has prices in.
pub const MAX_PRICES: usize = 20;
/// The maximum number of images of a product.
pub const MAX_IMAGES: usize = 250;
/// The maximum number of tags of a product.
pub const MAX_TAGS: usize = 250;
/// The longest description, in bytes of UTF-8. It is bounded because records are read and written whole.
pub const MAX_DESCRIPTION_BYTES: usize = 32 * 1024;

table!(
    /// Products, in the order of their creation.
    Products: ProductId => Product,
    audit: Whole(|id| id.to_string()), secrets: None, files: Public, personal: None;

    /// Products by slug, which is unique in the shop.
    ProductsBySlug: Slug => ProductId,
    audit: None, secrets: None, files: None, personal: None;

    /// Slugs that products had before, so that old links keep working. The product may have been deleted since.
    OldSlugs: Slug => ProductId,
    audit: None, secrets: None, files: None, personal: None;

    /// Products by status, in the order of their creation.
    ProductsByStatus: (Status, ProductId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// Products by category and status, in the order of their creation.
    ProductsByCategory: (Slug, Status, ProductId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// Whether customers can see and buy a product. Stored by position: append only.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema,
)]
#[serde(rename_all = "snake_case")]
#[schema(as = ProductStatus)]
pub enum Status {
    /// Not yet for sale.
    #[default]
    Draft,
    /// For sale.
    Published,
    /// No longer for sale. Retained for the orders that reference it.
    Archived,
}

impl Status {
    /// All statuses, in stored order.
    pub const ALL: [Self; 3] = [Self::Draft, Self::Published, Self::Archived];

    /// Returns the status as in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Draft => "draft",
            Self::Published => "published",
            Self::Archived => "archived",
        }
    }
}

impl storage::Key for Status {
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(*self as u8);
    }

    fn decode(input: &mut &[u8]) -> Result<Self, storage::Fault> {
        let position = u8::decode(input)?;
        let unknown =
            || storage::Fault::corrupt("a key", format!("{position} is not a valid product status"));
        Self::ALL.get(usize::from(position)).copied().ok_or_else(unknown)
    }
}

/// A product, as it is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Product {
    pub title: String,
    pub slug: Slug,
    pub description: String,
    pub status: Status,
    pub category: Option<Slug>,
    pub vendor: Option<String>,
    pub tags: Vec<String>,
    /// The names of the product's options, like `size`.
    pub options: Vec<String>,
    /// 1 to [`MAX_VARIANTS`].
    pub variants: Vec<Variant>,
    /// URLs.
    pub images: Vec<String>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// Counts the changes from 1.
    pub revision: u64,
    pub details: ProductDetails,
}

extended!(Product: title slug description status category [vendor: details] tags options variants images
    created_at updated_at revision);

storage::versioned!(Product, 1);

/// A variant: one thing that customers can buy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Variant {
    pub id: VariantId,
    pub sku: Sku,
    /// The value of each of the product's options, in their order.
    pub options: Vec<String>,
    /// At most one per currency.
    pub prices: Vec<Money>,
    pub backorder: Backorder,
    pub details: VariantDetails,
}

extended!(Variant: id sku options prices [backorder: details]);

impl Variant {
    /// Returns the part of the variant that its author sets.
    pub fn content(&self) -> VariantContent {
        VariantContent {
            sku: self.sku.clone(),
            options: self.options.clone(),
            prices: self.prices.clone(),
            backorder: self.backorder,
            details: self.details.clone(),
        }
    }
}

impl Product {
    /// Returns the record that an order reads for one of the variants.
    pub fn sku_record(&self, id: ProductId, variant: &Variant) -> SkuRecord {
        SkuRecord {
            product: id,
            variant: variant.id,
            title: self.title.clone(),
            options: variant.options.join(" / "),
            sellable: self.status == Status::Published,
            prices: variant.prices.clone(),
            backorder: if variant.details.tracks_stock { variant.backorder } else { Backorder::Allow },
            details: variant.details.clone(),
            is_gift_card: self.details.is_gift_card,
            terms: SaleTerms {
                max_per_customer: self.details.max_per_customer,
                available_from: self.details.available_from,
                ships_from: self.details.ships_from,
                has_line_fields: !self.details.line_fields.is_empty(),
                surcharge: 0,
            },
        }
    }

    /// Returns all its categories, the main one first.
    pub fn categories(&self) -> impl Iterator<Item = &Slug> {
        self.category.iter().chain(&self.details.categories)
    }

    /// Returns the part of the product that its author sets.
    pub fn content(&self) -> Content {
        Content {
            title: self.title.clone(),
            slug: self.slug.clone(),
            description: self.description.clone(),
            status: self.status,
            category: self.category.clone(),
            category_title: None,
            vendor: self.vendor.clone(),
            tags: self.tags.clone(),
            options: self.options.clone(),
            variants: self.variants.iter().map(Variant::content).collect(),
            images: self.images.clone(),
            details: self.details.clone(),
        }
    }

    /// Returns whether the product has this content already.
    pub fn has(&self, content: &Content) -> bool {
        let Content {
            title,
            slug,
            description,
            status,
            category,
            category_title: _,
            vendor,
            tags,
            options,
            variants,
            images,
            details,
        } = content;
        let is_same = |(stored, new): (&Variant, &VariantContent)| {
            let VariantContent { sku, options, prices, backorder, details: _ } = new;
            stored.sku == *sku
                && stored.options == *options
                && stored.prices == *prices
                && stored.backorder == *backorder
                && stored.details == content.details_of(new)
        };
        self.title == *title
            && self.slug == *slug
            && self.description == *description
            && self.status == *status
            && self.category == *category
            && self.vendor == *vendor
            && self.tags == *tags
            && self.options == *options
            && self.images == *images
            && self.details == *details
            && self.variants.len() == variants.len()
            && self.variants.iter().zip(variants).all(is_same)
    }
}

/// The content of a product, as its author sends it. The node checks it before it proposes the command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Content {
    pub title: String,
    pub slug: Slug,
    pub description: String,
    pub status: Status,
    pub category: Option<Slug>,
    /// The title of the category, which is created if it does not exist. Without a title it must exist.
    pub category_title: Option<String>,
    pub vendor: Option<String>,
    pub tags: Vec<String>,
    pub options: Vec<String>,
    pub variants: Vec<VariantContent>,
    pub images: Vec<String>,
    pub details: ProductDetails,
}

extended!(Content: title slug description status category category_title [vendor: details] tags options
    variants images);

impl Content {
    /// Returns a variant's details as they are stored: a gift card has neither shipping nor stock.
    pub(super) fn details_of(&self, variant: &VariantContent) -> VariantDetails {
        let details = variant.details.clone();
        match self.details.is_gift_card {
            true => VariantDetails { needs_shipping: false, tracks_stock: false, ..details },
            false => details,
        }
    }
}

/// A variant, as the product's author sends it. It is the same variant as before if its SKU is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VariantContent {
    pub sku: Sku,
    pub options: Vec<String>,
    pub prices: Vec<Money>,
    pub backorder: Backorder,
    pub details: VariantDetails,
}

extended!(VariantContent: sku options prices [backorder: details]);
