//! The variants of a product that a list's filters select. The rules are those by which the search selects products.

use shop::catalog::Variant;
use shopnode_api_types::catalog::SearchQuery;
use shopnode_theme::format::encoded;
use storage::Fault;

use super::offer::Offered;
use super::product::field;

pub struct Matching<'a> {
    pub variants: Vec<&'a Variant>,
    /// The images of the cheapest one, then those of the whole product.
    pub images: Vec<&'a String>,
    /// The product's page with the shopper's choice.
    pub url: String,
}

impl<'a> Matching<'a> {
    /// Returns the whole product if all variants match, or none: the search can lag behind a change.
    pub fn of(offered: &Offered<'a>, query: &SearchQuery) -> Result<Self, Fault> {
        let product = offered.product;
        let whole = Self {
            variants: product.variants.iter().collect(),
            images: offered.images().collect(),
            url: offered.url(),
        };
        if !selects_variants(query) {
            return Ok(whole);
        }
        let by_price = query.min_price.or(query.max_price).is_some();
        let by_stock = query.in_stock == Some(true);
        let wanted = Vec::from_iter(product.options.iter().map(|name| wanted_values(query, name)));
        let prices = query.min_price.unwrap_or(0)..=query.max_price.unwrap_or(i64::MAX);
        let mut found = Vec::new();
        let mut price_decides = false;
        for variant in &product.variants {
            let mut options = wanted.iter().zip(&variant.options);
            if !options.all(|(values, value)| values.is_empty() || values.contains(&key(value))) {
                continue;
            }
            let price = offered.offer(variant)?.map(|offer| offer.price.amount);
            let in_stock = offered.is_in_stock(variant)?;
            if by_price && price.is_none_or(|price| !prices.contains(&price)) {
                price_decides = true;
            } else if in_stock || !by_stock {
                found.push(((price.unwrap_or(i64::MAX), !in_stock), variant));
            }
        }
        let cheapest = found.iter().min_by_key(|(rank, _)| *rank);
        let Some(&(_, shown)) = cheapest.filter(|_| found.len() < product.variants.len()) else {
            return Ok(whole);
        };
        let Self { mut images, mut url, .. } = whole;
        if price_decides || found.len() == 1 {
            url += &format!("?variant={}", shown.id);
        } else {
            // A size that the shopper has not asked for stays open, as on the product's page.
            for (at, (values, value)) in wanted.iter().zip(&shown.options).enumerate() {
                if !values.is_empty() || offered.swatch(value).is_some() {
                    let separator = if url.contains('?') { '&' } else { '?' };
                    url += &format!("{separator}{}={}", field(at), encoded(value));
                }
            }
        }
        let skus = &product.details.image_variants;
        let fits = |image: &&String| skus.get(*image).is_none_or(|skus| skus.contains(&shown.sku));
        if images.iter().any(fits) {
            images.retain(fits);
            images.sort_by_key(|image| !skus.contains_key(*image));
        }
        Ok(Self { variants: found.into_iter().map(|(_, variant)| variant).collect(), images, url })
    }
}

/// Returns whether a query has a filter that only some variants of a product may pass.
pub fn selects_variants(query: &SearchQuery) -> bool {
    !query.option.is_empty() || query.min_price.or(query.max_price).is_some() || query.in_stock == Some(true)
}

fn wanted_values(query: &SearchQuery, option: &str) -> Vec<String> {
    let option = key(&option.replace(':', ""));
    let pairs = query.option.iter().filter_map(|text| text.split_once(':'));
    pairs.filter(|(name, _)| key(name) == option).map(|(_, value)| key(value)).collect()
}

fn key(text: &str) -> String {
    text.trim().to_lowercase()
}
