use serde::{Deserialize, Serialize};

use super::{number_key, remove};
use crate::command::Execute;
use crate::ids::CustomerId;
use crate::past_order::{PastOrder, PastOrders, PastOrdersByCustomer, PastOrdersByNumber};
use crate::tables::Present;
use crate::user::{self, Personal};
use crate::{Ctx, Halt, Outcome, Private};

/// Adds or replaces past orders. An order with a buyer gets that customer, who is created if necessary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutPastOrders {
    pub orders: Vec<(PastOrder, Option<Private<Buyer>>)>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Buyer {
    /// Normalised.
    pub email: String,
    pub name: Option<String>,
}

impl Execute for PutPastOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for (order, buyer) in &self.orders {
            let found = buyer.as_ref().map(|buyer| customer(ctx, buyer.reveal())).transpose()?;
            let id = order.id;
            let customer_id = found.or(order.customer_id);
            remove(ctx, id)?;
            ctx.tx.put::<PastOrders>(&id, &PastOrder { customer_id, ..order.clone() })?;
            ctx.tx.put::<PastOrdersByNumber>(&(number_key(&order.number), id), &Present)?;
            if let Some(customer) = customer_id {
                ctx.tx.put::<PastOrdersByCustomer>(&(customer, id), &Present)?;
            }
        }
        Ok(Outcome::Done)
    }
}

fn customer(ctx: &mut Ctx<'_, '_>, buyer: &Buyer) -> Result<CustomerId, Halt> {
    if let Some(id) = user::holder_of(&*ctx.tx, &buyer.email, None, ctx.active_version)? {
        return Ok(id);
    }
    let Buyer { email, name } = buyer.clone();
    let (phone, addresses, details, terms, internal) = Default::default();
    user::commands::add_customer(
        ctx,
        None,
        Private(Personal { email, name, phone, addresses, details, terms, internal }),
    )
}
