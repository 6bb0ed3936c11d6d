//! Carts. A guest accesses a cart with its token. Clients and signed-in customers access their own carts.
//!
//! A function that changes a cart honours the `If-Match` header of the request.

use shop::actor::Caller;
use shop::cart::{self, Cart, RemoveItem, queries};
use shop::catalog::SkuRecord;
use shop::ids::{CartId, CartItemId, CustomerId};
use shop::order::Wanted;
use shop::order::quantities::Buyer;
use shop::pricing::Shopper;
use shop::pricing::tax::VatCheck;
use shop::{Code, Halt, Outcome};
use shopnode_api_types::cart::{CartInput, CartPatch, CartView, ItemPatch, add_item};
use shopnode_api_types::order::{LineInput, PlaceCartInput, Placing};
use shopnode_api_types::pricing::{CartQuery, QuoteView};
use shopnode_auth::CART_TOKEN;
use shopnode_gateway::{
    Call, CommandResult, Problem, ReadResult, optional_revision, ticket_for_order, unexpected,
};
use storage::{ReadBytes, View};

use super::orders::placing;
use crate::pricing::advice::advise_order;
use crate::pricing::quotes::quote;
use crate::pricing::tax_services::apply_tax_services;

fn cart_not_found() -> Problem {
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
    if opened || is_own(call, id).await? { Ok(Caller::Shopper(None)) } else { Err(cart_not_found()) }
}

/// Returns whether the signed-in customer created the cart.
async fn is_own(call: &Call, id: CartId) -> Result<bool, Problem> {
    let Some(customer) = call.principal.customer() else { return Ok(false) };
    Ok(call.read_records(|view| Ok(queries::customer(view, id)?)).await?.value == Some(customer))
}

/// The result of a command, and the cart after it.
pub struct ChangedCart {
    pub done: CommandResult,
    pub id: CartId,
    pub cart: Cart,
}

impl ChangedCart {
    pub(crate) fn of(done: CommandResult) -> Result<Self, Problem> {
        let (id, cart) = match &done.outcome {
            Outcome::Cart(cart::Outcome::Cart(id, cart)) => (*id, cart.clone()),
            other => return Err(unexpected(other)),
        };
        Ok(Self { done, id, cart })
    }

    /// Returns the cart as the command left it, with current prices.
    ///
    /// # Errors
    /// As [`Call::read`].
    pub async fn view(&self, call: &Call) -> Result<CartView, Problem> {
        let asking = call.clone();
        let buyer = placing(call);
        let id = self.id;
        let cart = self.cart.clone();
        let seen = call.read_after(self.done.index, move |view| {
            priced(&asking, buyer, view, id, &cart, CartQuery::default(), None)
        });
        Ok(seen.await?.value)
    }
}

/// Creates a cart.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn create_cart(
    call: &Call,
    input: CartInput,
    fingerprint: [u8; 32],
) -> Result<ChangedCart, Problem> {
    let command = input.command(call.principal.client())?;
    ChangedCart::of(call.execute(command, fingerprint).await?)
}

/// As [`create_cart`], for the API. All guests share their keys, and many send the same body, so a guest's key counts only
/// if it is random. Otherwise two shoppers could get one cart and its token. A second cart harms nobody.
///
/// # Errors
/// As [`create_cart`].
pub async fn create_own_cart(
    call: &Call,
    input: CartInput,
    fingerprint: [u8; 32],
) -> Result<ChangedCart, Problem> {
    if call.may_share_key() {
        return ChangedCart::of(call.execute_without_key(input.command(None)?).await?);
    }
    create_cart(call, input, fingerprint).await
}

/// Returns a cart with current prices.
///
/// # Errors
/// `not_found`, `invalid_parameter`, and as [`Call::read`].
pub async fn find_cart(call: &Call, id: CartId, query: CartQuery) -> Result<ReadResult<CartView>, Problem> {
    let asking = call.clone();
    let buyer = placing(call);
    let caller = caller(call, id).await?;
    let seen = call.read(move |view| {
        let cart =
            queries::get(view, id)?.filter(|cart| caller.may_touch(cart.owner)).ok_or_else(cart_not_found)?;
        priced(&asking, buyer, view, id, &cart, query, None)
    });
    seen.await
}

/// Replaces the items of a cart.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn replace_items(
    call: &Call,
    id: CartId,
    input: CartPatch,
    fingerprint: [u8; 32],
) -> Result<ChangedCart, Problem> {
    let caller = caller(call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let command = input.command(id, caller, None)?;
    let done = call
        .execute_if_match(expected, command, fingerprint, |command, revision| command.revision = revision);
    ChangedCart::of(done.await?)
}

/// Adds units of a SKU to a cart.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn add_to_cart(
    call: &Call,
    id: CartId,
    input: LineInput,
    fingerprint: [u8; 32],
) -> Result<ChangedCart, Problem> {
    let caller = caller(call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let command = add_item(input, id, caller, None)?;
    let done = call
        .execute_if_match(expected, command, fingerprint, |command, revision| command.revision = revision);
    ChangedCart::of(done.await?)
}

/// Updates the quantity of a cart item.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn update_item(
    call: &Call,
    id: CartId,
    item: CartItemId,
    input: ItemPatch,
    fingerprint: [u8; 32],
) -> Result<ChangedCart, Problem> {
    let caller = caller(call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let command = input.command(id, item, caller, None);
    let done = call
        .execute_if_match(expected, command, fingerprint, |command, revision| command.revision = revision);
    ChangedCart::of(done.await?)
}

/// Removes an item from a cart.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn remove_item(call: &Call, cart: CartId, item: CartItemId) -> Result<ChangedCart, Problem> {
    let caller = caller(call, cart).await?;
    let expected = optional_revision(&call.headers)?;
    let command = RemoveItem { cart, caller, revision: None, item };
    let done = call
        .execute_if_match(expected, command, call.no_body(), |command, revision| command.revision = revision);
    ChangedCart::of(done.await?)
}

/// Validates the input of [`place_cart`], so that a form can show all its errors at once.
///
/// # Errors
/// `invalid_value`.
pub fn check_order(call: &Call, id: CartId, input: PlaceCartInput) -> Result<(), Problem> {
    Ok(input.command(id, None, placing(call)).map(drop)?)
}

/// Places an order for the items in a cart, after calling the extensions and tax services that it needs.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn place_cart(
    call: &Call,
    id: CartId,
    input: PlaceCartInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    caller(call, id).await?;
    let expected = optional_revision(&call.headers)?;
    let mut command = input.command(id, None, placing(call))?;
    command.checkout.ticket = ticket_for_order(call)?;
    crate::pickup_points::resolve_for_order(call, &mut command).await?;
    advise_order(call, &mut command).await?;
    apply_tax_services(call, &mut command).await?;
    let done = call.execute_if_match(expected, command, fingerprint, |command, expected| {
        if let Wanted::Cart { revision, .. } = &mut command.wanted {
            *revision = expected;
        }
    });
    done.await
}

/// Returns a cart with what the caller, or a client's `customer`, can order of its items.
pub(crate) fn unpriced(
    call: &Call,
    read: &dyn ReadBytes,
    id: CartId,
    cart: &Cart,
    customer: Option<CustomerId>,
) -> Result<CartView, Problem> {
    let offers = queries::offers(read, id, cart)?;
    let mut shown = CartView::of(id, cart, &offers, call.app.health.shop_time());
    let mut records = offers.iter().filter_map(|offer| offer.sku.as_ref());
    if cart.state == cart::State::Open && records.any(SkuRecord::has_quantity_rules) {
        let buyer = placing(call);
        let shopper = Shopper::of(read, buyer.owner, buyer.customer_for(customer)?)?;
        shown.show_quantities(read, &offers, Buyer::of(&shopper))?;
    }
    Ok(shown)
}

/// Prices a cart as an order of its sellable items would be. No external service is called.
pub(crate) fn priced(
    call: &Call,
    buyer: Placing,
    view: &View<'_>,
    id: CartId,
    cart: &Cart,
    query: CartQuery,
    vat_check: Option<VatCheck>,
) -> Result<CartView, Problem> {
    let view = &cart::unpaid::without_holds(view, Some(id))?;
    let mut shown = unpriced(call, view, id, cart, query.customer_id)?;
    let lines = shown.sellable();
    if lines.is_empty() {
        return Ok(shown);
    }
    let order = query.input(cart.currency, lines).order(buyer);
    let mut order = order.map_err(|wrong| Problem::new(Code::InvalidParameter, wrong.detail))?;
    order.checkout.vat_check = vat_check;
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
