//! The authorization server for clients and apps (RFC 6749, RFC 8414, OpenID Connect Core). Its user-facing pages are
//! in `pages/apps`.
//!
//! - `client.rs` authenticates the client that sends a request.
//! - `token.rs` issues tokens: to a client itself, for a code, for a refresh token, and to a device.
//! - `revoke.rs` revokes grants and introspects tokens.
//! - `metadata.rs` publishes the keys and the endpoint URLs.

mod client;
mod device;
mod error;
mod form;
pub mod id_token;
mod metadata;
mod revoke;
mod signing_keys;
mod token;
mod userinfo;

use shopnode_gateway::Routes;

pub fn routes(routes: Routes) -> Routes {
    let routes = token::routes(routes);
    let routes = revoke::routes(routes);
    let routes = device::routes(routes);
    let routes = userinfo::routes(routes);
    let routes = signing_keys::routes(routes);
    metadata::routes(routes)
}
