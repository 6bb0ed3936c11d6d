use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::OrderId;
use crate::order::record::Draft;
use crate::order::{self, payment_id};
use crate::outcome::Outcome;
use crate::payment::settle::{drop_unsent, in_progress};
use crate::payment::{self, State, connected, hosted};
use crate::rejection::Halt;

/// Gives up the order's open hosted attempt. The attempt ends when the provider confirms that its session has expired;
/// if the customer has paid by then, the payment counts. Rejected with `payment_in_progress` if the open attempt is
/// not hosted, or the customer has finished it. Without an open attempt, it changes nothing. At a connected
/// provider it ends at once, unless there is a page that could still be paid and can be closed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelAttempt {
    pub order: OrderId,
    pub caller: Caller,
}

impl Execute for CancelAttempt {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load_for(ctx, self.order, self.caller)?;
        let Some((position, attempt)) = draft.order.open_attempt() else {
            return Ok(order::Outcome::of(draft.unchanged()));
        };
        let order_id = self.order;
        let payment_id = payment_id(self.order, position);
        let now = ctx.now;
        if attempt.in_session().is_none() || attempt.is_clearing() {
            return Err(in_progress(payment_id, attempt.state).into());
        }
        let capabilities = attempt.capabilities();
        let ends_at_once =
            !(capabilities.ends_attempts || (capabilities.can_close && attempt.has_payable_page()));
        if !ends_at_once && attempt.act_until.is_some_and(|until| until <= now) {
            return Ok(order::Outcome::of(draft.unchanged()));
        }
        if attempt.state == State::Created {
            drop_unsent(ctx, &mut draft);
        } else if ends_at_once {
            connected::give_up(ctx, &mut draft, position, None)?;
        } else {
            let attempt = &mut draft.order.attempts[position];
            attempt.act_until = Some(now);
            attempt.next_action = None;
            attempt.updated_at = now;
            ctx.emit(Event::Payment(payment::Event::CancelRequested { order_id, payment_id }));
        }
        hosted::allow_another_choice(ctx, &mut draft.order);
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}
