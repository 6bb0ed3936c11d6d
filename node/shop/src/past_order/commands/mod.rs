//! The commands of past orders, one file each. Only imports and their undo use them.

mod delete;
mod put;

pub use self::put::Buyer;
use super::model::number_key;
use super::{PastOrders, PastOrdersByCustomer, PastOrdersByNumber};
use crate::ids::PastOrderId;
use crate::{Ctx, Halt};
use storage::Read;

crate::commands! {
    "past_order":
    "put" => put::PutPastOrders { adds_data: true, audited: false, restore: Discard, since: 9 },
    "delete" => delete::DeletePastOrder { adds_data: false, audited: false, restore: Discard, since: 9 },
}

fn remove(ctx: &mut Ctx<'_, '_>, id: PastOrderId) -> Result<(), Halt> {
    let Some(order) = ctx.tx.get::<PastOrders>(&id)? else { return Ok(()) };
    if let Some(customer) = order.customer_id {
        ctx.tx.delete::<PastOrdersByCustomer>(&(customer, id))?;
    }
    ctx.tx.delete::<PastOrdersByNumber>(&(number_key(&order.number), id))?;
    ctx.tx.delete::<PastOrders>(&id)?;
    Ok(())
}
