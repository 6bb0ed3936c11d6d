//! The EU's harmonised notice on the legal guarantee: its own page, its QR code, and its place in a merchant's checkout.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shopnode_gateway::Problem;
use shopnode_theme::{Theme, guarantee};

use super::content::{ContentPage, not_found};
use super::sections::body_only;
use super::visit::{Dependencies, Visit, failed, no_route, with_media};
use crate::response::html;

const PART: &str = "parts/guarantee.html";
/// The end of the built-in checkout's first column, which a copy of it still has, and then the end of any page.
const PLACES: [&str; 3] = ["</div>\n<div class=\"summary\">", "</main>", "</body>"];

pub async fn show(visit: Visit) -> Result<Response, Problem> {
    if !visit.frame.has_guarantee_notice {
        return not_found(&visit).await;
    }
    let body = visit.theme.render(PART, &visit.frame, &()).map_err(|error| failed(&error))?;
    let (title, mut head) = (visit.text("guarantee", "link"), visit.head("/legal-guarantee"));
    head.title = Some(title.clone());
    visit.public(
        "pages/page.html",
        &ContentPage { head, title, body, sections: body_only(&visit)? },
        Dependencies::default(),
    )
}

pub async fn qr_code(visit: Visit) -> Result<Response, Problem> {
    let image = visit.frame.has_guarantee_notice.then(|| guarantee::qr_code(&visit.frame.texts));
    let response = html(StatusCode::OK, image.flatten().ok_or_else(no_route)?);
    Ok(visit.cached(with_media(response, "image/svg+xml"), Dependencies::default()))
}

/// Adds the notice to a checkout whose theme has left it out: before the summary if there is one, else at the end.
pub fn complete_checkout(visit: &Visit, text: &mut String, page: &impl Serialize) {
    if visit.theme.number != 0
        && visit.frame.has_guarantee_notice
        && !text.contains("id=\"legal-guarantee\"")
        && let Some(at) = PLACES.iter().find_map(|place| text.rfind(place))
        && let Ok(notice) = Theme::built_in().render(PART, &visit.frame, page)
    {
        text.insert_str(at, &notice);
    }
}
