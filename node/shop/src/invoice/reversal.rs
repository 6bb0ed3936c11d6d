//! Cancels invoices that show a payment which staff have reversed.

use storage::{Fault, Read};

use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice::issue::{Issuer, invoices};
use crate::invoice::{IssueOn, Ledgers, MAX_DOCUMENTS, invoicing};
use crate::ledger;
use crate::order::{Order, Status};
use crate::payment::{Attempt, Provider};
use crate::version::REVERSED_INVOICES_SINCE;

/// Cancels the order's invoices if they show more money than has arrived. Storing the order issues their replacement.
pub(crate) fn cancel_if_wrongly_paid(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &Order) -> Result<(), Fault> {
    if ctx.active_version < REVERSED_INVOICES_SINCE || order.unpaid() <= 0 || !can_be_invoiced_again(order) {
        return Ok(());
    }
    let Some(mut invoiced) = ctx.tx.get::<Ledgers>(&id)? else { return Ok(()) };
    let settings = invoicing(&*ctx.tx)?.settings;
    if settings.issue_on == IssueOn::Never
        || invoiced.documents.len() >= MAX_DOCUMENTS
        || ledger::total(&invoiced.postings) == 0
    {
        return Ok(());
    }
    let standing = invoices(&*ctx.tx, &invoiced)?;
    let settled = standing.iter().flat_map(|(_, invoice)| &invoice.settled);
    let shown: i64 =
        settled.filter(|(provider, _)| *provider == Provider::Manual).map(|(_, amount)| amount).sum();
    let manual = order.attempts.iter().filter(|attempt| attempt.provider == Provider::Manual);
    let arrived: i64 = manual.map(Attempt::settled).sum();
    if shown <= arrived {
        return Ok(());
    }
    // No refund belongs to this credit note.
    invoiced.refunds = order.refunds.len() as u8;
    let issuer = Issuer { id, order, settings: &settings };
    issuer.cancel_all(ctx, &mut invoiced)?;
    ctx.tx.put::<Ledgers>(&id, &invoiced)
}

/// After a write-off or a lost dispute, a new invoice would show the buyer what the shop has given up.
fn can_be_invoiced_again(order: &Order) -> bool {
    let is_ended = matches!(order.status, Status::Canceled | Status::Expired) || order.cancel_wanted;
    let has_loss = order.bad_debt() > 0 || order.disputes().any(|dispute| dispute.status.is_lost());
    !is_ended && !has_loss && order.personal.is_some()
}
