//! Content pages, such as "About us" and the legal texts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::catalog::{Slug, Translation};
use crate::pagination::Found;
use crate::table;
use crate::time::Timestamp;

/// The slugs of the pages that are shown under `/policies` and linked from every page. They are Shopify's.
pub const POLICIES: [&str; 6] = [
    "legal-notice",
    "privacy-policy",
    "terms-of-service",
    "refund-policy",
    "shipping-policy",
    "contact-information",
];

table!(
    /// Content pages by slug.
    Pages: Slug => Page,
    audit: Whole(|key| format!("pages/{key}")), secrets: None, files: Public, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    pub content: PageContent,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// Counts the changes from 1.
    pub revision: u64,
}

storage::versioned!(Page, 1);

/// The part of a page that its author sets. Stored by position: append only.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PageContent {
    pub title: String,
    /// HTML or plain text. Scripts and other unsafe markup are removed.
    pub body: String,
    /// Whether the storefront hides the page. A policy cannot be hidden.
    pub hidden: bool,
    pub seo_title: Option<String>,
    pub seo_description: Option<String>,
    /// Translations, keyed by language tag. `description` translates `body`.
    pub translations: BTreeMap<String, Translation>,
}

pub fn page(read: &dyn ReadBytes, slug: &Slug) -> Result<Option<Page>, Fault> {
    read.get::<Pages>(slug)
}

/// Returns pages in the order of their slugs.
pub fn pages(
    read: &dyn ReadBytes,
    after: Option<Slug>,
    limit: usize,
) -> Result<Found<(Slug, Page), Slug>, Fault> {
    Found::of(read.scan::<Pages>(after.map_or_else(Span::all, |after| Span::after(&after))), limit)
}
