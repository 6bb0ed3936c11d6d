use serde::{Deserialize, Serialize};
use storage::Since;

use crate::command::Execute;
use crate::ids::OrderId;
use crate::order::notes::{self, Receipt};
use crate::order::record::{Draft, erased};
use crate::payment::{self, MarkPaid};
use crate::private::Private;
use crate::{Code, Ctx, Halt, Money, Outcome, Rejection, Timestamp, detail};

/// As [`MarkPaid`], and keeps the payment's reference and date as a note. A reference may name the payer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordPayment {
    pub order: OrderId,
    pub reference: Private<String>,
    /// A date such as `2027-01-31`.
    pub received_on: Option<String>,
    /// A time within that day in the shop's time zone.
    #[serde(with = "Since::<10>")]
    pub received_at: Option<Timestamp>,
    /// Minor units, at least 1; `None`: all that is due.
    #[serde(with = "Since::<10>")]
    pub amount: Option<i64>,
    /// Whether an amount is rejected if a part of it would have to go back.
    #[serde(with = "Since::<11>")]
    pub rejects_excess: bool,
}

impl Execute for RecordPayment {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let order = Draft::load(ctx, self.order)?.order;
        if order.personal.is_none() && !self.reference.reveal().is_empty() {
            return Err(erased(&order).into());
        }
        let outcome = MarkPaid { order: self.order }.receive(ctx, self.amount, self.received_at)?;
        if let Outcome::Payment(payment::Outcome::Attempt(payment, after)) = &outcome {
            let excess = Money::new(after.refunding() - order.refunding(), order.currency);
            if self.rejects_excess && excess.amount > 0 {
                let detail = detail!("this is {excess} more than is due: check the amount", excess);
                return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
            }
            let receipt = Receipt { payment: *payment, received_on: self.received_on.clone() };
            notes::add(ctx, self.order, self.reference.clone(), Some(receipt))?;
        }
        Ok(outcome)
    }
}
