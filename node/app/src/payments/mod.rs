//! Captures and refunds. These functions only submit commands: the workers move the money at the provider.

pub mod gift_cards;
pub mod hints;
pub(crate) mod look_up;
pub mod online;
pub mod payouts;
pub mod receivables;
pub mod returning;
pub mod webhooks;

use shop::Code;
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::order::{Order, queries as orders};
use shop::payment::{
    ClassifyRefund, GiveBackWithinLimit, IssueRefund, LimitedCommand, MarkRefundSent, RefundClass,
    RefundState, queries,
};
use shop::user::Scope;
use shopnode_api_types::payment::{CaptureInput, OrderRefundInput, RefundInput, RefundPreview};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, recent_staff};

use self::look_up::Way;
use self::payouts::Planned;
use crate::orders::order_not_found;

pub fn payment_not_found() -> Problem {
    Problem::new(Code::NotFound, "payment not found")
}

/// Requests the capture of an authorised payment.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`Call::execute`].
pub async fn capture_payment(
    call: &Call,
    id: PaymentId,
    input: CaptureInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let order = order_of_payment(call, id).await?;
    let command = input.command(id, order.currency)?;
    call.execute(command, fingerprint).await
}

/// Refunds all or part of a captured payment.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`execute_refund`].
pub async fn refund_payment(
    call: &Call,
    id: PaymentId,
    input: RefundInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let order = order_of_payment(call, id).await?;
    let command = input.command(id, order.currency)?;
    execute_refund(call, LimitedCommand::Refund(command), fingerprint).await
}

/// Refunds units, shipping or an amount across all payments of an order.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`execute_refund`].
pub async fn refund_order(
    call: &Call,
    id: OrderId,
    input: OrderRefundInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = refund_command(call, id, input).await?;
    let IssueRefund { refund, unshipped, restock, reason, expected, if_revision } = &command;
    let is_plain =
        unshipped.is_empty() && (restock, reason, expected, if_revision) == (&None, &None, &None, &None);
    let change = if is_plain {
        LimitedCommand::RefundOrder(refund.clone())
    } else {
        LimitedCommand::IssueRefund(command)
    };
    execute_refund(call, change, fingerprint).await
}

/// Returns what [`refund_order`] would refund now.
///
/// # Errors
/// `not_found`, and the rejections of the refund.
pub async fn preview_refund(
    call: &Call,
    id: OrderId,
    input: OrderRefundInput,
) -> Result<ReadResult<RefundPreview>, Problem> {
    let command = refund_command(call, id, input).await?;
    look_up::before_preview(call, id, Way::ToPayments).await;
    let active_version = call.app.health.active_version();
    call.read_records(|view| {
        let order = orders::get(view, id)?.ok_or_else(order_not_found)?;
        let plan = command.plan(&order, active_version)?;
        let withheld = plan.total - payouts::sum(&plan.refunds);
        let planned = Planned { refunds: &plan.refunds, withheld, waiting: plan.waiting, exchanged: 0 };
        Ok(RefundPreview::of(&order, &plan, planned.follow(view, (id, &order), active_version)?))
    })
    .await
}

async fn refund_command(call: &Call, id: OrderId, input: OrderRefundInput) -> Result<IssueRefund, Problem> {
    if (input.unshipped.is_some() || input.restock.is_some()) && !call.principal.has(Scope::OrdersEdit) {
        let detail = "`unshipped` and `restock` require the scope orders:edit";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let missing = || Problem::new(Code::NotFound, format!("order {id} not found"));
    let order = call.read_records(|view| orders::get(view, id)?.ok_or_else(missing)).await?.value;
    Ok(input.command(id, order.currency)?)
}

async fn order_of_payment(call: &Call, id: PaymentId) -> Result<Order, Problem> {
    Ok(call.read(move |view| queries::get(view, id)?.ok_or_else(payment_not_found)).await?.value)
}

/// Records that staff have sent a refund themselves. For one that has failed, that is a new way of giving its money back.
///
/// # Errors
/// `provider_unavailable`, and as [`Call::execute`].
pub async fn mark_refund_sent(
    call: &Call,
    refund: RefundId,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let order = call.read_records(|view| Ok(orders::get(view, refund.order())?)).await?.value;
    let state = order.as_ref().and_then(|order| queries::refund(order, refund)).map(|refund| refund.state);
    if state == Some(RefundState::Failed) {
        look_up::before_giving_back(call, refund.order(), Way::Elsewhere).await?;
    }
    call.execute(MarkRefundSent { refund }, fingerprint).await
}

/// Records what a refund at the provider was for. Goodwill may send money that has waited.
///
/// # Errors
/// `provider_unavailable`, and as [`Call::execute`].
pub async fn classify_refund(
    call: &Call,
    command: ClassifyRefund,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    if command.class == RefundClass::Goodwill {
        look_up::before_giving_back(call, command.refund.order(), Way::ToPayments).await?;
    }
    call.execute(command, fingerprint).await
}

/// Submits a change that causes a refund, after a look-up at the providers if the order needs one.
///
/// # Errors
/// `provider_unavailable`, `recent_sign_in_needed`, and as [`Call::execute`].
pub async fn execute_refund(
    call: &Call,
    change: LimitedCommand,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    look_up::before_change(call, &change).await?;
    execute_within_limit(call, change, fingerprint).await
}

/// As [`execute_refund`], for a caller that has made the look-up. A staff member who has not signed in recently can refund
/// at most the limit, counting all refunds of the order. Apply checks the limit after it has looked for a stored response,
/// so a repeated request gets the first one.
///
/// # Errors
/// `recent_sign_in_needed`, and as [`Call::execute`].
pub(crate) async fn execute_within_limit(
    call: &Call,
    change: LimitedCommand,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    match recent_staff(&call.principal, call.app.clock.now()) {
        Ok(()) => call.execute(change, fingerprint).await,
        Err(too_old) => {
            let done = call.execute(GiveBackWithinLimit { change }, fingerprint).await;
            // This problem has the challenge for the client.
            done.map_err(|refused| if refused.code() == Code::RecentSignInNeeded { too_old } else { refused })
        }
    }
}
