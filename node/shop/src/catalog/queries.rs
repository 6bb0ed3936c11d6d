//! Reads the catalogue. Every list reads an index, or at most three ranges of one.

use std::sync::Arc;

use storage::{Fault, Read, ReadBytes, Span, Table};

use crate::catalog::{
    Categories, Category, IndexedProduct, Product, Products, ProductsByCategory, ProductsBySlug,
    ProductsByStatus, Sku, SkuRecord, Skus, Slug, Status,
};
use crate::ids::ProductId;
use crate::pagination::Found;
use crate::time::Timestamp;

/// The products that a list returns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filter {
    /// Only with this status; `None`: all.
    pub status: Option<Status>,
    /// Only in this category; `None`: all.
    pub category: Option<Slug>,
    /// Created at this time or later.
    pub created_from: Option<Timestamp>,
    /// Created before this time.
    pub created_before: Option<Timestamp>,
    pub newest_first: bool,
}

impl Filter {
    /// Returns the lowest id that the filter accepts, and the lowest one after its range.
    fn ids(&self) -> (ProductId, ProductId) {
        let first = self.created_from.map_or(ProductId([0; 16]), ProductId::least_at);
        let end = self.created_before.map_or(ProductId([0xff; 16]), ProductId::least_at);
        (first, end.max(first))
    }

    fn span<T: Table>(&self, key: impl Fn(ProductId) -> T::Key, after: Option<ProductId>) -> Span<T> {
        let (first, end) = self.ids();
        let span = Span::from(&key(first)).until(&key(end));
        let span = if self.newest_first { span.reversed() } else { span };
        match after {
            Some(after) => span.resume_after(&key(after)),
            None => span,
        }
    }
}

/// Returns a product by id. It decodes all variants, so lines and rows use [`indexed_product`].
pub fn product(read: &dyn ReadBytes, id: ProductId) -> Result<Option<Product>, Fault> {
    read.get::<Products>(&id)
}

/// Returns a product that is only read. A large one is decoded once, and then shared until it changes.
pub fn indexed_product(read: &dyn ReadBytes, id: ProductId) -> Result<Option<Arc<IndexedProduct>>, Fault> {
    read.shared::<Products, IndexedProduct>(&id)
}

/// Returns the id of the product with this slug.
pub fn product_id(read: &dyn ReadBytes, slug: &Slug) -> Result<Option<ProductId>, Fault> {
    read.get::<ProductsBySlug>(slug)
}

/// Returns a product by slug.
pub fn product_by_slug(read: &dyn ReadBytes, slug: &Slug) -> Result<Option<(ProductId, Product)>, Fault> {
    match product_id(read, slug)? {
        Some(id) => Ok(product(read, id)?.map(|product| (id, product))),
        None => Ok(None),
    }
}

/// As [`indexed_product`], by slug.
pub fn indexed_product_by_slug(
    read: &dyn ReadBytes,
    slug: &Slug,
) -> Result<Option<Arc<IndexedProduct>>, Fault> {
    match product_id(read, slug)? {
        Some(id) => indexed_product(read, id),
        None => Ok(None),
    }
}

/// Returns a SKU's record.
pub fn sku(read: &dyn ReadBytes, sku: &Sku) -> Result<Option<SkuRecord>, Fault> {
    read.get::<Skus>(sku)
}

/// Returns products in the order of their creation. `after` is the `next` of the previous page.
pub fn products(
    read: &dyn ReadBytes,
    filter: &Filter,
    after: Option<ProductId>,
    limit: usize,
) -> Result<Found<(ProductId, Product), ProductId>, Fault> {
    let ids = match (&filter.category, filter.status) {
        (None, None) => return Found::of(read.scan(filter.span::<Products>(|id| id, after)), limit),
        (None, Some(status)) => {
            let span = filter.span::<ProductsByStatus>(|id| (status, id), after);
            Found::of(read.scan(span).map(|record| record.map(|((_, id), _)| (id, ()))), limit)?
        }
        (Some(category), Some(status)) => in_category(read, filter, category, &[status], after, limit)?,
        (Some(category), None) => in_category(read, filter, category, &Status::ALL, after, limit)?,
    };
    ids.try_map(|(id, ())| {
        let product = product(read, id)?;
        product.map(|product| (id, product)).ok_or_else(|| {
            Fault::corrupt("an index of products", format!("{id} is in the index, but its record is missing"))
        })
    })
}

/// Returns the ids of the published products that precede `before`, newest first.
pub fn published_ids(
    read: &dyn ReadBytes,
    category: Option<&Slug>,
    before: Option<ProductId>,
    limit: usize,
) -> Result<Vec<ProductId>, Fault> {
    let filter = Filter { newest_first: true, ..Filter::default() };
    let status = Status::Published;
    match category {
        Some(category) => {
            let span = filter.span::<ProductsByCategory>(|id| (category.clone(), status, id), before);
            read.scan(span).take(limit).map(|record| record.map(|((_, _, id), _)| id)).collect()
        }
        None => {
            let span = filter.span::<ProductsByStatus>(|id| (status, id), before);
            read.scan(span).take(limit).map(|record| record.map(|((_, id), _)| id)).collect()
        }
    }
}

/// Returns the ids of the newest products of every status. It decodes no product.
pub fn newest_ids(read: &dyn ReadBytes, limit: usize) -> Result<Vec<ProductId>, Fault> {
    let filter = Filter { newest_first: true, ..Filter::default() };
    let mut ids = Vec::new();
    for status in Status::ALL {
        for record in read.scan(filter.span::<ProductsByStatus>(|id| (status, id), None)).take(limit) {
            ids.push(record?.0.1);
        }
    }
    ids.sort_unstable();
    Ok(ids.into_iter().rev().take(limit).collect())
}

/// Lists a category. Its index is ordered by status, so the starts of up to three ranges are merged.
fn in_category(
    read: &dyn ReadBytes,
    filter: &Filter,
    category: &Slug,
    statuses: &[Status],
    after: Option<ProductId>,
    limit: usize,
) -> Result<Found<(ProductId, ()), ProductId>, Fault> {
    let mut ids = Vec::new();
    for status in statuses {
        let span = filter.span::<ProductsByCategory>(|id| (category.clone(), *status, id), after);
        for record in read.scan(span).take(limit + 1) {
            ids.push(record?.0.2);
        }
    }
    ids.sort_unstable();
    if filter.newest_first {
        ids.reverse();
    }
    Found::of(ids.into_iter().map(|id| Ok((id, ()))), limit)
}

/// Returns a category.
pub fn category(read: &dyn ReadBytes, slug: &Slug) -> Result<Option<Category>, Fault> {
    read.get::<Categories>(slug)
}

/// Returns categories in the order of their slugs.
pub fn categories(
    read: &dyn ReadBytes,
    after: Option<Slug>,
    limit: usize,
) -> Result<Found<(Slug, Category), Slug>, Fault> {
    let span = after.map_or_else(Span::all, |after| Span::after(&after));
    Found::of(read.scan::<Categories>(span), limit)
}

#[cfg(test)]
mod tests {
    use super::{Filter, categories, newest_ids, product_by_slug, products};
    use crate::catalog::Status;
    use crate::catalog::commands::fixtures::{create, tea};
    use crate::testing::Harness;
    use crate::time::Timestamp;

    /// Makes twelve products: with each status in turn, and every second one in category `b`.
    fn shop() -> Harness {
        let mut harness = Harness::new();
        for number in 0..12 {
            let mut content = tea(&format!("tea-{number}"), &format!("TEA-{number}"));
            content.status = Status::ALL[number % 3];
            content.category = Some(["a", "b"][number % 2].parse().unwrap());
            create(&mut harness, content);
            harness.pass_millis(999);
        }
        harness
    }

    fn listed(harness: &Harness, filter: &Filter, limit: usize) -> Vec<String> {
        let mut all = Vec::new();
        let mut after = None;
        loop {
            let found = products(&harness.view(), filter, after, limit).unwrap();
            all.extend(found.items.iter().map(|(_, product)| product.slug.to_string()[4..].to_owned()));
            after = found.next;
            if after.is_none() {
                return all;
            }
        }
    }

    #[test]
    fn filters_pages_and_order() {
        let harness = shop();
        let check = |filter: Filter, expect: &[&str]| {
            let newest = Filter { newest_first: true, ..filter.clone() };
            let backwards: Vec<&str> = expect.iter().rev().copied().collect();
            for limit in [1, 2, 5, 100] {
                assert_eq!(listed(&harness, &filter, limit), expect, "{filter:?} by {limit}");
                assert_eq!(listed(&harness, &newest, limit), backwards, "{newest:?} by {limit}");
            }
        };
        let at = |second: u64| Some(Timestamp::from_millis(crate::testing::BEGIN_MILLIS + second * 1_000));
        let category = Some("b".parse().unwrap());
        let all = ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11"];
        check(Filter::default(), &all);
        check(Filter { status: Some(Status::Published), ..Filter::default() }, &["1", "4", "7", "10"]);
        check(Filter { category: category.clone(), ..Filter::default() }, &["1", "3", "5", "7", "9", "11"]);
        let both = Filter { category, status: Some(Status::Draft), ..Filter::default() };
        check(both.clone(), &["3", "9"]);
        check(Filter { created_from: at(4), ..both }, &["9"]);
        check(Filter { created_from: at(3), created_before: at(5), ..Filter::default() }, &["3", "4"]);
        check(Filter { created_from: at(5), created_before: at(3), ..Filter::default() }, &[]);
    }

    #[test]
    fn the_newest_ids_are_those_of_the_list() {
        let harness = shop();
        let newest = Filter { newest_first: true, ..Filter::default() };
        let listed = products(&harness.view(), &newest, None, 5).unwrap().map(|(id, _)| id);
        assert_eq!(newest_ids(&harness.view(), 5).unwrap(), listed.items);
    }

    #[test]
    fn by_slug_and_categories() {
        let harness = shop();
        let found = product_by_slug(&harness.view(), &"tea-7".parse().unwrap()).unwrap();
        assert_eq!(found.unwrap().1.variants[0].sku.as_str(), "TEA-7");
        assert!(product_by_slug(&harness.view(), &"tea-99".parse().unwrap()).unwrap().is_none());
        let first = categories(&harness.view(), None, 1).unwrap();
        assert_eq!(first.items[0].0.as_str(), "a");
        assert_eq!(categories(&harness.view(), first.next, 1).unwrap().items[0].0.as_str(), "b");
    }
}
