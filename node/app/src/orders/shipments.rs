//! Ships one order, or many at once.

use futures::future::join_all;
use shop::ids::OrderId;
use shop::order::{Safeguards, queries};
use shop::version::SAFEGUARDS_SINCE;
use shopnode_api_types::order::{FulfilmentInput, MAX_BATCH, ShipmentInput, ShipmentResult};
use shopnode_api_types::{Checks, item};
use shopnode_gateway::{Call, CommandResult, Problem};

use super::batch::{at_revision, order_error};
use crate::names::{Place, resolve};

/// Commands that are proposed together share a write to the log.
const BATCH_SIZE: usize = 50;

/// Ships units of an order.
///
/// # Errors
/// `invalid_value`, also for a test order or an unpaid one that the input does not allow, and as [`Call::execute`].
pub async fn ship_order(
    call: &Call,
    order: OrderId,
    input: FulfilmentInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let safeguards = Safeguards {
        refuses_test_order: !input.allow_test_order && !call.app.is_trial(),
        refuses_unpaid: !input.allow_unpaid,
    };
    let mut command = input.command(order)?;
    if call.app.health.active_version() >= SAFEGUARDS_SINCE {
        command.safeguards = safeguards;
    } else {
        let checked = call.read_records(|view| {
            let Some(found) = queries::get(view, order)? else { return Ok(()) };
            Ok(safeguards.check(view, order, &found)?)
        });
        checked.await?;
    }
    call.execute(command, fingerprint).await
}

/// Ships all that is left of each order, and returns their results in the same order. One failure does not stop the others.
///
/// # Errors
/// `invalid_value` for an empty or too large batch, or an order that is named twice.
pub async fn ship_orders(
    call: &Call,
    shipments: &[ShipmentInput],
    fingerprint: [u8; 32],
) -> Result<Vec<ShipmentResult>, Problem> {
    let mut checks = Checks::new();
    checks.length("/orders", shipments.len(), 1..=MAX_BATCH, "orders");
    for (at, shipment) in shipments.iter().enumerate().take(MAX_BATCH) {
        if shipments[..at].iter().any(|earlier| earlier.order == shipment.order) {
            checks.fail(format!("{}/order", item("/orders", at)), "the order is named twice");
        }
    }
    checks.finish()?;
    let mut results = Vec::new();
    for some in shipments.chunks(BATCH_SIZE) {
        let sent = Vec::from_iter(some.iter().map(|shipment| ship(call, shipment, fingerprint)));
        for (shipment, result) in some.iter().zip(join_all(sent).await) {
            let error = result.as_ref().err().map(order_error);
            results.push(ShipmentResult { order: shipment.order.to_string(), error });
        }
    }
    Ok(results)
}

async fn ship(call: &Call, shipment: &ShipmentInput, fingerprint: [u8; 32]) -> Result<(), Problem> {
    let order = resolve(call, shipment.order.clone(), Place::Path).await?;
    let input = FulfilmentInput { tracking: shipment.tracking.clone(), ..FulfilmentInput::default() };
    let call = at_revision(call.for_item(&shipment.order)?, order, shipment.if_revision);
    ship_order(&call, order, input, fingerprint).await.map(drop)
}
