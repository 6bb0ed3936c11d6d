//! Routes for the response cache. Each node has its own.

use axum::body::Body;
use axum::response::Response;
use http::StatusCode;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetCache, async |call, ()| {
        let storefront = call.app.storefront.as_ref().map(|storefront| storefront.cache_view());
        json(StatusCode::OK, &call.app.response_cache.view(call.app.node, storefront), None)
    });
    api.add(op::EmptyCache, async |call, ()| {
        call.app.response_cache.empty();
        if let Some(storefront) = &call.app.storefront {
            storefront.empty_cache();
        }
        let mut response = Response::new(Body::empty());
        *response.status_mut() = StatusCode::NO_CONTENT;
        Ok(response)
    });
}
