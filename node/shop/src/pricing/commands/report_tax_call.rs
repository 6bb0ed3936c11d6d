use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::order::Orders;
use crate::outcome::Outcome;
use crate::pricing::tax::problems::{self, TaxProblemKind};
use crate::pricing::tax::transactions::{self, TaxCallError, TaxCalls, TaxRecords};
use crate::rejection::Halt;

const HOUR_MILLIS: u64 = 60 * 60 * 1_000;
/// How long a refused call is retried: the merchant has a weekend to fix the account.
const REFUSAL_MILLIS: u64 = 3 * 24 * HOUR_MILLIS;
/// How long any call is retried. Calculations expire by then.
const OUTAGE_MILLIS: u64 = 90 * 24 * HOUR_MILLIS;

/// Records the result of an order's call to the tax provider. A report about an earlier call or try changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportTaxCall {
    pub fence: Fence,
    pub order: OrderId,
    /// The call's `number` and `failures` when it was sent.
    pub number: u32,
    pub failures: u32,
    /// The provider's id of the new transaction.
    pub result: Result<String, TaxCallError>,
}

impl Execute for ReportTaxCall {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let id = self.order;
        let call = ctx.tx.get::<TaxCalls>(&id)?.filter(|call| call.number == self.number);
        let (Some(mut call), Some(mut record), Some(order)) =
            (call, ctx.tx.get::<TaxRecords>(&id)?, ctx.tx.get::<Orders>(&id)?)
        else {
            return Ok(Outcome::Done);
        };
        let age = ctx.now.since(call.created_at);
        match &self.result {
            Ok(transaction) => {
                record.add(&order, call.request, transaction.clone());
                ctx.tx.put::<TaxRecords>(&id, &record)?;
                ctx.tx.delete::<TaxCalls>(&id)?;
                transactions::plan(ctx, id, &order)?;
            }
            Err(_) if call.failures != self.failures => {}
            // What the provider has of this order is not known, so the merchant takes it over.
            Err(error) if age >= if error.is_refusal { REFUSAL_MILLIS } else { OUTAGE_MILLIS } => {
                ctx.tx.delete::<TaxRecords>(&id)?;
                ctx.tx.delete::<TaxCalls>(&id)?;
                problems::note(ctx, TaxProblemKind::TransactionFailed, &error.detail, Some(order.number))?;
            }
            Err(error) => {
                call.due_at = ctx.now.plus_millis((250_u64 << call.failures.min(16)).min(HOUR_MILLIS));
                call.failures += 1;
                call.spent_keys += u32::from(error.is_stored);
                call.last_error = Some(problems::bounded(&error.detail));
                ctx.tx.put::<TaxCalls>(&id, &call)?;
            }
        }
        Ok(Outcome::Done)
    }
}
