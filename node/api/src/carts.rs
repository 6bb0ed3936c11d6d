//! Routes for carts.

use axum::response::Response;
use http::StatusCode;
use shop::ids::{CartId, CartItemId};
use shop::user::Scope;
use shopnode_api_types::cart::{CartInput, CartPatch, CartView, ItemPatch};
use shopnode_api_types::order::{LineInput, OrderView, PlaceCartInput};
use shopnode_api_types::pricing::CartQuery;
use shopnode_app::carts::{
    ChangedCart, add_to_cart, create_cart, find_cart, place_cart, remove_item, replace_items, update_item,
};
use shopnode_gateway::{Call, Field, Json, PathId, PathIds, Policy, Problem, Query, Routes, Tagged, routes};

use super::orders::placed;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::guest_or(Scope::OrdersPlace).looks_at(&[Field::CartToken]);
    let changing = policy.looks_at(&[Field::CartToken, Field::Revision]);
    routes
        .add(routes!(create), Policy::guest_or(Scope::OrdersPlace))
        .add(routes!(get), policy)
        .add(routes!(patch), changing)
        .add(routes!(add), changing)
        .add(routes!(change), changing)
        .add(routes!(remove), changing)
        .add(routes!(place), changing.key_required())
}

/// Creates a cart.
///
/// A cart reserves no stock and always shows current prices.
#[utoipa::path(
    post, path = "/store/v1/carts", tag = "store", operation_id = "create_cart",
    request_body = CartInput,
    responses((status = 201, description = "The cart, with a `cart_token` for guests", body = CartView))
)]
async fn create(call: Call, body: Json<CartInput>) -> Result<Response, Problem> {
    let ChangedCart { done, view } = create_cart(&call, body.value, body.fingerprint).await?;
    done.created(&format!("/store/v1/carts/{}", view.id), &view)?.tagged(view.revision)
}

/// Returns a cart with current prices.
#[utoipa::path(
    get, path = "/store/v1/carts/{id}", tag = "store", operation_id = "get_cart",
    params(("id" = CartId, Path), CartQuery),
    responses((status = 200, description = "The cart", body = CartView))
)]
async fn get(
    call: Call,
    PathId(id): PathId<CartId>,
    Query(query): Query<CartQuery>,
) -> Result<Response, Problem> {
    let seen = find_cart(&call, id, query).await?;
    seen.answer()?.tagged(seen.value.revision)
}

/// Replaces the items of a cart.
#[utoipa::path(
    patch, path = "/store/v1/carts/{id}", tag = "store", operation_id = "replace_cart_items",
    params(("id" = CartId, Path)),
    request_body(content = CartPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The updated cart", body = CartView))
)]
async fn patch(call: Call, PathId(id): PathId<CartId>, body: Json<CartPatch>) -> Result<Response, Problem> {
    changed(&replace_items(&call, id, body.value, body.fingerprint).await?, StatusCode::OK)
}

/// Adds units of a SKU to a cart.
#[utoipa::path(
    post, path = "/store/v1/carts/{id}/items", tag = "store", operation_id = "add_cart_item",
    params(("id" = CartId, Path)),
    request_body = LineInput,
    responses((status = 201, description = "The updated cart", body = CartView))
)]
async fn add(call: Call, PathId(id): PathId<CartId>, body: Json<LineInput>) -> Result<Response, Problem> {
    changed(&add_to_cart(&call, id, body.value, body.fingerprint).await?, StatusCode::CREATED)
}

/// Updates the quantity of a cart item.
#[utoipa::path(
    patch, path = "/store/v1/carts/{id}/items/{item}", tag = "store", operation_id = "change_cart_item",
    params(("id" = CartId, Path), ("item" = CartItemId, Path)),
    request_body(content = ItemPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The updated cart", body = CartView))
)]
async fn change(
    call: Call,
    PathIds(id, item): PathIds<CartId, CartItemId>,
    body: Json<ItemPatch>,
) -> Result<Response, Problem> {
    changed(&update_item(&call, id, item, body.value, body.fingerprint).await?, StatusCode::OK)
}

/// Removes an item from a cart.
#[utoipa::path(
    delete, path = "/store/v1/carts/{id}/items/{item}", tag = "store", operation_id = "remove_cart_item",
    params(("id" = CartId, Path), ("item" = CartItemId, Path)),
    responses((status = 200, description = "The updated cart", body = CartView))
)]
async fn remove(call: Call, PathIds(cart, item): PathIds<CartId, CartItemId>) -> Result<Response, Problem> {
    changed(&remove_item(&call, cart, item).await?, StatusCode::OK)
}

/// Places an order for the items in a cart.
#[utoipa::path(
    post, path = "/store/v1/carts/{id}/place", tag = "store", operation_id = "place_cart",
    params(("id" = CartId, Path)),
    request_body = PlaceCartInput,
    responses((status = 201, description = "The order, with an `order_token` for guests", body = OrderView))
)]
async fn place(
    call: Call,
    PathId(id): PathId<CartId>,
    body: Json<PlaceCartInput>,
) -> Result<Response, Problem> {
    placed(&call, &place_cart(&call, id, body.value, body.fingerprint).await?)
}

fn changed(cart: &ChangedCart, status: StatusCode) -> Result<Response, Problem> {
    cart.done.answer(status, &cart.view)?.tagged(cart.view.revision)
}
