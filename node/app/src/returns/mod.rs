//! Returns: reading them, the steps that move no money, and the return policy. `handling.rs` receives and refunds them.

mod handling;

use serde_json::Value;
use shop::actor::Caller;
use shop::calendar::Calendar;
use shop::ids::{OrderId, ReturnId};
use shop::order::{Order, queries as orders};
use shop::returns::queries::{self, Place};
use shop::returns::{
    self, ApproveReturn, CancelReturn, RejectReturn, RequestReturn, UpdateReturnSettings, settings, texts,
};
use shop::user::Scope;
use shop::{Code, Outcome};
use shopnode_api_types::order::OrderView;
use shopnode_api_types::returns::{
    OrderReturns, RequestReturnInput, ReturnMessageInput, ReturnSettingsView, ReturnView, ReturnableLine,
    ReturnsQuery, patch_return_settings, read_message, read_return_lines,
};
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, expected_revision, unexpected};
use storage::{Fault, View};

pub use self::handling::{ReturnStep, handle_return, preview_return};
use crate::orders::{caller, order_not_found};

pub fn return_not_found() -> Problem {
    Problem::new(Code::NotFound, "return not found")
}

/// Returns the returns of an order, oldest first.
///
/// # Errors
/// When the state cannot be read.
pub fn returns_of(view: &View<'_>, id: OrderId, order: &Order) -> Result<Vec<ReturnView>, Fault> {
    let all = order.returns_with_ids(id);
    all.map(|(id, one)| Ok(ReturnView::of(id, one, order, &texts::get(view, id)?))).collect()
}

/// Returns the returns of these orders, for a data export.
pub(crate) fn returns_of_all(view: &View<'_>, orders: &[OrderView]) -> Result<Vec<ReturnView>, Fault> {
    let mut all = Vec::new();
    for OrderView { id, .. } in orders {
        if let Some(order) = orders::get(view, *id)? {
            all.extend(returns_of(view, *id, &order)?);
        }
    }
    Ok(all)
}

/// Returns one of an order's returns.
///
/// # Errors
/// `not_found`.
pub fn return_view(view: &View<'_>, id: ReturnId, order: &Order) -> Result<ReturnView, Problem> {
    Ok(ReturnView::of(id, order.find_return(id)?, order, &texts::get(view, id)?))
}

/// Returns a page of returns, newest first, each as `show` makes it of the return and its order.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_returns<T: Send + 'static>(
    call: &Call,
    query: ReturnsQuery,
    show: fn(ReturnView, &Order) -> T,
) -> Result<ReadResult<Page<T>>, Problem> {
    let after: Option<Place> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    call.read(move |view| {
        let found = queries::list(view, query.list(), after, query.limit.unwrap_or_default().get())?;
        let data = found.items.iter().map(|(id, order)| Ok(show(return_view(view, *id, order)?, order)));
        Ok(Page {
            data: data.collect::<Result<_, Problem>>()?,
            next_cursor: found.next.as_ref().map(Cursor::at),
        })
    })
    .await
}

/// Returns a return, for staff.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_return(call: &Call, id: ReturnId) -> Result<ReadResult<ReturnView>, Problem> {
    call.read_records(|view| return_view(view, id, &queries::get(view, id)?.ok_or_else(return_not_found)?))
        .await
}

/// Returns the returns of an order that the caller may see, and what the caller can return now.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_order_returns(call: &Call, id: OrderId) -> Result<ReadResult<OrderReturns>, Problem> {
    let caller = caller(call, id, Scope::OrdersView).await?;
    let now = call.app.clock.now();
    let active_version = call.app.health.active_version();
    call.read(move |view| {
        let calendar = Calendar::at(view, active_version)?;
        let order = orders::get(view, id)?.filter(|order| caller.may_touch(order.owner));
        let order = order.ok_or_else(order_not_found)?;
        let policy = settings(view)?.settings;
        let lines = (0..=u16::MAX).take(order.lines.len()).map(|line| {
            let quantity = match caller {
                Caller::Staff => order.returnable_units(line),
                Caller::Shopper(_) => order.requestable_units(line, &calendar, policy.window_days, now),
            };
            ReturnableLine { line, quantity }
        });
        let returnable = lines.filter(|line| line.quantity > 0).collect();
        let data = returns_of(view, id, &order)?;
        Ok(OrderReturns { data, returnable, address: policy.address, instructions: policy.instructions })
    })
    .await
}

/// Requests a return for the caller's order.
///
/// # Errors
/// `not_found`, `invalid_value`, `conflict` outside the return window, and as [`Call::execute`].
pub async fn request_return(
    call: &Call,
    order: OrderId,
    input: RequestReturnInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ReturnView), Problem> {
    let caller = caller(call, order, Scope::OrdersEdit).await?;
    let command = RequestReturn { order, caller, lines: read_return_lines(input.lines)? };
    with_return(call, call.execute(command, fingerprint).await?).await
}

/// Approves a requested return, for staff.
///
/// # Errors
/// `not_found`, `invalid_value`, `conflict`, and as [`Call::execute`].
pub async fn approve_return(
    call: &Call,
    id: ReturnId,
    input: ReturnMessageInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ReturnView), Problem> {
    let command = ApproveReturn { id, message: read_message(input.message)? };
    with_return(call, call.execute(command, fingerprint).await?).await
}

/// Rejects a return that has not arrived, for staff.
///
/// # Errors
/// As [`approve_return`].
pub async fn reject_return(
    call: &Call,
    id: ReturnId,
    input: ReturnMessageInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ReturnView), Problem> {
    let command = RejectReturn { id, message: read_message(input.message)? };
    with_return(call, call.execute(command, fingerprint).await?).await
}

/// Cancels a return of the caller's order before it has arrived. Only staff's message is kept.
///
/// # Errors
/// As [`approve_return`].
pub async fn cancel_return(
    call: &Call,
    id: ReturnId,
    input: ReturnMessageInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ReturnView), Problem> {
    let caller = caller(call, id.order(), Scope::OrdersEdit).await?;
    let message = read_message(input.message.filter(|_| caller == Caller::Staff))?;
    with_return(call, call.execute(CancelReturn { id, caller, message }, fingerprint).await?).await
}

/// Adds the return in the outcome of a command.
async fn with_return(call: &Call, done: CommandResult) -> Result<(CommandResult, ReturnView), Problem> {
    let Outcome::Return(returns::Outcome::Return(id, order)) = done.outcome.clone() else {
        return Err(unexpected(&done.outcome));
    };
    let seen = call.read_after(done.index, move |view| return_view(view, id, &order)).await?;
    Ok((done, seen.value))
}

/// # Errors
/// As [`Call::read`].
pub async fn find_return_settings(call: &Call) -> Result<ReadResult<ReturnSettingsView>, Problem> {
    call.read_records(|view| Ok(settings(view)?.into())).await
}

/// Updates the return policy with a merge patch, and returns it. The request must have `If-Match`.
///
/// # Errors
/// `invalid_value`, `precondition_failed`, and as [`Call::execute`].
pub async fn update_return_settings(
    call: &Call,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ReturnSettingsView), Problem> {
    let current = call.read_records(|view| Ok(settings(view)?)).await?.value;
    let if_revision = Some(expected_revision(&call.headers)?.revision(current.revision));
    let command =
        UpdateReturnSettings { if_revision, settings: patch_return_settings(&current.settings, patch)? };
    let done = call.execute(command, fingerprint).await?;
    let seen = call.read_after(done.index, |view| Ok(ReturnSettingsView::from(settings(view)?))).await?;
    Ok((done, seen.value))
}
