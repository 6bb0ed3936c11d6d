//! Routes for saved views.

use axum::response::Response;
use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_api_types::views::SavedViewInput;
use shopnode_app::views::{delete_view, list_views, save_view};
use shopnode_gateway::{Call, Json, Problem, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListOrdersViews, |call, ()| list(call, "orders"));
    api.add(op::SaveOrdersView, |call, (name, body)| save(call, "orders", name, body));
    api.add(op::DeleteOrdersView, |call, name| delete(call, "orders", name));
    api.add(op::ListProductsViews, |call, ()| list(call, "products"));
    api.add(op::SaveProductsView, |call, (name, body)| save(call, "products", name, body));
    api.add(op::DeleteProductsView, |call, name| delete(call, "products", name));
    api.add(op::ListCustomersViews, |call, ()| list(call, "customers"));
    api.add(op::SaveCustomersView, |call, (name, body)| save(call, "customers", name, body));
    api.add(op::DeleteCustomersView, |call, name| delete(call, "customers", name));
    api.add(op::ListSqlViews, |call, ()| list(call, "sql"));
    api.add(op::SaveSqlView, |call, (name, body)| save(call, "sql", name, body));
    api.add(op::DeleteSqlView, |call, name| delete(call, "sql", name));
}

async fn list(call: Call, list: &'static str) -> Result<Response, Problem> {
    json(StatusCode::OK, &Page { data: list_views(&call, list).await?, next_cursor: None }, None)
}

async fn save(
    call: Call,
    list: &'static str,
    name: String,
    body: Json<SavedViewInput>,
) -> Result<Response, Problem> {
    Ok(save_view(&call, list, name, body.value.query, body.fingerprint).await?.no_content())
}

async fn delete(call: Call, list: &'static str, name: String) -> Result<Response, Problem> {
    Ok(delete_view(&call, list, &name).await?.no_content())
}
