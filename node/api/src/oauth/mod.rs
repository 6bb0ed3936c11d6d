//! Routes of the authorization server for clients and apps (RFC 6749, RFC 8414, OpenID Connect Core). Its user-facing
//! pages are in `node/pages/src/apps`.

mod device;
mod error;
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
