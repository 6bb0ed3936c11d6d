//! Distinguishes browsers from API clients, so that an error is a page for the former and a problem for the latter.

use std::sync::Arc;

use axum::extract::Request;
use http::header::{ACCEPT, ACCEPT_LANGUAGE, HOST, HeaderMap, HeaderValue};
use http::{Method, Uri};
use shop::storefront::storefront;
use shopnode_languages::{Language, Texts, choose, offered};
use storage::View;

use super::call::Call;
use super::cookies::{LANGUAGE, cookie};
use crate::state::app::App;
use crate::steps::console_host::is_host_of;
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
    pub wishes: Wishes,
    /// The path and query of the request.
    pub target: String,
    /// Whether the request changes nothing. The reader can come back to its address.
    pub is_safe: bool,
    host: Option<HeaderValue>,
}

impl Reader {
    /// Returns the reader of a request's response, or `None` if a program sent the request.
    pub fn of(request: &Request) -> Option<Self> {
        Self::of_parts(request.method(), request.uri(), request.headers())
    }

    pub fn is_on_console_host(&self, app: &App) -> bool {
        is_host_of(app.http.console_url.as_ref(), self.host.as_ref())
    }

    fn of_parts(method: &Method, uri: &Uri, headers: &HeaderMap) -> Option<Self> {
        let path = uri.path();
        let accepted = headers.get(ACCEPT).and_then(|value| value.to_str().ok())?;
        // Buyers open the links to their files from emails.
        ((is_page(path) || path.starts_with(shopnode_auth::DOWNLOADS)) && accepted.contains("text/html"))
            .then(|| Self {
                wishes: Wishes::of(path, headers),
                target: uri.path_and_query().map_or_else(|| path.to_owned(), ToString::to_string),
                is_safe: method.is_safe(),
                host: headers.get(HOST).cloned(),
            })
    }
}

/// Returns whether people open this path, and not only programs.
pub fn is_page(path: &str) -> bool {
    !FOR_PROGRAMS.iter().any(|prefix| path.starts_with(prefix)) || PAGES.contains(&path)
}

/// The languages that a request asks for. They are compared with the shop's only if a response needs texts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wishes {
    /// That of the path, and that in which the customer was shopping.
    named: [Option<Language>; 2],
    accepted: Option<HeaderValue>,
    is_for_staff: bool,
}

impl Wishes {
    /// Shopping does not change the language of the console or the API.
    pub fn of(path: &str, headers: &HeaderMap) -> Self {
        let is_for_staff = path.starts_with("/console") || path.starts_with("/admin/");
        let named = match is_for_staff || !is_page(path) {
            true => [None; 2],
            false => [split_language(path).0, cookie(headers, LANGUAGE).and_then(Language::closest)],
        };
        Self { named, accepted: headers.get(ACCEPT_LANGUAGE).cloned(), is_for_staff }
    }

    /// Puts the language of a link first.
    #[must_use]
    pub fn with_first(self, language: Language) -> Self {
        Self { named: [Some(language), self.named[1]], ..self }
    }

    fn all(&self) -> impl Iterator<Item = Language> {
        let field = self.accepted.as_ref().and_then(|value| value.to_str().ok());
        self.named.into_iter().flatten().chain(Language::accepted(field.unwrap_or_default()))
    }

    /// Returns English or German.
    pub fn of_staff(&self) -> Language {
        self.all().find_map(|wish| wish.among(&Language::CONSOLE)).unwrap_or_default()
    }

    /// Opens a view of the state. If that fails, the texts are built-in ones, because an error page needs them too.
    pub fn texts(&self, app: &App) -> Arc<Texts> {
        let of_shop = |view: &View<'_>| {
            let settings = storefront(view)?.settings;
            Ok(Texts::of_storefront(view, choose(self.all(), &offered(&settings)), &settings)?)
        };
        let seen = (!self.is_for_staff).then(|| app.read_now(of_shop).ok()).flatten();
        seen.map_or_else(|| Texts::built_in(self.of_staff()), |seen| seen.value)
    }
}

impl Call {
    /// Returns the texts in which to address whoever sent the request.
    pub fn texts(&self) -> Arc<Texts> {
        Wishes::of(&self.path, &self.headers).texts(&self.app)
    }

    pub fn staff_language(&self) -> Language {
        Wishes::of(&self.path, &self.headers).of_staff()
    }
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
