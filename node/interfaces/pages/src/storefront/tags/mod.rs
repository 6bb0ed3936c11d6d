//! Third-party services: the consent banner, and the pages that may load their scripts.
//!
//! The shop adds all of this to the finished page, so a theme can neither forget nor change it. The page is the same whatever
//! the visitor has chosen: `assets/consent.js` reads the choice.

mod policy;
pub mod purchase;
mod report;

use axum::response::{IntoResponse, Response};
use http::header::{HeaderValue, REFERRER_POLICY, SET_COOKIE};
use http::{HeaderMap, StatusCode};
use serde_json::json;
use shop::Code;
use shop::storefront::{Purpose, Services, services};
use shopnode_app::providers::meta::forget_purchases;
use shopnode_gateway::consent::{has_opted_out, version};
use shopnode_gateway::cookies::{CONSENT, set_readable_cookie};
use shopnode_gateway::{App, Call, Problem};
use shopnode_theme::Frame;
use storage::{Fault, View};

pub use self::report::Report;
use super::cart::DAY_S;
use super::retrofit;
use super::visit::Visit;
use crate::form::Form;
use crate::render::render;
use crate::response::with_cookie;

/// The only pages that load services, and those below the paths that end with a slash. No address of theirs has a secret.
const PAGES: [&str; 10] = [
    "/blogs/",
    "/cart",
    "/collections",
    "/collections/",
    "/legal-guarantee",
    "/pages/",
    "/policies/",
    "/products/",
    "/search",
    purchase::PATH,
];
/// How long a choice is kept, whether it is yes or no.
const CONSENT_S: u64 = 180 * DAY_S;

/// Returns the services, if there are any and this node may load them.
pub fn active(app: &App, view: &View<'_>) -> Result<Option<Services>, Fault> {
    if app.http.console_url.is_none() {
        return Ok(None);
    }
    Ok(Some(services(view)?).filter(|services| !services.list.is_empty()))
}

/// What a finished page needs in its header.
#[derive(Default)]
pub struct Needs<'a> {
    has_video: bool,
    has_banner: bool,
    loads: Option<&'a Services>,
}

/// Adds the banner to a page of a shop with services.
pub fn complete<'a>(visit: &'a Visit, status: StatusCode, page: &mut String) -> Result<Needs<'a>, Problem> {
    let has_video = page.contains("<video");
    let path = visit.path.as_str();
    // Suggestions become a part of another page.
    let Some(services) = visit.services.as_ref().filter(|_| !visit.is_preview && path != "/search/suggest")
    else {
        return Ok(Needs { has_video, ..Needs::default() });
    };
    let is_listed =
        |listed: &str| if listed.ends_with('/') { path.starts_with(listed) } else { path == listed };
    let loads = status == StatusCode::OK && (path == "/" || PAGES.into_iter().any(is_listed));
    retrofit::add_services(page, visit.report.as_ref(), &banner(&visit.frame, services, loads)?);
    Ok(Needs { has_video, has_banner: true, loads: loads.then_some(services) })
}

impl Needs<'_> {
    pub fn allow(&self, public_base: &str, headers: &mut HeaderMap) {
        if self.has_video || self.has_banner {
            policy::widen(public_base, headers, self);
        }
        // Services check from which site they are called.
        if self.loads.is_some() {
            headers.insert(REFERRER_POLICY, HeaderValue::from_static("strict-origin-when-cross-origin"));
        }
    }
}

/// Returns the banner with its script. Unless the page `loads` services, it only lets visitors change their choice.
pub fn banner(frame: &Frame, services: &Services, loads: bool) -> Result<String, Problem> {
    let loaded = if loads { services.list.as_slice() } else { &[] };
    let purposes = Purpose::ALL.into_iter().filter_map(|purpose| {
        let listed = services.list.iter().filter(|service| service.purpose == purpose);
        let names = Vec::from_iter(listed.map(|service| service.name.as_str())).join(", ");
        (!names.is_empty()).then_some((purpose, names))
    });
    let content = json!({
        "settings": json!({"version": version(services), "seconds": CONSENT_S, "services": loaded}).to_string(),
        "purposes": Vec::from_iter(purposes),
        "privacy_url": frame.policies.contains(&"privacy-policy").then(|| frame.link("/policies/privacy-policy")),
        "privacy_title": frame.texts.get("policy", "privacy-policy"),
    });
    render("consent.html", &frame.texts, &frame.name, None, &content).map_err(|error| {
        tracing::error!(%error, "the consent banner cannot be rendered");
        Problem::new(Code::Internal, "the page cannot be rendered")
    })
}

/// Sets the cookie with a choice. The script cannot see `Sec-GPC`, and Safari would keep its cookie for only a week.
pub async fn choose(call: Call, form: Form) -> Result<Response, Problem> {
    // The visitor has answered the page's version, which need not be the current one.
    let asked = form.text("version");
    if asked.len() > 41 || !asked.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-') {
        return Err(Problem::at(Code::InvalidValue, "/version", "this is not a version of the services"));
    }
    let agreed = Purpose::ALL.into_iter().filter(|purpose| !has_opted_out(&call.headers, *purpose));
    let agreed = Vec::from_iter(agreed.map(Purpose::as_str).filter(|purpose| form.has(purpose)));
    let cookie = set_readable_cookie(CONSENT, &format!("{asked}.{}", agreed.join(".")), CONSENT_S)?;
    let has_marketing = agreed.contains(&Purpose::Marketing.as_str());
    let tracked = if has_marketing { None } else { forget_purchases(&call).await? };
    Ok(with_cookie(tracked, (StatusCode::NO_CONTENT, [(SET_COOKIE, cookie)]).into_response()))
}
