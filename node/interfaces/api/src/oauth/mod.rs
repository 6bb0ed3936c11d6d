//! Routes of the authorization server for clients and apps (RFC 6749, RFC 8414, OpenID Connect Core). Its user-facing
//! pages are in `node/interfaces/pages/src/apps`.

use crate::adapter::Api;

mod device;
mod error;
mod metadata;
mod revoke;
mod signing_keys;
mod token;
mod userinfo;

pub fn routes(api: &mut Api) {
    token::routes(api);
    revoke::routes(api);
    device::routes(api);
    userinfo::routes(api);
    signing_keys::routes(api);
    metadata::routes(api);
}
