//! Finds the keys and clients that can change stock through imports only because of their age.

use shop::Timestamp;
use shop::user::{ApiKeys, Clients, Scope, Scopes};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, Span, View};

use super::rules::finding;
use crate::imports::stock_scope::required_since;

/// The next ones appear as these are revoked.
const MAX_FINDINGS: usize = 50;

pub fn find(view: &View<'_>, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let Some(since) = required_since(view)? else { return Ok(Vec::new()) };
    let is_exempt = |scopes: Scopes, created_at: Timestamp| {
        created_at < since && scopes.allows(Scope::CatalogWrite) && !scopes.allows(Scope::StockWrite)
    };
    let mut exempt = Vec::new();
    for record in view.scan::<Clients>(Span::all()) {
        let (id, client) = record?;
        if client.revoked_at.is_none() && is_exempt(client.scopes, client.created_at) {
            exempt.push(("client", id.to_string(), client.name));
        }
    }
    for record in view.scan::<ApiKeys>(Span::all()) {
        let (id, key) = record?;
        if key.is_valid_at(now) && is_exempt(key.scopes, key.created_at) {
            exempt.push(("key", id.to_string(), key.name));
        }
    }
    let findings = exempt.into_iter().take(MAX_FINDINGS).map(|(kind, id, name)| {
        let cause =
            format!("the API {kind} {name:?} lacks stock:write, but can change stock through imports");
        FindingView {
            subject: Some(id),
            ..finding("stock_scope_missing", None, cause, "shopctl client list")
        }
    });
    Ok(findings.collect())
}
