//! The authorization server for clients and apps (RFC 6749, OpenID Connect Core): grants, tokens and signing keys.

mod client;
pub mod device;
pub mod error;
mod form;
pub mod id_token;
pub mod introspect;
pub mod revoke;
pub mod signing_keys;
pub mod token;
pub mod userinfo;
