//! Products as lists show them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;
use shop::catalog::{Filter, Product, Sku, Slug, Status, product, products, published_ids};
use shop::ids::ProductId;
use shopnode_api_types::catalog::SearchQuery;
use shopnode_cluster::replica::changes::published_tag;
use shopnode_theme::{Image, Prepared};
use storage::{Fault, View};

use super::fields::{ShownField, ShownFields};
use super::matching::{Matching, selects_variants};
use super::offer::{Offer, Offered, Swatch};
use super::release::Release;
use super::visit::{Dependencies, Visit};

const MAX_SWATCHES: usize = 6;
/// Among this many variants in stock, a card looks for the one that will last longest.
const MAX_COMPARED_VARIANTS: usize = 8;
/// A variant with so many units is unlikely to sell out while a page is cached, so the search ends there.
const LASTING_UNITS: u32 = 10;
/// The products in one row of a wide screen.
const ROW: usize = 4;

#[derive(Debug, Clone, Serialize)]
#[serde(transparent)]
pub struct Card {
    fields: Prepared,
    #[serde(skip)]
    image: Option<Arc<Image>>,
}

#[derive(Serialize)]
struct Fields {
    id: ProductId,
    title: String,
    url: String,
    vendor: Option<String>,
    image: Option<Image>,
    second_image: Option<Image>,
    /// The cheapest variant's. Null if the product has no price in the visitor's currency.
    offer: Option<Offer>,
    /// Whether other variants cost more.
    is_from: bool,
    is_sold_out: bool,
    swatches: Vec<Swatch>,
    /// Defined only before the release, and for a pre-order.
    #[serde(skip_serializing_if = "Option::is_none")]
    release: Option<Release>,
    tags: Vec<String>,
    fields: BTreeMap<Slug, ShownField>,
    /// Null if the shopper has something to choose: a variant, line fields, or the recipient of a gift card.
    sku: Option<Sku>,
}

impl Card {
    /// The price, the stock, the images and the link are those of the variants that match the filters of `query`.
    pub fn of(offered: &Offered<'_>, query: &SearchQuery, shows: &mut Dependencies) -> Result<Card, Fault> {
        if selects_variants(query) {
            return Card::read(offered, query, shows);
        }
        let visit = offered.visit;
        visit.part(&visit.app.response_cache.cards, &offered.id, shows, |shows| {
            Card::read(offered, query, shows)
        })
    }

    fn read(offered: &Offered<'_>, query: &SearchQuery, shows: &mut Dependencies) -> Result<Card, Fault> {
        let variants = &offered.product.variants;
        let matching = Matching::of(offered, query)?;
        let mut offers = Vec::new();
        let mut in_stock = Vec::new();
        let mut swatches = Vec::new();
        for variant in matching.variants {
            offers.extend(offered.offer(variant)?);
            let has_lasting = in_stock.last().is_some_and(|(units, _)| *units >= LASTING_UNITS);
            if !has_lasting && in_stock.len() < MAX_COMPARED_VARIANTS {
                let units = offered.units_in(offered.view, variant)?;
                in_stock.extend((units > 0).then_some((units, variant)));
            }
        }
        for variant in variants {
            for swatch in variant.options.iter().filter_map(|value| offered.swatch(value)) {
                if swatches.len() < MAX_SWATCHES && !swatches.contains(&swatch) {
                    swatches.push(swatch);
                }
            }
        }
        // While one variant lasts, the stock of the others does not show, unless filters choose among them.
        match in_stock.iter().max_by_key(|(units, _)| *units).filter(|_| !selects_variants(query)) {
            Some((_, lasting)) => offered.add_to(shows, std::slice::from_ref(*lasting)),
            None => offered.add_to(shows, variants),
        }
        let offer = offers.iter().min_by_key(|offer| offer.price.amount).cloned();
        let mut images = matching.images.into_iter().map(|url| offered.image(url));
        let fields = Fields {
            id: offered.id,
            title: offered.title().to_owned(),
            url: matching.url,
            vendor: offered.product.vendor.clone(),
            image: images.next().transpose()?.flatten(),
            second_image: images.next().transpose()?.flatten(),
            is_from: offer
                .as_ref()
                .is_some_and(|cheapest| offers.iter().any(|other| other.price != cheapest.price)),
            offer,
            is_sold_out: in_stock.is_empty(),
            swatches,
            release: Release::read(offered, shows)?,
            tags: offered.product.tags.clone(),
            fields: ShownFields::of_card(offered)?,
            sku: variants
                .first()
                .filter(|_| variants.len() == 1 && !offered.product.details.is_gift_card)
                .filter(|_| offered.product.details.line_fields.is_empty())
                .map(|only| only.sku.clone()),
        };
        Ok(Card { fields: Prepared::of(&fields), image: fields.image.map(Arc::new) })
    }

    pub fn image(&self) -> Option<&Image> {
        self.image.as_deref()
    }

    /// Returns a row of products of a category, or of the whole shop: those that precede `except`, then the newest.
    pub fn row(
        visit: &Visit,
        view: &View<'_>,
        category: Option<&Slug>,
        except: Option<ProductId>,
        shows: &mut Dependencies,
    ) -> Result<Vec<Card>, Fault> {
        if visit.hides_products() {
            return Ok(Vec::new());
        }
        shows.add(published_tag(category));
        let mut ids = published_ids(view, category, except, ROW)?;
        if ids.len() < ROW && except.is_some() {
            let later = published_ids(view, category, None, ROW - ids.len())?;
            ids.extend(later.into_iter().filter(|id| Some(*id) > except));
        }
        let mut cards = Vec::new();
        for id in ids {
            cards.push(visit.part(&visit.app.response_cache.cards, &id, shows, |shows| {
                let missing =
                    || Fault::corrupt("an index of products", format!("the record of {id} is missing"));
                let found = product(view, id)?.ok_or_else(missing)?;
                Card::read(&Offered::new(visit, view, id, &found), &SearchQuery::default(), shows)
            })?);
        }
        Ok(cards)
    }
}

/// Returns published products from the state, newest first.
pub fn newest(
    view: &View<'_>,
    category: Option<&Slug>,
    before: Option<ProductId>,
    limit: usize,
) -> Result<Vec<(ProductId, Product)>, Fault> {
    let filter = Filter {
        status: Some(Status::Published),
        category: category.cloned(),
        newest_first: true,
        ..Filter::default()
    };
    Ok(products(view, &filter, before, limit)?.items)
}
