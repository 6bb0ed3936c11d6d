//! Apps: API clients for which people sign in.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::ids::ClientId;
use crate::table;
use crate::user::{Clients, Scope, Scopes};

table!(
    /// What an API client needs as an app.
    Apps: ClientId => App,
    audit: Whole(|id| id.to_string()), secrets: None, files: None, personal: None;
);

/// The maximum number of redirect addresses of one kind that an app has.
pub const MAX_REDIRECT_URIS: usize = 20;

/// The operator's tool. Every shop has this app, without a record.
pub const SHOPCTL: ClientId = ClientId(*b"\0\0\0\0\0\0\0\0\0shopctl");

/// How people sign in for an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct App {
    /// The allowed redirect URIs. The address of a request must be one of them.
    pub redirect_uris: Vec<String>,
    /// Where the browser may go after signing out.
    pub post_logout_redirect_uris: Vec<String>,
    /// Whether the app cannot keep a secret, because it runs on a phone, a desk or in a browser.
    pub is_public: bool,
    /// Whether the app is the shop's own. People are asked for consent only for apps of others.
    pub is_own: bool,
    pub audience: Audience,
    /// Whether an app with a secret needs PKCE (RFC 7636). A public one always does.
    pub requires_pkce: bool,
}

storage::versioned!(App, 1);

/// Who signs in to an app. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Audience {
    Customers,
    Staff,
}

impl Audience {
    /// Returns the scopes that people of this kind can grant.
    pub fn scopes(self) -> Scopes {
        match self {
            Self::Customers => Scopes::OF_PEOPLE,
            Self::Staff => Scopes::EVERY,
        }
    }
}

impl App {
    /// Returns whether this is an allowed redirect URI. The port of an address on the same machine is free,
    /// because the app gets it from its system (RFC 8252, section 7.3).
    pub fn may_redirect_to(&self, uri: &str) -> bool {
        let is_it =
            |known: &String| known == uri || loopback(known).is_some_and(|at| loopback(uri) == Some(at));
        self.redirect_uris.iter().any(is_it)
    }

    /// Returns whether the browser may go to this address after signing out.
    pub fn may_leave_to(&self, uri: &str) -> bool {
        self.post_logout_redirect_uris.iter().any(|known| known == uri)
    }
}

/// Returns the address and the path of a URI on the same machine, without its port.
fn loopback(uri: &str) -> Option<(&'static str, &str)> {
    let of = |host: &'static str| Some((host, uri.strip_prefix("http://")?.strip_prefix(host)?));
    let (host, rest) = of("127.0.0.1").or_else(|| of("[::1]"))?;
    let path = match rest.strip_prefix(':') {
        Some(port) => port.trim_start_matches(|digit: char| digit.is_ascii_digit()),
        None => rest,
    };
    (path.is_empty() || path.starts_with('/')).then_some((host, path))
}

/// An app and its API client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisteredApp {
    pub id: ClientId,
    pub name: String,
    /// The widest scopes that a person can grant it.
    pub scopes: Scopes,
    /// The hash of its secret. Empty for a public app.
    pub secret_hash: String,
    pub app: App,
}

/// Returns the record of an app.
pub fn app(read: &dyn ReadBytes, id: ClientId) -> Result<Option<App>, Fault> {
    read.get::<Apps>(&id)
}

/// Returns an app whose client is not revoked.
pub fn registered(read: &dyn ReadBytes, id: ClientId) -> Result<Option<RegisteredApp>, Fault> {
    if id == SHOPCTL {
        return Ok(Some(shopctl()));
    }
    let client = read.get::<Clients>(&id)?.filter(|client| client.revoked_at.is_none());
    let (Some(client), Some(app)) = (client, read.get::<Apps>(&id)?) else { return Ok(None) };
    let scopes = client.scopes.intersection(app.audience.scopes());
    Ok(Some(RegisteredApp { id, name: client.name, scopes, secret_hash: client.secret_hash, app }))
}

/// Returns the redirect addresses of apps whose clients are not revoked. It reads this many apps at most.
pub fn redirect_uris(read: &dyn ReadBytes, apps: usize) -> Result<Vec<String>, Fault> {
    let mut uris = Vec::new();
    for entry in read.scan::<Apps>(Span::all()).take(apps) {
        let (id, app) = entry?;
        if read.get::<Clients>(&id)?.is_some_and(|client| client.revoked_at.is_none()) {
            uris.extend(app.redirect_uris);
        }
    }
    Ok(uris)
}

fn shopctl() -> RegisteredApp {
    let callback = |host: &str| format!("http://{host}/callback");
    RegisteredApp {
        id: SHOPCTL,
        name: "shopctl".to_owned(),
        scopes: Scopes::EVERY.with(Scope::OfflineAccess),
        secret_hash: String::new(),
        app: App {
            redirect_uris: vec![callback("127.0.0.1"), callback("[::1]")],
            post_logout_redirect_uris: Vec::new(),
            is_public: true,
            is_own: true,
            audience: Audience::Staff,
            requires_pkce: true,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::{App, SHOPCTL, shopctl};

    #[test]
    fn an_address_is_the_registered_one_but_for_the_port_on_the_same_machine() {
        let uris =
            ["https://app.example/cb", "http://127.0.0.1/cb", "http://[::1]:9/cb", "com.example.app:/cb"];
        let app = App { redirect_uris: uris.map(str::to_owned).to_vec(), ..shopctl().app };
        let check = |uri: &str, expect| assert_eq!(app.may_redirect_to(uri), expect, "{uri}");
        for uri in uris {
            check(uri, true);
        }
        check("http://127.0.0.1:51004/cb", true);
        check("http://[::1]/cb", true);
        for wrong in [
            "",
            "https://app.example/cb/",
            "https://app.example/cb?a=b",
            "https://app.example:443/cb",
            "https://APP.example/cb",
            "http://127.0.0.1:51004/cb2",
            "http://127.0.0.1:51004",
            "http://127.0.0.1:5@evil.example/cb",
            "http://127.0.0.1.evil.example/cb",
            "http://127.0.0.10/cb",
            "https://127.0.0.1:51004/cb",
            "http://localhost:51004/cb",
        ] {
            check(wrong, false);
        }
    }

    #[test]
    fn the_id_of_shopctl_is_a_contract() {
        assert_eq!(SHOPCTL.to_string(), "cli_000000000000000wv8dxr66x3c");
    }
}
