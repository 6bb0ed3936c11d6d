use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice::WaitingInvoices;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};

/// Issues the invoices that have waited for a rate or a number. One that still lacks it keeps waiting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueWaitingInvoices {
    pub orders: Vec<OrderId>,
}

impl IssueWaitingInvoices {
    pub const MAX_ORDERS: usize = 20;
}

impl Execute for IssueWaitingInvoices {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if self.orders.len() > Self::MAX_ORDERS {
            let detail = format!("a command can name at most {} orders", Self::MAX_ORDERS);
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        for id in &self.orders {
            if !ctx.tx.contains::<WaitingInvoices>(id)? {
                continue;
            }
            ctx.tx.delete::<WaitingInvoices>(id)?;
            // Storing an order issues what is due.
            if let Some(draft) = Draft::find(ctx, *id)? {
                draft.save(ctx)?;
            }
        }
        Ok(Outcome::Done)
    }
}
