//! Loads a cart to change it, and stores it.

use storage::{Fault, Read};

use crate::actor::Caller;
use crate::cart::{
    self, Cart, CartCustomers, CartPrices, Carts, CheckoutState, Item, ItemInputs, ItemPrices, State,
};
use crate::catalog::{LineFields, SkuRecord, Skus, release};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::CartId;
use crate::order::{LineRequest, MAX_QUANTITY, gift_cards};
use crate::outcome::Outcome;
use crate::pricing::public_price;
use crate::rejection::{Halt, Rejection};
use crate::version::{CART_PRICES_SINCE, CUSTOMER_CARTS_SINCE};

/// Loads an open cart of the caller's, at the revision that the caller has read. Without a revision, any will
/// do.
pub(super) fn load(
    ctx: &Ctx<'_, '_>,
    id: CartId,
    caller: Caller,
    revision: Option<u64>,
) -> Result<Cart, Halt> {
    let Some(cart) = cart::queries::get(&*ctx.tx, id)?.filter(|cart| caller.may_touch(cart.owner)) else {
        return Err(Rejection::new(Code::NotFound, format!("there is no cart {id}")).into());
    };
    if let State::Placed { order, .. } = cart.state {
        let detail = format!("cart {id} was placed as order {order}");
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    if let Some(expected) = revision
        && expected != cart.revision
    {
        let detail = format!("cart {id} has revision {}, not {expected}", cart.revision);
        return Err(Rejection::new(Code::PreconditionFailed, detail).into());
    }
    Ok(cart)
}

/// Stores a changed cart under its next revision.
pub(super) fn save(ctx: &mut Ctx<'_, '_>, id: CartId, mut cart: Cart) -> Result<Outcome, Halt> {
    cart.revision += 1;
    cart.updated_at = ctx.now;
    ctx.tx.put::<Carts>(&id, &cart)?;
    remember_prices(ctx, id, &cart)?;
    Ok(Outcome::Cart(cart::Outcome::Cart(id, cart)))
}

/// Deletes a cart with all that is kept with it.
pub(super) fn delete(ctx: &mut Ctx<'_, '_>, id: CartId) -> Result<(), Fault> {
    ctx.tx.delete::<Carts>(&id)?;
    ctx.tx.delete::<CartPrices>(&id)?;
    ItemInputs::default().store(ctx, id)?;
    // Below that version no cart has a customer, and a command may change fewer keys.
    if ctx.active_version >= CUSTOMER_CARTS_SINCE {
        ctx.tx.delete::<CartCustomers>(&id)?;
    }
    CheckoutState::default().store(ctx, id)
}

/// Stores the prices of items that are new in the cart, so that a later view can show a change of price.
pub(super) fn remember_prices(ctx: &mut Ctx<'_, '_>, id: CartId, cart: &Cart) -> Result<(), Halt> {
    if ctx.active_version < CART_PRICES_SINCE {
        return Ok(());
    }
    let before = ctx.tx.get::<CartPrices>(&id)?.unwrap_or_default();
    let mut now = ItemPrices::default();
    let inputs = ItemInputs::of(&*ctx.tx, id)?;
    let mut definitions = LineFields::default();
    for item in &cart.items {
        let known = before.prices.iter().find(|(known, _)| *known == item.id).map(|(_, price)| *price);
        let price = if known.is_none()
            && let Some(sku) = ctx.tx.get::<Skus>(&item.sku)?
        {
            let filled = definitions.fill(&*ctx.tx, &sku, inputs.values(item.id), Some(cart.currency))?;
            public_price(&sku, cart.currency, ctx.now).map(|price| price + filled.surcharge)
        } else {
            known
        };
        now.prices.extend(price.map(|price| (item.id, price)));
    }
    if now != before {
        ctx.tx.put::<CartPrices>(&id, &now)?;
    }
    Ok(())
}

/// Rejects an item that is not on sale. Its stock is checked when the order is placed.
pub(super) fn check_item(ctx: &Ctx<'_, '_>, line: &LineRequest, pointer: &str) -> Result<SkuRecord, Halt> {
    check_quantity(line.quantity, pointer)?;
    let Some(record) = ctx.tx.get::<Skus>(&line.sku)?.filter(|record| record.sellable) else {
        let detail = format!("{} is not for sale", line.sku);
        return Err(Rejection::at(Code::SkuNotSellable, format!("{pointer}/sku"), detail).into());
    };
    if !record.is_on_sale(ctx.now) {
        return Err(Rejection::at(
            Code::SkuNotSellable,
            format!("{pointer}/sku"),
            release::not_released(&line.sku),
        )
        .into());
    }
    if line.recipient.is_some() && !record.is_gift_card {
        return Err(gift_cards::needless_recipient(pointer).into());
    }
    Ok(record)
}

/// Rejects items with more gift cards than an order can have.
pub(super) fn check_gift_cards(ctx: &Ctx<'_, '_>, items: &[Item], pointer: &str) -> Result<(), Halt> {
    // Most carts are too small to need a look at the catalog.
    if items.iter().map(|item| item.quantity).sum::<u32>() <= gift_cards::MAX_GIFT_CARDS {
        return Ok(());
    }
    let mut units = Vec::new();
    for item in items {
        units.extend(ctx.tx.get::<Skus>(&item.sku)?.filter(|sku| sku.is_gift_card).map(|_| item.quantity));
    }
    Ok(gift_cards::check_units(units.into_iter(), pointer)?)
}

pub(super) fn check_quantity(quantity: u32, pointer: &str) -> Result<(), Rejection> {
    if (1..=MAX_QUANTITY).contains(&quantity) {
        return Ok(());
    }
    let detail = format!("an item's quantity must be 1 to {MAX_QUANTITY}");
    Err(Rejection::at(Code::InvalidValue, format!("{pointer}/quantity"), detail))
}
