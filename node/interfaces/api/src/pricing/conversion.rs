//! Routes for the prices that a currency lacks.

use http::StatusCode;
use shopnode_app::pricing::conversion::{convert_prices, find_missing_prices};
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetMissingPrices, async |call, query| {
        find_missing_prices(&call, query.currency).await?.answer()
    });
    api.add(op::ConvertPrices, async |call, body| {
        json(StatusCode::OK, &convert_prices(&call, &body.value).await?, None)
    });
}
