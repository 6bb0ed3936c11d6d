//! The collections and pages that forms offer. A few are listed, and many are searched: see `pickers.html`.

use serde::Serialize;
use serde_json::json;
use shop::catalog::{Slug, category};
use shop::storefront::{Pages, blogs, pages};
use shop::user::Scope;
use shopnode_api_types::storefront::ContentPageSummary;
use shopnode_gateway::{App, Problem};
use shopnode_theme::blog_title;
use storage::{Fault, Read, Span, View};

use super::page::{Page, Screen};

/// The most collections, or pages, that a form lists.
const MAX_LISTED: usize = 100;
const MAX_FOUND: usize = 20;

/// What was typed into a search field.
pub struct Words(Vec<String>);

/// The best matches, each as a value and a title.
#[derive(Default, Serialize)]
pub(super) struct Matches {
    rows: Vec<(String, String)>,
    has_more: bool,
}

impl Words {
    pub fn of(typed: &str) -> Words {
        Words(typed.split_whitespace().map(str::to_lowercase).collect())
    }

    /// Returns whether each word is in the slug or path, or in the title.
    pub fn are_in(&self, value: &str, title: &str) -> bool {
        let title = title.to_lowercase();
        self.0.iter().all(|word| value.contains(word.as_str()) || title.contains(word.as_str()))
    }

    /// An exact value comes first, and then the shortest titles, so that no match can hide behind longer ones.
    fn best(&self, mut rows: Vec<(String, String)>) -> Matches {
        rows.retain(|(value, title)| self.are_in(value, title));
        rows.sort_by_key(|(value, title)| (!self.0.contains(value), title.len()));
        let has_more = rows.len() > MAX_FOUND;
        rows.truncate(MAX_FOUND);
        Matches { rows, has_more }
    }
}

/// Returns the slugs and titles of the collections, by title, or `None` if they are too many to list.
pub async fn listed_collections(page: &Page) -> Result<Option<Vec<(Slug, String)>>, Problem> {
    if !page.may(Scope::CatalogRead) {
        return Ok(Some(Vec::new()));
    }
    let app = page.call.app.clone();
    let read = page.call.read(move |view| {
        let outline = app.outline.get(view)?;
        if outline.titles.len() > MAX_LISTED {
            return Ok(None);
        }
        let mut all = outline.titles.clone();
        all.sort_by_cached_key(|(_, title)| title.to_lowercase());
        Ok(Some(all))
    });
    Ok(read.await?.value)
}

/// Returns the content pages, or `None` if they are too many to list.
pub async fn listed_pages(page: &Page) -> Result<Option<Vec<ContentPageSummary>>, Problem> {
    if !page.may(Scope::CatalogRead) {
        return Ok(Some(Vec::new()));
    }
    let found = page.call.read(|view| Ok(pages(view, None, MAX_LISTED)?)).await?.value;
    let found = found.map(|(slug, content)| ContentPageSummary::of(slug, content));
    Ok(found.next.is_none().then_some(found.items))
}

/// The handler has called [`listed_collections`], so the titles are in memory.
pub(super) fn find_collections(page: &Page, typed: &str) -> Result<Matches, Problem> {
    if typed.is_empty() || !page.may(Scope::CatalogRead) {
        return Ok(Matches::default());
    }
    let app = &page.call.app;
    let all = app.read_now(|view| Ok(collections(app, view, "")?))?.value;
    Ok(Words::of(typed).best(all))
}

/// Returns the slug itself if no collection has it, or the member may not see it.
pub(super) fn collection_title(page: &Page, slug: &str) -> Result<String, Problem> {
    let Some(key) = slug.parse::<Slug>().ok().filter(|_| page.may(Scope::CatalogRead)) else {
        return Ok(slug.to_owned());
    };
    let found = page.call.app.read_now(|view| Ok(category(view, &key)?))?.value;
    Ok(found.map_or_else(|| slug.to_owned(), |found| found.title))
}

/// Responds with suggestions for a text field: the slugs of `collections` or `pages`, or else the paths of links.
pub(super) async fn suggest(page: Page) -> Result<Screen, Problem> {
    let words = Words::of(page.parameter("q").unwrap_or_default());
    let kind = page.parameter("kind").unwrap_or_default().to_owned();
    let app = page.call.app.clone();
    let read = page.call.read(move |view| {
        let all = match kind.as_str() {
            "collections" => collections(&app, view, "")?,
            "pages" => Vec::from_iter(summaries(view)?.into_iter().map(|it| (it.slug.to_string(), it.title))),
            _ => links(&app, view)?,
        };
        Ok(words.best(all))
    });
    let found = read.await?.value;
    Ok(page.show("suggestions.html", json!({"found": found})))
}

/// Returns the slug and the title of each collection. `start` is put before each slug.
fn collections(app: &App, view: &View<'_>, start: &str) -> Result<Vec<(String, String)>, Fault> {
    let outline = app.outline.get(view)?;
    Ok(outline.titles.iter().map(|(slug, title)| ([start, slug.as_str()].concat(), title.clone())).collect())
}

fn summaries(view: &View<'_>) -> Result<Vec<ContentPageSummary>, Fault> {
    let all = view.scan::<Pages>(Span::all());
    all.map(|entry| entry.map(|(slug, content)| ContentPageSummary::of(slug, content))).collect()
}

fn links(app: &App, view: &View<'_>) -> Result<Vec<(String, String)>, Fault> {
    let mut all = collections(app, view, "/collections/")?;
    all.extend(blogs(view)?.iter().map(|blog| (format!("/blogs/{blog}"), blog_title(blog))));
    all.extend(summaries(view)?.into_iter().filter(|it| !it.hidden).map(|it| (it.path, it.title)));
    Ok(all)
}
