//! `shopctl client`: API clients with their scopes and keys.

use serde_json::{Value, json};
use shop::ids::{ApiKeyId, ClientId};
use shop::oauth::Audience;
use shop::user::Scopes;
use shopnode_api_types::Reference;
use shopnode_api_types::oauth::AppSettings;
use shopnode_api_types::pricing::{Bound, date_or_time};
use shopnode_api_types::user::ClientCreated;
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::PAGING;
use crate::table::{Cell, Table};
use crate::verb::{Arguments, Layout, OptionalList, Request, Verb, View, argument};

const CLIENT: Arguments = arguments! {
    /// The client's name or id
    id: Reference<ClientId> => path,
};

/// A verb with this needs [`grant`].
pub const SCOPES: Arguments = arguments! {
    /// Comma-separated scopes to grant, e.g. orders:place; * grants all scopes
    --scopes: Vec<Scopes> [Long("scope"), Required] = parse_scopes,
};

pub const NOUN: Verb = noun! {
    /// Create, list and revoke API clients and their keys
    "client":

    /// Create a client. Its secret is printed once and is not stored
    "create"(
        /// Display name, e.g. storefront
        name: String => "name",
        ..SCOPES,
        ..app: AppArgs,
    ) => change(op::CreateClient).says("created client {client_id}").shows(&[CREATED]) via create(app);
    /// No longer supported
    "set"(
        /// The client's name or id
        id: Reference<ClientId>,
        /// No longer supported
        --api_version "VERSION": Option<String>,
    ) [hidden()] => run(refuse_set(id));
    /// Configure user sign-in for a client. Settings that you do not name stay
    "set-app"(..CLIENT, ..app: AppArgs) => change(op::SetApp)
        .says("configured sign-in for client {id}")
        .shows(ONE)
        via set_app(app);
    /// List clients with their keys
    "list"(..PAGING) => list(op::ListClients, &LIST);
    /// Show one client with its keys
    "get"(..CLIENT) => read(op::GetClient).shows(ONE);
    /// Revoke a client, its tokens and its keys
    "revoke"(..CLIENT) => change(op::RevokeClient).says("revoked client {$id}");
    /// Create an API key for a client. The key is printed once and is not stored
    "create-key"(
        /// The client's name or id
        client: Reference<ClientId> => path,
        /// Display name of the key
        name: String => "name",
        ..SCOPES,
        /// Last day or expiry time, e.g. 2027-01-31 or 2027-01-31T09:00:00+01:00 (default: never)
        --expires_at "TIME": Option<String> [Day(Bound::End)] = date_or_time => "expires_at",
    ) => change(op::CreateApiKey).says("created key {id}").shows(&[KEY_CREATED]) via grant();
    /// Revoke an API key
    "revoke-key"(
        /// The key's name or id
        id: Reference<ApiKeyId> => path,
    ) => change(op::RevokeApiKey).says("revoked key {$id}");
};

arguments! {
    /// How people sign in for a client. Any of these options makes it an app.
    struct AppArgs {
        /// Redirect URI that receives the result of a sign-in: https://…, http://127.0.0.1/…, or
        /// com.example.app:/… for a public app. Can be repeated
        --redirect_uris "URI": Vec<String> [Long("redirect"), Heading("Apps")],
        /// Allowed redirect URI after sign-out. Can be repeated. Without a value, none
        --post_logout_uris "URI": OptionalList<String>
            [Long("post-logout"), Heading("Apps"), Other(|arg| arg.num_args(0..=1))],
        /// Public client that cannot keep a secret: a mobile, desktop or browser app
        --public "BOOL": Option<bool>
            [Heading("Apps"), Other(|arg| arg.num_args(0..=1).require_equals(true).default_missing_value("true"))],
        /// First-party app: users are not asked for consent
        --own "BOOL": Option<bool>
            [Heading("Apps"), Other(|arg| arg.num_args(0..=1).require_equals(true).default_missing_value("true"))],
        /// The app signs in staff members instead of customers
        --staff "BOOL": Option<bool>
            [Heading("Apps"), Other(|arg| arg.num_args(0..=1).require_equals(true).default_missing_value("true"))],
        /// Accept requests without PKCE from an app that has a secret
        --no_pkce "BOOL": Option<bool>
            [Heading("Apps"), Other(|arg| arg.num_args(0..=1).require_equals(true).default_missing_value("true"))],
    }
}

const LIST: Layout = table! {
    "ID": text("id"),
    "NAME": text("name"),
    "STATE": present("revoked_at", "revoked") | state("active"),
    "KEYS": count("keys"),
    "CREATED": time("created_at"),
    "SCOPES": list("scopes").joined_by(" "),
};

const ONE: View = &[ABOUT, Layout::with(typed!(app)).of("app").optional(), KEYS.of("keys").unless_empty()];

const ABOUT: Layout = details! {
    "id": text("id"),
    "name": text("name"),
    "state": present("revoked_at", "revoked") | state("active"),
    "scopes": list("scopes").joined_by(" "),
    "API version": text("api_version") | dash(),
    "created": time("created_at"),
    "revoked": time("revoked_at") | dash(),
};

const KEYS: Layout = table! {
    "KEY": text("id"),
    "NAME": text("name"),
    "STATE": present("revoked_at", "revoked") | state("active"),
    "CREATED": time("created_at"),
    "EXPIRES": time("expires_at") | dash(),
    "SCOPES": list("scopes").joined_by(" "),
};

const CREATED: Layout = details! {
    "client_id": text("client_id"),
    "client_secret": with("", typed!(secret)),
    "name": text("name"),
    "scopes": list("scopes").joined_by(" "),
};

const KEY_CREATED: Layout = details! {
    "id": text("id"),
    "key": text("key"),
    "name": text("name"),
    "scopes": list("scopes").joined_by(" "),
    "expires": time("expires_at") | dash(),
};

fn secret(client: &ClientCreated) -> Cell {
    Cell::maybe(Some(&client.client_secret).filter(|secret| !secret.is_empty()))
}

fn app(app: &AppSettings) -> Table {
    let audience = if app.audience == Audience::Staff { "staff" } else { "customers" };
    let yes = |is: bool| Cell::text(if is { "yes" } else { "no" });
    Table::details([
        ("signs in", Cell::text(audience)),
        ("redirect", Cell::text(app.redirect_uris.join(" "))),
        ("post-logout", Cell::text(app.post_logout_redirect_uris.join(" "))),
        ("public", yes(app.public)),
        ("own", yes(app.own)),
        ("PKCE", yes(app.requires_pkce)),
    ])
}

impl AppArgs {
    /// Returns the `stored` settings with the given options, or `None` if none is given.
    fn settings(self, stored: Option<AppSettings>) -> Option<AppSettings> {
        let has_addresses = !self.redirect_uris.is_empty() || self.post_logout_uris.is_some();
        if !has_addresses && self.public.or(self.own).or(self.staff).or(self.no_pkce).is_none() {
            return None;
        }
        let old = stored.unwrap_or(AppSettings {
            redirect_uris: Vec::new(),
            post_logout_redirect_uris: Vec::new(),
            public: false,
            own: false,
            audience: Audience::Customers,
            requires_pkce: true,
        });
        let is_for_staff = self.staff.unwrap_or(old.audience == Audience::Staff);
        Some(AppSettings {
            redirect_uris: if self.redirect_uris.is_empty() { old.redirect_uris } else { self.redirect_uris },
            post_logout_redirect_uris: self.post_logout_uris.unwrap_or(old.post_logout_redirect_uris),
            public: self.public.unwrap_or(old.public),
            own: self.own.unwrap_or(old.own),
            audience: if is_for_staff { Audience::Staff } else { Audience::Customers },
            requires_pkce: self.no_pkce.map_or(old.requires_pkce, |no_pkce| !no_pkce),
        })
    }
}

/// Sends all scopes that were given, by one option or several.
pub async fn grant(mut request: Request<'_>) -> Result<(), Failure> {
    let given: Vec<Scopes> = argument::list(request.matches, "scopes")?.unwrap_or_default();
    let texts = Vec::from_iter(given.iter().map(Scopes::to_string));
    request.set(&["scopes"], json!(parse_scopes(&texts.join(" ")).map_err(Failure::Usage)?));
    request.finish().await
}

async fn create(mut request: Request<'_>, app: AppArgs) -> Result<(), Failure> {
    if let Some(settings) = app.settings(None) {
        request.set(&["app"], json!(settings));
    }
    grant(request).await
}

async fn set_app(mut request: Request<'_>, app: AppArgs) -> Result<(), Failure> {
    let missing = || Failure::Usage("no app settings given: use --redirect URI".into());
    let client: Value = request.context.client.fetch(&op::GetClient.at([&request.id()])).await?;
    let stored = output::decode(&client["app"]).map_err(output::unreadable)?;
    request.fields = json!(app.settings(stored).ok_or_else(missing)?);
    request.finish().await
}

async fn refuse_set(_: &Context, id: Reference<ClientId>) -> Result<(), Failure> {
    Err(Failure::Usage(format!(
        "`client set` is no longer supported, because all clients get the same API. To remove \
         a stored version, run: shopctl api PATCH clients/{id} -d '{{\"api_version\": null}}'"
    )))
}

/// Reads scopes as tokens write them, separated by spaces or commas.
fn parse_scopes(text: &str) -> Result<Scopes, String> {
    text.replace(',', " ").parse::<Scopes>().map_err(|error| error.to_string())
}
