//! The endpoints for token revocation (RFC 7009) and introspection (RFC 7662).

use shopnode_app::oauth::introspect::introspect_token;
use shopnode_app::oauth::revoke::revoke_token;
use shopnode_gateway::{ClientAddress, Raw};
use shopnode_operations as op;

use super::error::answer;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::RevokeToken, async |call, Raw(body)| {
        let address = ClientAddress(call.address);
        answer(&call.app, address, revoke_token(&call, &call.headers, &body).await)
    });
    api.add(op::IntrospectToken, async |call, Raw(body)| {
        let address = ClientAddress(call.address);
        // The caller may ask for a state that has a revocation which another node has taken.
        call.read_records(|_| Ok(())).await?;
        answer(&call.app, address, introspect_token(&call.app, &call.headers, &body).await)
    });
}
