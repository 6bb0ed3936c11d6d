//! The token endpoint.

use shopnode_app::oauth::token::issue_tokens;
use shopnode_gateway::{ClientAddress, Raw};
use shopnode_operations as op;

use super::error::answer;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::Token, async |call, Raw(body)| {
        let address = ClientAddress(call.address);
        answer(&call.app, address, issue_tokens(&call, &call.headers, &body).await)
    });
}
