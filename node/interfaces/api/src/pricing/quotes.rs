//! The route that prices an order without placing it.

use shopnode_app::pricing::quotes::create_quote;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::Quote, async |call, body| create_quote(&call, body.value).await?.answer());
}
