use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use shop::catalog::{Slug, image_in};
use shop::input::refused;
use shop::storefront::{Article, ArticleContent, ArticleKey};
use shop::{Rejection, Timestamp, detail};
use utoipa::{IntoParams, ToSchema};

use super::MAX_PAGE_BYTES;
use crate::catalog::{check_seo, read_html, read_html_translations};
use crate::{Checks, Cursor, Limit, item};

const MAX_TAGS: usize = 20;
const MAX_SUMMARY_BYTES: usize = 2_000;

/// Checks an article, and returns it with its bodies as safe HTML and without repeated tags.
pub fn read_article(mut content: ArticleContent) -> Result<ArticleContent, Rejection> {
    let mut checks = Checks::new();
    content.title = content.title.trim().to_owned();
    for text in [&mut content.summary, &mut content.author, &mut content.image] {
        *text = text.as_deref().map(str::trim).filter(|text| !text.is_empty()).map(str::to_owned);
    }
    checks.line("/title", &content.title, 1..=255);
    content.body = read_html(&mut checks, "/body", &content.body, MAX_PAGE_BYTES);
    checks.prose("/summary", content.summary.as_deref().unwrap_or_default(), MAX_SUMMARY_BYTES);
    checks.optional_line("/author", content.author.as_deref(), 1..=255);
    if let Some(url) = content.image.as_ref().filter(|url| !matches!(image_in(url), Some(Ok(_)))) {
        checks.fail("/image", refused(url, "expected the `url` of an image from POST /admin/v1/images"));
    }
    checks.length("/tags", content.tags.len(), 0..=MAX_TAGS, "tags");
    for (at, tag) in content.tags.iter_mut().enumerate().take(MAX_TAGS) {
        *tag = tag.trim().to_owned();
        match Slug::derive(tag) {
            Some(_) => checks.line(&item("/tags", at), tag, 1..=100),
            None => checks.fail(item("/tags", at), detail!("enter letters or digits")),
        }
    }
    let mut seen = BTreeSet::new();
    content.tags.retain(|tag| seen.insert(tag.to_lowercase()));
    check_seo(&mut checks, "", content.seo_title.as_deref(), content.seo_description.as_deref());
    read_html_translations(&mut checks, "/translations", &mut content.translations, MAX_PAGE_BYTES);
    checks.finish().map(|()| content)
}

/// Returns whether one of `tags` has the same slug as `wanted`.
pub fn has_tag(tags: &[String], wanted: &str) -> bool {
    let wanted = Slug::derive(wanted);
    tags.iter().any(|tag| Slug::derive(tag) == wanted)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ArticleStatus {
    Hidden,
    Scheduled,
    Visible,
}

/// An article of a blog. Its entity tag is its revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ArticleView {
    pub blog: Slug,
    pub slug: Slug,
    /// The article's path in the storefront.
    #[schema(example = "/blogs/news/first-harvest")]
    pub path: String,
    /// The part that `PUT` replaces.
    pub content: ArticleContent,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub revision: u64,
}

impl ArticleView {
    pub fn of((blog, slug): ArticleKey, article: Article) -> Self {
        let Article { content, created_at, updated_at, revision } = article;
        Self { path: format!("/blogs/{blog}/{slug}"), blog, slug, content, created_at, updated_at, revision }
    }
}

/// An article in a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ArticleSummary {
    pub blog: Slug,
    pub slug: Slug,
    /// The article's path in the storefront.
    pub path: String,
    pub status: ArticleStatus,
    pub title: String,
    pub summary: Option<String>,
    pub image: Option<String>,
    pub author: Option<String>,
    pub tags: Vec<String>,
    pub published_at: Option<Timestamp>,
}

impl ArticleSummary {
    pub fn of(key: ArticleKey, article: Article, now: Timestamp) -> Self {
        let status = match article.is_visible(now) {
            true => ArticleStatus::Visible,
            false if article.content.hidden => ArticleStatus::Hidden,
            false => ArticleStatus::Scheduled,
        };
        let ArticleView { blog, slug, path, content, .. } = ArticleView::of(key, article);
        let ArticleContent { title, summary, image, author, tags, published_at, .. } = content;
        Self { blog, slug, path, status, title, summary, image, author, tags, published_at }
    }
}

/// The query parameters for listing articles.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ArticlesQuery {
    /// Only the articles of this blog.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blog: Option<Slug>,
    /// Only the articles with this tag.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tag: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}
