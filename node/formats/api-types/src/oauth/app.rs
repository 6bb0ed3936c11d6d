use serde::{Deserialize, Serialize};
use shop::ids::ClientId;
use shop::oauth::{App, Audience, MAX_REDIRECT_URIS};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::user::Scopes;
use utoipa::ToSchema;

use crate::{Checks, item};

/// The maximum length of a redirect URI, in bytes.
const MAX_URI_BYTES: usize = 512;

/// The sign-in settings of an API client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AppSettings {
    /// The allowed redirect URIs. They must match exactly, except that `http://127.0.0.1/…` and
    /// `http://[::1]/…` match any port.
    #[schema(max_items = 20, example = json!(["https://app.example/callback"]))]
    pub redirect_uris: Vec<String>,
    /// The URIs that the browser may be redirected to after sign-out.
    #[serde(default)]
    #[schema(max_items = 20)]
    pub post_logout_redirect_uris: Vec<String>,
    /// Whether the app is a public client: a mobile, desktop or browser app that cannot keep a secret. A
    /// public client gets no secret and must use PKCE.
    #[serde(default)]
    pub public: bool,
    /// Whether this is a first-party app. Users are asked for consent only for third-party apps.
    #[serde(default)]
    pub own: bool,
    /// Who signs in: `customers` or `staff`.
    #[serde(default = "customers")]
    pub audience: Audience,
    /// Whether an app with a secret must also use PKCE (RFC 7636).
    #[serde(default = "yes")]
    pub requires_pkce: bool,
}

fn customers() -> Audience {
    Audience::Customers
}

fn yes() -> bool {
    true
}

impl AppSettings {
    /// Returns the record of the app. `at` is the pointer to these settings in the request.
    pub fn app(self, at: &str) -> Result<App, Rejection> {
        let mut checks = Checks::new();
        let lists = [
            ("redirect_uris", &self.redirect_uris, self.public),
            ("post_logout_redirect_uris", &self.post_logout_redirect_uris, self.public),
        ];
        for (name, uris, is_public) in lists {
            let pointer = format!("{at}/{name}");
            checks.length(&pointer, uris.len(), 0..=MAX_REDIRECT_URIS, "addresses");
            for (place, uri) in uris.iter().enumerate().take(MAX_REDIRECT_URIS) {
                if let Err(detail) = check_uri(uri, is_public) {
                    checks.fail(item(&pointer, place), detail);
                }
            }
        }
        checks.finish()?;
        Ok(App {
            redirect_uris: self.redirect_uris,
            post_logout_redirect_uris: self.post_logout_redirect_uris,
            is_public: self.public,
            is_own: self.own,
            audience: self.audience,
            requires_pkce: self.requires_pkce || self.public,
        })
    }
}

impl From<App> for AppSettings {
    fn from(app: App) -> Self {
        Self {
            redirect_uris: app.redirect_uris,
            post_logout_redirect_uris: app.post_logout_redirect_uris,
            public: app.is_public,
            own: app.is_own,
            audience: app.audience,
            requires_pkce: app.requires_pkce,
        }
    }
}

/// Checks a redirect URI (RFC 6749, section 3.1.2; RFC 8252, section 7).
fn check_uri(uri: &str, is_public: bool) -> Result<(), &'static str> {
    if uri.len() > MAX_URI_BYTES || !uri.bytes().all(|byte| byte.is_ascii_graphic()) || uri.contains('#') {
        return Err("expected a URI of at most 512 visible ASCII characters, without #");
    }
    let (scheme, rest) = uri.split_once(':').unwrap_or_default();
    match (scheme, rest.strip_prefix("//")) {
        ("https", Some(rest)) if has_host(rest) => Ok(()),
        ("http", Some(rest)) if ["127.0.0.1", "[::1]", "localhost"].contains(&host(rest)) => Ok(()),
        ("http", _) => Err("http:// is allowed only for loopback addresses: use https://"),
        // The name of a domain in reverse belongs to one app; a short name could be another's.
        (scheme, _) if is_public && scheme.contains('.') && is_scheme(scheme) => Ok(()),
        _ => Err("expected https://…, or for a public app a scheme like com.example.app:/…"),
    }
}

fn has_host(rest: &str) -> bool {
    let host = host(rest);
    !host.is_empty() && !host.contains(['@', '*', '\\'])
}

/// Returns the host of an address without its scheme.
fn host(rest: &str) -> &str {
    let authority = rest.split(['/', '?', '\\']).next().unwrap_or_default();
    match authority.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|digit| digit.is_ascii_digit()) => host,
        _ => authority,
    }
}

fn is_scheme(scheme: &str) -> bool {
    scheme.starts_with(|c: char| c.is_ascii_lowercase())
        && scheme.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-' | b'+'))
}

/// An app that a customer has signed in to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GrantedAppView {
    pub client_id: ClientId,
    #[schema(example = "Loyalty card")]
    pub name: String,
    /// The scopes granted to the app, across all devices.
    pub scopes: Scopes,
    /// When the customer last signed in to the app.
    pub signed_in_at: Timestamp,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{AppSettings, check_uri};
    use crate::from_value;

    #[test]
    fn redirect_addresses() {
        for (uri, is_public) in [
            ("https://app.example/cb?a=b", false),
            ("https://app.example:8443/cb", false),
            ("http://127.0.0.1/cb", false),
            ("http://[::1]:9/cb", true),
            ("http://localhost:3000/cb", false),
            ("com.example.app:/cb", true),
        ] {
            assert_eq!(check_uri(uri, is_public), Ok(()), "{uri}");
        }
        for uri in [
            "",
            "app.example/cb",
            "https://",
            "https:///cb",
            "https://*.example/cb",
            "https://a@b.example/cb",
            "https://app.example/cb#x",
            "https://app.example/c b",
            "http://app.example/cb",
            "http://127.0.0.1.evil.example/cb",
            "http://127.0.0.1@evil.example/cb",
            "javascript:alert(1)",
            "data:text/html,x",
            "myapp:/cb",
            &format!("https://app.example/{}", "a".repeat(500)),
        ] {
            assert!(check_uri(uri, true).is_err(), "{uri}");
        }
        assert!(check_uri("com.example.app:/cb", false).is_err());
    }

    #[test]
    fn errors_point_at_each_address_and_a_public_app_always_needs_pkce() {
        let input =
            json!({"redirect_uris": ["https://a.example", "x"], "public": true, "requires_pkce": false});
        let settings: AppSettings = from_value(input).unwrap();
        let refused = settings.clone().app("/app").unwrap_err();
        assert_eq!(refused.errors[0].pointer, "/app/redirect_uris/1");
        let app = AppSettings { redirect_uris: Vec::new(), ..settings }.app("").unwrap();
        assert!(app.requires_pkce && app.is_public && !app.is_own);
    }
}
