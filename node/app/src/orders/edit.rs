//! Adds, swaps and removes the items of an order.

use shop::ids::OrderId;
use shop::order::{EditOrder, queries};
use shop::payment::LimitedCommand;
use shop::pricing::Occasion;
use shopnode_api_types::order::{EditInput, EditPreview};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use storage::{Fault, View};

use super::order_not_found;
use crate::payments::execute_refund;
use crate::payments::look_up::{Way, before_preview};
use crate::payments::payouts::Planned;

/// Edits an order, and refunds the difference or asks the customer for it. The outcome has the order.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`execute_refund`].
pub async fn edit_order(
    call: &Call,
    id: OrderId,
    input: EditInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = input.command(id)?;
    let command = call.read(move |view| Ok(with_known_skus(view, command)?)).await?.value;
    execute_refund(call, LimitedCommand::Edit(command), fingerprint).await
}

/// Returns what [`edit_order`] would do now.
///
/// # Errors
/// `not_found`, and the rejections of the edit.
pub async fn preview_edit(
    call: &Call,
    id: OrderId,
    input: EditInput,
) -> Result<ReadResult<EditPreview>, Problem> {
    let command = input.command(id)?;
    before_preview(call, id, Way::ToPayments).await;
    let app = call.app.clone();
    let actor = call.principal.actor();
    call.read(move |view| {
        let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
        let occasion =
            Occasion { now: app.health.shop_time(), active_version: app.health.active_version(), actor };
        let plan = with_known_skus(view, command)?.plan(view, &*app.rules.get(view)?, occasion, &order)?;
        let withheld = plan.withheld;
        let planned = Planned { refunds: &plan.refunds, withheld, waiting: plan.waiting, exchanged: 0 };
        Ok(EditPreview::of(&order, &plan, planned.follow(view, (id, &order), occasion.active_version)?))
    })
    .await
}

fn with_known_skus(view: &View<'_>, mut command: EditOrder) -> Result<EditOrder, Fault> {
    for line in &mut command.add {
        if let Some(meant) = shop::input::sku(view, &line.sku)? {
            line.sku = meant;
        }
    }
    Ok(command)
}
