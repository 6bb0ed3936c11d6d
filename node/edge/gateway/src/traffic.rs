//! Decides which requests count for the [traffic report](shopnode_telemetry::traffic), and from which source. It never changes a
//! response, and allocates nothing for a click within the shop.

use std::net::IpAddr;

use axum::extract::Request;
use axum::response::Response;
use http::header::{ACCEPT, CONTENT_TYPE, HOST, LOCATION, REFERER, USER_AGENT};
use http::{HeaderMap, HeaderName, Method, Uri};
use shop::ids::CartId;
use shopnode_telemetry::traffic::{Hit, Source};

use crate::cookies::{FETCH_SITE, PREVIEW, cookie};
use crate::visit::split_language;
use crate::{App, Call, ClientAddress, is_page};

const FETCH_DEST: HeaderName = HeaderName::from_static("sec-fetch-dest");
/// Browsers and apps mark prefetches and link previews with these.
const PURPOSES: [&str; 4] = ["sec-purpose", "purpose", "x-purpose", "x-moz"];
/// Parts of the names of programs that pose as browsers, in lower case.
const BOTS: [&str; 11] = [
    "bot",
    "crawl",
    "spider",
    "http",
    "compatible",
    "headless",
    "lighthouse",
    "preview",
    "monitor",
    "google-",
    "externalhit",
];
/// First segments of the paths to which people come back from a payment, a sign-in or an email, and of staff's.
const NOT_LANDINGS: [&str; 12] = [
    "orders",
    "checkout",
    "account",
    "login",
    "password",
    "withdrawal",
    "subscription",
    "device",
    "oauth",
    "store",
    "console",
    "preview",
];
const PAYMENT_HOSTS: [&str; 3] = ["stripe.com", "paypal.com", "klarna.com"];
/// The parameters that only paid clicks have, with their source.
const AD_CLICKS: [(&str, &str); 8] = [
    ("gclid", "google"),
    ("gbraid", "google"),
    ("wbraid", "google"),
    ("dclid", "google"),
    ("msclkid", "bing"),
    ("ttclid", "tiktok"),
    ("twclid", "x"),
    ("li_fat_id", "linkedin"),
];

/// A request with which a person enters the shop.
pub(crate) struct Landing(Hit);

impl Landing {
    pub fn of(app: &App, request: &Request) -> Option<Landing> {
        let address = request.extensions().get::<ClientAddress>()?.0;
        arrival(app, request.method(), request.uri(), request.headers(), address).map(Landing)
    }

    /// Records it if the response is a page of the storefront, or leads to one.
    pub fn record(self, app: &App, response: &Response) {
        let status = response.status();
        let headers = response.headers();
        let is_shown = status.is_success() && text(headers, &CONTENT_TYPE).starts_with("text/html");
        if is_shown || (status.is_redirection() && is_landing(text(headers, &LOCATION))) {
            app.traffic.record(self.0);
        }
    }
}

/// Records the arrival by a link that creates a cart. The cart needs its source before there is a response.
pub fn record_arrival(call: &Call, uri: &Uri) {
    if let Some(hit) = arrival(&call.app, &call.method, uri, &call.headers, call.address) {
        call.app.traffic.record(hit);
    }
}

pub fn record_cart(call: &Call, cart: CartId) {
    if is_counted(&call.app, &call.headers) {
        call.app.traffic.record(Hit::Cart { visitor: visitor(&call.app, call.address, &call.headers), cart });
    }
}

pub fn record_checkout(call: &Call, cart: CartId) {
    if is_counted(&call.app, &call.headers) {
        call.app.traffic.record(Hit::Checkout { cart });
    }
}

fn arrival(app: &App, method: &Method, uri: &Uri, headers: &HeaderMap, address: IpAddr) -> Option<Hit> {
    let is_entering = method == Method::GET
        && text(headers, &FETCH_SITE) != "same-origin"
        && matches!(text(headers, &FETCH_DEST), "" | "document")
        && text(headers, &ACCEPT).contains("text/html")
        && is_page(uri.path())
        && is_landing(uri.path());
    if !is_entering {
        return None;
    }
    let referrer = text(headers, &REFERER).split_once("://").map_or("", |(_, rest)| host(rest));
    let is_within = |domain: &&str| {
        referrer.strip_suffix(*domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    let own = host(uri.host().unwrap_or(text(headers, &HOST)));
    if referrer.eq_ignore_ascii_case(own) || PAYMENT_HOSTS.iter().any(is_within) || !is_counted(app, headers)
    {
        return None;
    }
    let (source, is_tagged) = source(uri.query().unwrap_or_default(), referrer)?;
    Some(Hit::Arrival { visitor: visitor(app, address, headers), source, is_tagged })
}

/// Returns the source, and whether the link names it. A preview has none.
fn source(query: &str, referrer: &str) -> Option<(Source, bool)> {
    let pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    let value = |wanted: &str| {
        // Links that were escaped twice have `&amp;`.
        let named =
            pairs.iter().filter(|(name, _)| name.trim_start_matches("amp;").eq_ignore_ascii_case(wanted));
        named.map(|(_, value)| value.trim()).find(|value| !value.is_empty())
    };
    if value("preview").or(value("design_preview")).is_some() {
        return None;
    }
    let ad = AD_CLICKS.iter().find(|(name, _)| value(name).is_some()).map(|(_, source)| *source);
    let tagged = value("utm_source").or(ad);
    let campaign = ["utm_campaign", "utm_id", "gad_campaignid"].into_iter().find_map(value);
    // An IP address may be a person's own. Meta adds `fbclid` to unpaid links too.
    let is_name = referrer.contains('.') && referrer.parse::<IpAddr>().is_err();
    let site = is_name.then_some(referrer).or(value("fbclid").map(|_| "facebook.com"));
    let usual = if tagged.is_some() { ad.map(|_| "cpc") } else { site.map(|_| "referral") };
    let medium = value("utm_medium").or(usual).unwrap_or_default();
    let source = Source::new(tagged.or(site).unwrap_or("(direct)"), medium, campaign.unwrap_or_default());
    Some((source, tagged.or(campaign).is_some()))
}

/// Returns the host at the start of a URL's rest, without the prefixes of mobile sites and redirectors.
fn host(rest: &str) -> &str {
    let host = rest.split(['/', ':', '?', '#']).next().unwrap_or_default();
    let short = ["www.", "m.", "l.", "lm."].iter().find_map(|prefix| host.strip_prefix(prefix));
    short.filter(|short| short.contains('.')).unwrap_or(host)
}

fn is_landing(target: &str) -> bool {
    let (_, path) = split_language(target);
    let first = path.split(['/', '?']).nth(1).unwrap_or_default();
    !NOT_LANDINGS.contains(&first) && !path.starts_with("/cart/thank-you")
}

fn is_counted(app: &App, headers: &HeaderMap) -> bool {
    app.traffic.is_on()
        && app.storefront.is_none()
        && !PURPOSES.iter().any(|name| headers.contains_key(*name))
        && cookie(headers, PREVIEW).is_none()
        && is_browser(headers)
}

fn is_browser(headers: &HeaderMap) -> bool {
    let Some(agent) = headers.get(USER_AGENT) else { return false };
    // Cubot makes phones.
    let agent = String::from_utf8_lossy(agent.as_bytes()).to_ascii_lowercase().replace("cubot", "");
    agent.starts_with("mozilla/") && !BOTS.iter().any(|part| agent.contains(part))
}

/// Returns a keyed hash that is the same on every node.
fn visitor(app: &App, address: IpAddr, headers: &HeaderMap) -> u64 {
    let network = match address {
        IpAddr::V4(address) => u128::from(address.to_bits()),
        // Devices change the second half by themselves.
        IpAddr::V6(address) => address.to_bits() >> 64,
    };
    let agent = headers.get(USER_AGENT).map_or(&[][..], |agent| agent.as_bytes());
    app.keys.storefront.visitor(network, agent)
}

fn text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
