//! The home page, and the list of collections.

use axum::response::Response;
use serde::Serialize;
use shop::catalog::{Category, Slug, categories};
use shop::design::default_home;
use shop::pagination::MAX_LIMIT;
use shopnode_cluster::replica::changes::PRODUCTS;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::{Image, MenuLink, TemplateValues};
use storage::{Fault, View};

use super::card::newest;
use super::offer::stored_image;
use super::sections::Sections;
use super::structured;
use super::visit::{Dependencies, Head, Visit};

pub const TILES: usize = 4;
/// The most categories that are read to list the collections.
const MAX_CATEGORIES: usize = 2_000;

#[derive(Serialize)]
struct HomePage {
    head: Head,
    sections: Vec<TemplateValues>,
}

#[derive(Serialize)]
pub struct Tile {
    link: MenuLink,
    image: Option<Image>,
}

#[derive(Serialize)]
struct CollectionsPage {
    head: Head,
    collections: Vec<Tile>,
}

pub async fn show(visit: Visit, call: Call) -> Result<Response, Problem> {
    let mut sections = Sections::read(&visit, &call, &visit.design.home).await?;
    if sections.list.is_empty() {
        sections = Sections::read(&visit, &call, &default_home()).await?;
    }
    let head = Head {
        is_indexed: true,
        image: sections.image(&visit),
        data: structured::shop(&visit),
        ..visit.head("/")
    };
    visit.public("pages/home.html", &HomePage { head, sections: sections.list }, sections.shows)
}

pub async fn collections(visit: Visit, call: Call) -> Result<Response, Problem> {
    let (reader, mut shows) = (visit.clone(), Dependencies::default());
    shows.add(PRODUCTS);
    let found = call.read(move |view| Ok(tiles(&reader, view, children(view, None)?, MAX_CATEGORIES)?));
    let head = Head { is_indexed: true, ..visit.head("/collections") };
    visit.public("pages/collections.html", &CollectionsPage { head, collections: found.await?.value }, shows)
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
pub fn tiles(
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
