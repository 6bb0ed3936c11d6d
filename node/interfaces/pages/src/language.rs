//! Carries the storefront's language to the sign-in and the account, whose paths have none.

use std::sync::Arc;

use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use serde::Serialize;
use shopnode_gateway::cookies::{LANGUAGE, set_cookie};
use shopnode_gateway::visit::split_language;
use shopnode_gateway::{Call, Problem, Wishes};
use shopnode_languages::{Language, Texts};

use crate::form::parameter;
use crate::response::page_in;

const DAY_S: u64 = 24 * 3_600;

/// Returns the language that a link names: as `?language=de` or as `/de/…`, by itself or in its parameter `next`.
fn linked(uri: &Uri) -> Option<Language> {
    let named = |uri: &Uri| {
        parameter(uri, "language").and_then(|tag| Language::closest(&tag)).or(split_language(uri.path()).0)
    };
    named(uri).or_else(|| named(&parameter(uri, "next")?.parse::<Uri>().ok()?))
}

/// Returns the texts in which [`entry_page`] responds.
pub fn entry_texts(call: &Call, uri: &Uri) -> Arc<Texts> {
    let with_link = |language| Wishes::of(&call.path, &call.headers).with_first(language).texts(&call.app);
    linked(uri).map_or_else(|| call.texts(), with_link)
}

/// Responds with a page to which the storefront links. A cookie keeps the link's language for the pages and emails that follow.
pub fn entry_page(
    call: &Call,
    uri: &Uri,
    template: &str,
    content: &impl Serialize,
) -> Result<Response, Problem> {
    let texts = entry_texts(call, uri);
    let mut response = page_in(call, &texts, StatusCode::OK, template, content)?;
    if linked(uri).is_some() {
        response.headers_mut().append(SET_COOKIE, set_cookie(LANGUAGE, texts.language.tag(), DAY_S)?);
    }
    Ok(response)
}
