//! Money that buyers pay outside the shop.

use shop::ids::OrderId;
use shop::order::queries as orders;
use shop::payment::{LimitedCommand, MarkPaid};
use shop::settings::settings;
use shop::version::RECEIVABLES_SINCE;
use shopnode_api_types::order::MarkPaidInput;
use shopnode_api_types::settings::time_zone;
use shopnode_gateway::{Call, CommandResult, Problem};

use super::execute_refund;
use crate::orders::order_not_found;

/// Records a payment that has arrived.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`execute_refund`].
pub async fn record_payment(
    call: &Call,
    id: OrderId,
    input: MarkPaidInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    if input == MarkPaidInput::default() {
        return call.execute(MarkPaid { order: id }, fingerprint).await;
    }
    let found = call.read_records(|view| {
        Ok((orders::get(view, id)?.ok_or_else(order_not_found)?.currency, settings(view)?.time_zone))
    });
    let (currency, zone) = found.await?.value;
    let mut command = input.command(id, currency, &time_zone(zone.as_deref()), call.app.clock.now())?;
    if call.app.health.active_version() < RECEIVABLES_SINCE {
        command.received_at = None;
    }
    if command.amount.is_some() {
        execute_refund(call, LimitedCommand::RecordPayment(command), fingerprint).await
    } else {
        call.execute(command, fingerprint).await
    }
}
