//! The pages of blogs and their articles.

mod atom;
mod entry;

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::Path;
use axum::response::Response;
use http::Uri;
use serde_json::json;
use shop::Timestamp;
use shop::catalog::Slug;
use shop::storefront::{ArticleIndex, ArticleKey, IndexedArticle, article};
use shopnode_cluster::replica::changes::ARTICLES;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::MenuLink;
use shopnode_theme::format::encoded;
use storage::{Fault, View};

use self::entry::{Entry, Tag};
use super::content::not_found;
use super::structured::breadcrumbs;
use super::visit::{Dependencies, Head, Visit};
use crate::form::parameter;

const PAGE_ARTICLES: usize = 12;
const FEED_ARTICLES: usize = 20;
const MORE_ARTICLES: usize = 3;
/// The most tags above a list.
const MAX_TAGS: usize = 30;

fn blog_path(blog: &Slug) -> String {
    format!("/blogs/{}", encoded(blog.as_str()))
}

fn article_path((blog, slug): &ArticleKey) -> String {
    format!("{}/{}", blog_path(blog), encoded(slug.as_str()))
}

fn slug(segment: &str) -> Option<Slug> {
    segment.to_lowercase().parse().ok()
}

/// Returns the visible articles of one blog or of all, newest first. A page that shows them expires when the next is due.
fn visible<'a>(
    index: &'a ArticleIndex,
    blog: Option<&Slug>,
    now: Timestamp,
) -> (Vec<&'a IndexedArticle>, Dependencies) {
    let mut listed = Vec::new();
    let mut shows = Dependencies::default();
    shows.add(ARTICLES);
    for indexed in index.after(None) {
        let (time, key) = &indexed.position;
        if blog.is_some_and(|blog| *blog != key.0) {
            continue;
        }
        if indexed.listing.is_visible(*time, now) { listed.push(indexed) } else { shows.end_at(Some(*time)) }
    }
    (listed, shows)
}

/// Returns the first spelling of each tag of these articles.
fn tag_names<'a>(listed: &[&'a IndexedArticle]) -> Vec<&'a String> {
    let mut seen = BTreeSet::new();
    let mut names = Vec::new();
    for &indexed in listed {
        for (name, slug) in indexed.listing.tags.iter().zip(&indexed.tag_slugs) {
            if seen.insert(slug) {
                names.push(name);
            }
        }
    }
    names
}

/// The paths for the sitemap, each with the time of its last change.
pub type Paths = Vec<(String, Option<Timestamp>)>;

pub fn paths(visit: &Visit, view: &View<'_>) -> Result<(Paths, Dependencies), Fault> {
    let index = visit.app.derived.get::<ArticleIndex>(view)?;
    let (listed, shows) = visible(&index, None, visit.now);
    let both = listed.iter().flat_map(|it| {
        [(blog_path(&it.key().0), None), (article_path(it.key()), Some(it.listing.updated_at))]
    });
    Ok((BTreeMap::from_iter(both).into_iter().collect(), shows))
}

pub async fn show(visit: Visit, call: Call, uri: Uri, Path(blog): Path<String>) -> Result<Response, Problem> {
    list(visit, call, uri, blog, None).await
}

pub async fn tagged(
    visit: Visit,
    call: Call,
    uri: Uri,
    Path((blog, tag)): Path<(String, String)>,
) -> Result<Response, Problem> {
    list(visit, call, uri, blog, Some(tag)).await
}

async fn list(
    visit: Visit,
    call: Call,
    uri: Uri,
    name: String,
    tag: Option<String>,
) -> Result<Response, Problem> {
    let feed = name.strip_suffix(".atom").filter(|_| tag.is_none());
    let Some(blog) = slug(feed.unwrap_or(&name)) else { return not_found(&visit).await };
    let number =
        parameter(&uri, "page").and_then(|text| text.parse::<u16>().ok()).map_or(1, usize::from).max(1);
    let (skipped, size) =
        if feed.is_some() { (0, FEED_ARTICLES) } else { ((number - 1) * PAGE_ARTICLES, PAGE_ARTICLES) };
    let path = blog_path(&blog);
    let title = visit.frame.blog_link(&blog).title;
    let reader = visit.clone();
    let found = call.read(move |view| {
        let index = reader.app.derived.get::<ArticleIndex>(view)?;
        let (mut listed, shows) = visible(&index, Some(&blog), reader.now);
        let tags = Tag::all(&reader, &blog, tag_names(&listed).into_iter(), tag.as_deref());
        if let Some(tag) = &tag {
            let wanted = Slug::derive(tag);
            listed.retain(|it| it.tag_slugs.contains(&wanted));
        }
        let articles = Entry::all(&reader, view, listed.iter().skip(skipped).take(size).map(|it| it.key()))?;
        Ok((articles, listed.len().div_ceil(size), tags, shows))
    });
    let (articles, pages, mut tags, shows) = found.await?.value;
    if articles.is_empty() {
        return not_found(&visit).await;
    }
    let url = visit.frame.link(&path);
    if feed.is_some() {
        return Ok(visit.cached(atom::feed(&visit, &title, &url, &articles), shows));
    }
    let tag = tags.iter().find(|tag| tag.is_current).cloned();
    tags.truncate(MAX_TAGS);
    let path = tag.as_ref().map_or(&path, |tag| &tag.path);
    let numbered = |number| if number == 1 { path.clone() } else { format!("{path}?page={number}") };
    let link = |number| (1..=pages).contains(&number).then(|| visit.frame.link(&numbered(number)));
    let head = Head {
        title: Some(tag.as_ref().map_or_else(|| title.clone(), |tag| format!("{title}: {}", tag.title))),
        is_indexed: tag.is_none(),
        ..visit.head(&numbered(number))
    };
    let page = json!({
        "head": head, "blog": {"title": title, "url": url}, "articles": articles, "tags": tags,
        "tag": tag.as_ref().map(|tag| &tag.title), "previous": link(number - 1), "next": link(number + 1),
    });
    visit.public("pages/blog.html", &page, shows)
}

pub async fn show_article(
    visit: Visit,
    call: Call,
    Path((blog, name)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let Some(key) = slug(&blog).zip(slug(&name)) else { return not_found(&visit).await };
    let path = article_path(&key);
    let reader = visit.clone();
    let url = Some(visit.frame.link(&blog_path(&key.0)));
    let blog = MenuLink { title: visit.frame.blog_link(&key.0).title, url, links: Vec::new() };
    let found = call.read(move |view| {
        let Some(found) = article(view, &key)?.filter(|found| found.is_visible(reader.now)) else {
            return Ok(None);
        };
        let index = reader.app.derived.get::<ArticleIndex>(view)?;
        let (listed, shows) = visible(&index, Some(&key.0), reader.now);
        let others = listed.iter().map(|it| it.key()).filter(|other| **other != key).take(MORE_ARTICLES);
        Ok(Some((Entry::of(&reader, view, &key, found)?, Entry::all(&reader, view, others)?, shows)))
    });
    let Some((entry, more, shows)) = found.await?.value else { return not_found(&visit).await };
    let head = Head {
        title: entry.seo_title.clone().or_else(|| Some(entry.title.clone())),
        description: entry.seo_description.clone().or_else(|| entry.summary.clone()),
        image: entry.image.as_ref().map(|image| visit.absolute(&image.url)),
        data: vec![entry.structured(&visit), breadcrumbs(&visit, std::slice::from_ref(&blog), &entry.title)],
        is_indexed: true,
        ..visit.head(&path)
    };
    let page = json!({"head": head, "blog": blog, "article": entry, "body": entry.body, "more": more});
    visit.public("pages/article.html", &page, shows)
}
