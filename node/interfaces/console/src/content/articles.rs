//! The articles of blogs.

use std::collections::BTreeSet;

use axum::extract::Path;
use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::{Slug, Translation};
use shop::storefront::{ArticleContent, ArticleKey};
use shop::user::Scope;
use shop::{Code, detail};
use shopnode_api_types::catalog::readable_slug;
use shopnode_api_types::storefront::ArticlesQuery;
use shopnode_api_types::{Limit, from_value};
use shopnode_app::articles::{Audience, delete_article, find_article, list_articles, put_article};
use shopnode_gateway::{Problem, expected_revision, parse_id};
use shopnode_theme::format::encoded;

use super::menus::unlinked_blogs;
use super::pages::editable;
use super::read_storefront;
use crate::kit::{Form, Page, Screen, done};

const ROWS: u16 = 50;

type Segments = Path<(String, String)>;

fn key(Path((blog, slug)): &Segments) -> Result<ArticleKey, Problem> {
    Ok((parse_id(Some(blog.as_str()))?, parse_id(Some(slug.as_str()))?))
}

/// Returns the slugs of the blogs, if the member may see them.
pub async fn blogs(page: &Page) -> Result<BTreeSet<Slug>, Problem> {
    let all = page.call.read(|view| Ok(shop::storefront::blogs(view)?)).await?.value;
    Ok(all.into_iter().filter(|_| page.may(Scope::CatalogRead)).collect())
}

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = async {
        let query = ArticlesQuery { limit: Limit::new(ROWS), ..page.query(&[])? };
        Ok::<_, Problem>(json!({"list": list_articles(&page.call, query, Audience::Staff).await?.value}))
    };
    let unlinked = unlinked_blogs(&page).await?;
    Ok(page.list("content/articles.html", found.await)?.and(json!({"unlinked": unlinked})))
}

pub async fn blank(page: Page) -> Result<Screen, Problem> {
    screen(&page, None).await
}

pub async fn show(page: Page, segments: Segments) -> Result<Screen, Problem> {
    screen(&page, Some(key(&segments)?)).await
}

async fn screen(page: &Page, key: Option<ArticleKey>) -> Result<Screen, Problem> {
    let mut article = Value::Null;
    let mut is_scheduled = false;
    if let Some(key) = key {
        page.call.require(Scope::CatalogRead)?;
        let mut found = find_article(&page.call, key, Audience::Staff).await?.value;
        found.content.body = editable(&found.content.body);
        for translation in found.content.translations.values_mut() {
            translation.description = translation.description.as_deref().map(editable);
        }
        is_scheduled = found.content.published_at > Some(found.updated_at.max(page.call.app.clock.now()));
        article = json!(found);
    }
    let languages = read_storefront(&page.call).await?.settings.languages;
    let blogs = blogs(page).await?;
    let content =
        json!({"article": article, "is_scheduled": is_scheduled, "languages": languages, "blogs": blogs});
    let unlinked = unlinked_blogs(page).await?;
    Ok(page.show("content/article.html", content).and(json!({"unlinked": unlinked})))
}

pub async fn create(page: Page, form: Form) -> Response {
    submit(&page, None, &form).await
}

pub async fn save(page: Page, segments: Segments, form: Form) -> Result<Response, Problem> {
    Ok(submit(&page, Some(key(&segments)?), &form).await)
}

async fn submit(page: &Page, key: Option<ArticleKey>, form: &Form) -> Response {
    // A browser forgets the file of a refused form, so the form carries its URL.
    let earlier = form.all("_uploaded").next().map(str::to_owned);
    let image = form.image("image_file").await.map(|url| url.or(earlier));
    let uploaded = json!({"uploaded": image.as_ref().ok()});
    let saved = async { store(form, key.clone(), image?).await };
    form.submit(saved, async { Ok(screen(page, key.clone()).await?.and(uploaded)) }).await
}

async fn store(form: &Form, key: Option<ArticleKey>, image: Option<String>) -> Result<String, Problem> {
    let (key, mut content, expected): (_, ArticleContent, _) = match key {
        Some(key) => {
            let stored = find_article(&form.call, key.clone(), Audience::Staff).await?.value.content;
            (key, from_value(form.changed(&stored)?)?, Some(expected_revision(&form.call.headers)?))
        }
        None => (new_key(form)?, form.read()?, None),
    };
    content.image = image.or(content.image);
    content.translations.retain(|_, translation| *translation != Translation::default());
    let path = format!("/console/articles/{}/{}", encoded(key.0.as_str()), encoded(key.1.as_str()));
    match put_article(&form.call, key, content, expected, form.fingerprint).await {
        Err(problem) if problem.code() == Code::PreconditionRequired => {
            let detail = detail!("another article has this address: choose a different one");
            Err(Problem::at(Code::AlreadyExists, "/_slug", detail))
        }
        other => other.map(|_| done(path, "saved")),
    }
}

fn new_key(form: &Form) -> Result<ArticleKey, Problem> {
    let missing = |pointer| Problem::at(Code::InvalidValue, pointer, detail!("enter letters or digits"));
    // Of a pasted address, only the last segment is meant.
    let typed = |name| form.text(name).trim_end_matches('/').rsplit('/').next().and_then(Slug::derive);
    let slug = match form.text("_slug") {
        "" => readable_slug(form.text("title")).ok_or_else(|| missing("/title"))?,
        _ => typed("_slug").ok_or_else(|| missing("/_slug"))?,
    };
    Ok((typed("_blog").ok_or_else(|| missing("/_blog"))?, slug))
}

pub async fn delete(page: Page, segments: Segments, form: Form) -> Result<Response, Problem> {
    let key = key(&segments)?;
    let deleted =
        async { delete_article(&form.call, key).await.map(|_| done("/console/articles", "deleted")) };
    Ok(form.submit(deleted, show(page, segments)).await)
}
