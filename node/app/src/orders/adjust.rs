//! Reduces a price, corrects the tax, or writes off what is unpaid.

use shop::ids::OrderId;
use shop::order::{AdjustOrder, queries};
use shop::payment::LimitedCommand;
use shop::{Code, detail};
use shopnode_api_types::order::{OrderAdjustmentInput, OrderAdjustmentPreview};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use shopnode_integrations::tax::Purpose;

use super::order_not_found;
use crate::payments::execute_refund;
use crate::payments::look_up::{Way, before_preview};
use crate::payments::payouts::Planned;
use crate::pricing::tax_services::check_vat_id;

/// Adjusts an order. The outcome has the order.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`execute_refund`].
pub async fn adjust_order(
    call: &Call,
    id: OrderId,
    input: OrderAdjustmentInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = command(call, id, input, &Purpose::Order(call.dedupe(fingerprint))).await?;
    execute_refund(call, LimitedCommand::Adjust(command), fingerprint).await
}

/// Returns what [`adjust_order`] would do now.
///
/// # Errors
/// `not_found`, and the rejections of the adjustment.
pub async fn preview_adjustment(
    call: &Call,
    id: OrderId,
    input: OrderAdjustmentInput,
) -> Result<ReadResult<OrderAdjustmentPreview>, Problem> {
    let command = command(call, id, input, &Purpose::Quote).await?;
    before_preview(call, id, Way::ToPayments).await;
    let active_version = call.app.health.active_version();
    call.read(move |view| {
        let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
        let plan = command.plan(view, &order, active_version)?;
        let withheld = plan.refunded_before;
        let planned = Planned { refunds: &plan.refunds, withheld, waiting: plan.waiting, exchanged: 0 };
        Ok(OrderAdjustmentPreview::of(&order, &plan, planned.follow(view, (id, &order), active_version)?))
    })
    .await
}

async fn command(
    call: &Call,
    id: OrderId,
    input: OrderAdjustmentInput,
    purpose: &Purpose,
) -> Result<AdjustOrder, Problem> {
    let found = call.read_records(|view| {
        let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
        Ok((order.currency, input.vat_id_to_check(&order)?, call.app.rules.get(view)?))
    });
    let (currency, vat_id, rules) = found.await?.value;
    let Some(vat_id) = vat_id else { return Ok(input.command(id, currency, None)?) };
    let unfit = || {
        let detail = detail!("the shop and the VAT ID must be from different EU member states");
        Problem::at(Code::InvalidValue, "/vat_id", detail)
    };
    let table = rules.tax.as_ref().ok_or_else(unfit)?;
    let check = Box::pin(check_vat_id(call, table, &vat_id, purpose)).await.ok_or_else(unfit)?;
    if !call.app.tax.has_vies() {
        let detail = detail!("VIES is not set up: set tax.vies_url in the configuration to check VAT IDs");
        return Err(Problem::at(Code::InvalidValue, "/vat_id", detail));
    }
    Ok(input.command(id, currency, Some((vat_id, check)))?)
}
