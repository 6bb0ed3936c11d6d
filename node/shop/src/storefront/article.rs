//! The articles of blogs. A blog has no record: it exists while it has an article.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::catalog::{Slug, Translation};
use crate::table;
use crate::time::Timestamp;

/// The slugs of a blog and of an article in it.
pub type ArticleKey = (Slug, Slug);
/// An article's place in lists.
pub type ArticlePosition = (Timestamp, ArticleKey);

table!(
    /// Articles by blog and slug.
    Articles: ArticleKey => Article,
    audit: Whole(|(blog, slug)| format!("articles/{blog}/{slug}")),
    secrets: None, files: Public, personal: None;

    /// What lists filter by, so that they read only the bodies that they show.
    ArticlesByTime: ArticlePosition => ArticleListing,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Article {
    pub content: ArticleContent,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// Counts the changes from 1.
    pub revision: u64,
}

storage::versioned!(Article, 1);

/// The part of an article that its author sets.
// Stored by position: append only.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ArticleContent {
    pub title: String,
    /// HTML or plain text. Scripts and other unsafe markup are removed.
    pub body: String,
    /// Plain text for lists. Without it, they show the start of the body.
    pub summary: Option<String>,
    /// The URL of an uploaded image.
    pub image: Option<String>,
    pub author: Option<String>,
    pub tags: Vec<String>,
    /// Shoppers see the article from this time. The default is when it first became visible.
    pub published_at: Option<Timestamp>,
    pub hidden: bool,
    pub seo_title: Option<String>,
    pub seo_description: Option<String>,
    /// Translations, keyed by language tag. `description` translates `body`, and `texts.summary` the summary.
    pub translations: BTreeMap<String, Translation>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArticleListing {
    pub hidden: bool,
    pub tags: Vec<String>,
    pub updated_at: Timestamp,
}

storage::versioned!(ArticleListing, 1);

impl Article {
    /// Returns the time by which lists sort the article.
    pub fn time(&self) -> Timestamp {
        self.content.published_at.unwrap_or(self.created_at)
    }

    pub fn is_visible(&self, now: Timestamp) -> bool {
        !self.content.hidden && is_due(self.time(), self.updated_at, now)
    }
}

impl ArticleListing {
    pub fn is_visible(&self, time: Timestamp, now: Timestamp) -> bool {
        !self.hidden && is_due(time, self.updated_at, now)
    }
}

/// The reader's clock may be behind the leader's, which has dated an article that is published at once.
fn is_due(time: Timestamp, updated_at: Timestamp, now: Timestamp) -> bool {
    time <= now.max(updated_at)
}

pub fn article(read: &dyn ReadBytes, key: &ArticleKey) -> Result<Option<Article>, Fault> {
    read.get::<Articles>(key)
}

/// Returns the articles of all blogs, newest first. They are read as they are needed.
pub fn article_listings(
    read: &dyn ReadBytes,
    after: Option<ArticlePosition>,
) -> impl Iterator<Item = Result<(ArticlePosition, ArticleListing), Fault>> {
    read.scan(after.iter().fold(Span::<ArticlesByTime>::all().reversed(), Span::resume_after))
}

/// Returns the slugs of all blogs, in their order. It skips from each blog's first article to its last.
pub fn blogs(read: &dyn ReadBytes) -> Result<Vec<Slug>, Fault> {
    let first_key =
        |span: Span<Articles>| read.scan(span).next().transpose().map(|found| found.map(|(key, _)| key));
    let mut blogs = Vec::new();
    let mut rest = Span::all();
    while let Some(first) = first_key(rest)? {
        let last = first_key(Span::prefix(&first.0).reversed())?.unwrap_or(first);
        rest = Span::after(&last);
        blogs.push(last.0);
    }
    Ok(blogs)
}
