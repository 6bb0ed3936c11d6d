//! Lists and changes the articles of blogs.

use shop::Code;
use shop::catalog::Slug;
use shop::storefront::{
    ArticleContent, ArticleIndex, ArticleKey, ArticleListing, ArticlePosition, ArticlesByTime, DeleteArticle,
    PutArticle, article,
};
use shopnode_api_types::storefront::{ArticleSummary, ArticleView, ArticlesQuery, has_tag, read_article};
use shopnode_api_types::{IfMatch, Page};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, expected_revision};
use shopnode_sql::lists::Criteria;
use storage::{Direction, Fault, View};

use crate::catalog::images::confirm_urls;
use crate::filtered_list::{Paging, among, filtered_page};
use crate::storefront::revision_to_replace;

/// Only staff see hidden and scheduled articles.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    Shoppers,
    Staff,
}

fn not_found() -> Problem {
    Problem::new(Code::NotFound, "article not found")
}

/// Lists articles, newest first.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_articles(
    call: &Call,
    query: ArticlesQuery,
    audience: Audience,
) -> Result<ReadResult<Page<ArticleSummary>>, Problem> {
    let paging = Paging::<ArticlePosition>::new(query.cursor.as_ref(), query.limit, Direction::Reverse)?;
    let now = call.app.clock.now();
    let tag = query.tag.clone();
    let pick = move |view: &View<'_>, position: &ArticlePosition, listing: ArticleListing| {
        let (time, key) = position;
        let matches = (audience == Audience::Staff || listing.is_visible(*time, now))
            && query.blog.as_ref().is_none_or(|wanted| *wanted == key.0)
            && query.tag.as_ref().is_none_or(|wanted| has_tag(&listing.tags, wanted));
        if !matches {
            return Ok::<_, Fault>(None);
        }
        Ok(article(view, key)?.map(|article| ArticleSummary::of(key.clone(), article, now)))
    };
    match tag {
        // A shopper must not wait for the read model, which falls behind in a rush.
        Some(tag) if audience == Audience::Shoppers => {
            let app = call.app.clone();
            let read = call.read(move |view| {
                let index = app.derived.get::<ArticleIndex>(view)?;
                let slug = Slug::derive(&tag);
                let tagged = index.after(paging.after()).iter().filter(|it| it.tag_slugs.contains(&slug));
                let records = tagged.map(|it| Ok((it.position.clone(), it.listing.clone())));
                Ok(among::<ArticlesByTime, _>(view, records, &paging, pick)?)
            });
            read.await
        }
        tag => {
            let criteria = tag.map(|tag| Criteria::Articles { tag });
            filtered_page::<ArticlesByTime, _>(call, paging, criteria, pick).await
        }
    }
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_article(
    call: &Call,
    key: ArticleKey,
    audience: Audience,
) -> Result<ReadResult<ArticleView>, Problem> {
    let now = call.app.clock.now();
    let seen = call.read_records(move |view| {
        let found = article(view, &key)?.filter(|found| audience == Audience::Staff || found.is_visible(now));
        Ok(ArticleView::of(key, found.ok_or_else(not_found)?))
    });
    seen.await
}

/// Creates or replaces an article. Replacing one needs `expected`.
///
/// # Errors
/// `invalid_value`, `precondition_required`, `precondition_failed`, and as [`Call::execute`].
pub async fn put_article(
    call: &Call,
    key: ArticleKey,
    content: ArticleContent,
    expected: Option<IfMatch>,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ArticleView), Problem> {
    let content = read_article(content)?;
    confirm_urls(call, Vec::from_iter(content.image.as_deref().map(|url| ("/image".to_owned(), url))))
        .await?;
    let current = call.read_records(|view| Ok(article(view, &key)?)).await?.value.map(|mut current| {
        // Apply fills in a missing time.
        current.content.published_at = content.published_at.and(current.content.published_at);
        (current.revision, current.content == content)
    });
    let if_revision = revision_to_replace("article", expected, current)?;
    let done = call.execute(PutArticle { key: key.clone(), if_revision, content }, fingerprint).await?;
    let seen = call.read_after(done.index, move |view| {
        let saved = article(view, &key)?.ok_or_else(not_found)?;
        Ok(ArticleView::of(key, saved))
    });
    Ok((done, seen.await?.value))
}

/// Deletes an article. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn delete_article(call: &Call, key: ArticleKey) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let command = DeleteArticle { key, if_revision: None };
    call.execute_if_match(expected, command, call.no_body(), |command, revision| {
        command.if_revision = revision
    })
    .await
}
