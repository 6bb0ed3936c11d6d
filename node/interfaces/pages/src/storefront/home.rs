//! The home page, and the list of collections.

use axum::response::Response;
use http::Uri;
use serde::Serialize;
use shop::catalog::{Category, Outline, Slug};
use shop::design::default_home;
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::SearchQuery;
use shopnode_cluster::replica::changes::published_tag;
use shopnode_gateway::{Call, Problem};
use shopnode_languages::fill;
use shopnode_theme::{Image, MenuLink, TemplateValues};
use storage::{Fault, View};

use super::card::newest;
use super::content::not_found;
use super::list::Listing;
use super::offer::stored_image;
use super::pager::Pager;
use super::product::published;
use super::sections::Sections;
use super::structured;
use super::visit::{Dependencies, Head, Visit};
use crate::form::parameter;

pub const TILES: usize = 4;
pub const COLLECTIONS_PER_PAGE: usize = 48;
/// The products among which a tile looks for an image.
const CANDIDATES: u16 = 4;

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
    pager: Pager,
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

pub async fn collections(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let number = parameter(&uri, "page").and_then(|text| text.parse::<u16>().ok());
    let number = number.unwrap_or(1).max(1);
    let end = usize::from(number) * COLLECTIONS_PER_PAGE;
    let app = call.app.clone();
    let read = call.read(move |view| {
        let outline = app.derived.get::<Outline>(view)?;
        Ok((outline.children(view, None, end - COLLECTIONS_PER_PAGE..end)?, outline.count(None)))
    });
    let (found, count) = read.await?.value;
    if found.is_empty() && number > 1 {
        return not_found(&visit).await;
    }
    let mut shows = Dependencies::default();
    let mut collections = tiles(&visit, &call, found, &mut shows).await?;
    let last = count.div_ceil(COLLECTIONS_PER_PAGE) as u32;
    let pager = Pager::of(number.into(), last, |number| visit.frame.link(&page_path(number)));
    // Such a theme shows only tiles.
    if visit.theme.lacks_pager && pager.next.is_some() {
        let link = MenuLink { title: visit.text("list", "next"), url: pager.next.clone(), links: Vec::new() };
        collections.push(Tile { link, image: None });
    }
    let title = (number > 1).then(|| numbered_title(&visit, number));
    let head = Head { title, is_indexed: true, ..visit.head(&page_path(number.into())) };
    visit.public("pages/collections.html", &CollectionsPage { head, collections, pager }, shows)
}

fn numbered_title(visit: &Visit, number: u16) -> String {
    let title = visit.text("home", "collections");
    let number = number.to_string();
    fill(&visit.text("list", "numbered"), &[("title", title.as_str()), ("number", number.as_str())])
}

fn page_path(number: u32) -> String {
    if number == 1 { "/collections".to_owned() } else { format!("/collections?page={number}") }
}

/// A collection without an image shows one of its products.
pub async fn tiles(
    visit: &Visit,
    call: &Call,
    collections: Vec<(Slug, Category)>,
    shows: &mut Dependencies,
) -> Result<Vec<Tile>, Problem> {
    let reader = visit.clone();
    let stored = call.read(move |view| {
        let mut tiles = Vec::new();
        let mut covers = Dependencies::default();
        for (slug, category) in collections {
            let image = cover(view, &slug, &category, &mut covers)?;
            tiles.push((Tile { link: reader.frame.collection_link(&slug, &category), image }, slug));
        }
        Ok((tiles, covers))
    });
    let (mut tiles, covers) = stored.await?.value;
    shows.add_list(covers);
    // Only the read model knows the products of conditions and of subcollections.
    for (tile, slug) in &mut tiles {
        if tile.image.is_none() {
            let query = SearchQuery {
                collection: Some(slug.clone()),
                limit: Limit::new(CANDIDATES),
                ..SearchQuery::default()
            };
            let cards = Listing::find(visit, call, query, shows).await?.cards;
            let image = cards.iter().find_map(|card| card.image().cloned());
            tile.image = image.map(|image| Image { alt: String::new(), ..image });
        }
    }
    Ok(tiles.into_iter().map(|(tile, _)| tile).collect())
}

/// Returns the collection's own image, or that of a hand-picked product, or that of a product in its category.
fn cover(
    view: &View<'_>,
    slug: &Slug,
    category: &Category,
    shows: &mut Dependencies,
) -> Result<Option<Image>, Fault> {
    if let Some(url) = &category.details.image {
        return stored_image(view, url, "");
    }
    for id in category.details.products.iter().take(CANDIDATES.into()) {
        shows.add(id);
        if let Some(url) = published(view, *id)?.and_then(|product| product.images.into_iter().next()) {
            return stored_image(view, &url, "");
        }
    }
    let products = newest(view, Some(slug), None, CANDIDATES.into())?;
    shows.add(published_tag(Some(slug)));
    products.iter().for_each(|(id, _)| shows.add(id));
    let url = products.iter().find_map(|(_, product)| product.images.first());
    url.map_or(Ok(None), |url| stored_image(view, url, ""))
}
