//! How the categories are nested and ordered. No table is in that order, so a node derives it once for each change.

use std::collections::BTreeMap;
use std::ops::Range;

use storage::{Fault, Read, ReadBytes, Span};

use super::membership::Tree;
use super::{Categories, Category, Slug};
use crate::derived::Derived;
use crate::replay::is_stand_in;

#[derive(Debug)]
pub struct Outline {
    pub tree: Tree<()>,
    /// The collections that the storefront lists, by parent, each with its position.
    listed: BTreeMap<Option<Slug>, Vec<(i32, Slug)>>,
}

impl Derived for Outline {
    type Source = Categories;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        Self::read(read)
    }
}

impl Outline {
    /// Reads every category.
    pub fn read(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut listed: BTreeMap<Option<Slug>, Vec<(i32, Slug)>> = BTreeMap::new();
        for entry in read.scan::<Categories>(Span::all()) {
            let (slug, Category { details, .. }) = entry?;
            if !is_stand_in(&slug, &details) {
                listed.entry(details.parent.clone()).or_default().push((details.position, slug));
            }
        }
        for siblings in listed.values_mut() {
            siblings.sort();
        }
        Ok(Self { tree: Tree::read(read, |_| ())?, listed })
    }

    /// Returns how many collections are listed below a parent, or at the top.
    pub fn count(&self, parent: Option<&Slug>) -> usize {
        self.listed.get(&parent.cloned()).map_or(0, Vec::len)
    }

    /// Returns those of them that have these places in the merchant's order.
    pub fn children(
        &self,
        read: &dyn ReadBytes,
        parent: Option<&Slug>,
        places: Range<usize>,
    ) -> Result<Vec<(Slug, Category)>, Fault> {
        let Some(siblings) = self.listed.get(&parent.cloned()) else { return Ok(Vec::new()) };
        let mut found = Vec::new();
        for (_, slug) in siblings.iter().take(places.end).skip(places.start) {
            found.extend(read.get::<Categories>(slug)?.map(|category| (slug.clone(), category)));
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use storage::Scope;

    use super::Outline;
    use crate::catalog::fixtures::{create, tea};
    use crate::catalog::{CategoryDetails, CreateCategory};
    use crate::derived::DerivedCache;
    use crate::testing::{Harness, STORE};
    use crate::version::VERSIONS;

    fn add(harness: &mut Harness, slug: &str, position: i32) {
        let details = Box::new(CategoryDetails { position, ..CategoryDetails::default() });
        harness.ok(CreateCategory { slug: slug.parse().unwrap(), title: slug.to_owned(), details });
    }

    #[test]
    fn the_outline_is_read_again_only_when_a_category_changes() {
        let mut harness = Harness::new();
        harness.active_version = VERSIONS.most;
        let cache = DerivedCache::default();
        add(&mut harness, "tea", 0);
        let first = cache.get::<Outline>(&harness.view()).unwrap();
        create(&mut harness, tea("green", "TEA-1"));
        assert!(Arc::ptr_eq(&first, &cache.get::<Outline>(&harness.view()).unwrap()));

        add(&mut harness, "wine", -1);
        add(&mut harness, "cups", 0);
        let view = harness.view();
        let later = cache.get::<Outline>(&view).unwrap().children(&view, None, 1..9).unwrap();
        assert_eq!(Vec::from_iter(later.iter().map(|(slug, _)| slug.as_str())), ["cups", "tea"]);
    }

    #[test]
    fn an_older_view_does_not_displace_the_outline() {
        let mut harness = Harness::new();
        harness.active_version = VERSIONS.most;
        let cache = DerivedCache::default();
        let store = Arc::clone(&harness.store);
        let older = store.view().in_scope(Scope(STORE));
        add(&mut harness, "tea", 0);
        let newer = cache.get::<Outline>(&harness.view()).unwrap();
        assert_eq!(cache.get::<Outline>(&older).unwrap().count(None), 0);
        assert!(Arc::ptr_eq(&newer, &cache.get::<Outline>(&harness.view()).unwrap()));
    }
}
