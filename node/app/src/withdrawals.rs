//! Declares, reads and decides on withdrawals.

use shop::calendar::Calendar;
use shop::ids::{OrderId, WithdrawalId};
use shop::payment::LimitedCommand;
use shop::storefront::{WithdrawalFunction, storefront};
use shop::user::Scope;
use shop::withdrawal::queries::{self, Entry};
use shop::withdrawal::{self, AcceptWithdrawal, CancelWithdrawn, Contract, DeclareWithdrawal};
use shop::{Code, Money, Outcome, Private, Timestamp, order};
use shopnode_api_types::withdrawal::{
    AcceptWithdrawalInput, WithdrawalFilter, WithdrawalInput, WithdrawalReceipt, WithdrawalStatus,
    WithdrawalView, WithdrawalsQuery, WithdrawnLine, number_in,
};
use shopnode_api_types::{Cursor, Page};
use shopnode_gateway::{Call, ClientAddress, CommandResult, Problem, ReadResult, unexpected};
use storage::{Fault, View};

use crate::names::{Place, resolve};
use crate::orders::caller;
use crate::payments::{execute_refund, payouts};

/// Records a declaration. For one without `order_id`, the result is the same whether or not an order matches.
///
/// # Errors
/// `invalid_value`, `not_found` for an `order_id` of somebody else, `conflict` if the function is off, `rate_limited`,
/// and as [`Call::execute`].
pub async fn declare(
    call: &Call,
    input: &WithdrawalInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, WithdrawalReceipt), Problem> {
    let declaration = input.read()?;
    let function = call.app.read_now(|view| Ok(storefront(view)?.settings.withdrawal_function))?.value;
    if function == WithdrawalFunction::Off {
        return Err(Problem::new(Code::Conflict, "the shop has switched `withdrawal_function` off"));
    }
    let contract = match input.order_id {
        Some(order) => Contract::Order(order, caller(call, order, Scope::OrdersEdit).await?),
        None => {
            // An API client relays the forms of many shoppers.
            if call.principal.client().is_none() && !call.principal.is_staff() {
                call.app.rate_limits.charge_withdrawal(ClientAddress(call.address))?;
            }
            Contract::Number(number_in(&declaration.contract))
        }
    };
    let command = DeclareWithdrawal { declaration: Private(declaration), contract };
    let done = call.execute(command, fingerprint).await?;
    let Outcome::Withdrawal(withdrawal::Outcome::Declared(id)) = done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    Ok((done, WithdrawalReceipt { id, declared_at: id.created_at() }))
}

/// Returns a withdrawal as staff see it.
///
/// # Errors
/// When the state cannot be read.
pub fn view_of(view: &View<'_>, (id, found): Entry, now: Timestamp) -> Result<WithdrawalView, Fault> {
    let (order_id, proof) = found.order.unzip();
    let order = order_id.map(|id| order::queries::get(view, id)).transpose()?.flatten();
    let to_cancel = order.as_ref().map(|order| withdrawal::unshipped(&found, order)).unwrap_or_default();
    let (cancel_refund, cancel_payout) = match order_id.zip(order.as_ref()) {
        Some((id, order)) if !to_cancel.is_empty() => {
            let payout = payouts::of_cancellation(view, (id, order), &order.payout_of_canceling(&to_cancel))?;
            (Some(payout.sent.unwrap_or(Money::new(0, order.currency))), Some(payout))
        }
        _ => (None, None),
    };
    let calendar = Calendar::read(view)?;
    Ok(WithdrawalView {
        id,
        declared_at: id.created_at(),
        refund_by: withdrawal::refund_by(&calendar, id.created_at()),
        is_overdue: found.is_open() && withdrawal::is_refund_overdue(&calendar, id.created_at(), now),
        status: match (found.is_open(), found.is_accepted) {
            (false, _) => WithdrawalStatus::Resolved,
            (true, true) => WithdrawalStatus::Accepted,
            (true, false) => WithdrawalStatus::NeedsReview,
        },
        seems_business: order.as_ref().is_some_and(withdrawal::seems_business),
        seems_personalized: (order.as_ref().zip(found.declaration.as_ref()))
            .is_some_and(|(order, declared)| withdrawal::seems_personalized(order, &declared.reveal().lines)),
        declaration: found.declaration.map(|declared| declared.into_inner().into()),
        is_acknowledged: found.is_acknowledged,
        order_id,
        order_number: order.as_ref().map(|order| order.number),
        proof,
        seems_late: order
            .as_ref()
            .is_some_and(|order| withdrawal::period_seems_over(&calendar, order, id.created_at())),
        cancel_refund,
        cancel_payout,
        to_cancel: WithdrawnLine::all(&to_cancel),
        return_ids: found.returns,
        resolution: found.resolved.as_ref().map(|resolved| resolved.resolution),
        resolved_at: found.resolved.as_ref().map(|resolved| resolved.at),
        note: found.resolved.and_then(|resolved| resolved.note),
    })
}

/// Returns the withdrawals that name an order.
///
/// # Errors
/// When the state cannot be read.
pub fn of_order(view: &View<'_>, order: OrderId, now: Timestamp) -> Result<Vec<WithdrawalView>, Fault> {
    queries::of_order(view, order)?.into_iter().map(|entry| view_of(view, entry, now)).collect()
}

/// Returns the withdrawals that are matched to these orders, for a data export.
pub(crate) fn of_buyer(
    view: &View<'_>,
    orders: impl Iterator<Item = OrderId>,
    now: Timestamp,
) -> Result<Vec<WithdrawalView>, Fault> {
    let mut all = Vec::new();
    for order in orders {
        all.extend(of_order(view, order, now)?);
    }
    all.retain(|found| found.proof != Some(withdrawal::Proof::Number));
    Ok(all)
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_withdrawal(call: &Call, id: WithdrawalId) -> Result<ReadResult<WithdrawalView>, Problem> {
    let now = call.app.clock.now();
    call.read(move |view| {
        let missing = || Problem::new(Code::NotFound, format!("there is no withdrawal {id}"));
        Ok(view_of(view, (id, queries::get(view, id)?.ok_or_else(missing)?), now)?)
    })
    .await
}

/// # Errors
/// `invalid_parameter` for a cursor of another list, and as [`Call::read`].
pub async fn list_withdrawals(
    call: &Call,
    query: WithdrawalsQuery,
) -> Result<ReadResult<Page<WithdrawalView>>, Problem> {
    let after: Option<WithdrawalId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let only_open = query.status == Some(WithdrawalFilter::Open);
    let now = call.app.clock.now();
    call.read(move |view| {
        let found = match query.order_id {
            Some(order) => {
                let matches =
                    |found: &WithdrawalView| !only_open || found.status != WithdrawalStatus::Resolved;
                return Ok(Page::cut(
                    of_order(view, order, now)?,
                    |found| found.id,
                    matches,
                    after,
                    query.limit,
                ));
            }
            None if only_open => queries::open(view, after, limit)?,
            None => queries::list(view, after, limit)?,
        };
        Ok(Page::of(found.try_map(|entry| view_of(view, entry, now))?, std::convert::identity))
    })
    .await
}

/// Matches a withdrawal to an order and its units.
///
/// # Errors
/// `not_found`, `invalid_value`, `conflict`, and as [`Call::execute`].
pub async fn accept_withdrawal(
    call: &Call,
    id: WithdrawalId,
    input: AcceptWithdrawalInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let mut lines = input.units()?;
    let found = find_withdrawal(call, id).await?.value;
    let missing = |pointer: &str, detail: &str| Problem::at(Code::InvalidValue, pointer, detail);
    let order = match input.order {
        Some(order) => resolve(call, order, Place::Field("/order")).await?,
        None => found
            .order_id
            .ok_or_else(|| missing("/order", "the withdrawal names no order: say which it is"))?,
    };
    if let Some(declared) = found.declaration.filter(|_| lines.is_empty()) {
        if declared.items.is_some() || (!declared.lines.is_empty() && found.order_id != Some(order)) {
            return Err(missing("/lines", "the withdrawal is for some items: say which they are"));
        }
        lines.extend(declared.lines.iter().map(|units| (units.line, units.quantity)));
    }
    call.execute(AcceptWithdrawal { id, order, lines }, fingerprint).await
}

/// Cancels and refunds the withdrawn units that have not shipped.
///
/// # Errors
/// `not_found`, `conflict` if there are none, and as [`execute_refund`].
pub async fn cancel_withdrawn(
    call: &Call,
    id: WithdrawalId,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    execute_refund(call, LimitedCommand::CancelWithdrawn(CancelWithdrawn { id }), fingerprint).await
}
