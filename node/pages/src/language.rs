//! Carries the storefront's language to the sign-in and the account, whose paths have none.

use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use serde::Serialize;
use shopnode_base::language::Language;
use shopnode_gateway::cookies::{LANGUAGE, set_cookie};
use shopnode_gateway::visit::split_language;
use shopnode_gateway::{Call, Problem};

use crate::form::parameter;
use crate::response::{account_frame, page, rendered, shop_name, with_banner};

const DAY_S: u64 = 24 * 3_600;

/// Returns the language that a link names: as `?language=de` or as `/de/…`, by itself or in its parameter `next`.
fn linked(uri: &Uri) -> Option<Language> {
    let named = |uri: &Uri| {
        parameter(uri, "language").map(|tag| Language::accepted(&tag)).or(split_language(uri.path()).0)
    };
    named(uri).or_else(|| named(&parameter(uri, "next")?.parse::<Uri>().ok()?))
}

/// Returns the language in which [`entry_page`] responds.
pub fn entry_language(call: &Call, uri: &Uri) -> Language {
    linked(uri).unwrap_or_else(|| shopnode_gateway::language(&call.headers))
}

/// Responds with a page to which the storefront links. A cookie keeps the link's language for the pages and emails that follow.
pub fn entry_page(
    call: &Call,
    uri: &Uri,
    template: &str,
    content: &impl Serialize,
) -> Result<Response, Problem> {
    let Some(language) = linked(uri) else { return page(call, StatusCode::OK, template, content) };
    let (shop, frame) = (shop_name(&call.app)?, account_frame(&call.app, &call.path, language)?);
    let content = with_banner(&call.app, content);
    let mut response = rendered(StatusCode::OK, template, language, &shop, frame.as_ref(), &content)?;
    response.headers_mut().append(SET_COOKIE, set_cookie(LANGUAGE, language.tag(), DAY_S)?);
    Ok(response)
}
