use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::metadata::{self, Holder};
use crate::order::notes::OrderNotes;
use crate::order::record::Draft;
use crate::order::{self, lifecycle};
use crate::outcome::Outcome;
use crate::pricing::promotion::uses;
use crate::rejection::Halt;
use crate::tables::rules::OfOrder;
use crate::version::PERSONAL_USES_SINCE;

/// Erases personal data from orders; the orders stay. Orders that do not exist, or are erased already, are
/// skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EraseOrders {
    /// At most 200.
    pub orders: Vec<OrderId>,
}

impl Execute for EraseOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for order in &self.orders {
            erase(ctx, *order)?;
        }
        Ok(Outcome::Done)
    }
}

/// Erases personal data from one order, within another command. Returns whether there was any.
pub fn erase(ctx: &mut Ctx<'_, '_>, id: OrderId) -> Result<bool, Halt> {
    let Some(mut draft) = Draft::find(ctx, id)? else {
        return Ok(false);
    };
    let Some(personal) = draft.order.personal.take() else {
        return Ok(false);
    };
    metadata::relist(ctx.tx, Holder::Order, id.0, Some(&personal.reveal().details.metadata), None)?;
    metadata::relist(ctx.tx, Holder::InternalOrder, id.0, Some(&personal.reveal().internal.metadata), None)?;
    draft.order.erase_labels();
    if ctx.active_version >= PERSONAL_USES_SINCE {
        uses::erase(ctx.tx, &mut draft.order)?;
    }
    for table in OfOrder::ALL {
        match table {
            OfOrder::CartCheckouts => {
                draft.order.cart.map_or(Ok(()), |cart| crate::cart::erase(ctx, cart))?
            }
            OfOrder::OrderNotes => {
                ctx.tx.delete::<OrderNotes>(&id)?;
                draft.order.restore_hold = None;
            }
            OfOrder::ReturnTexts => crate::returns::texts::erase(ctx.tx, id, &draft.order)?,
            OfOrder::Withdrawals => crate::withdrawal::erase_of_order(ctx, id)?,
            OfOrder::Purchases => crate::meta::erase(ctx, draft.order.number)?,
            OfOrder::Invoices => crate::invoice::erase_later(ctx, id)?,
        }
    }
    lifecycle::emit(ctx, &draft, order::Event::Erased);
    draft.save(ctx)?;
    Ok(true)
}
