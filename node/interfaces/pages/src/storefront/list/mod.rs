//! Lists of products: a collection, the search, and its suggestions.

mod filters;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::Path;
use axum::response::Response;
use http::Uri;
use serde::Serialize;
use shop::Code;
use shop::catalog::{Outline, Slug, category};
use shop::pagination::MAX_LIMIT;
use shop::settings::Hidden;
use shopnode_api_types::Limit;
use shopnode_api_types::catalog::{Facets, SearchQuery, html_text};
use shopnode_app::catalog::search::watch_products;
use shopnode_cluster::replica::changes::{PRODUCTS, STOCK};
use shopnode_gateway::{Call, Problem};
use shopnode_theme::MenuLink;
use shopnode_theme::format::encoded;
use storage::{Fault, View};

use self::filters::{Choices, Filters, PAGE_SIZE};
use super::card::{Card, newest};
use super::content::{not_found, summary};
use super::home::COLLECTIONS_PER_PAGE;
use super::offer::{Offered, Swatch};
use super::product::published;
use super::structured;
use super::summary::tax_note;
use super::visit::{Dependencies, Head, Visit};

const SUGGESTIONS: u16 = 6;
/// Sales, and scheduled prices of products on other pages, change the order of a list without an event of the catalogue.
const ORDER_MILLIS: u64 = 5 * 60 * 1_000;
/// How long a list is cached while the read model is unavailable or catching up.
const DEGRADED_MILLIS: u64 = 1_000;
const MAX_DEPTH: usize = 8;

#[derive(Serialize)]
struct ListPage {
    head: Head,
    /// Null for the search, and for all products.
    title: Option<String>,
    /// HTML.
    description: String,
    parents: Vec<MenuLink>,
    children: Vec<MenuLink>,
    query: String,
    products: Vec<Card>,
    count: u64,
    /// Whether no product has all the words.
    is_partial: bool,
    /// Whether the search is being rebuilt. The page then has the newest products, and no filters.
    is_degraded: bool,
    filters: Filters,
    tax: Option<&'static str>,
    /// Other products, for an empty list.
    related: Vec<Card>,
}

#[derive(Serialize)]
struct Suggestions {
    query: String,
    products: Vec<Card>,
    count: u64,
}

/// One page of products.
#[derive(Default)]
pub struct Listing {
    pub cards: Vec<Card>,
    count: u64,
    is_partial: bool,
    is_degraded: bool,
    facets: Facets,
    /// The translation and the swatch of the option names and values of these products, and the titles of categories.
    labels: BTreeMap<String, (String, Option<Swatch>)>,
}

impl Listing {
    /// The read model selects the products, and the state has their prices and stock.
    pub async fn find(
        visit: &Visit,
        call: &Call,
        query: SearchQuery,
        shows: &mut Dependencies,
    ) -> Result<Listing, Problem> {
        visit.frame.hidden.require(Hidden::Products)?;
        let group = visit.group().cloned();
        let hides_prices = visit.hides_prices();
        let query = SearchQuery { currency: Some(visit.frame.currency), group, hides_prices, ..query };
        // No tag records the changes that a read model is catching up on.
        let lifetime = if call.app.read_model.is_ready() { ORDER_MILLIS } else { DEGRADED_MILLIS };
        let (found, watch) = match watch_products(call, query.clone()).await {
            Ok((found, watch)) => (Some(found), watch),
            Err(problem) if problem.code() == Code::ReadModelUnavailable => (None, None),
            Err(problem) => return Err(problem),
        };
        if let Some(watch) = watch {
            shows.searches.push(Arc::new(watch));
        } else {
            shows.add(PRODUCTS);
            shows.add(STOCK);
        }
        shows.end_at(Some(visit.now.plus_millis(if found.is_some() { lifetime } else { DEGRADED_MILLIS })));
        shows.index = shows.index.into_iter().chain(found.as_ref().map(|found| found.index)).min();
        let reader = visit.clone();
        let read = call.read(move |view| {
            let mut listing = Listing::default();
            let mut listed = Dependencies::default();
            let mut products = Vec::new();
            match found.map(|found| found.value) {
                Some(found) => {
                    for id in found.products {
                        // Also one that is left out may be published again before the read model notices.
                        listed.add(id);
                        products.extend(published(view, id)?.map(|product| (id, product)));
                    }
                    listing.count = found.count;
                    listing.is_partial = found.is_partial;
                    listing.facets = found.facets.unwrap_or_default();
                }
                None if query.q.is_some() => listing.is_degraded = true,
                None => {
                    let limit = query.limit.filter(|_| !query.facets).map_or(MAX_LIMIT, Limit::get);
                    products = newest(view, query.collection.as_ref(), None, limit)?;
                    listing.is_degraded = true;
                }
            }
            for (id, product) in &products {
                let offered = Offered::new(&reader, view, *id, product);
                listing.cards.push(Card::of(&offered, &query, &mut listed)?);
                let values = product.variants.iter().flat_map(|variant| &variant.options);
                for text in product.options.iter().chain(values).filter(|_| query.facets) {
                    if !listing.labels.contains_key(text) {
                        listing.labels.insert(text.clone(), (offered.translate(text), offered.swatch(text)));
                    }
                }
            }
            for facet in &mut listing.facets.category {
                if let Some((slug, found)) = find_category(view, &facet.value)? {
                    facet.label = reader.frame.collection_link(&slug, &found).title;
                }
            }
            Ok((listing, listed))
        });
        let (listing, listed) = read.await?.value;
        shows.add_list(listed);
        Ok(listing)
    }
}

pub async fn collection(
    visit: Visit,
    call: Call,
    Path(slug): Path<String>,
    uri: Uri,
) -> Result<Response, Problem> {
    let reader = visit.clone();
    let slug = slug.to_lowercase();
    let choices = Choices::read(&visit, &format!("/collections/{}", encoded(&slug)), &uri);
    let is_all = slug == "all";
    let found = call.read(move |view| {
        let found = find_category(view, &slug)?;
        let parents =
            ancestors(&reader, view, found.as_ref().and_then(|(_, found)| found.details.parent.as_ref()))?;
        let below = children(&reader, view, found.as_ref().map(|(slug, _)| slug))?;
        Ok((found, parents, below))
    });
    let (found, parents, children) = found.await?.value;
    if found.is_none() && !is_all {
        return not_found(&visit).await;
    }
    let Some((mut page, shows)) =
        ListPage::read(&visit, &call, &choices, found.as_ref().map(|(slug, _)| slug)).await?
    else {
        return not_found(&visit).await;
    };
    page.head.is_indexed = choices.is_plain();
    if let Some((slug, found)) = found {
        let title = visit.frame.collection_link(&slug, &found).title;
        let details = *found.details;
        let (description, seo_title, seo_description) =
            match visit.frame.translation(&details.translations).cloned() {
                Some(own) => {
                    (own.description.unwrap_or(details.description), own.seo_title, own.seo_description)
                }
                None => (details.description, details.seo_title, details.seo_description),
            };
        page.head.title = seo_title.or_else(|| Some(title.clone()));
        page.head.description = seo_description.or_else(|| summary(&html_text(&description)));
        page.head.image = details.image.map(|url| visit.absolute(&url));
        page.head.data = vec![structured::breadcrumbs(&visit, &parents, &title)];
        page.title = Some(title);
        page.description = description;
    }
    visit.public("pages/collection.html", &ListPage { parents, children, ..page }, shows)
}

pub async fn search(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    match ListPage::read(&visit, &call, &Choices::read(&visit, "/search", &uri), None).await? {
        Some((page, shows)) => visit.public("pages/search.html", &page, shows),
        None => not_found(&visit).await,
    }
}

/// Responds with a part of a page, which the script shows below the search field.
pub async fn suggest(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let q = Choices::read(&visit, "/search", &uri).query().q;
    let mut shows = Dependencies::default();
    let query = SearchQuery { q: q.clone(), limit: Limit::new(SUGGESTIONS), ..SearchQuery::default() };
    let Listing { cards, count, .. } = Listing::find(&visit, &call, query, &mut shows).await?;
    visit.public(
        "pages/suggestions.html",
        &Suggestions { query: q.unwrap_or_default(), products: cards, count },
        shows,
    )
}

impl ListPage {
    /// Returns `None` for a page after the last one.
    async fn read(
        visit: &Visit,
        call: &Call,
        choices: &Choices,
        collection: Option<&Slug>,
    ) -> Result<Option<(Self, Dependencies)>, Problem> {
        let query = SearchQuery {
            collection: collection.cloned(),
            limit: Limit::new(PAGE_SIZE),
            facets: true,
            ..choices.query()
        };
        let words = query.q.clone().unwrap_or_default();
        let is_later_page = query.page.is_some();
        let mut shows = Dependencies::default();
        let listing = Listing::find(visit, call, query, &mut shows).await?;
        let mut related = Vec::new();
        if listing.cards.is_empty() && is_later_page {
            return Ok(None);
        } else if listing.cards.is_empty() {
            let reader = visit.clone();
            let row = call.read(move |view| {
                let mut shows = shows;
                Ok((Card::row(&reader, view, None, None, &mut shows)?, shows))
            });
            (related, shows) = row.await?.value;
        }
        let page = ListPage {
            head: visit.head(&choices.target()),
            title: None,
            description: String::new(),
            parents: Vec::new(),
            children: Vec::new(),
            query: words,
            filters: Filters::of(visit, choices, &listing),
            count: listing.count,
            is_partial: listing.is_partial,
            is_degraded: listing.is_degraded,
            products: listing.cards,
            tax: tax_note(visit, visit.frame.currency),
            related,
        };
        Ok(Some((page, shows)))
    }
}

fn find_category(view: &View<'_>, slug: &str) -> Result<Option<(Slug, shop::catalog::Category)>, Fault> {
    let Ok(slug) = slug.parse() else { return Ok(None) };
    Ok(category(view, &slug)?.map(|found| (slug, found)))
}

/// Returns links to all subcollections. Without a parent, returns the first top-level collections and a link to the rest.
fn children(visit: &Visit, view: &View<'_>, parent: Option<&Slug>) -> Result<Vec<MenuLink>, Fault> {
    let outline = visit.app.derived.get::<Outline>(view)?;
    let count = outline.count(parent);
    let most = if parent.is_some() { count } else { COLLECTIONS_PER_PAGE };
    let found = outline.children(view, parent, 0..most)?;
    let mut links =
        Vec::from_iter(found.iter().map(|(slug, child)| visit.frame.collection_link(slug, child)));
    if most < count {
        links.push(visit.frame.all_collections_link());
    }
    Ok(links)
}

/// Returns links to a collection and to those above it, the topmost first.
pub fn ancestors(visit: &Visit, view: &View<'_>, slug: Option<&Slug>) -> Result<Vec<MenuLink>, Fault> {
    let mut links = Vec::new();
    let mut next = slug.cloned();
    while let Some(slug) = next.filter(|_| links.len() < MAX_DEPTH) {
        let Some(found) = category(view, &slug)? else { break };
        links.insert(0, visit.frame.collection_link(&slug, &found));
        next = found.details.parent;
    }
    Ok(links)
}
