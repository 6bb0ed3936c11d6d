//! The pages of a shop that hides its prices or its products.

use axum::response::Response;
use http::{StatusCode, Uri};
use shop::design::{Section, SettingValue};
use shop::settings::Hidden;
use shopnode_gateway::Problem;
use shopnode_theme::Theme;

use super::content::ContentPage;
use super::sections::body_only;
use super::visit::{Head, Visit, failed};

const PROMPT: &str = "parts/members_only.html";

/// Returns what a visitor must be allowed to see to open a path. A page that is not listed is for members only.
pub fn needed(path: &str) -> Option<Hidden> {
    match Vec::from_iter(path.split('/').skip(1))[..] {
        ["orders", _, _, "reorder"] => Some(Hidden::Prices),
        [
            "" | "legal-guarantee" | "pages" | "policies" | "blogs" | "orders" | "withdrawal" | "discount",
            ..,
        ]
        | ["localization" | "password" | "sitemap.xml" | "sitemap-pages.xml"]
        | ["cart", "thank-you"]
        | ["forms", "subscribe" | "contact"] => None,
        ["products" | "collections" | "search" | "sitemap-products.xml", ..] | ["forms", "back-in-stock"] => {
            Some(Hidden::Products)
        }
        _ => Some(Hidden::Prices),
    }
}

/// Responds instead of a hidden page. It reads no product, so it is the same for one that does not exist.
pub fn refusal(visit: &Visit, wanted: Option<&Uri>) -> Result<Response, Problem> {
    let title = visit.text("members", "title");
    let mut head = visit.head(wanted.map_or("/", |_| &visit.path));
    head.title = Some(title.clone());
    let next = wanted.and_then(Uri::path_and_query).map_or(head.path.as_str(), |target| target.as_str());
    let body = prompt(visit, next)?;
    let page = ContentPage { head, title, body, sections: body_only(visit)? };
    visit.personal(StatusCode::FORBIDDEN, "pages/page.html", &page)
}

pub fn prompt(visit: &Visit, next: &str) -> Result<String, Problem> {
    let head = Head { path: next.to_owned(), ..visit.head("/") };
    let page = serde_json::json!({"head": head});
    Theme::built_in().render(PROMPT, &visit.frame, &page).map_err(|error| failed(&error))
}

/// Returns whether a section links to a product, and so is likely to name it.
pub fn advertises(section: &Section) -> bool {
    let mut values = section.blocks.iter().chain([&section.settings]).flat_map(|values| values.values());
    values.any(|value| {
        matches!(value, SettingValue::Link { url, .. } | SettingValue::Text(url) if url.contains("/products/"))
    })
}
