//! The preview of the design's draft. Its token is in the address and never in a cookie: the console's editor may frame it from
//! another site, and the merchant's other tabs must keep showing what shoppers see.

use axum::response::Response;
use http::header::{CONTENT_SECURITY_POLICY, Entry, HeaderValue};
use http::{HeaderMap, Uri};
use shopnode_gateway::App;
use shopnode_gateway::visit::{DESIGN_TOKEN, design_token, stays_in_preview, with_design_token};
use shopnode_theme::format::Escaped;

use super::visit::Visit;

#[derive(Clone)]
pub struct DraftPreview {
    token: String,
    is_framed: bool,
}

impl DraftPreview {
    /// Returns the preview that a request has a valid token for.
    pub fn of(app: &App, uri: &Uri, headers: &HeaderMap) -> Option<DraftPreview> {
        let token = design_token(uri)
            .filter(|token| app.keys.storefront.is_design_preview(token, app.clock.now()))?;
        // Over plain HTTP, browsers do not say where they show a page.
        let is_framed = headers.get("sec-fetch-dest").is_some_and(|place| place == "iframe");
        Some(DraftPreview { token: token.to_owned(), is_framed })
    }

    /// Makes the links and forms of a page stay in the preview. A page in a tab of its own says that it is a preview.
    pub fn complete(&self, visit: &Visit, page: &str) -> String {
        let mut done = String::with_capacity(page.len());
        for piece in page.split_inclusive('>') {
            let (text, tag) = piece.split_at(piece.rfind('<').unwrap_or(piece.len()));
            done += text;
            match tag.split([' ', '\t', '\r', '\n', '>']).next().unwrap_or_default() {
                "<a" => done += &self.with_token(visit, tag, "href=\""),
                "<form" if tag.contains("method=\"post\"") => {
                    done += &self.with_token(visit, tag, "action=\"")
                }
                "<form" => {
                    done +=
                        &format!(r#"{tag}<input type="hidden" name="{DESIGN_TOKEN}" value="{}">"#, self.token)
                }
                "</head" => {
                    let assets = visit.theme.assets_path(&visit.frame);
                    done += &format!(
                        r#"<meta name="robots" content="noindex"><script type="module" src="{assets}/preview.js"></script>{tag}"#
                    );
                }
                "<body" if !self.is_framed => {
                    let [title, end] = ["preview", "end_preview"]
                        .map(|name| Escaped(&visit.text("frame", name)).to_string());
                    done += &format!(
                        r#"{tag}<aside class="preview" aria-label="{title}">{title} · <a href="/preview/end">{end}</a></aside>"#
                    );
                }
                _ => done += tag,
            }
        }
        done
    }

    /// What leaves the preview cannot be framed, so it opens in a new tab.
    fn with_token(&self, visit: &Visit, tag: &str, attribute: &str) -> String {
        let parts = tag.split_once(attribute).and_then(|(start, rest)| Some((start, rest.split_once('"')?)));
        let Some((start, (url, end))) = parts else { return tag.to_owned() };
        let path = url.strip_prefix(&visit.frame.base).filter(|path| path.starts_with('/')).unwrap_or(url);
        // Scripts append to the action of the checkout's form, so it must have no query.
        if stays_in_preview(path) && !(tag.starts_with("<form") && path.ends_with("/checkout")) {
            format!("{start}{attribute}{}\"{end}", with_design_token(url, &self.token))
        } else if self.is_framed && !url.starts_with('#') && !tag.contains("target=") {
            format!("{start}{attribute}{url}\" target=\"_blank\"{end}")
        } else {
            tag.to_owned()
        }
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
