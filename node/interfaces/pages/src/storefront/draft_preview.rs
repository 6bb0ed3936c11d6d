//! The preview of the design's draft. Its token is in the address and never in a cookie: the console's editor may frame it from
//! another site, and the merchant's other tabs must keep showing what shoppers see.

use axum::response::Response;
use http::header::{CONTENT_SECURITY_POLICY, Entry, HeaderValue};
use http::{HeaderMap, Uri};
use shopnode_gateway::App;
use shopnode_gateway::visit::design_token;

#[derive(Clone)]
pub struct DraftPreview {
    pub token: String,
    pub is_framed: bool,
}

impl DraftPreview {
    /// Returns the preview that a request has a valid token for.
    pub fn of(app: &App, uri: &Uri, headers: &HeaderMap) -> Option<DraftPreview> {
        let token = design_token(uri)?;
        let is_valid =
            app.read_now(|view| Ok(app.keys.storefront.is_design_preview(view, token, app.clock.now())?));
        if !is_valid.ok()?.value {
            return None;
        }
        // Over plain HTTP, browsers do not say where they show a page.
        let is_framed = headers.get("sec-fetch-dest").is_some_and(|place| place == "iframe");
        Some(DraftPreview { token: token.to_owned(), is_framed })
    }
}

/// Lets the console, and nothing else, frame a page.
pub fn allow_framing(app: &App, response: &mut Response) {
    let allowed = format!("frame-ancestors {}", app.http.console_origin().as_deref().unwrap_or("'self'"));
    let Entry::Occupied(policies) = response.headers_mut().entry(CONTENT_SECURITY_POLICY) else { return };
    for policy in policies {
        let changed = String::from_utf8_lossy(policy.as_bytes()).replace("frame-ancestors 'none'", &allowed);
        if let Ok(changed) = HeaderValue::try_from(changed) {
            *policy = changed;
        }
    }
}
