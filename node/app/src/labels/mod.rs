//! Requests, cancels and reads shipping labels. The worker calls the carrier.

mod carriers;
mod list;
pub mod print;

use std::time::{Duration, Instant};

use futures::future::join_all;
use shop::Actor;
use shop::ids::{LabelId, OrderId};
use shop::label::{AcknowledgeLabel, CancelLabel, RefreshLabel, RequestLabel};
use shop::order::{Safeguards, queries};
use shop::version::SAFEGUARDS_SINCE;
use shopnode_api_types::label::{CancelLabelInput, LabelInput, LabelResult, LabelView, OrderLabelInput};
use shopnode_api_types::order::MAX_BATCH;
use shopnode_api_types::{Checks, item};
use shopnode_gateway::{App, Call, CommandResult, Problem};

pub(crate) use self::carriers::unavailable;
pub use self::carriers::{carrier_of, list_services};
pub use self::list::{count_to_check, find_label, list_labels};
use crate::names::{Place, resolve};
use crate::orders;
use crate::orders::batch::{at_revision, order_error};

/// Commands that are proposed together share a write to the log. Too many would miss their deadline on a busy node.
const BATCH_SIZE: usize = 10;
const HINT_TIMEOUT: Duration = Duration::from_secs(2);

/// Requests a label for an order.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn buy_label(
    call: &Call,
    order: OrderId,
    input: LabelInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, LabelView), Problem> {
    request(call, order, input, None, fingerprint).await
}

/// Checks the safeguards while the command cannot carry them. Other rejections are left to the command.
async fn check(call: &Call, command: &RequestLabel, safeguards: Safeguards) -> Result<(), Problem> {
    let now = call.app.clock.now();
    let version = call.app.health.active_version();
    let checked = call.read_records(|view| {
        let Some(order) = queries::get(view, command.order)? else { return Ok(()) };
        let is_live = command.plan(view, &order, now, version).is_ok_and(|label| !label.is_test);
        Ok(safeguards.for_label(!is_live).check(view, command.order, &order)?)
    });
    checked.await.map(drop)
}

async fn request(
    call: &Call,
    order: OrderId,
    input: LabelInput,
    batch: Option<String>,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, LabelView), Problem> {
    let safeguards = Safeguards {
        refuses_test_order: !input.allow_test_order && !call.app.is_trial(),
        refuses_unpaid: !input.allow_unpaid,
    };
    let mut command = RequestLabel { batch, ..input.command(order)? };
    if call.app.health.active_version() >= SAFEGUARDS_SINCE {
        command.safeguards = safeguards;
    } else {
        check(call, &command, safeguards).await?;
    }
    let done = call.execute(command, fingerprint).await?;
    let (id, order) = orders::order_of(&done)?;
    let id = LabelId::of(id, order.labels.len() as u8);
    let view = LabelView::of(id, order.label(id)?, order);
    Ok((done, view))
}

/// Requests a label for each order, and returns their results in the same order. One failure does not stop the others.
///
/// # Errors
/// `invalid_value` for an empty or too large batch, or an order that is named twice.
pub async fn buy_labels(
    call: &Call,
    orders: Vec<OrderLabelInput>,
    fingerprint: [u8; 32],
) -> Result<Vec<LabelResult>, Problem> {
    let mut checks = Checks::new();
    checks.length("/orders", orders.len(), 1..=MAX_BATCH, "orders");
    for (at, input) in orders.iter().enumerate().take(MAX_BATCH) {
        if orders[..at].iter().any(|earlier| earlier.order == input.order) {
            checks.fail(format!("{}/order", item("/orders", at)), "the order is named twice");
        }
    }
    checks.finish()?;
    let mut batch = list::new_batch(&call.app)?.to_string();
    let mut results = Vec::<LabelResult>::new();
    let mut rest = &orders[..];
    while !rest.is_empty() {
        // The first label goes alone: if the request is a repetition, the others join the batch that it already has.
        let first = results.iter().find_map(|result| result.label.as_ref()?.batch.clone());
        let (some, later) = rest.split_at(if results.is_empty() { 1 } else { BATCH_SIZE.min(rest.len()) });
        batch = first.unwrap_or(batch);
        rest = later;
        let sent = Vec::from_iter(some.iter().map(|input| request_in(call, &batch, input, fingerprint)));
        results.extend(join_all(sent).await);
    }
    Ok(results)
}

async fn request_in(call: &Call, batch: &str, input: &OrderLabelInput, fingerprint: [u8; 32]) -> LabelResult {
    let requested = async {
        let order = resolve(call, input.order.clone(), Place::Path).await?;
        let call = at_revision(call.for_item(order)?, order, input.if_revision);
        request(&call, order, input.label.clone(), Some(batch.to_owned()), fingerprint).await
    };
    let (label, error) = match requested.await {
        Ok((_, label)) => (Some(label), None),
        Err(problem) => (None, Some(order_error(&problem))),
    };
    LabelResult { order: input.order.to_string(), label, error }
}

/// Requests the cancellation of a label.
///
/// # Errors
/// As [`Call::execute`].
pub async fn cancel_label(
    call: &Call,
    label: LabelId,
    input: CancelLabelInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, LabelView), Problem> {
    let done = call.execute(CancelLabel { label, force: input.force }, fingerprint).await?;
    let (_, order) = orders::order_of(&done)?;
    let view = LabelView::of(label, order.label(label)?, order);
    Ok((done, view))
}

/// Records that staff have dealt with a label.
///
/// # Errors
/// As [`Call::execute`].
pub async fn acknowledge_label(call: &Call, label: LabelId) -> Result<CommandResult, Problem> {
    call.execute(AcknowledgeLabel { label }, call.no_body()).await
}

/// Has the worker ask the carrier about a label now.
///
/// # Errors
/// As [`Call::execute`].
pub async fn refresh_label(call: &Call, label: LabelId) -> Result<CommandResult, Problem> {
    call.execute(RefreshLabel { label }, call.no_body()).await
}

/// As [`refresh_label`], for a webhook of `connection`. It writes nothing for another's label, or if a call is due anyway.
///
/// # Errors
/// When the cluster is unavailable.
pub async fn hint(app: &App, connection: &str, label: LabelId) -> Result<(), Problem> {
    let order = app.read_now(|view| Ok(queries::get(view, label.order())?))?.value;
    let found = order.as_ref().and_then(|order| order.label(label).ok());
    if found.is_some_and(|it| {
        it.connection.as_str() == connection
            && it.refresh_at(app.health.shop_time(), app.health.active_version()).is_some()
    }) {
        let deadline = Instant::now() + HINT_TIMEOUT;
        app.submit_as(Actor::Provider, app.fresh_request()?, RefreshLabel { label }, deadline).await?;
    }
    Ok(())
}
