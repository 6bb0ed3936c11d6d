//! Content pages and policies, redirects, and the page for an address that does not exist.

use axum::extract::{Path, Request, State};
use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::catalog::Slug;
use shop::storefront::{POLICIES, Target, names_catalogue, page, redirect};
use shopnode_api_types::catalog::html_text;
use shopnode_api_types::storefront::redirect_key;
use shopnode_gateway::{App, Call, Problem, Reader, is_page};
use shopnode_theme::TemplateValues;
use shopnode_theme::format::encoded;

use super::aliases;
use super::card::Card;
use super::sections::Sections;
use super::visit::{Dependencies, Head, Visit, no_route};
use crate::response::moved;

/// Search engines show about this much of a description.
const SUMMARY_CHARS: usize = 160;

#[derive(Serialize)]
pub struct ContentPage {
    pub head: Head,
    pub title: String,
    /// HTML.
    pub body: String,
    pub sections: Vec<TemplateValues>,
}

#[derive(Serialize)]
struct NotFoundPage {
    head: Head,
    products: Vec<Card>,
}

/// Returns a page's path without the language.
pub fn path(slug: &Slug) -> String {
    let kind = if POLICIES.contains(&slug.as_str()) { "policies" } else { "pages" };
    format!("/{kind}/{}", encoded(slug.as_str()))
}

pub async fn show(visit: Visit, call: Call, Path(slug): Path<String>) -> Result<Response, Problem> {
    let Ok(slug) = slug.to_lowercase().parse::<Slug>() else { return not_found(&visit).await };
    let found = call.read_records(|view| Ok(page(view, &slug)?)).await?.value;
    // A page can be designed before shoppers see it.
    let is_previewed = visit.draft.is_some() && visit.design.pages.contains_key(&slug);
    let Some(content) = found.map(|page| page.content).filter(|content| !content.hidden || is_previewed)
    else {
        return not_found(&visit).await;
    };
    let path = path(&slug);
    if path.split('/').nth(1) != visit.path.split('/').nth(1) {
        return Ok(moved(&visit.frame.link(&path)));
    }
    let (title, body, seo_title, seo_description) =
        match visit.frame.translation(&content.translations).cloned() {
            Some(own) => (
                own.title.unwrap_or(content.title),
                own.description.unwrap_or(content.body),
                own.seo_title,
                own.seo_description,
            ),
            None => (content.title, content.body, content.seo_title, content.seo_description),
        };
    let sections = Sections::of_page(&visit, &call, &slug).await?;
    let head = Head {
        image: sections.image(&visit),
        title: seo_title.or_else(|| Some(title.clone())),
        description: seo_description.or_else(|| summary(&html_text(&body))),
        is_indexed: true,
        ..visit.head(&path)
    };
    visit.public(
        "pages/page.html",
        &ContentPage { head, title, body, sections: sections.list },
        sections.shows,
    )
}

/// Returns the start of a text, cut between words.
pub fn summary(text: &str) -> Option<String> {
    let mut summary = String::new();
    for word in text.split_whitespace() {
        if summary.chars().count() + word.chars().count() >= SUMMARY_CHARS {
            // A script without spaces has one long word.
            summary.extend(word.chars().take(if summary.is_empty() { SUMMARY_CHARS } else { 0 }));
            return Some(format!("{}…", summary.trim_end()));
        }
        summary.extend([word, " "]);
    }
    Some(summary.trim_end().to_owned()).filter(|summary| !summary.is_empty())
}

/// Responds to a request that no route matches.
pub async fn unmatched(State(app): State<App>, request: Request) -> Result<Response, Problem> {
    let is_browser = Reader::of(&request).is_some();
    let (parts, _) = request.into_parts();
    if !parts.method.is_safe() || !is_page(parts.uri.path()) || parts.uri.path().starts_with("/assets/") {
        return Err(no_route());
    }
    let (visit, _) = Visit::of(&app, &parts).await?;
    if let Some(response) = visit.diversion(&parts.uri, &parts.headers).await? {
        return Ok(response);
    }
    let visit = visit.screened(&parts.headers).await;
    // `/de/` has lost its slash already.
    if visit.path.ends_with('/') {
        return Ok(moved(&visit.frame.link(&format!("/{}", visit.path.trim_matches(['/', '\\'])))));
    }
    let response = not_found(&visit).await?;
    if response.status() == StatusCode::NOT_FOUND
        && let Some(target) = aliases::target(&visit, &parts.uri)
    {
        return Ok(moved(&target));
    }
    // A program that has mistyped a path of the API gets a problem, as for any other error.
    if is_browser || response.status() != StatusCode::NOT_FOUND { Ok(response) } else { Err(no_route()) }
}

/// Follows the merchant's redirect for the path, or else shows that there is no such page.
pub async fn not_found(visit: &Visit) -> Result<Response, Problem> {
    let reader = visit.clone();
    let found = visit.app.read_local(move |view| {
        if reader.hides_catalogue {
            return Ok(Ok(Vec::new()));
        }
        let is_public = |target: &Target| !reader.hides_products() || !names_catalogue(&target.url);
        let frame = &reader.frame;
        let path = &reader.path;
        if let Some(target) =
            redirect(view, &redirect_key(&format!("{}{path}", frame.root)))?.filter(is_public)
        {
            return Ok(Err(target.url));
        }
        if let Some(target) = redirect(view, &redirect_key(path))?.filter(is_public) {
            return Ok(Err(frame.link(&target.url)));
        }
        Ok(Ok(Card::row(&reader, view, None, None, &mut Dependencies::default())?))
    });
    match found.await?.value {
        Ok(products) => visit.personal(
            StatusCode::NOT_FOUND,
            "pages/not_found.html",
            &NotFoundPage { head: visit.head("/"), products },
        ),
        Err(url) => Ok(moved(&url)),
    }
}
