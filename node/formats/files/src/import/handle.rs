//! Gives each handle a unique slug, and finds its product in the shop.
//!
//! Most handles are slugs. Others lose something when they become one: their end, tone marks, symbols. Their slugs end
//! with a hash of the handle, so that two products never merge.

use std::collections::{BTreeMap, BTreeSet};

use shop::catalog::{self, Content, MAX_SLUG_CHARS, Sku, Slug};
use shop::input;
use shopnode_api_types::catalog::short_hash;
use storage::{Fault, ReadBytes};

use super::rows::hashed;

/// A product's name in the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Handle {
    /// The handle in lower case.
    text: String,
    /// The slug of a new product.
    pub(super) slug: Slug,
    /// The slug without a hash, unless it belongs to another handle of the file.
    plain: Option<Slug>,
}

/// The plain slugs that several handles of a file share, each with whether one of them is that slug itself.
pub(super) type Clashes = BTreeMap<u64, bool>;

impl Handle {
    /// Reads a handle; `None` if it is empty.
    pub(super) fn of(written: &str) -> Option<Self> {
        let text = input::visible(written).to_lowercase();
        let plain = Slug::derive(written);
        let is_kept = |c: char| c.is_ascii() || c.is_alphanumeric() || c.is_whitespace() || c == '\u{2019}';
        let fits = text.chars().count() <= MAX_SLUG_CHARS && text.chars().all(is_kept);
        let slug = plain.clone().filter(|_| fits).or_else(|| with_hash(&text))?;
        (!text.is_empty()).then_some(Self { text, slug, plain })
    }

    pub(super) fn as_str(&self) -> &str {
        &self.text
    }

    pub(super) fn key(&self) -> u64 {
        hashed(&self.text)
    }

    /// Returns the key of the handle that is its plain slug.
    pub(super) fn plain_key(&self) -> u64 {
        hashed(self.plain.as_ref().unwrap_or(&self.slug).as_str())
    }

    /// Returns the handle with a slug that no other handle of the file has.
    pub(super) fn apart_from(mut self, clashes: &Clashes) -> Self {
        if let Some(is_taken) = clashes.get(&self.plain_key()).filter(|_| self.text != self.slug.as_str()) {
            self.slug = with_hash(&self.text).unwrap_or(self.slug);
            self.plain.take_if(|_| *is_taken);
        }
        self
    }

    /// Returns the handle as a slug of this shop, even if it is one that no title leads to, like `a--b`.
    pub(super) fn exact(self) -> Self {
        match self.text.parse::<Slug>() {
            Ok(slug) => Self { plain: Some(slug.clone()), slug, ..self },
            Err(_) => self,
        }
    }

    /// Returns whether a new product's slug ends with a hash.
    pub(super) fn has_hash(&self) -> bool {
        self.plain.as_ref() != Some(&self.slug)
    }

    /// Returns the shop's product. One that earlier releases imported has the plain slug: it is recognized by a SKU,
    /// or without SKUs by its title. `claimed` has those that other handles of the file have taken.
    pub(super) fn product(
        &self,
        read: &dyn ReadBytes,
        title: &str,
        skus: &BTreeSet<&Sku>,
        claimed: &mut BTreeSet<Slug>,
    ) -> Result<Option<Content>, Fault> {
        let find = |slug: &Slug| -> Result<Option<Content>, Fault> {
            Ok(catalog::product_by_slug(read, slug)?.map(|(_, product)| product.content()))
        };
        if self.text == self.slug.as_str() {
            return find(&self.slug);
        }
        if let Some(found) = with_hash(&self.text).as_ref().map_or(Ok(None), find)? {
            return Ok(Some(found));
        }
        let is_same = |known: &Content| {
            let shares_sku = known.variants.iter().any(|variant| skus.contains(&variant.sku));
            (shares_sku || (skus.is_empty() && known.title == title)) && claimed.insert(known.slug.clone())
        };
        let found = self.plain.as_ref().map_or(Ok(None), find)?;
        Ok(if self.has_hash() { found.filter(is_same) } else { found })
    }
}

pub(super) fn with_hash(text: &str) -> Option<Slug> {
    let hash = short_hash(text);
    let plain = Slug::derive(text);
    let start = plain.as_ref().map_or("product", Slug::as_str).chars().take(MAX_SLUG_CHARS - hash.len() - 1);
    format!("{}-{hash}", start.collect::<String>().trim_end_matches('-')).parse().ok()
}
