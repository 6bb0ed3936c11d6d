//! The route of the OpenAPI document.

use std::sync::{Arc, LazyLock};

use axum::Extension;
use axum::body::Bytes;
use axum::response::{IntoResponse, Response};
use http::header::CONTENT_TYPE;
use shopnode_gateway::{Policy, Problem, Routes, routes};

/// The text of the document, rendered for the first request.
#[derive(Clone)]
pub struct Text(Arc<LazyLock<Bytes, Box<dyn FnOnce() -> Bytes + Send>>>);

pub fn text(document: impl FnOnce() -> utoipa::openapi::OpenApi + Send + 'static) -> Text {
    Text(Arc::new(LazyLock::new(Box::new(|| document().to_json().unwrap_or_default().into()))))
}

pub fn routes(routes: Routes) -> Routes {
    routes.add(routes!(get), Policy::open().stateless())
}

/// Returns this document.
#[utoipa::path(
    get, path = "/openapi.json", tag = "operations", operation_id = "openapi",
    responses((status = 200, description = "The OpenAPI 3.1 document of this API", body = serde_json::Value))
)]
async fn get(Extension(text): Extension<Text>) -> Result<Response, Problem> {
    let text = tokio::task::spawn_blocking(move || Bytes::clone(&text.0)).await;
    let text = text.map_err(|_| Problem::new(shop::Code::Internal, "cannot build the OpenAPI document"))?;
    Ok(([(CONTENT_TYPE, "application/json")], text).into_response())
}
