use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::rejection::check_revision;
use crate::storefront::{
    Article, ArticleContent, ArticleKey, ArticleListing, Articles, ArticlesByTime, Event, article,
};
use crate::{Ctx, Halt, Outcome};

/// Creates or replaces an article.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutArticle {
    pub key: ArticleKey,
    /// As [`PutPage::if_revision`](super::PutPage).
    pub if_revision: Option<u64>,
    pub content: ArticleContent,
}

impl Execute for PutArticle {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = article(&*ctx.tx, &self.key)?;
        let (blog, slug) = self.key.clone();
        let (revision, created_at) =
            before.as_ref().map_or((0, ctx.now), |old| (old.revision, old.created_at));
        check_revision(self.if_revision, revision, format_args!("article {blog}/{slug}"))?;
        let mut content = self.content.clone();
        let published =
            before.as_ref().and_then(|old| old.content.published_at).filter(|time| *time <= ctx.now);
        content.published_at = content.published_at.or(published).or((!content.hidden).then_some(ctx.now));
        if let Some(before) = before {
            if before.content == content {
                return Ok(Outcome::Done);
            }
            ctx.tx.delete::<ArticlesByTime>(&(before.time(), self.key.clone()))?;
        }
        let updated_at = ctx.now;
        let revision = revision + 1;
        let listing = ArticleListing { hidden: content.hidden, tags: content.tags.clone(), updated_at };
        let saved = Article { content, created_at, updated_at, revision };
        ctx.tx.put::<ArticlesByTime>(&(saved.time(), self.key.clone()), &listing)?;
        ctx.tx.put::<Articles>(&self.key, &saved)?;
        ctx.emit(crate::Event::Storefront(Event::ArticleSaved { blog, article: slug, revision }));
        Ok(Outcome::Done)
    }
}
