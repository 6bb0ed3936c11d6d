use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::order::{Status, guest_holds, lifecycle, payment_id};
use crate::outcome::Outcome;
use crate::payment::settle::in_progress;
use crate::payment::{self, Choice, MAX_ATTEMPTS, Provider, gift_card, offline, pay_later};
use crate::rejection::{Halt, Rejection};
use crate::settings::settings;

/// Opens another attempt to pay an unpaid order. Rejected with `payment_in_progress`, which names the
/// payment, while an attempt is not final. A payment by hand confirms the order at once, as it does when the
/// order is placed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenAttempt {
    pub order: OrderId,
    pub caller: Caller,
    pub choice: Choice,
}

impl Execute for OpenAttempt {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load_for(ctx, self.order, self.caller)?;
        if let Some((position, attempt)) = draft.order.open_attempt() {
            return Err(in_progress(payment_id(self.order, position), attempt.state).into());
        }
        let due = draft.order.due();
        let open = matches!(draft.order.status, Status::PendingPayment | Status::Open);
        if !open || draft.order.cancel_wanted || due <= 0 {
            let paid = if due <= 0 { " and paid" } else { "" };
            let detail = format!("order {} is {}{paid}", self.order, draft.order.status.as_str());
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if self.caller != Caller::Staff {
            crate::advice::check_payment(draft.order.pricing.as_deref(), &self.choice, "/provider")?;
        }
        let settings = settings(&*ctx.tx)?;
        let offline_method = match self.choice.provider {
            Provider::Manual => pay_later::check(ctx, &settings, &self.choice.method, "")?,
            _ => None,
        };
        if draft.order.attempts.len() >= MAX_ATTEMPTS {
            let detail = format!("an order can have at most {MAX_ATTEMPTS} payment attempts");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let position = match self.choice.provider {
            Provider::GiftCard => gift_card::pay(ctx, &mut draft, &self.choice.method, "/method")?,
            _ => payment::open(ctx, &settings, &mut draft.order, &self.choice, "/provider")?,
        };
        if self.choice.provider == Provider::Manual {
            offline::begin(ctx, &settings, self.order, &mut draft.order, offline_method, "/method")?;
        }
        if self.choice.provider == Provider::Manual && draft.order.status == Status::PendingPayment {
            // Staff have chosen to reserve an order that has a payment link.
            if draft.order.link_ends_at().is_none() {
                guest_holds::count(ctx, &settings, &mut draft.order)?;
            }
            lifecycle::confirm(ctx, &mut draft)?;
        }
        if draft.order.attempts[position].hosted.is_some() {
            let order_id = self.order;
            let payment_id = payment_id(self.order, position);
            ctx.emit(Event::Payment(payment::Event::CheckoutRequested { order_id, payment_id }));
        }
        let (id, order) = draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Attempt(payment_id(id, position), order)))
    }
}
