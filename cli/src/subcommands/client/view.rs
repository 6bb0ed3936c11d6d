//! Clients and keys as tables.

use shop::oauth::Audience;
use shopnode_api_types::oauth::AppSettings;
use shopnode_api_types::user::{ApiKeyCreated, ApiKeyView, ClientCreated, ClientView};

use crate::table::{Cell, Table, format_time};

/// Makes a table with one line for each client.
pub fn list(clients: &[ClientView]) -> Table {
    let mut table = Table::new(&["ID", "NAME", "STATE", "KEYS", "CREATED", "SCOPES"]);
    for client in clients {
        table.row(vec![
            Cell::of(client.id),
            Cell::text(&client.name),
            state(client.revoked_at.is_some()),
            Cell::number(client.keys.len()),
            Cell::time(client.created_at),
            Cell::of(client.scopes),
        ]);
    }
    table
}

/// Makes the tables of one client and its keys.
pub fn one(client: &ClientView) -> Vec<Table> {
    let details = Table::details([
        ("id", Cell::of(client.id)),
        ("name", Cell::text(&client.name)),
        ("state", state(client.revoked_at.is_some())),
        ("scopes", Cell::of(client.scopes)),
        ("API version", Cell::maybe(client.api_version.as_ref())),
        ("created", Cell::time(client.created_at)),
        ("revoked", Cell::maybe(client.revoked_at.map(format_time))),
    ]);
    let mut tables = vec![details];
    tables.extend(client.app.as_ref().map(app));
    if !client.keys.is_empty() {
        tables.push(keys(&client.keys));
    }
    tables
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

fn keys(keys: &[ApiKeyView]) -> Table {
    let mut table = Table::new(&["KEY", "NAME", "STATE", "CREATED", "EXPIRES", "SCOPES"]);
    for key in keys {
        table.row(vec![
            Cell::of(key.id),
            Cell::text(&key.name),
            state(key.revoked_at.is_some()),
            Cell::time(key.created_at),
            Cell::maybe(key.expires_at.map(format_time)),
            Cell::of(key.scopes),
        ]);
    }
    table
}

fn state(revoked: bool) -> Cell {
    Cell::state(if revoked { "revoked" } else { "active" })
}

/// Makes the tables with a new client's secret, which is shown only once.
pub fn created(client: &ClientCreated) -> Vec<Table> {
    vec![Table::details([
        ("client_id", Cell::of(client.client_id)),
        ("client_secret", Cell::maybe(Some(&client.client_secret).filter(|secret| !secret.is_empty()))),
        ("name", Cell::text(&client.name)),
        ("scopes", Cell::of(client.scopes)),
    ])]
}

/// Makes the tables with a new API key, which is shown only once.
pub fn key_created(key: &ApiKeyCreated) -> Vec<Table> {
    vec![Table::details([
        ("id", Cell::of(key.id)),
        ("key", Cell::text(&key.key)),
        ("name", Cell::text(&key.name)),
        ("scopes", Cell::of(key.scopes)),
        ("expires", Cell::maybe(key.expires_at.map(format_time))),
    ])]
}
