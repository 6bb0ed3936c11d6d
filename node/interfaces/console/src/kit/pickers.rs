//! The collections and pages that forms offer. A few are listed, and many are searched: see `pickers.html`.

use serde::Serialize;
use serde_json::json;
use shop::catalog::{Categories, Category, Slug, category};
use shop::derived::Derived;
use shop::pagination::{Found, MAX_LIMIT};
use shop::storefront::{Pages, blogs, pages};
use shop::user::Scope;
use shop::{Detail, detail};
use shopnode_api_types::storefront::ContentPageSummary;
use shopnode_gateway::{App, Problem};
use shopnode_theme::blog_title;
use storage::{Fault, Read, ReadBytes, Span, View};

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

struct Title {
    text: String,
    lower_case: String,
}

/// All collections, by slug. A shop may have thousands, so a search neither decodes nor copies them.
struct CollectionTitles(Vec<CollectionTitle>);

struct CollectionTitle {
    slug: Slug,
    path: String,
    title: Title,
}

/// All content pages, by slug, without their long bodies.
struct PageTitles(Vec<PageTitle>);

struct PageTitle {
    slug: Slug,
    path: String,
    title: Title,
    is_hidden: bool,
}

impl Words {
    pub fn of(typed: &str) -> Words {
        Words(typed.split_whitespace().map(str::to_lowercase).collect())
    }

    /// Returns whether each word is in the slug or path, or in the title.
    fn are_in(&self, value: &str, title: &Title) -> bool {
        self.0.iter().all(|word| value.contains(word.as_str()) || title.lower_case.contains(word.as_str()))
    }

    fn has(&self, value: &str) -> bool {
        self.0.iter().any(|word| word.as_str() == value)
    }

    /// An exact value comes first, and then the shortest titles, so that no match can hide behind longer ones.
    fn best<'a>(&self, all: impl Iterator<Item = (&'a str, &'a Title)>) -> Matches {
        let rank = |value: &str, title: &Title| (!self.has(value), title.text.len());
        // One more than are shown tells that there are more.
        let mut best = Vec::<(&str, &Title)>::new();
        for (value, title) in all {
            let own = rank(value, title);
            let is_better = best.get(MAX_FOUND).is_none_or(|last| own < rank(last.0, last.1));
            if is_better && self.are_in(value, title) {
                let place = best.partition_point(|other| rank(other.0, other.1) <= own);
                best.insert(place, (value, title));
                best.truncate(MAX_FOUND + 1);
            }
        }
        let has_more = best.len() > MAX_FOUND;
        best.truncate(MAX_FOUND);
        let rows = best.into_iter().map(|(value, title)| (value.to_owned(), title.text.clone())).collect();
        Matches { rows, has_more }
    }
}

impl Title {
    fn of(text: String) -> Title {
        Title { lower_case: text.to_lowercase(), text }
    }
}

impl CollectionTitles {
    /// An exact slug comes before a title, and that before a slug in another case.
    fn slug_of(&self, name: &str) -> Result<String, Detail> {
        let has_slug = |slug: &str| self.0.iter().any(|it| it.slug.as_str() == slug);
        if has_slug(name) {
            return Ok(name.to_owned());
        }
        let lower_case = name.to_lowercase();
        let mut titled = self.0.iter().filter(|it| it.title.lower_case == lower_case);
        match (titled.next(), titled.next()) {
            (Some(only), None) => Ok(only.slug.to_string()),
            (Some(_), Some(_)) => Err(detail!(
                "several collections are called {name:?}: enter the name in the address of one",
                name
            )),
            (None, _) if has_slug(&lower_case) => Ok(lower_case),
            (None, _) => Err(detail!("no collection is called {name:?}", name)),
        }
    }
}

impl Derived for CollectionTitles {
    type Source = Categories;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in read.scan::<Categories>(Span::all()) {
            let (slug, collection) = entry?;
            let path = format!("/collections/{}", slug.as_str());
            all.push(CollectionTitle { slug, path, title: Title::of(collection.title) });
        }
        Ok(Self(all))
    }
}

impl Derived for PageTitles {
    type Source = Pages;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in read.scan::<Pages>(Span::all()) {
            let (slug, page) = entry?;
            let ContentPageSummary { slug, path, title, hidden, .. } = ContentPageSummary::of(slug, page);
            all.push(PageTitle { slug, path, title: Title::of(title), is_hidden: hidden });
        }
        Ok(Self(all))
    }
}

/// Returns a page of the collections that have the words, by slug.
pub fn matching_collections(
    app: &App,
    view: &View<'_>,
    words: &Words,
    after: Option<&Slug>,
) -> Result<Found<(Slug, Category), Slug>, Fault> {
    let all = app.derived.get::<CollectionTitles>(view)?;
    let first = after.map_or(0, |after| all.0.partition_point(|it| it.slug <= *after));
    let matches = all.0.iter().skip(first).filter(|it| words.are_in(it.slug.as_str(), &it.title));
    let records = matches.filter_map(|it| {
        let read = category(view, &it.slug).transpose()?;
        Some(read.map(|collection| (it.slug.clone(), collection)))
    });
    Found::of(records, MAX_LIMIT)
}

/// Returns the slug of the collection with this slug or title, or why there is none. A member who may not see collections
/// gets what they have typed.
pub async fn collection_called(page: &Page, name: &str) -> Result<Result<String, Detail>, Problem> {
    let name = name.to_owned();
    if !page.may(Scope::CatalogRead) {
        return Ok(Ok(name));
    }
    let app = page.call.app.clone();
    let read = page.call.read(move |view| Ok(app.derived.get::<CollectionTitles>(view)?.slug_of(&name)));
    Ok(read.await?.value)
}

/// Returns the slugs and titles of the collections, by title, or `None` if they are too many to list.
pub async fn listed_collections(page: &Page) -> Result<Option<Vec<(Slug, String)>>, Problem> {
    if !page.may(Scope::CatalogRead) {
        return Ok(Some(Vec::new()));
    }
    let app = page.call.app.clone();
    let read = page.call.read(move |view| {
        let titles = app.derived.get::<CollectionTitles>(view)?;
        if titles.0.len() > MAX_LISTED {
            return Ok(None);
        }
        let mut all = Vec::from_iter(titles.0.iter().map(|it| (it.slug.clone(), it.title.text.clone())));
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
    Ok(app.read_now(|view| Ok(best_collections(app, view, &Words::of(typed))?))?.value)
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
        let found = match kind.as_str() {
            "collections" => best_collections(&app, view, &words)?,
            "pages" => best_pages(&app, view, &words)?,
            _ => best_links(&app, view, &words)?,
        };
        Ok(found)
    });
    let found = read.await?.value;
    Ok(page.show("suggestions.html", json!({"found": found})))
}

fn best_collections(app: &App, view: &View<'_>, words: &Words) -> Result<Matches, Fault> {
    let all = app.derived.get::<CollectionTitles>(view)?;
    Ok(words.best(all.0.iter().map(|it| (it.slug.as_str(), &it.title))))
}

fn best_pages(app: &App, view: &View<'_>, words: &Words) -> Result<Matches, Fault> {
    let all = app.derived.get::<PageTitles>(view)?;
    Ok(words.best(all.0.iter().map(|it| (it.slug.as_str(), &it.title))))
}

fn best_links(app: &App, view: &View<'_>, words: &Words) -> Result<Matches, Fault> {
    let collections = app.derived.get::<CollectionTitles>(view)?;
    let blogs = blogs(view)?;
    let blogs =
        Vec::from_iter(blogs.iter().map(|blog| (format!("/blogs/{blog}"), Title::of(blog_title(blog)))));
    let pages = app.derived.get::<PageTitles>(view)?;
    let to_collections = collections.0.iter().map(|it| (it.path.as_str(), &it.title));
    let to_blogs = blogs.iter().map(|(path, title)| (path.as_str(), title));
    let to_pages = pages.0.iter().filter(|it| !it.is_hidden).map(|it| (it.path.as_str(), &it.title));
    Ok(words.best(to_collections.chain(to_blogs).chain(to_pages)))
}

#[cfg(test)]
mod tests {
    use super::{MAX_FOUND, Title, Words};

    #[test]
    fn an_exact_value_comes_first_and_then_the_shortest_titles_in_their_order() {
        let mut all = Vec::new();
        for number in 0..30 {
            all.push((format!("long-{number}"), Title::of("Green tea".to_owned())));
        }
        for (value, title) in [("cups", "C"), ("short", "Tea"), ("tea", "All that we brew")] {
            all.push((value.to_owned(), Title::of(title.to_owned())));
        }
        let best =
            |typed: &str| Words::of(typed).best(all.iter().map(|(value, title)| (value.as_str(), title)));
        let found = best("tea");
        let values = Vec::from_iter(found.rows.iter().map(|(value, _)| value.as_str()));
        assert_eq!(values[..4], ["tea", "short", "long-0", "long-1"]);
        assert_eq!(values[MAX_FOUND - 1..], ["long-17"]);
        assert!(found.has_more);
        assert!(!best("long-1").has_more);
    }
}
