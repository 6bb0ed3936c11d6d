//! The search for everything: records, and the console's own pages and settings.

use axum::response::{IntoResponse, Response};
use serde_json::json;
use shop::private::Private;
use shopnode_api_types::Limit;
use shopnode_api_types::find::{FindQuery, Match, MatchType, Matches};
use shopnode_app::find::find;
use shopnode_gateway::Problem;
use shopnode_pages::see_other;
use shopnode_theme::format::encoded;

use crate::kit::Page;
use crate::kit::directory::find_pages;

const TEMPLATE: &str = "home/search.html";

pub async fn show(page: Page) -> Result<Response, Problem> {
    let Some(words) = page.parameter("q") else { return Ok(page.show(TEMPLATE, json!({})).into_response()) };
    // Suggestions appear while the member types.
    let is_brief = page.parameter("brief") == Some("true");
    let query = FindQuery { q: Private(words.to_owned()), limit: Limit::new(if is_brief { 4 } else { 10 }) };
    let found = find(&page.call, query).await.map(|found| found.value);
    let theme = page.call.app.read_now(|view| Ok(page.call.app.themes.live(view)?))?.value;
    let screens = find_pages(words, page.language, &theme.declarations.settings);
    if let Some(meant) = found.as_ref().ok().filter(|_| !is_brief).and_then(meant)
        && (meant.is_exact || screens.is_empty())
    {
        return Ok(see_other(&address(meant)));
    }
    let content = found.map(|Matches { data, has_more, is_incomplete }| {
        let matches: Vec<_> = data.iter().map(|found| (address(found), found)).collect();
        json!({"matches": matches, "has_more": has_more, "is_incomplete": is_incomplete})
    });
    Ok(page.list(TEMPLATE, content)?.and(json!({"screens": screens})).into_response())
}

/// Returns the only exact match, or else the only match.
fn meant(matches: &Matches) -> Option<&Match> {
    let exact: Vec<_> = matches.data.iter().filter(|found| found.is_exact).collect();
    match (exact.as_slice(), matches.data.as_slice()) {
        ([only], _) => Some(*only),
        // "Shipping" may as well mean the console's page.
        (_, [only]) if only.kind != MatchType::Page => Some(only),
        _ => None,
    }
}

fn address(found: &Match) -> String {
    let list = match found.kind {
        MatchType::Order => "orders",
        MatchType::Customer => "customers",
        MatchType::Product => "products",
        MatchType::Promotion => "discounts",
        MatchType::Page => "pages",
    };
    // Ids need no encoding, but a slug may have any letter.
    let id = if found.id.is_ascii() { found.id.clone() } else { encoded(&found.id).to_string() };
    format!("/console/{list}/{id}")
}
