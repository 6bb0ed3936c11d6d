//! The EU's harmonised notice on the legal guarantee: its own page and its QR code.

use axum::response::Response;
use http::StatusCode;
use shopnode_gateway::Problem;
use shopnode_theme::guarantee;

use super::content::{ContentPage, not_found};
use super::sections::body_only;
use super::visit::{Dependencies, Visit, failed, no_route, with_media};
use crate::response::html;

pub const PART: &str = "parts/guarantee.html";

pub async fn show(visit: Visit) -> Result<Response, Problem> {
    if !visit.frame.has_guarantee_notice {
        return not_found(&visit).await;
    }
    let body = visit.theme.render(PART, &visit.frame, &()).map_err(|error| failed(&error))?;
    let title = visit.text("guarantee", "link");
    let mut head = visit.head("/legal-guarantee");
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
