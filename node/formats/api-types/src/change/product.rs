//! The document of a product.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shop::Money;
use shop::catalog::{Backorder, Content, ProductDetails, Sku, Slug, Status, VariantContent, VariantDetails};

#[derive(Serialize, Deserialize)]
pub(super) struct ProductDocument {
    title: String,
    slug: Slug,
    description: String,
    status: Status,
    category: Option<Slug>,
    vendor: Option<String>,
    tags: Vec<String>,
    options: Vec<String>,
    images: Vec<String>,
    details: ProductDetails,
    /// The order of the variants.
    skus: Vec<Sku>,
    variants: BTreeMap<String, VariantDocument>,
}

#[derive(Serialize, Deserialize)]
struct VariantDocument {
    options: Vec<String>,
    prices: Vec<Money>,
    backorder: Backorder,
    details: VariantDetails,
}

impl From<Content> for ProductDocument {
    fn from(content: Content) -> Self {
        let skus = content.variants.iter().map(|variant| variant.sku.clone()).collect();
        let variant = |VariantContent { sku, options, prices, backorder, details }: VariantContent| {
            (sku.to_string(), VariantDocument { options, prices, backorder, details })
        };
        let Content {
            title,
            slug,
            description,
            status,
            category,
            vendor,
            tags,
            options,
            images,
            details,
            variants,
            ..
        } = content;
        let variants = variants.into_iter().map(variant).collect();
        Self {
            title,
            slug,
            description,
            status,
            category,
            vendor,
            tags,
            options,
            images,
            details,
            skus,
            variants,
        }
    }
}

impl From<ProductDocument> for Content {
    fn from(mut document: ProductDocument) -> Self {
        let variant = |sku: Sku| {
            let VariantDocument { options, prices, backorder, details } =
                document.variants.remove(sku.as_str())?;
            Some(VariantContent { sku, options, prices, backorder, details })
        };
        let variants = document.skus.into_iter().filter_map(variant).collect();
        Self {
            title: document.title,
            slug: document.slug,
            description: document.description,
            status: document.status,
            category: document.category,
            category_title: None,
            vendor: document.vendor,
            tags: document.tags,
            options: document.options,
            variants,
            images: document.images,
            details: document.details,
        }
    }
}
