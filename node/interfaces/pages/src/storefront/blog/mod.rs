//! The pages of blogs and their articles.

mod atom;
mod entry;

use std::collections::BTreeMap;

use axum::extract::Path;
use axum::response::Response;
use http::Uri;
use serde_json::json;
use shop::Timestamp;
use shop::catalog::Slug;
use shop::storefront::{ArticleKey, ArticleListing, article, article_listings};
use shopnode_api_types::storefront::has_tag;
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

type Listed = Vec<(ArticleKey, ArticleListing)>;

fn blog_path(blog: &Slug) -> String {
    format!("/blogs/{}", encoded(blog.as_str()))
}

fn article_path((blog, slug): &ArticleKey) -> String {
    format!("{}/{}", blog_path(blog), encoded(slug.as_str()))
}

fn slug(segment: &str) -> Option<Slug> {
    segment.to_lowercase().parse().ok()
}

/// Returns the newest `most` visible articles of one blog or of all. A page that shows them expires when the next is due.
fn visible(
    view: &View<'_>,
    blog: Option<&Slug>,
    now: Timestamp,
    most: usize,
) -> Result<(Listed, Dependencies), Fault> {
    let mut listed = Vec::new();
    let mut shows = Dependencies::default();
    shows.add(ARTICLES);
    for entry in article_listings(view, None) {
        let ((time, key), listing) = entry?;
        if listed.len() == most {
            break;
        }
        if listing.hidden || blog.is_some_and(|blog| *blog != key.0) {
            continue;
        }
        if listing.is_visible(time, now) { listed.push((key, listing)) } else { shows.end_at(Some(time)) }
    }
    Ok((listed, shows))
}

/// The paths for the sitemap, each with the time of its last change.
pub type Paths = Vec<(String, Option<Timestamp>)>;

pub fn paths(view: &View<'_>, now: Timestamp) -> Result<(Paths, Dependencies), Fault> {
    let (listed, shows) = visible(view, None, now, usize::MAX)?;
    let both = listed.iter().flat_map(|(key, listing)| {
        [(blog_path(&key.0), None), (article_path(key), Some(listing.updated_at))]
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
        let (mut listed, shows) = visible(view, Some(&blog), reader.now, usize::MAX)?;
        let names = listed.iter().flat_map(|(_, listing)| &listing.tags);
        let tags = Tag::all(&reader, &blog, names, tag.as_deref());
        listed.retain(|(_, listing)| tag.as_ref().is_none_or(|tag| has_tag(&listing.tags, tag)));
        let articles = Entry::all(&reader, view, listed.iter().skip(skipped).take(size).map(|(key, _)| key))?;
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
        let (listed, shows) = visible(view, Some(&key.0), reader.now, MORE_ARTICLES + 1)?;
        let others = listed.iter().map(|(other, _)| other).filter(|other| **other != key).take(MORE_ARTICLES);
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
