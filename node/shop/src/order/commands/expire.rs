use serde::{Deserialize, Serialize};

use crate::calendar::Calendar;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::order::record::Draft;
use crate::order::{self, Hold, Status, lifecycle};
use crate::outcome::Outcome;
use crate::payment;
use crate::rejection::{Halt, Rejection};

/// Expires an order that was not paid in time, and releases its stock. Rejected while a payment is in flight,
/// which pins the hold. An order that was to be paid later is confirmed already, so it is canceled instead.
///
/// An order's page names only the last day of a deadline or a payment link. If the time that is stored for it is within that
/// day, as after an upgrade or a change of zone, it moves to the day's end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpireOrder {
    pub fence: Fence,
    pub order: OrderId,
}

impl Execute for ExpireOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let mut draft = Draft::load(ctx, self.order)?;
        if let Some(deadline) = draft.order.pay_by() {
            if ctx.now < deadline {
                let detail = format!("order {} can be paid until {deadline}", self.order);
                return Err(Rejection::new(Code::Conflict, detail).into());
            }
            let last_moment = Calendar::of(ctx)?.last_moment(deadline);
            if let Some(attempt) = draft.order.attempts.iter_mut().find(|attempt| !attempt.state.is_final()) {
                if ctx.now < last_moment {
                    attempt.act_until = Some(last_moment);
                    return Ok(order::Outcome::of(draft.save(ctx)?));
                }
                attempt.failure = Some(payment::DEADLINE_PASSED.to_owned());
            }
            draft.order.cancel_wanted = true;
            payment::undo(ctx, &mut draft)?;
            return Ok(order::Outcome::of(draft.save(ctx)?));
        }
        let expires_at = match (draft.order.status, draft.order.hold) {
            // The restore may have discarded its payment.
            _ if draft.order.restore_hold.is_some() => return Ok(Outcome::Done),
            (Status::PendingPayment, Hold::Active { expires_at }) => expires_at,
            _ => return Ok(Outcome::Done),
        };
        if draft.order.is_pinned() {
            let detail = format!("a payment for order {} is in progress", self.order);
            return Err(Rejection::new(Code::PaymentInProgress, detail).into());
        }
        if ctx.now < expires_at {
            let detail = format!("order {} is held until {expires_at}", self.order);
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if draft.order.link_ends_at().is_some() {
            let last_moment = Calendar::of(ctx)?.last_moment(expires_at);
            if ctx.now < last_moment {
                draft.order.hold = Hold::Active { expires_at: last_moment };
                return Ok(order::Outcome::of(draft.save(ctx)?));
            }
        }
        payment::drop_unsent(ctx, &mut draft);
        lifecycle::expire(ctx, &mut draft)?;
        payment::gift_card::release(ctx, &mut draft)?;
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

#[cfg(test)]
mod tests {
    use super::ExpireOrder;
    use crate::codes::Code;
    use crate::order::testing::{Desk, fence, lines};
    use crate::order::{Order, Orders, PlaceOrder, RequestPayment, Status};
    use crate::outcome::Outcome;
    use crate::payment::{Choice, Provider, Step, next_step};
    use crate::time::Timestamp;

    #[test]
    fn an_order_expires_when_its_time_is_over_and_only_once() {
        let mut desk = Desk::new();
        let order = desk.place(lines(&[("TEA-1", 2)]));
        let expire = || ExpireOrder { fence: fence(), order };
        assert_eq!(desk.harness.refused(expire()).code, Code::Conflict);
        desk.harness.pass_millis(30 * 60 * 1_000);
        desk.harness.ok(expire());
        assert_eq!((desk.order(order).status, desk.levels("TEA-1").held), (Status::Expired, 0));
        assert_eq!(desk.order(order).attempts[0].state, crate::payment::State::Canceled);
        assert_eq!(desk.harness.ok(expire()), Outcome::Done);
    }

    #[test]
    fn an_order_that_a_restore_holds_does_not_expire() {
        let mut desk = Desk::new();
        desk.harness.active_version = crate::VERSIONS.most;
        let order = desk.place(PlaceOrder { payment: None, ..lines(&[("TEA-1", 2)]) });
        let free = desk.order(order);
        let held = Order { restore_hold: Some(Box::default()), ..free.clone() };
        let much_later = Timestamp::from_millis(1 << 42);
        assert!(matches!(next_step(order, &free, much_later), Some(Step::Expire)));
        assert!(next_step(order, &held, much_later).is_none());

        desk.write::<Orders>(&order, &held);
        desk.harness.pass_millis(86_400_000);
        desk.harness.ok(ExpireOrder { fence: fence(), order });
        assert_eq!((desk.order(order).status, desk.levels("TEA-1").held), (Status::PendingPayment, 2));
    }

    #[test]
    fn an_order_from_before_the_upgrade_gets_all_of_the_day_that_its_page_names() {
        const HOUR_MILLIS: u64 = 3_600_000;
        let mut desk = Desk::new();
        desk.harness.active_version = 11;
        desk.settings(|settings| {
            settings.manual_payments = true;
            settings.manual_payment_days = Some(1);
        });
        desk.harness.pass_millis(8 * HOUR_MILLIS);
        let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
        let later = desk.place(PlaceOrder { payment, ..lines(&[("TEA-1", 1)]) });
        let linked = desk.place(PlaceOrder { payment: None, ..lines(&[("TEA-1", 1)]) });
        desk.harness.ok(RequestPayment { order: linked, days: 1, send_email: false });

        desk.harness.active_version = crate::VERSIONS.most;
        for (hours, expected) in
            [(24, [Status::Open, Status::PendingPayment]), (16, [Status::Canceled, Status::Expired])]
        {
            desk.harness.pass_millis(hours * HOUR_MILLIS);
            for order in [later, linked] {
                desk.harness.ok(ExpireOrder { fence: fence(), order });
            }
            assert_eq!([later, linked].map(|order| desk.order(order).status), expected);
        }
    }

    #[test]
    fn a_stale_worker_expires_nothing() {
        let mut desk = Desk::new();
        let order = desk.place(lines(&[("TEA-1", 2)]));
        desk.harness.pass_millis(30 * 60 * 1_000);
        let fence = crate::lease::Fence { epoch: 0, ..fence() };
        assert_eq!(desk.harness.refused(ExpireOrder { fence, order }).code, Code::StaleEpoch);
    }
}
