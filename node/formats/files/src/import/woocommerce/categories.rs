//! Turns category paths such as `Men > Shirts` into nested categories.

use shop::catalog::{CategoryDetails, CreateCategory, MAX_SLUG_CHARS, Slug};

use super::layout::Field;
use super::line::Line;
use super::{Converted, names};
use crate::import::handle::with_hash;
use crate::import::own::MAX_CATEGORIES;

const MAX_DEPTH: usize = 8;
const MAX_TITLE_CHARS: usize = 100;
const LIMITS: &str =
    "only 51 collections of a product are imported, with up to 8 levels and 100 characters in a title";

impl Converted {
    /// Returns the main category of a product, and all of its categories with each parent before its children.
    pub(super) fn categories(&mut self, product: &Line<'_>) -> (Option<Slug>, Vec<CreateCategory>) {
        let mut main = None;
        let mut all = Vec::<CreateCategory>::new();
        for path in product.list(Field::Categories) {
            if names::english(&path) == Some("Uncategorized") {
                continue;
            }
            let titles = Vec::from_iter(path.split(" > "));
            let mut parent = None;
            for (depth, whole) in titles.iter().enumerate() {
                let title: String = whole.chars().take(MAX_TITLE_CHARS).collect();
                let is_full = depth == MAX_DEPTH || all.len() > MAX_CATEGORIES;
                if is_full || title.len() < whole.len() {
                    self.warn(product, Field::Categories, LIMITS);
                }
                let Some(slug) = self.slug(&titles[..=depth].join(" > ")).filter(|_| !is_full) else { break };
                if all.iter().all(|known| known.slug != slug) {
                    let details = Box::new(CategoryDetails { parent, ..CategoryDetails::default() });
                    self.bytes += size_of::<CategoryDetails>() + 3 * slug.as_str().len();
                    all.push(CreateCategory { slug: slug.clone(), title, details });
                }
                parent = Some(slug);
            }
            main = main.or(parent);
        }
        (main, all)
    }

    /// The slug has the whole path, so that `Men > Shirts` and `Women > Shirts` stay apart even in separate files.
    fn slug(&mut self, path: &str) -> Option<Slug> {
        let path = path.to_lowercase();
        Slug::derive(&path)
            .filter(|_| path.chars().count() <= MAX_SLUG_CHARS)
            .filter(|slug| *self.paths.entry(slug.clone()).or_insert_with(|| path.clone()) == path)
            .or_else(|| with_hash(&path))
    }
}
