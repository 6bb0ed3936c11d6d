use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes, Span};

use super::health::StripeHealthTable;
use super::{StripeConnection, StripeRecord, StripeTable, stripe};
use crate::command::Execute;
use crate::order::queries::load;
use crate::order::{Order, OrdersByStatus, Status};
use crate::payment::{PaymentWork, PaymentsByState, Provider, State};
use crate::rejection::check_revision;
use crate::version::STRIPE_HEALTH_SINCE;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// The most orders that the command reads.
const MAX_ORDERS: usize = 10_000;

/// Replaces or removes the Stripe account. A change of account is rejected with `payment_in_progress` while a payment or
/// a refund is unfinished: the new account would not know its idempotency key, and could charge the card again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetStripe {
    pub if_revision: u64,
    pub connection: Option<StripeConnection>,
    /// Whether payments use the key in the configuration file. The node has then verified that `connection` is of the same account.
    pub is_overridden: bool,
}

impl Execute for SetStripe {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = stripe(&*ctx.tx)?;
        check_revision(Some(self.if_revision), before.revision, "the Stripe account")?;
        if before.connection == self.connection {
            return Ok(Outcome::Done);
        }
        let both = before.connection.as_ref().zip(self.connection.as_ref());
        if !self.is_overridden && !both.is_some_and(|(old, new)| old.account.is_same(&new.account)) {
            require_no_payment(&*ctx.tx, before.connection.is_some())?;
        }
        if ctx.active_version >= STRIPE_HEALTH_SINCE {
            // It was about the old keys.
            ctx.tx.delete::<StripeHealthTable>(&())?;
        }
        let connection = self.connection.clone();
        let revision = before.revision + 1;
        ctx.tx.put::<StripeTable>(&(), &StripeRecord { connection, updated_at: ctx.now, revision })?;
        Ok(Outcome::Done)
    }
}

fn require_no_payment(read: &dyn ReadBytes, has_key: bool) -> Result<(), Halt> {
    let pending = read.scan::<OrdersByStatus>(Span::prefix(&Status::PendingPayment.key()));
    let in_work = read.scan::<PaymentWork>(Span::all()).map(|entry| entry.map(|(id, _)| id));
    // `created` lists every unpaid invoice. A card payment in that state is pending or in work.
    let states = State::OPEN.into_iter().filter(|state| *state != State::Created);
    let open = states.flat_map(|state| read.scan::<PaymentsByState>(Span::prefix(&state.key())));
    let ids = pending.chain(open).map(|entry| entry.map(|((_, id), _)| id)).chain(in_work);
    for (count, id) in ids.enumerate() {
        let (_, order) = load(read, id?)?;
        let detail = if is_unfinished(&order, has_key) {
            detail!(
                "order {number} has an unfinished payment or refund at Stripe: change the account when it has ended",
                number = order.number
            )
        } else if count == MAX_ORDERS {
            detail!("too many orders are being paid: change the Stripe account later").into()
        } else {
            continue;
        };
        return Err(Rejection::new(Code::PaymentInProgress, detail).into());
    }
    Ok(())
}

/// A call that was never sent counts only if a worker has a key with which it may be about to send it.
fn is_unfinished(order: &Order, has_key: bool) -> bool {
    let is_refunding = |ordinal: u8| {
        let mut refunds = order.refunds.iter().filter(|refund| refund.payment.ordinal() == ordinal);
        refunds.any(|refund| !refund.state.is_final() && (has_key || refund.sent.is_some()))
    };
    (1..).zip(&order.attempts).any(|(ordinal, attempt)| {
        let is_open = !attempt.state.is_final() && (has_key || attempt.state != State::Created);
        attempt.provider == Provider::Stripe && (is_open || is_refunding(ordinal))
    })
}
