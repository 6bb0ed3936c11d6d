//! Content pages and policies, with their translations.

use std::collections::BTreeMap;

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::storefront::{POLICIES, PageContent, Pages};
use shop::user::Scope;
use shop::{Code, detail};
use shopnode_api_types::catalog::{description_html, readable_slug};
use shopnode_api_types::storefront::ContentQuery;
use shopnode_api_types::{Limit, from_value};
use shopnode_app::storefront::{delete_page, find_page, list_pages, put_page};
use shopnode_gateway::{PathId, Problem, expected_revision};
use shopnode_theme::format::encoded;
use storage::Read;

use super::read_storefront;
use crate::history;
use crate::kit::{Form, Page, Screen, done};

const ROWS: u16 = 50;

fn path(slug: &Slug) -> String {
    format!("/console/pages/{}", encoded(slug.as_str()))
}

/// Returns a body as plain text, if saving that text would restore it.
pub fn editable(html: &str) -> String {
    let tags = [("</p><p>", "\n\n"), ("<br>", "\n"), ("<p>", ""), ("</p>", ""), ("&amp;", "&")];
    let text = tags.iter().fold(html.to_owned(), |text, (tag, plain)| text.replace(tag, plain));
    if description_html(&text) == html { text } else { html.replace("</p><", "</p>\n<") }
}

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = async {
        let list = list_pages(&page.call, &ContentQuery { limit: Limit::new(ROWS), ..page.query(&[])? })
            .await?
            .value;
        let missing = page.call.app.read_now(|view| {
            let mut missing = Vec::new();
            for slug in POLICIES.iter().filter_map(|slug| slug.parse::<Slug>().ok()) {
                missing.extend((!view.contains::<Pages>(&slug)?).then_some(slug));
            }
            Ok(missing)
        });
        Ok::<_, Problem>(json!({"list": list, "missing": missing?.value}))
    };
    page.list("content/pages.html", found.await)
}

pub async fn blank(page: Page) -> Result<Screen, Problem> {
    screen(&page, json!({"page": null, "record": null})).await
}

pub async fn show(page: Page, PathId(slug): PathId<Slug>) -> Result<Screen, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let entries = history::recent(&page, &format!("pages/{slug}")).await?;
    let found = find_page(&page.call, slug).await?.value;
    let mut record = found.clone().content();
    record.body = editable(&record.body);
    for translation in record.translations.values_mut() {
        translation.description = translation.description.as_deref().map(editable);
    }
    screen(&page, json!({"page": found, "record": record, "entries": entries})).await
}

async fn screen(page: &Page, content: Value) -> Result<Screen, Problem> {
    let languages = read_storefront(&page.call).await?.settings.languages;
    let texts = page.shop_texts()?;
    let policies = BTreeMap::from_iter(POLICIES.map(|slug| (slug, texts.get("policy", slug))));
    Ok(page.show("content/page.html", content).and(json!({"languages": languages, "policies": policies})))
}

pub async fn create(page: Page, form: Form) -> Response {
    let created = async {
        let content: PageContent = form.read()?;
        let text = Some(form.text("_slug")).filter(|typed| !typed.is_empty()).unwrap_or(&content.title);
        let field = if text.is_empty() { "/title" } else { "/_slug" };
        let slug = if form.text("_slug").is_empty() { readable_slug(text) } else { Slug::derive(text) };
        let slug =
            slug.ok_or_else(|| Problem::at(Code::InvalidValue, field, detail!("enter letters or digits")))?;
        match put_page(&form.call, slug.clone(), content, None, form.fingerprint).await {
            Err(problem)
                if matches!(problem.code(), Code::PreconditionRequired | Code::PreconditionFailed) =>
            {
                Err(Problem::at(
                    Code::AlreadyExists,
                    "/_slug",
                    detail!("another page has this address: choose a different one"),
                ))
            }
            other => other.map(|_| done(path(&slug), "saved")),
        }
    };
    form.submit(created, blank(page)).await
}

pub async fn save(page: Page, PathId(slug): PathId<Slug>, form: Form) -> Response {
    let saved = async {
        let stored = find_page(&form.call, slug.clone()).await?.value.content();
        let mut content: PageContent = from_value(form.changed(&stored)?)?;
        content.translations.retain(|_, translation| *translation != Default::default());
        let expected = Some(expected_revision(&form.call.headers)?);
        let index = put_page(&form.call, slug.clone(), content, expected, form.fingerprint).await?.done.index;
        Ok(done(format!("{}?undo={index}", path(&slug)), "saved"))
    };
    form.submit(saved, show(page, PathId(slug.clone()))).await
}

pub async fn delete(page: Page, PathId(slug): PathId<Slug>, form: Form) -> Response {
    let deleted = async {
        delete_page(&form.call, slug.clone()).await?;
        Ok(done("/console/pages", "deleted"))
    };
    form.submit(deleted, show(page, PathId(slug.clone()))).await
}

#[cfg(test)]
mod tests {
    use super::editable;

    #[test]
    fn only_a_body_without_formatting_is_edited_as_plain_text() {
        assert_eq!(editable("<p>Tea &amp; cups<br>Berlin</p><p>Hello</p>"), "Tea & cups\nBerlin\n\nHello");
        assert_eq!(editable("<p><b>Tea</b></p><p>Hello</p>"), "<p><b>Tea</b></p>\n<p>Hello</p>");
    }
}
