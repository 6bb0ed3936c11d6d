use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice::issue::Issuer;
use crate::invoice::{self, Invoiced, IssueOn, Ledgers, MAX_DOCUMENTS, invoicing, settings};
use crate::order::record::Draft;
use crate::order::{Status, record};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};
use crate::version::LEDGER_SINCE;
use crate::{detail, ledger};

/// Invoices all of an order now: one from before invoices were switched on, or one whose buyer pays against an invoice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueInvoice {
    pub order: OrderId,
    /// Whether a credit note first cancels what is invoiced, such as after a correction of the buyer's address.
    pub replace: bool,
}

impl Execute for IssueInvoice {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        // A dispute that was lost before active version 10 gets its entry now.
        ledger::record(ctx, &mut draft.order, 0);
        draft.reach_tax_point(ctx, ctx.now)?;
        let order = &draft.order;
        let settings = invoicing(&*ctx.tx)?.settings;
        let conflict = |detail: &str| Err(Rejection::new(Code::Conflict, detail).into());
        if settings.issue_on == IssueOn::Never {
            return conflict(detail!("invoices are off: switch them on in the invoice settings"));
        }
        if matches!(order.status, Status::Canceled | Status::Expired) || order.cancel_wanted {
            return conflict(detail!("the order is canceled or has expired"));
        }
        if order.personal.is_none() {
            return Err(record::erased(order).into());
        }
        settings::seller(&*ctx.tx, &settings)??;
        let mut invoiced = match ctx.tx.get::<Ledgers>(&self.order)? {
            Some(invoiced) => invoiced,
            None if self.replace => return conflict(detail!("the order has no invoice to replace")),
            None => Invoiced::new(&settings, order),
        };
        let first = invoiced.documents.len();
        if first >= MAX_DOCUMENTS {
            let detail = format!("an order can have at most {MAX_DOCUMENTS} invoices and credit notes");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let issuer = Issuer { id: self.order, order, settings: &settings };
        if self.replace && ctx.active_version >= LEDGER_SINCE {
            // The new invoice would show the buyer what the shop has given up.
            if order.bad_debt() > 0 || order.disputes().any(|dispute| dispute.status.is_lost()) {
                return conflict(detail!(
                    "an invoice cannot be replaced after a write-off or a lost dispute"
                ));
            }
            if ledger::total(&invoiced.postings) == 0 {
                return conflict(detail!("the order has no invoice to replace"));
            }
        }
        if self.replace {
            // No refund belongs to this credit note.
            invoiced.refunds = order.refunds.len() as u8;
            issuer.cancel_all(ctx, &mut invoiced)?;
        } else {
            invoiced.whole_lines = order.lines.len() as u16;
        }
        if let Some(missing) = issuer.catch_up(ctx, &mut invoiced)? {
            return Err(missing.rejection().into());
        }
        let issued = invoiced.documents.split_off(first);
        if issued.is_empty() {
            return conflict(detail!(
                "nothing is left to invoice: all of the order is invoiced, refunded or free"
            ));
        }
        draft.save(ctx)?;
        Ok(Outcome::Invoice(invoice::Outcome::Issued(issued)))
    }
}
