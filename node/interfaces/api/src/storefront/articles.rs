//! Routes for the articles of blogs.

use http::StatusCode;
use http::header::IF_MATCH;
use shopnode_app::articles::{Audience, delete_article, find_article, list_articles, put_article};
use shopnode_cluster::replica::changes::ARTICLES;
use shopnode_gateway::{Tagged, expected_revision};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListArticles, async |call, query| {
        list_articles(&call, query, Audience::Staff).await?.answer()
    });
    api.add(op::GetArticle, async |call, key| {
        let seen = find_article(&call, key, Audience::Staff).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PutArticle, async |call, (blog, slug, body)| {
        let expected =
            call.headers.contains_key(IF_MATCH).then(|| expected_revision(&call.headers)).transpose()?;
        let status = if expected.is_none() { StatusCode::CREATED } else { StatusCode::OK };
        let (done, article) =
            put_article(&call, (blog, slug), body.value, expected, body.fingerprint).await?;
        done.answer(status, &article)?.tagged(article.revision)
    });
    api.add(op::DeleteArticle, async |call, key| Ok(delete_article(&call, key).await?.no_content()));
    api.add(op::ListStoreArticles, async |call, query| {
        list_articles(&call, query, Audience::Shoppers).await?.answer()
    });
    api.add(op::GetStoreArticle, async |call, key| {
        find_article(&call, key, Audience::Shoppers).await?.answer_public(&call, ARTICLES)
    });
}
