//! Binds a ticket of the waiting room to the first buyer who orders with it.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::ids::{CartId, CustomerId};
use crate::{Code, Ctx, Halt, Rejection, Timestamp, table};

/// Well above the time for which a ticket is valid after its admission.
const KEPT_MILLIS: u64 = 60 * 60 * 1_000;

/// It begins with a time, so that the oldest comes first.
pub type TicketId = [u8; 16];

table!(
    /// The tickets with which orders were placed, from active version 10 on.
    UsedTickets: TicketId => UsedTicket,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedTicket {
    pub buyer: Buyer,
    pub used_at: Timestamp,
}

storage::versioned!(UsedTicket, 1);

/// A guest is known only by their cart, which is placed again after a failed payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Buyer {
    pub customer: Option<CustomerId>,
    pub cart: Option<CartId>,
}

pub fn may_use_ticket(read: &dyn ReadBytes, ticket: &TicketId, buyer: Buyer) -> Result<bool, Fault> {
    Ok(read.get::<UsedTickets>(ticket)?.is_none_or(|used| match used.buyer {
        Buyer { customer: Some(customer), .. } => buyer.customer == Some(customer),
        Buyer { customer: None, cart } => cart.is_some() && cart == buyer.cart,
    }))
}

pub(crate) fn use_ticket(ctx: &mut Ctx<'_, '_>, ticket: &TicketId, buyer: Buyer) -> Result<(), Halt> {
    if !may_use_ticket(&*ctx.tx, ticket, buyer)? {
        let detail = "the waiting room ticket was already used for another order: get a new one";
        return Err(Rejection::new(Code::InWaitingRoom, detail).into());
    }
    // Each use removes more old records than it adds, so no worker has to.
    let oldest = ctx.tx.scan(Span::<UsedTickets>::all()).take(2).collect::<Result<Vec<_>, _>>()?;
    for (id, used) in oldest {
        if ctx.now.since(used.used_at) > KEPT_MILLIS {
            ctx.tx.delete::<UsedTickets>(&id)?;
        }
    }
    Ok(ctx.tx.put::<UsedTickets>(ticket, &UsedTicket { buyer, used_at: ctx.now })?)
}
