use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::event::Event;
use crate::ids::OrderId;
use crate::money::Money;
use crate::order::record::Draft;
use crate::order::{Status, lifecycle, payment_id};
use crate::outcome::Outcome;
use crate::payment::settle::{in_progress, settle};
use crate::payment::{self, Attempt, CaptureMode, Choice, MAX_ATTEMPTS, Provider, State};
use crate::rejection::{Halt, Rejection};
use crate::settings::settings;
use crate::time::Timestamp;

/// Records that an order was paid outside the shop, in cash or by bank transfer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MarkPaid {
    pub order: OrderId,
}

impl Execute for MarkPaid {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.receive(ctx, None, None)
    }
}

impl MarkPaid {
    /// Records `amount` minor units, or all that is due. What is missing stays open, and what is too much is refunded.
    pub(crate) fn receive(
        &self,
        ctx: &mut Ctx<'_, '_>,
        amount: Option<i64>,
        received_at: Option<Timestamp>,
    ) -> Result<Outcome, Halt> {
        if amount.is_some_and(|amount| amount < 1) {
            return Err(Rejection::at(
                Code::InvalidValue,
                "/amount",
                detail!("a payment must be more than 0"),
            )
            .into());
        }
        let mut draft = Draft::load(ctx, self.order)?;
        let amount = amount.or(Some(draft.order.bad_debt()).filter(|debt| *debt > 0));
        let status = draft.order.status;
        let open = matches!(status, Status::PendingPayment | Status::Open) && !draft.order.cancel_wanted;
        if amount.is_none() && (!open || draft.order.is_paid()) {
            let paid = if draft.order.is_paid() { " and paid" } else { "" };
            let detail = format!("order {} is {}{paid}", self.order, status.as_str());
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        // The balance of an edit has no open attempt, so that the customer can still choose how to pay it.
        let asks_for_rest =
            open && (status == Status::PendingPayment || draft.order.open_attempt().is_some());
        let position = match draft.order.open_attempt() {
            Some((position, attempt)) if attempt.provider == Provider::Manual => position,
            Some((position, attempt)) => {
                return Err(in_progress(payment_id(self.order, position), attempt.state).into());
            }
            None => self.open(ctx, &mut draft)?,
        };
        let currency = draft.order.currency;
        let asked = &draft.order.attempts[position];
        let gained = amount.unwrap_or(asked.amount);
        payment::gift_card_limit::count_payment(ctx, &draft.order, gained)?;
        let leaves_rest = asks_for_rest && gained < asked.amount;
        if leaves_rest {
            check_room(&draft)?;
            let rest = Attempt {
                amount: asked.amount - gained,
                is_rest: true,
                updated_at: ctx.now,
                ..asked.clone()
            };
            draft.order.attempts.push(rest);
        }
        let attempt = &mut draft.order.attempts[position];
        attempt.amount = gained;
        attempt.received_at = received_at;
        attempt.state = State::Captured;
        attempt.authorized = gained;
        attempt.captured = gained;
        attempt.updated_at = ctx.now;
        let order_id = self.order;
        let payment_id = payment_id(self.order, position);
        let amount = Money::new(gained, currency);
        ctx.emit(Event::Payment(payment::Event::Captured { order_id, payment_id, amount }));
        // Like any order that is paid later, it keeps its stock.
        if leaves_rest && status == Status::PendingPayment {
            lifecycle::confirm(ctx, &mut draft)?;
        }
        settle(ctx, &mut draft, position, gained)?;
        let (_, order) = draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Attempt(payment_id, order)))
    }

    fn open(&self, ctx: &Ctx<'_, '_>, draft: &mut Draft) -> Result<usize, Halt> {
        check_room(draft)?;
        let choice =
            Choice { provider: Provider::Manual, method: String::new(), capture: Some(CaptureMode::Manual) };
        let settings = settings(&*ctx.tx)?;
        payment::open(ctx, &settings, &mut draft.order, &choice, "")
    }
}

pub(super) fn check_room(draft: &Draft) -> Result<(), Rejection> {
    if draft.order.attempts.len() >= MAX_ATTEMPTS {
        let detail = format!("an order can have at most {MAX_ATTEMPTS} payment attempts");
        return Err(Rejection::new(Code::LimitReached, detail));
    }
    Ok(())
}
