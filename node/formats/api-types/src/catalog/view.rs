use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::catalog::{
    Backorder, ImageSize, Product, ProductDetails, Sku, Slug, Status, Variant, VariantDetails, image_size,
};
use shop::ids::{ProductId, VariantId};
use shop::money::Money;
use shop::pricing::QuantityPrice;
use shop::pricing::history::{self, CurrentPrice};
use shop::time::Timestamp;
use storage::{Fault, ReadBytes};
use utoipa::ToSchema;

use super::image::image_srcset;
use super::public_fields;

/// A product as the API shows it. Its entity tag is its revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProductView {
    pub id: ProductId,
    pub title: String,
    pub slug: Slug,
    pub description: String,
    pub status: Status,
    pub category: Option<Slug>,
    pub vendor: Option<String>,
    pub tags: Vec<String>,
    /// The names of the product's options, in display order.
    pub options: Vec<String>,
    pub variants: Vec<VariantView>,
    /// Image URLs.
    pub images: Vec<String>,
    /// The value of the HTML `srcset` attribute for each entry in `images`. Empty for images that the shop
    /// does not store.
    #[serde(default)]
    pub image_srcsets: Vec<String>,
    /// The size of each entry in `images`, or null if it is unknown. Returned only by the store API, if any is known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub image_sizes: Vec<Option<ImageSize>>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub revision: u64,
    /// Omitted if the product has no details.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: ProductDetails,
    /// True if the shop hides its prices from the caller. All lists of prices are then empty. Otherwise omitted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub prices_hidden: bool,
    /// Whether any variant can be ordered now. Returned only by the store API, for searches and single products.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_stock: Option<bool>,
}

/// A variant as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct VariantView {
    pub id: VariantId,
    pub sku: Sku,
    pub options: BTreeMap<String, String>,
    pub prices: Vec<Money>,
    pub backorder: Backorder,
    /// Omitted if all details have their default values.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: VariantDetails,
    /// The current public prices. Returned only by the store API, for variants with price rules or compare-at
    /// prices.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub current_prices: Vec<CurrentPrice>,
    /// The caller's own prices with their quantity breaks, for each currency. Returned only by the store API, to a signed-in
    /// customer who is in a group.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub customer_prices: Vec<QuantityPrice>,
    /// Whether the variant can be ordered now. Returned only by the store API, for single products.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_stock: Option<bool>,
}

impl ProductView {
    /// Makes the view for shoppers, and returns the next time at which it changes by itself.
    pub fn public(
        read: &dyn ReadBytes,
        id: ProductId,
        product: &Product,
        now: Timestamp,
    ) -> Result<(Self, Option<Timestamp>), Fault> {
        let mut view = Self::of(id, product).without_secrets(now);
        for values in view.details.field_translations.values_mut().chain([&mut view.details.fields]) {
            *values =
                public_fields(read, values)?.into_iter().map(|(field, value)| (field.key, value)).collect();
        }
        view.details.field_translations.retain(|_, values| !values.is_empty());
        for (shown, variant) in view.variants.iter_mut().zip(&product.variants) {
            if !variant.details.price_rules.is_empty() || !variant.details.compare_at.is_empty() {
                let record = product.sku_record(id, variant);
                shown.current_prices =
                    history::current(read, &variant.sku, &record, product.created_at, now)?;
            }
        }
        let sizes = product.images.iter().map(|url| image_size(read, url)).collect::<Result<Vec<_>, _>>()?;
        if sizes.iter().any(Option::is_some) {
            view.image_sizes = sizes;
        }
        let rules = product.variants.iter().flat_map(|variant| &variant.details.price_rules);
        let times = rules.flat_map(|rule| [rule.from, rule.until]).chain([product.details.available_from]);
        Ok((view, times.flatten().filter(|at| now < *at).min()))
    }

    /// Removes costs, files, customer group prices, and prices that do not currently apply.
    pub fn without_secrets(mut self, now: Timestamp) -> Self {
        self.details.copied_images.clear();
        for VariantView { details, .. } in &mut self.variants {
            details.quantity_rules.retain(|rule| rule.group.is_none());
            details.cost = None;
            details.downloads.clear();
            details
                .price_rules
                .retain(|rule| rule.group.is_none() && rule.is_current(rule.price.currency, now));
        }
        self
    }

    /// Makes the view of a product.
    pub fn of(id: ProductId, product: &Product) -> Self {
        let variant = |variant: &Variant| VariantView {
            id: variant.id,
            sku: variant.sku.clone(),
            options: product.options.iter().cloned().zip(variant.options.iter().cloned()).collect(),
            prices: variant.prices.clone(),
            backorder: variant.backorder,
            details: variant.details.clone(),
            current_prices: Vec::new(),
            customer_prices: Vec::new(),
            in_stock: None,
        };
        Self {
            id,
            title: product.title.clone(),
            slug: product.slug.clone(),
            description: product.description.clone(),
            status: product.status,
            category: product.category.clone(),
            vendor: product.vendor.clone(),
            tags: product.tags.clone(),
            options: product.options.clone(),
            variants: product.variants.iter().map(variant).collect(),
            images: product.images.clone(),
            image_srcsets: product.images.iter().map(|url| image_srcset(url)).collect(),
            image_sizes: Vec::new(),
            prices_hidden: false,
            created_at: product.created_at,
            updated_at: product.updated_at,
            revision: product.revision,
            details: product.details.clone(),
            in_stock: None,
        }
    }
}
