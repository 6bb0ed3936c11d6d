//! The route of the OpenAPI document.

use std::sync::{Arc, OnceLock};

use axum::body::Bytes;
use axum::response::{IntoResponse, Response};
use http::header::CONTENT_TYPE;
use shopnode_gateway::{Call, Problem};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    let text = Arc::default();
    api.add(op::Openapi, move |call, ()| get(call, Arc::clone(&text)));
}

/// `text` is rendered for the first request, because that would take most of a node's start.
async fn get(call: Call, text: Arc<OnceLock<Bytes>>) -> Result<Response, Problem> {
    let render = move || crate::document().build(&call.app).to_string().into();
    let text = tokio::task::spawn_blocking(move || text.get_or_init(render).clone()).await;
    let text = text.map_err(|_| Problem::new(shop::Code::Internal, "cannot build the OpenAPI document"))?;
    Ok(([(CONTENT_TYPE, "application/json")], text).into_response())
}
