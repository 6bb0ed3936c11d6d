//! Routes for carts. A guest accesses a cart with its token. Clients and signed-in customers access their own carts.

use axum::response::Response;
use http::StatusCode;
use shop::actor::Caller;
use shop::cart::{self, Cart, RemoveItem, queries};
use shop::ids::{CartId, CartItemId};
use shop::order::Wanted;
use shop::private::Private;
use shop::user::Scope;
use shop::{Code, Halt, Outcome};
use shopnode_api_types::cart::{CartInput, CartPatch, CartView, ItemPatch, add_item};
use shopnode_api_types::order::{LineInput, OrderView, PlaceCartInput};
use shopnode_api_types::pricing::{CartQuery, QuoteView};
use shopnode_auth::CART_TOKEN;
use shopnode_gateway::{
    Call, CommandResult, Field, Json, PathId, PathIds, Policy, Problem, Query, Routes, Tagged,
    optional_revision, unexpected,
};
use storage::View;
use utoipa_axum::routes;

use super::orders::{placed, placing};
use super::pricing::{ask_tax_services, quote};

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

fn missing() -> Problem {
    Problem::new(
        Code::NotFound,
        "cart not found, or not accessible with these credentials (guests must send the `cart_token` in the Shopnode-Cart-Token header)",
    )
}

/// Returns the caller of a request about a cart. Staff without a client use guests' carts, with the carts' tokens.
async fn caller(call: &Call, id: CartId) -> Result<Caller, Problem> {
    if let Some(client) = call.principal.client() {
        return Ok(Caller::Shopper(Some(client)));
    }
    let token = call.headers.get(CART_TOKEN).and_then(|value| value.to_str().ok());
    let opened = token.is_some_and(|token| call.app.keys.guests.opens_cart(id, token));
    if opened || is_own(call, id).await? { Ok(Caller::Shopper(None)) } else { Err(missing()) }
}

/// Returns whether the signed-in customer created the cart.
async fn is_own(call: &Call, id: CartId) -> Result<bool, Problem> {
    let Some(customer) = call.principal.customer() else { return Ok(false) };
    Ok(call.read_records(|view| Ok(queries::customer(view, id)?)).await?.value == Some(customer))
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
    let command = body.value.command(call.principal.client())?;
    let done = call.execute(command, body.fingerprint).await?;
    let mut view = view_of(&call, &done).await?;
    if call.principal.client().is_none() {
        view.cart_token = Some(Private(call.app.keys.guests.for_cart(view.id)));
    }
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
    let asking = call.clone();
    let caller = caller(&call, id).await?;
    let seen = call.read(move |view| {
        let cart = queries::get(view, id)?.filter(|cart| caller.may_touch(cart.owner)).ok_or_else(missing)?;
        priced(&asking, view, id, &cart, query)
    });
    let seen = seen.await?;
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
    let caller = caller(&call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let command = body.value.command(id, caller, None)?;
    let done = call
        .carry_out_if(expected, command, body.fingerprint, |command, revision| command.revision = revision);
    let done = done.await?;
    changed(&call, &done, StatusCode::OK).await
}

/// Adds units of a SKU to a cart.
#[utoipa::path(
    post, path = "/store/v1/carts/{id}/items", tag = "store", operation_id = "add_cart_item",
    params(("id" = CartId, Path)),
    request_body = LineInput,
    responses((status = 201, description = "The updated cart", body = CartView))
)]
async fn add(call: Call, PathId(id): PathId<CartId>, body: Json<LineInput>) -> Result<Response, Problem> {
    let caller = caller(&call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let command = add_item(body.value, id, caller, None)?;
    let done = call
        .carry_out_if(expected, command, body.fingerprint, |command, revision| command.revision = revision);
    let done = done.await?;
    changed(&call, &done, StatusCode::CREATED).await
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
    let caller = caller(&call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let command = body.value.command(id, item, caller, None);
    let done = call
        .carry_out_if(expected, command, body.fingerprint, |command, revision| command.revision = revision);
    let done = done.await?;
    changed(&call, &done, StatusCode::OK).await
}

/// Removes an item from a cart.
#[utoipa::path(
    delete, path = "/store/v1/carts/{id}/items/{item}", tag = "store", operation_id = "remove_cart_item",
    params(("id" = CartId, Path), ("item" = CartItemId, Path)),
    responses((status = 200, description = "The updated cart", body = CartView))
)]
async fn remove(call: Call, PathIds(cart, item): PathIds<CartId, CartItemId>) -> Result<Response, Problem> {
    let caller = caller(&call, cart).await?;
    let expected = optional_revision(&call.headers)?;
    let command = RemoveItem { cart, caller, revision: None, item };
    let done =
        call.carry_out_if(expected, command, call.no_body(), |command, revision| command.revision = revision);
    let done = done.await?;
    changed(&call, &done, StatusCode::OK).await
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
    caller(&call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let mut command = body.value.command(id, None, placing(&call))?;
    ask_tax_services(&call, &mut command).await?;
    let done = call.carry_out_if(expected, command, body.fingerprint, |command, expected| {
        if let Wanted::Cart { revision, .. } = &mut command.wanted {
            *revision = expected;
        }
    });
    placed(&call, &done.await?)
}

async fn changed(call: &Call, done: &CommandResult, status: StatusCode) -> Result<Response, Problem> {
    let view = view_of(call, done).await?;
    done.answer(status, &view)?.tagged(view.revision)
}

/// Returns the cart as the command left it, with current prices.
async fn view_of(call: &Call, done: &CommandResult) -> Result<CartView, Problem> {
    let (id, cart): (CartId, Cart) = match &done.outcome {
        Outcome::Cart(cart::Outcome::Cart(id, cart)) => (*id, cart.clone()),
        other => return Err(unexpected(other)),
    };
    let asking = call.clone();
    let seen =
        call.read_after(done.index, move |view| priced(&asking, view, id, &cart, CartQuery::default()));
    Ok(seen.await?.value)
}

/// Prices a cart as an order of its sellable items would be. No outside service is asked.
fn priced(
    call: &Call,
    view: &View<'_>,
    id: CartId,
    cart: &Cart,
    query: CartQuery,
) -> Result<CartView, Problem> {
    let mut shown = CartView::of(id, cart, &queries::offers(view, id, cart)?, call.app.clock.now());
    let lines = shown.sellable();
    if lines.is_empty() {
        return Ok(shown);
    }
    let order = query.input(cart.currency, lines).order(placing(call));
    let order = order.map_err(|wrong| Problem::new(Code::InvalidParameter, wrong.detail))?;
    match quote(call, view, &order) {
        Err(Halt::Rejected(too_large)) if too_large.code == Code::InvalidValue => shown.show(None),
        priced => {
            let mut priced = priced?;
            // Placing the order asks the provider.
            priced.obstacles.retain(|obstacle| obstacle.code != Code::TaxUnavailable);
            shown.show(Some(QuoteView::of(priced, cart.currency)));
        }
    }
    Ok(shown)
}
