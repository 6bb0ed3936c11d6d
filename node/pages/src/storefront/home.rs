//! The home page, and the list of collections.

use axum::response::Response;
use serde::Serialize;
use shop::catalog::{Category, Slug, categories, category};
use shop::pagination::MAX_LIMIT;
use shop::storefront::{Link, Section, SectionKind};
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::SearchQuery;
use shopnode_cluster::replica::changes::PRODUCTS;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::{Image, MenuLink};
use storage::{Fault, View};

use super::card::{Card, newest};
use super::list::Listing;
use super::offer::stored_image;
use super::structured;
use super::visit::{Dependencies, Head, Visit};

const TILES: usize = 4;
const PRODUCTS_OF_A_SECTION: u16 = 8;
/// The most categories that are read to list the collections.
const MAX_CATEGORIES: usize = 2_000;

#[derive(Serialize)]
struct HomePage {
    head: Head,
    sections: Vec<ShownSection>,
}

#[derive(Serialize)]
struct ShownSection {
    kind: SectionKind,
    title: Option<String>,
    text: Option<String>,
    image: Option<Image>,
    link: Option<Link>,
    collections: Vec<Tile>,
    products: Vec<Card>,
}

#[derive(Serialize)]
struct Tile {
    link: MenuLink,
    image: Option<Image>,
}

#[derive(Serialize)]
struct CollectionsPage {
    head: Head,
    collections: Vec<Tile>,
}

pub async fn show(visit: Visit, call: Call) -> Result<Response, Problem> {
    let mut planned = visit.storefront.settings.home.clone();
    let is_default = planned.is_empty();
    if is_default {
        let section = |kind| Section {
            kind,
            title: None,
            text: None,
            image: None,
            link: None,
            collections: Vec::new(),
        };
        planned = [SectionKind::Hero, SectionKind::Collections, SectionKind::Products].map(section).into();
    }
    let (mut sections, mut shows) = (Vec::new(), Dependencies::default());
    for section in planned {
        sections.push(ShownSection::read(&visit, &call, section, &mut shows).await?);
    }
    if is_default {
        let first =
            sections.iter().flat_map(|section| &section.products).find_map(|card| card.image().cloned());
        sections[0].image = first;
    }
    let image =
        sections.iter().find_map(|section| section.image.as_ref()).map(|image| visit.absolute(&image.url));
    let head = Head { is_indexed: true, image, data: structured::shop(&visit), ..visit.head("/") };
    visit.public("pages/home.html", &HomePage { head, sections }, shows)
}

pub async fn collections(visit: Visit, call: Call) -> Result<Response, Problem> {
    let (reader, mut shows) = (visit.clone(), Dependencies::default());
    shows.add(PRODUCTS);
    let found = call.read(move |view| Ok(tiles(&reader, view, children(view, None)?, MAX_CATEGORIES)?));
    let head = Head { is_indexed: true, ..visit.head("/collections") };
    visit.public("pages/collections.html", &CollectionsPage { head, collections: found.await?.value }, shows)
}

impl ShownSection {
    async fn read(
        visit: &Visit,
        call: &Call,
        section: Section,
        shows: &mut Dependencies,
    ) -> Result<Self, Problem> {
        let (frame, Section { kind, title, text, image, link, collections }) = (&visit.frame, section);
        let (reader, wanted) = (visit.clone(), collections.clone());
        let found = call.read(move |view| {
            let mut named = Vec::new();
            for slug in &wanted {
                named.extend(category(view, slug)?.map(|found| (slug.clone(), found)));
            }
            let first =
                named.first().map(|(slug, found)| (slug.clone(), reader.frame.collection_link(slug, found)));
            let tiles = match kind {
                SectionKind::Collections if wanted.is_empty() => {
                    tiles(&reader, view, children(view, None)?, TILES)?
                }
                SectionKind::Collections => tiles(&reader, view, named, MAX_LIMIT)?,
                _ => Vec::new(),
            };
            Ok((image.map(|url| stored_image(view, &url, "")).transpose()?.flatten(), tiles, first))
        });
        let (image, tiles, first) = found.await?.value;
        let mut shown = Self {
            kind,
            title: title.map(|title| frame.translate(&title)),
            text: text.map(|text| frame.translate(&text)),
            image,
            link: link.map(|link| Link { title: frame.translate(&link.title), url: frame.link(&link.url) }),
            collections: tiles,
            products: Vec::new(),
        };
        shows.add(PRODUCTS);
        // A collection may have been deleted since the section was written.
        if kind == SectionKind::Products && (first.is_some() || collections.is_empty()) {
            let (collection, link) = first.unzip();
            let query = SearchQuery {
                collection,
                limit: Limit::new(PRODUCTS_OF_A_SECTION),
                ..SearchQuery::default()
            };
            shown.products = Listing::find(visit, call, query, shows).await?.cards;
            shown.title = shown.title.or_else(|| link.as_ref().map(|link| link.title.clone()));
            let url = link.and_then(|link| link.url).unwrap_or_else(|| frame.link("/collections/all"));
            shown.link = shown.link.or(Some(Link { title: visit.text("home", "view_all"), url }));
        }
        Ok(shown)
    }
}

/// Returns the subcategories of a category, or the top-level ones, in the merchant's order.
pub fn children(view: &View<'_>, parent: Option<&Slug>) -> Result<Vec<(Slug, Category)>, Fault> {
    let (mut found, mut after) = (Vec::new(), None);
    for _ in 0..MAX_CATEGORIES / MAX_LIMIT {
        let page = categories(view, after, MAX_LIMIT)?;
        found.extend(
            page.items.into_iter().filter(|(_, category)| category.details.parent.as_ref() == parent),
        );
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    found.sort_by_key(|(_, category)| category.details.position);
    Ok(found)
}

/// A collection without an image shows one of its products. In a long list, only the first have images.
fn tiles(
    visit: &Visit,
    view: &View<'_>,
    collections: Vec<(Slug, Category)>,
    limit: usize,
) -> Result<Vec<Tile>, Fault> {
    let tile = |(position, (slug, category)): (usize, (Slug, Category))| {
        let url = match category.details.image.clone() {
            _ if position >= MAX_LIMIT => None,
            None => newest(view, Some(&slug), None, TILES)?
                .into_iter()
                .find_map(|(_, product)| product.images.into_iter().next()),
            own => own,
        };
        let image = url.map(|url| stored_image(view, &url, "")).transpose()?.flatten();
        Ok(Tile { link: visit.frame.collection_link(&slug, &category), image })
    };
    collections.into_iter().take(limit).enumerate().map(tile).collect()
}
