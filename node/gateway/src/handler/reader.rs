//! Distinguishes browsers from API clients, so that an error is a page for the former and a problem for the latter.

use axum::extract::Request;
use http::header::{ACCEPT, ACCEPT_LANGUAGE, HeaderMap};
use http::{Method, Uri};
use shopnode_base::language::Language;

use super::cookies::{LANGUAGE, cookie};
use crate::visit::split_language;

/// The paths that only programs use. Some of them accept `text/html` as well: it is the default of Java's HTTP client.
const FOR_PROGRAMS: [&str; 10] = [
    "/store/",
    "/admin/",
    "/hooks/",
    "/oauth/",
    "/errors/",
    "/.well-known/",
    "/openapi.json",
    "/livez",
    "/readyz",
    "/metrics",
];
/// The pages among them.
const PAGES: [&str; 2] = ["/oauth/authorize", "/oauth/logout"];

/// A person who looks at a page in a browser.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reader {
    pub language: Language,
    /// The path and query of the request.
    pub target: String,
    /// Whether the request changes nothing. The reader can come back to its address.
    pub is_safe: bool,
}

impl Reader {
    /// Returns the reader of a request's response, or `None` if a program sent the request.
    pub fn of(request: &Request) -> Option<Self> {
        Self::of_parts(request.method(), request.uri(), request.headers())
    }

    fn of_parts(method: &Method, uri: &Uri, headers: &HeaderMap) -> Option<Self> {
        let path = uri.path();
        let accepted = headers.get(ACCEPT).and_then(|value| value.to_str().ok())?;
        (is_page(path) && accepted.contains("text/html")).then(|| Self {
            language: language_at(path, headers),
            target: uri.path_and_query().map_or_else(|| path.to_owned(), ToString::to_string),
            is_safe: method.is_safe(),
        })
    }
}

/// Returns whether people open this path, and not only programs.
pub fn is_page(path: &str) -> bool {
    !FOR_PROGRAMS.iter().any(|prefix| path.starts_with(prefix)) || PAGES.contains(&path)
}

/// Returns the language of a customer's page: the one in which they were shopping, or else the browser's.
pub fn language(headers: &HeaderMap) -> Language {
    cookie(headers, LANGUAGE).map_or_else(|| accepted_language(headers), Language::accepted)
}

/// Returns the language of a response at any path. Shopping does not change that of the console or the API.
pub fn language_at(path: &str, headers: &HeaderMap) -> Language {
    if path.starts_with("/console") || !is_page(path) {
        return accepted_language(headers);
    }
    split_language(path).0.unwrap_or_else(|| language(headers))
}

fn accepted_language(headers: &HeaderMap) -> Language {
    let field = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    Language::accepted(field.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::extract::Request;

    use super::Reader;

    #[test]
    fn browsers_on_pages_have_readers() {
        let check = |path: &str, accept: &str, expect: bool| {
            let request = Request::builder().uri(path).header("accept", accept).body(Body::empty()).unwrap();
            assert_eq!(Reader::of(&request).is_some(), expect, "{path} {accept}");
        };
        let browser = "text/html,application/xhtml+xml,*/*;q=0.8";
        for page in ["/", "/account?x=1", "/nothing", "/oauth/authorize", "/storefront"] {
            check(page, browser, true);
            check(page, "*/*", false);
            check(page, "application/json", false);
        }
        for route in ["/store/v1/products", "/admin/v1/orders", "/oauth/token", "/readyz", "/errors/internal"]
        {
            check(route, browser, false);
        }
    }
}
