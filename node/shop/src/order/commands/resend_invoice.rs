use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::email::{Kind, Notification, State};
use crate::ids::InvoiceId;
use crate::invoice::{Ledgers, queries};
use crate::order::record::{Draft, erased};
use crate::order::{self, EmailResent};
use crate::{Code, Ctx, Event, Halt, Outcome, Rejection, outbox};

/// Emails an invoice or a credit note by itself, to the address that its order has now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendInvoice {
    pub invoice: InvoiceId,
}

impl Execute for ResendInvoice {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let missing = || Rejection::new(Code::NotFound, format!("there is no invoice {}", self.invoice));
        let invoice = queries::invoice(&*ctx.tx, self.invoice)?.ok_or_else(missing)?;
        let order = invoice.order;
        let draft = Draft::load(ctx, invoice.order)?;
        if draft.order.personal.is_none() {
            return Err(erased(&draft.order).into());
        }
        let ledger = ctx.tx.get::<Ledgers>(&order)?.ok_or_else(missing)?;
        let kind = Kind::of_document(&ledger, self.invoice, invoice.kind).ok_or_else(missing)?;
        let resent = EmailResent { order_id: order, number: draft.order.number, original_seq: None };
        let seq = ctx.emit(Event::Order(order::Event::EmailResent(resent)));
        let now = ctx.now;
        let state = State::Pending { next_at: now };
        outbox::store(ctx, seq, &Notification { kind, order, created_at: now, tries: 0, state })?;
        draft.save(ctx)?;
        Ok(Outcome::Done)
    }
}
