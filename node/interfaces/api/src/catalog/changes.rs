//! Routes that change many products or variants.

use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_app::catalog::changes::{change_products, change_variants};
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ChangeProducts, async |call, body| {
        let changed = change_products(&call, &body.value).await?;
        json(
            StatusCode::OK,
            &Page { data: changed.products, next_cursor: None },
            changed.indexes.map(|(_, last)| last),
        )
    });
    api.add(op::ChangeVariants, async |call, body| {
        Ok(change_variants(&call, body.value, body.fingerprint).await?.no_content())
    });
}
