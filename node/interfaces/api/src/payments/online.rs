//! The route that tells a storefront how shoppers can pay online.

use http::StatusCode;
use shop::Money;
use shopnode_api_types::Page;
use shopnode_app::payments::online::online_methods;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListOnlineMethods, async |call, query| {
        let amount = Money::new(i64::try_from(query.amount).unwrap_or(i64::MAX), query.currency);
        json(StatusCode::OK, &Page { data: online_methods(&call.app, amount), next_cursor: None }, None)
    });
}
