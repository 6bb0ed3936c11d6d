//! The articles with the slugs of their tags. No table has these, so a node derives them once for each change.

use storage::{Fault, ReadBytes};

use super::{ArticleKey, ArticleListing, ArticlePosition, ArticlesByTime, article_listings};
use crate::catalog::Slug;
use crate::derived::Derived;

/// The articles of all blogs that are not hidden, newest first. Some may not be due yet.
#[derive(Debug)]
pub struct ArticleIndex(Vec<IndexedArticle>);

#[derive(Debug)]
pub struct IndexedArticle {
    pub position: ArticlePosition,
    pub listing: ArticleListing,
    /// What [`Slug::derive`] makes of each tag.
    pub tag_slugs: Vec<Option<Slug>>,
}

impl Derived for ArticleIndex {
    type Source = ArticlesByTime;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in article_listings(read, None) {
            let (position, listing) = entry?;
            if !listing.hidden {
                let tag_slugs = listing.tags.iter().map(|tag| Slug::derive(tag)).collect();
                all.push(IndexedArticle { position, listing, tag_slugs });
            }
        }
        Ok(Self(all))
    }
}

impl ArticleIndex {
    /// Returns the articles that follow a position, or else all.
    pub fn after(&self, position: Option<&ArticlePosition>) -> &[IndexedArticle] {
        let first = position.map_or(0, |position| self.0.partition_point(|it| it.position >= *position));
        &self.0[first..]
    }
}

impl IndexedArticle {
    pub fn key(&self) -> &ArticleKey {
        &self.position.1
    }
}
