//! Lets the shopper correct an item of the cart in its product's form.

use axum::response::Response;
use http::Uri;
use shop::Private;
use shop::ids::CartItemId;
use shopnode_api_types::cart::CartView;
use shopnode_api_types::order::LineInput;
use shopnode_gateway::{Call, Problem};

use super::cart::{OwnCart, lines};
use super::visit::Visit;
use super::{line_fields, product};
use crate::form::{Form, parameter};
use crate::response::see_other;

/// `/cart/add?item=ID`. The product's own URL is cached, so it cannot show the values.
pub async fn show(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let to_cart = || see_other(&visit.frame.link("/cart"));
    let id = parameter(&uri, "item").and_then(|id| id.parse::<CartItemId>().ok());
    let items = OwnCart::open(&call).await?.map(|cart| cart.view.items).unwrap_or_default();
    let Some(item) = items.into_iter().find(|item| Some(item.id) == id) else { return Ok(to_cart()) };
    let found = call.app.read_now(|view| Ok(shop::catalog::sku(view, &item.sku)?))?.value;
    let Some(record) = found else { return Ok(to_cart()) };
    let recipient = item.recipient.map(Private::into_inner).unwrap_or_default();
    let form = line_fields::form_of(&item.fields)
        .with("item", item.id.to_string())
        .with("variant", record.variant.to_string())
        .with("quantity", item.quantity.to_string())
        .with("recipient_name", recipient.name.unwrap_or_default())
        .with("recipient_email", recipient.email.unwrap_or_default())
        .with("recipient_message", recipient.message.unwrap_or_default());
    product::filled(&visit, &call, record.product, form, None).await
}

/// Takes the item that a form replaces out of the view, so that quantity rules do not count it. Returns its position.
pub fn take_replaced(cart: &mut CartView, form: &Form, new: &mut LineInput) -> Option<usize> {
    let id = form.optional("item")?.parse::<CartItemId>().ok()?;
    // A changed item has a new id, and a form that is sent twice must not double it.
    let position =
        cart.items.iter().position(|item| item.id == id).or_else(|| {
            lines(cart).iter().position(|line| line.sku == new.sku && line.fields == new.fields)
        })?;
    let old = cart.items.remove(position);
    if form.optional("quantity").is_none() {
        new.quantity = old.quantity;
    }
    Some(position)
}
