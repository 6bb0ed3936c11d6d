//! Returns the shop to the real date after a clock that was ahead.

use shop::cluster::{MIN_REWIND_MS, RewindTime};
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::Invoices;
use shop::order::Orders;
use shop::{Code, Timestamp};
use shopnode_api_types::cluster::{ClocksView, FutureInvoiceView, FutureOrderView, FutureRecordsView};
use shopnode_gateway::{Call, Problem};
use storage::{Fault, Read, Span, View};

const MAX_LISTED: usize = 1_000;
/// The leader's clock may be ahead of this node's by so much without being wrong.
const MAX_OFFSET_MS: u64 = 5_000;

/// Sets the shop's time back to this node's clock, and returns the records that are dated after it.
///
/// # Errors
/// `conflict` when the clocks cannot be trusted, and the rejections of [`RewindTime`].
pub async fn rewind_time(
    call: &Call,
    trusts_unsynchronized: bool,
    fingerprint: [u8; 32],
) -> Result<FutureRecordsView, Problem> {
    let clocks = call.app.cluster.clocks().await;
    let to = call.app.clock.now();
    check_clocks(&clocks, to, trusts_unsynchronized)?;
    call.execute(RewindTime { to }, fingerprint).await?;
    // The command may have ended the caller's session, so this read does not check it again.
    let now = call.app.clock.now();
    Ok(call.app.read_local(move |view| Ok(future_records(view, now)?)).await?.value)
}

/// A clock that is still ahead would bring the wrong time back, and one that is behind would date orders in the past.
fn check_clocks(clocks: &ClocksView, now: Timestamp, trusts_unsynchronized: bool) -> Result<(), Problem> {
    let differs = |time: Timestamp| time.millis().abs_diff(now.millis()) > MIN_REWIND_MS;
    if let Some(other) = clocks.clocks.iter().find(|clock| clock.time.is_some_and(differs)) {
        let detail = format!(
            "the clock of node {} differs from this node's: correct the wrong one, and restart its node",
            other.node
        );
        return Err(Problem::new(Code::Conflict, detail));
    }
    if !trusts_unsynchronized && !clocks.clocks.iter().any(|clock| clock.synchronized == Some(true)) {
        let detail = format!(
            "no clock is synchronized: if it is really {now}, run `shopctl clock rewind --unsynchronized`"
        );
        return Err(Problem::new(Code::Conflict, detail));
    }
    Ok(())
}

/// Returns the orders and invoices that are dated after `now`.
///
/// # Errors
/// When the state cannot be read.
pub fn future_records(view: &View<'_>, now: Timestamp) -> Result<FutureRecordsView, Fault> {
    let after = now.plus_millis(MAX_OFFSET_MS);
    let mut orders = Vec::new();
    for entry in view.scan(Span::<Orders>::from(&OrderId::least_at(after))).take(MAX_LISTED + 1) {
        let (id, order) = entry?;
        orders.push(FutureOrderView { id, number: order.number, created_at: order.created_at });
    }
    let mut invoices = Vec::new();
    for entry in view.scan(Span::<Invoices>::from(&InvoiceId::least_at(after))).take(MAX_LISTED + 1) {
        let (id, invoice) = entry?;
        invoices.push(FutureInvoiceView {
            id,
            number: invoice.number,
            order_id: invoice.order,
            issued_at: invoice.issued_at,
        });
    }
    let has_more = orders.len().max(invoices.len()) > MAX_LISTED;
    orders.truncate(MAX_LISTED);
    invoices.truncate(MAX_LISTED);
    Ok(FutureRecordsView { now, orders, invoices, has_more })
}
