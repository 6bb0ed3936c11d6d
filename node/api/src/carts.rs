//! Routes for carts.

use axum::response::Response;
use http::StatusCode;
use shopnode_api_types::user::AddressWarning;
use shopnode_app::carts::{
    ChangedCart, add_to_cart, create_cart, find_cart, place_cart, remove_item, replace_items, update_item,
};
use shopnode_gateway::{Problem, Tagged};
use shopnode_operations as op;

use super::orders::placed;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::CreateCart, async |call, body| {
        let ChangedCart { done, view } = create_cart(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/store/v1/carts/{}", view.id), &view)?.tagged(view.revision)
    });
    api.add(op::GetCart, async |call, (id, query)| {
        let seen = find_cart(&call, id, query).await?;
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::ReplaceCartItems, async |call, (id, body)| {
        changed(&replace_items(&call, id, body.value, body.fingerprint).await?, StatusCode::OK)
    });
    api.add(op::AddCartItem, async |call, (id, body)| {
        changed(&add_to_cart(&call, id, body.value, body.fingerprint).await?, StatusCode::CREATED)
    });
    api.add(op::ChangeCartItem, async |call, (id, item, body)| {
        changed(&update_item(&call, id, item, body.value, body.fingerprint).await?, StatusCode::OK)
    });
    api.add(op::RemoveCartItem, async |call, (cart, item)| {
        changed(&remove_item(&call, cart, item).await?, StatusCode::OK)
    });
    api.add(op::PlaceCart, async |call, (id, body)| {
        let input = body.value;
        let warnings =
            AddressWarning::of_request(input.shipping_address.as_ref(), input.billing_address.as_ref());
        placed(&call, &place_cart(&call, id, input, body.fingerprint).await?, warnings)
    });
}

fn changed(cart: &ChangedCart, status: StatusCode) -> Result<Response, Problem> {
    cart.done.answer(status, &cart.view)?.tagged(cart.view.revision)
}
