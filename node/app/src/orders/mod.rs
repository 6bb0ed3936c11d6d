//! Places, reads, pays, cancels, updates and erases orders, and decides who may access an order.

pub mod adjust;
pub(crate) mod batch;
mod client_library;
pub mod corrections;
pub mod doubts;
pub mod downloads;
pub mod edit;
pub mod explanation;
pub mod history;
pub mod old_links;
pub mod packing;
pub mod shipments;
pub(crate) mod undelivered;
pub mod waiting;

use serde_json::Value;
use shop::actor::Caller;
use shop::ids::OrderId;
use shop::order::{self, CancelOrder, EraseOrders, Order, queries};
use shop::payment::{CancelAttempt, LimitedCommand, OpenAttempt, Provider, test_money};
use shop::private::Private;
use shop::user::Scope;
use shop::{Code, Outcome};
use shopnode_api_types::Page;
use shopnode_api_types::order::{LedgerEntryView, OrderPatch, OrderView, PlaceOrderInput, Placing};
use shopnode_api_types::payment::PaymentInput;
use shopnode_auth::ORDER_TOKEN;
use shopnode_gateway::{
    Call, CommandResult, Problem, ReadResult, expected_revision, ticket_for_order, unexpected,
};

use crate::invoices::retention::{Erased, invoices_kept_until};
use crate::payments::execute_refund;
use crate::pricing::advice::advise_order;
use crate::pricing::tax_services::apply_tax_services;

pub fn order_not_found() -> Problem {
    Problem::new(
        Code::NotFound,
        "order not found, or not accessible with these credentials (guests must send the `order_token` in the Shopnode-Order-Token header)",
    )
}

/// Returns the caller of a request about an order. A guest sends the order's token. A client and a customer use their own
/// orders. Staff with `scope` use all orders.
pub(crate) async fn caller(call: &Call, id: OrderId, scope: Scope) -> Result<Caller, Problem> {
    if call.principal.is_staff() {
        return if call.principal.has(scope) { Ok(Caller::Staff) } else { Err(order_not_found()) };
    }
    if let Some(client) = call.principal.client() {
        return Ok(Caller::Shopper(Some(client)));
    }
    let token = call.headers.get(ORDER_TOKEN).and_then(|value| value.to_str().ok());
    let opened = is_current_token(call, id, token).await?;
    if opened || is_own(call, id).await? { Ok(Caller::Shopper(None)) } else { Err(order_not_found()) }
}

/// Returns whether the token is that of the order's current link.
pub(crate) async fn is_current_token(call: &Call, id: OrderId, token: Option<&str>) -> Result<bool, Problem> {
    let Some(token) = token else { return Ok(false) };
    let generation = call.read_records(|view| Ok(queries::link_generation(view, id)?)).await?.value;
    Ok(call.app.keys.guests.opens_order(id, generation, token))
}

/// As [`old_links::hides_buyer`], for an order that is not read yet.
pub(crate) async fn is_buyer_hidden(call: &Call, id: OrderId) -> Result<bool, Problem> {
    let found = call.read_records(|view| Ok(queries::get(view, id)?)).await?.value;
    Ok(found.is_some_and(|order| old_links::hides_buyer(call, &order)))
}

/// Returns whether the order belongs to the signed-in customer.
async fn is_own(call: &Call, id: OrderId) -> Result<bool, Problem> {
    let Some(customer) = call.principal.customer() else { return Ok(false) };
    let found = call.read_records(|view| Ok(order::queries::get(view, id)?)).await?.value;
    Ok(found.is_some_and(|order| order.owner.is_none() && order.customer == Some(customer)))
}

/// Returns the node's part of a new order: its owner, and the providers that this node accepts.
pub(crate) fn placing(call: &Call) -> Placing {
    let is_guest = call.principal.is_guest();
    let owner = call.principal.client();
    let customer = call.principal.customer();
    Placing { owner, is_guest, customer, providers: call.app.providers() }
}

/// Returns the view of an order that was just placed. A guest also gets the order's token.
pub fn new_order_view(call: &Call, done: &CommandResult) -> Result<OrderView, Problem> {
    let (id, order) = order_of(done)?;
    let mut view = OrderView::of(id, order);
    if call.principal.is_guest() {
        view.order_token = Some(Private(call.app.keys.guests.for_order(id)));
    }
    Ok(view)
}

/// Returns the order in the outcome of a command.
pub fn order_of(done: &CommandResult) -> Result<(OrderId, &Order), Problem> {
    match &done.outcome {
        Outcome::Order(order::Outcome::Order(id, order)) => Ok((*id, order)),
        other => Err(unexpected(other)),
    }
}

/// Places an order, after calling the extensions and tax services that it needs.
///
/// # Errors
/// `invalid_value`, a rejection by the tax provider, and as [`Call::execute`].
pub async fn place_order(
    call: &Call,
    input: PlaceOrderInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let mut command = input.command(placing(call))?;
    command.checkout.ticket = ticket_for_order(call)?;
    crate::pickup_points::resolve_for_order(call, &mut command).await?;
    advise_order(call, &mut command).await?;
    apply_tax_services(call, &mut command).await?;
    call.execute(command, fingerprint).await
}

/// An order as its caller sees it.
pub struct VisibleOrder {
    pub seen: ReadResult<OrderView>,
    /// Whether the view may contain a client secret, which the order's revision does not cover.
    pub awaits_provider_library: bool,
}

/// Returns an order that the caller may see, with the client secret if its payment waits for the provider's library.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_order(call: &Call, id: OrderId) -> Result<VisibleOrder, Problem> {
    let caller = caller(call, id, Scope::OrdersView).await?;
    let mut seen = call.read_records(|view| visible(call, view, id, caller)).await?;
    let awaits_provider_library =
        matches!(caller, Caller::Shopper(_)) && client_library::is_awaited(&seen.value);
    if awaits_provider_library {
        client_library::add_client_secret(call, &mut seen.value).await;
    }
    Ok(VisibleOrder { seen, awaits_provider_library })
}

/// Checks that the caller may see an order.
///
/// # Errors
/// As [`find_order`].
pub async fn check_own_order(call: &Call, id: OrderId) -> Result<(), Problem> {
    let caller = caller(call, id, Scope::OrdersView).await?;
    call.read_records(|view| visible(call, view, id, caller)).await.map(drop)
}

fn visible(call: &Call, view: &storage::View<'_>, id: OrderId, caller: Caller) -> Result<OrderView, Problem> {
    let order =
        queries::get(view, id)?.filter(|order| caller.may_touch(order.owner)).ok_or_else(order_not_found)?;
    Ok(old_links::view_for(call, id, &order))
}

/// Returns the ledger of an order, for staff.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn read_ledger(call: &Call, id: OrderId) -> Result<ReadResult<Page<LedgerEntryView>>, Problem> {
    call.read(move |view| {
        let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
        Ok(Page { data: LedgerEntryView::all(&order), next_cursor: None })
    })
    .await
}

/// Starts a new payment for the caller's order.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`Call::execute`].
pub async fn pay_order(
    call: &Call,
    order: OrderId,
    input: PaymentInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let caller = caller(call, order, Scope::OrdersWrite).await?;
    let choice = placing(call).choice(input, "")?;
    if choice.provider == Provider::Stripe {
        let active_version = call.app.health.active_version();
        let is_test = call.app.providers().has_test_key;
        let checked = call.read_records(|view| {
            if let Some(found) = queries::get(view, order)?.filter(|found| caller.may_touch(found.owner)) {
                test_money::check_payment(view, active_version, &found, is_test)?;
            }
            Ok(())
        });
        checked.await?;
    }
    call.execute(OpenAttempt { order, caller, choice }, fingerprint).await
}

/// Gives up the open hosted payment of the caller's order. Another payment can start once the provider has confirmed
/// that. The outcome has the order: see [`order_of`].
///
/// # Errors
/// `not_found`, `payment_in_progress` if the payment can no longer be given up, and as [`Call::execute`].
pub async fn cancel_payment(call: &Call, order: OrderId) -> Result<CommandResult, Problem> {
    let caller = caller(call, order, Scope::OrdersWrite).await?;
    call.execute(CancelAttempt { order, caller }, call.no_body()).await
}

/// Cancels the caller's order, and refunds what was paid.
///
/// # Errors
/// `not_found`, and as [`execute_refund`].
pub async fn cancel_order(
    call: &Call,
    order: OrderId,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let caller = caller(call, order, Scope::OrdersEdit).await?;
    let change = LimitedCommand::Cancel(CancelOrder { order, caller });
    execute_refund(call, change, fingerprint).await
}

/// Erases the personal data of an order, for staff.
///
/// # Errors
/// `not_found`, `conflict` while it is paid and still to be shipped, and as [`Call::execute`].
pub async fn erase_order(call: &Call, id: OrderId) -> Result<Erased, Problem> {
    // The command skips unknown orders, because it also erases many at once.
    call.read(move |view| queries::get(view, id)?.map(|_| ()).ok_or_else(order_not_found)).await?;
    undelivered::check_delivered(call, Vec::new(), vec![id]).await?;
    let invoices_kept_until = invoices_kept_until(call, Vec::new(), vec![id]).await?;
    let done = call.execute(EraseOrders { orders: vec![id] }, call.no_body()).await?;
    Ok(Erased { done, invoices_kept_until })
}

/// Updates an order's details with a merge patch, for staff. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `invalid_value`, `precondition_failed`, and as [`Call::execute`].
pub async fn update_order(
    call: &Call,
    id: OrderId,
    input: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| queries::get(view, id)?.ok_or_else(order_not_found)).await?;
    let mut command = OrderPatch::command(id, &current.value, input)?;
    command.if_revision = expected.revision(command.if_revision);
    call.execute(command, fingerprint).await
}
