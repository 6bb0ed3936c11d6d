//! Asks the providers for an order's refunds and disputes before the shop gives anything back that no provider sends.
//!
//! The worker looks a payment up before it refunds that payment. A gift card, an exchange or a transfer never reaches the
//! worker, and neither does the part of a refund that goes to another payment.

use std::sync::Arc;

use futures::future::BoxFuture;
use shop::audit::UndoChange;
use shop::ids::{OrderId, PaymentId};
use shop::order::{payment_id, queries as orders};
use shop::payment::{Attempt, LimitedCommand};
use shop::{Code, detail, withdrawal};
use shopnode_gateway::{App, Call, Problem};
use shopnode_integrations::payment::{Hint, HostedPayments};
use shopnode_workers::payments::reread::{Account, Reread};
use storage::{Fault, View};

use super::hints::record;

/// The most orders of a chain of exchanges that are looked up.
const MAX_EXCHANGES: usize = 20;

/// Where the value goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Way {
    ToPayments,
    /// To a gift card, into an exchange, or by transfer.
    Elsewhere,
}

/// As [`before_giving_back`], for the order of a command.
pub(super) async fn before_change(call: &Call, change: &LimitedCommand) -> Result<(), Problem> {
    match call.app.read_now(|view| Ok(subject(view, change)?))?.value {
        Some((order, way)) => before_giving_back(call, order, way).await,
        None => Ok(()),
    }
}

/// Records what is new at the providers, so that the next read and the next command have it.
///
/// # Errors
/// `provider_unavailable`, and as [`Call::submit`]. A repeated request is let through, because it gets its stored response.
pub(crate) async fn before_giving_back(call: &Call, order: OrderId, way: Way) -> Result<(), Problem> {
    let Err(problem) = look_up(call, order, way).await else { return Ok(()) };
    // Only the key counts, not the command.
    if call.is_repeated(UndoChange { commands: Vec::new() }).await? { Ok(()) } else { Err(problem) }
}

/// As [`before_giving_back`]. A preview moves no money, so after a failure it shows what the shop knows.
pub(crate) async fn before_preview(call: &Call, order: OrderId, way: Way) {
    _ = look_up(call, order, way).await;
}

/// Returns `None` for a command that gives nothing back from the order's balance, or that will not find its order.
fn subject(view: &View<'_>, change: &LimitedCommand) -> Result<Option<(OrderId, Way)>, Fault> {
    let order = match change {
        LimitedCommand::Refund(command) => Some(command.payment.order()),
        LimitedCommand::Cancel(command) => orders::get(view, command.order)?
            .filter(|order| command.caller.may_touch(order.owner))
            .map(|_| command.order),
        LimitedCommand::CancelUnits(command) => Some(command.order),
        LimitedCommand::CancelWithOptions(command) => Some(command.order),
        LimitedCommand::RefundOrder(command) => Some(command.order),
        LimitedCommand::IssueRefund(command) => Some(command.refund.order),
        LimitedCommand::Edit(command) => Some(command.order),
        LimitedCommand::Adjust(command) => Some(command.order),
        LimitedCommand::CancelWithdrawn(command) => {
            withdrawal::queries::get(view, command.id)?.and_then(|withdrawal| withdrawal.matched())
        }
        LimitedCommand::Return(handling) => return Ok(Some((handling.order(), Way::Elsewhere))),
        LimitedCommand::RecordPayment(_) => None,
    };
    Ok(order.map(|order| (order, Way::ToPayments)))
}

fn look_up(call: &Call, order: OrderId, way: Way) -> BoxFuture<'_, Result<(), Problem>> {
    Box::pin(async move {
        let payments = call.app.read_now(|view| Ok(payments_to_ask(view, order, way)?))?.value;
        for (id, attempt) in payments {
            look_up_payment(call, id, &attempt).await?;
        }
        Ok(())
    })
}

/// Returns the captured payments of an order, and of the orders that have paid for it with a return.
fn payments_to_ask(view: &View<'_>, mut id: OrderId, way: Way) -> Result<Vec<(PaymentId, Attempt)>, Fault> {
    let mut payments = Vec::new();
    for _ in 0..MAX_EXCHANGES {
        let Some(order) = orders::get(view, id)? else { break };
        let captured = order.attempts.iter().enumerate().filter(|(_, attempt)| attempt.captured > 0);
        payments.extend(captured.map(|(position, attempt)| (payment_id(id, position), attempt.clone())));
        let Some(first) = order.exchange_of else { break };
        id = first.order();
    }
    // All goes to the only payment, and the worker looks that up.
    if way == Way::ToPayments && payments.len() == 1 {
        payments.clear();
    }
    Ok(payments)
}

async fn look_up_payment(call: &Call, id: PaymentId, attempt: &Attempt) -> Result<(), Problem> {
    let Some(account) = Account::of(attempt) else { return Ok(()) };
    let unavailable = |why: &str| {
        tracing::warn!(provider = account.name(), payment = %id, why, "failed to look up a payment at the provider");
        let detail = detail!(
            "nothing was given back or changed, because the payment provider cannot be asked for this order's refunds and disputes: try again later, or check its connection"
        );
        Problem::new(Code::ProviderUnavailable, detail)
    };
    let Some(client) = client(&call.app, &account, attempt).map_err(|why| unavailable(&why))? else {
        return Ok(());
    };
    let reread = call.app.read_now(|view| Ok(Reread::of(view, &account, Hint::Attempt(id))?))?.value;
    let Some(reread) = reread else { return Ok(()) };
    if let Some(index) = record(call, reread, client, &unavailable).await? {
        call.read_after(index, |_| Ok(())).await?;
    }
    Ok(())
}

/// Returns `None` if the payment's account is no longer connected. Nobody can ask it then, and a gift card or a transfer is
/// the only way left to give its money back.
fn client(
    app: &App,
    account: &Account,
    attempt: &Attempt,
) -> Result<Option<Arc<dyn HostedPayments>>, String> {
    match account {
        Account::Cards(_) => Ok(app.payment_provider(account.name()).map(|it| it as Arc<dyn HostedPayments>)),
        Account::Connected(name) => {
            let own = attempt.connected.as_ref().map(|connected| &connected.account);
            let connection = app
                .connection(name)
                .filter(|it| it.payments.is_some() && own.is_some_and(|own| own.is_same(&it.account)));
            connection.map(|it| app.connections.hosted(&it).map_err(|error| error.to_string())).transpose()
        }
    }
}
