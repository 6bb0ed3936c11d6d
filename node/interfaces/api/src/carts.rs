//! Routes for carts.

use axum::response::Response;
use http::StatusCode;
use shop::Private;
use shopnode_api_types::user::AddressWarning;
use shopnode_app::carts::{
    ChangedCart, add_to_cart, create_own_cart, find_cart, place_cart, remove_item, replace_items, update_item,
};
use shopnode_gateway::{Call, Problem, Tagged};
use shopnode_operations as op;

use super::orders::placed;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::CreateCart, async |call, body| {
        let cart = create_own_cart(&call, body.value, body.fingerprint).await?;
        let mut view = cart.view(&call).await?;
        if call.principal.client().is_none() {
            view.cart_token = Some(Private(call.app.keys.guests.for_cart(view.id)));
        }
        cart.done.created(&format!("/store/v1/carts/{}", view.id), &view)?.tagged(view.revision)
    });
    api.add(op::GetCart, async |call, (id, query)| {
        let seen = find_cart(&call, id, query).await?;
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::ReplaceCartItems, async |call, (id, body)| {
        changed(&call, replace_items(&call, id, body.value, body.fingerprint).await?, StatusCode::OK).await
    });
    api.add(op::AddCartItem, async |call, (id, body)| {
        changed(&call, add_to_cart(&call, id, body.value, body.fingerprint).await?, StatusCode::CREATED).await
    });
    api.add(op::ChangeCartItem, async |call, (id, item, body)| {
        changed(&call, update_item(&call, id, item, body.value, body.fingerprint).await?, StatusCode::OK)
            .await
    });
    api.add(op::RemoveCartItem, async |call, (cart, item)| {
        changed(&call, remove_item(&call, cart, item).await?, StatusCode::OK).await
    });
    api.add(op::PlaceCart, async |call, (id, body)| {
        let input = body.value;
        let warnings =
            AddressWarning::of_request(input.shipping_address.as_ref(), input.billing_address.as_ref());
        placed(&call, &place_cart(&call, id, input, body.fingerprint).await?, warnings)
    });
}

async fn changed(call: &Call, cart: ChangedCart, status: StatusCode) -> Result<Response, Problem> {
    let view = cart.view(call).await?;
    cart.done.answer(status, &view)?.tagged(view.revision)
}
