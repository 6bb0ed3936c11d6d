//! What the gateway needs to know about requests for the built-in storefront before it routes them.

use std::borrow::Cow;

use http::header::LOCATION;
use http::{HeaderMap, Uri};
use shop::Currency;
use shopnode_base::language::Language;

use crate::handler::cookies::{self, cookie};
use crate::handler::query::form_pairs;
use crate::handler::reader::is_page;

/// The paths of the storefront's forms, without the language.
pub const FORMS: [&str; 8] =
    ["/cart", "/cart/", "/checkout", "/checkout/", "/orders/", "/localization", "/password", "/withdrawal"];

/// The parameter with the token of a preview of the design's draft.
pub const DESIGN_TOKEN: &str = "design_preview";

/// The parameters that cached pages read. Others are not in a page's key, because each advertising network and newsletter adds
/// its own to links. A page whose parameter is missing here would be shown to visitors who asked for another one.
const PAGE_PARAMETERS: [&str; 16] = [
    "category",
    "currency",
    "field",
    "from",
    "in_stock",
    "option",
    "page",
    "preview",
    "price_max",
    "price_min",
    "q",
    "quantity",
    "sort",
    "tag",
    "variant",
    "vendor",
];

/// Splits a path such as `/de/cart` into what can be a language, and the rest. [`is_prefix`] says whether it is one.
pub fn split_language(path: &str) -> (Option<Language>, &str) {
    let first = path.get(1..).unwrap_or_default().split('/').next().unwrap_or_default();
    let is_lower_case = !first.contains(|letter: char| letter == '_' || letter.is_ascii_uppercase());
    match first.parse().ok().filter(|_| is_lower_case) {
        Some(language) if path.len() == 1 + first.len() => (Some(language), "/"),
        Some(language) => (Some(language), &path[1 + first.len()..]),
        None => (None, path),
    }
}

/// Returns whether the storefront has its pages below this language. `/en` and `/de` at least lead to them.
pub fn is_prefix(language: Language, offered: &[Language]) -> bool {
    offered.contains(&language) || Language::CONSOLE.contains(&language)
}

pub(crate) fn is_form(path: &str) -> bool {
    let (_, path) = split_language(path);
    FORMS
        .iter()
        .chain(&["/forms/", "/subscription/"])
        .any(|form| if form.ends_with('/') { path.starts_with(form) } else { path == *form })
}

/// Returns the currency that the visitor has chosen.
pub fn currency(headers: &HeaderMap) -> Option<Currency> {
    cookie(headers, cookies::CURRENCY)?.parse().ok()
}

/// Returns the unchecked [`DESIGN_TOKEN`] of a request.
pub fn design_token(uri: &Uri) -> Option<&str> {
    uri.query()?.rsplit('&').find_map(|pair| pair.strip_prefix(DESIGN_TOKEN)?.strip_prefix('='))
}

/// Returns whether a link or a redirect stays in a preview, and so gets its token.
pub fn stays_in_preview(target: &str) -> bool {
    let is_local = target.strip_prefix(['/', '?']).is_some_and(|rest| !rest.starts_with(['/', '\\']));
    let others = ["/account", "/login", "/console", "/store/", "/assets/", "/preview/"];
    is_local && !target.contains(char::is_control) && !others.iter().any(|other| target.starts_with(other))
}

/// Passes the [`DESIGN_TOKEN`] of a request on to the page that its response redirects to.
pub(crate) fn keep_design_token(token: &str, response: &mut HeaderMap) {
    let target = response
        .get(LOCATION)
        .and_then(|target| target.to_str().ok())
        .filter(|target| stays_in_preview(target));
    if let Some(Ok(target)) = target.map(|target| with_design_token(target, token).parse()) {
        response.insert(LOCATION, target);
    }
}

/// Adds a [`DESIGN_TOKEN`] to a URL, unless it has that one.
pub fn with_design_token(url: &str, token: &str) -> String {
    let (start, fragment) = url.split_at(url.find('#').unwrap_or(url.len()));
    let (path, query) = start.split_once('?').unwrap_or((start, ""));
    let pair = format!("{DESIGN_TOKEN}={token}");
    match query {
        "" => format!("{path}?{pair}{fragment}"),
        _ if query.contains(&pair) => url.to_owned(),
        _ => format!("{path}?{query}&{pair}{fragment}"),
    }
}

/// Returns the key of a request in the cache: its path and query. A page's key has the visitor's currency, and only the
/// [`PAGE_PARAMETERS`]. A visitor who previews a theme or a design gets no cached pages.
pub(crate) fn cache_key<'a>(uri: &'a Uri, headers: &HeaderMap) -> Option<Cow<'a, str>> {
    let mut key = Cow::Borrowed(uri.path_and_query()?.as_str());
    if !is_page(uri.path()) || uri.path().starts_with("/assets/") {
        return Some(key);
    }
    if cookie(headers, cookies::PREVIEW).is_some() || design_token(uri).is_some() {
        return None;
    }
    if let Some(query) = uri.query().filter(|query| !query.split('&').all(is_in_key)) {
        let kept = query.split('&').filter(|pair| is_in_key(pair)).collect::<Vec<_>>().join("&");
        key = if kept.is_empty() { uri.path().into() } else { format!("{}?{kept}", uri.path()).into() };
    }
    // No target contains a space.
    Some(match currency(headers) {
        Some(currency) => format!("{key} {currency}").into(),
        None => key,
    })
}

/// Returns the decoded parameters that a cached page may depend on: those of its key.
pub fn page_parameters(uri: &Uri) -> Vec<(String, String)> {
    let pairs = uri.query().unwrap_or_default().split('&');
    pairs.filter(|pair| is_in_key(pair)).flat_map(form_pairs).collect()
}

/// A name may be percent-encoded, and may end as in `tag[]` or `option2`.
fn is_in_key(pair: &str) -> bool {
    let Some((name, _)) = form_urlencoded::parse(pair.as_bytes()).next() else { return false };
    let stem = name.trim_end_matches("[]").trim_end_matches(|letter: char| letter.is_ascii_digit());
    PAGE_PARAMETERS.contains(&stem)
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use http::header::COOKIE;

    use super::{cache_key, is_form};

    #[test]
    fn the_key_of_a_page_has_what_the_page_depends_on() {
        let key = |target: &str, cookies: &str| {
            let headers = HeaderMap::from_iter([(COOKIE, cookies.parse().unwrap())]);
            cache_key(&target.parse().unwrap(), &headers).map(|key| key.into_owned())
        };
        assert_eq!(key("/products/tea?utm_source=a&gclid=b", "__Host-shop-cart=x").unwrap(), "/products/tea");
        assert_eq!(
            key("/search?utm_source=a&q=tea", "__Host-shop-currency=CHF").unwrap(),
            "/search?q=tea CHF"
        );
        assert_eq!(key("/?_kx=a&epik=b&&not_invented_yet", "").unwrap(), "/");
        assert_eq!(key("/search?%71=tea&_kx=a&tag%5B%5D=b", "").unwrap(), "/search?%71=tea&tag%5B%5D=b");
        assert_eq!(key("/products/tea?epik=a&option2=M", "").unwrap(), "/products/tea?option2=M");
        assert_eq!(key("/", "__Host-shop-preview=x"), None);
        let api = "/store/v1/products?utm_source=a";
        assert_eq!(key(api, "__Host-shop-currency=CHF; __Host-shop-preview=x").unwrap(), api);
    }

    #[test]
    fn forms_are_known_in_every_language() {
        assert!(
            ["/cart/add", "/de/checkout", "/fr-ca/checkout", "/en/orders/x/y/pay"].into_iter().all(is_form)
        );
        assert!(!["/carts", "/device", "/store/v1/orders/x", "/account/orders"].into_iter().any(is_form));
    }
}
