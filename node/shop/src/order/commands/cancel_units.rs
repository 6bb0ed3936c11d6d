use serde::{Deserialize, Serialize};

use super::fulfil::{all_left, line_with};
use crate::actor::Caller;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::OrderId;
use crate::inventory::{self, Claim, Outstanding, Reason};
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::order::{self, CancelOrder, Edit, Order, Status, UnitsCanceled, totals};
use crate::outcome::Outcome;
use crate::payment::{self, CreditSource, Payout, Purpose, RefundCause, RefundedLine};
use crate::rejection::{Halt, Rejection};
use crate::replay::refunds as old;
use crate::version::BALANCE_SINCE;

/// All other causes of entries in the ledger have limits of their own.
const MAX_ENTRIES: usize = 1_000;

/// Cancels units of an open order that have not shipped: some lines, some units, or all that is left.
///
/// Their stock is released, the order's total is reduced, and what was paid for them is refunded. If the
/// order has no other units, shipped or not, the whole order is canceled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelUnits {
    pub order: OrderId,
    /// The position of each line in the order, and the units to cancel. Empty: all units that have not
    /// shipped.
    #[serde(with = "crate::order::position")]
    pub lines: Vec<(u16, u32)>,
}

impl Execute for CancelUnits {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        self.check(&draft.order)?;
        let before = draft.order.account.is_some().then(|| draft.order.balance());
        let lines = if self.lines.is_empty() { all_left(&draft.order) } else { self.lines.clone() };
        let (rows, mut value) = take_out(&mut draft.order, &lines)?;
        if draft.order.all_shipped() && !draft.order.any_shipped() {
            return CancelOrder { order: self.order, caller: Caller::Staff }.execute(ctx);
        }
        payment::check_at_rest(self.order, &draft.order)?;
        inventory::release(ctx, self.order, rows, Claim::Commit, Reason::Released)?;
        ctx.emit(Event::Order(order::Event::UnitsCanceled(UnitsCanceled {
            order_id: self.order,
            number: draft.order.number,
            units: lines.iter().map(|(_, units)| u64::from(*units)).sum(),
        })));
        let edit = Edit::of(&draft.order, ctx.now, &value);
        if let Some(before) = before {
            draft.order.credit_canceled(&mut value, true);
            Payout::since(&before, &draft.order).send(ctx, &mut draft, RefundCause::UnitsCanceled, value)?;
            payment::ask_for_less(ctx, &mut draft);
        } else {
            old::settle::refund_canceled_units(ctx, &mut draft, value)?;
        }
        draft.order.record_cancellation(edit)?;
        complete_if_done(ctx, &mut draft);
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

impl CancelUnits {
    fn check(&self, order: &Order) -> Result<(), Rejection> {
        if order.status != Status::Open || order.cancel_wanted {
            let wish = if order.cancel_wanted { " and has a pending cancellation" } else { "" };
            let detail = format!("order {} is {}{wish}", self.order, order.status.as_str());
            return Err(Rejection::new(Code::Conflict, detail));
        }
        if order.ledger.len() >= MAX_ENTRIES && !self.lines.is_empty() {
            let detail = "the order has reached its limit of changes: ship what the buyer wants, and cancel the rest at once";
            return Err(Rejection::new(Code::LimitReached, detail));
        }
        if order.all_shipped() {
            let detail = format!("all of order {} has shipped: nothing is left to cancel", self.order);
            return Err(Rejection::new(Code::Conflict, detail));
        }
        Ok(())
    }
}

impl Order {
    /// Returns whether the order has no other units than these, which have not shipped.
    pub(crate) fn has_only(&self, lines: &[(u16, u32)]) -> bool {
        let mut left = (0..).zip(self.lines.iter().map(order::Line::outstanding));
        !self.any_shipped() && left.all(|units| units.1 == 0 || lines.contains(&units))
    }

    /// Credits units that were just taken out. With `may_end_delivery`, it adds the shipping if no parcel will leave, or the
    /// delivery of a withdrawn order of which the buyer keeps nothing.
    pub(crate) fn credit_canceled(&mut self, canceled: &mut Purpose, may_end_delivery: bool) {
        if may_end_delivery && self.has_no_parcel() {
            canceled.shipping = self.refundable_shipping();
        } else if may_end_delivery && self.has_withdrawal {
            canceled.shipping = self.delivery_with(&[]);
        }
        if *canceled != Purpose::default() {
            self.credit(CreditSource::Request, canceled.clone());
        }
    }

    pub(crate) fn has_no_parcel(&self) -> bool {
        self.all_goods_shipped() && !self.any_goods_shipped()
    }

    /// Returns what canceling these units would give back.
    pub fn payout_of_canceling(&self, lines: &[(u16, u32)]) -> Payout {
        if self.has_only(lines) {
            return self.cancellation_payout();
        }
        let mut after = Self { labels: Vec::new(), ..self.at_version(BALANCE_SINCE).into_owned() };
        let before = after.balance();
        let Ok((_, mut canceled)) = take_out(&mut after, lines) else { return Payout::default() };
        after.credit_canceled(&mut canceled, true);
        Payout::since(&before, &after)
    }
}

/// Removes units from the order's lines and totals. Returns the released units of each stock row, and their
/// value. Units go back first to the location that was allocated last.
pub(crate) fn take_out(order: &mut Order, lines: &[(u16, u32)]) -> Result<(Outstanding, Purpose), Rejection> {
    let mut rows = Outstanding::new();
    let mut value = Purpose::default();
    for (position, (index, units)) in lines.iter().enumerate() {
        let placed =
            order.pricing.as_ref().and_then(|pricing| pricing.lines.get(usize::from(*index))).cloned();
        let line = line_with(order, position, *index, *units)?;
        let priced: u32 = line.allocations.iter().map(|allocation| allocation.quantity).sum();
        let skipped = line.quantity - priced;
        order.check_reduced(*index)?;
        let adjusted = order.release_adjustments(*index, *units, skipped);
        let line = &mut order.lines[usize::from(*index)];
        let mut missing = *units;
        for allocation in line.allocations.iter_mut().rev() {
            let taken = allocation.outstanding().min(missing);
            if taken > 0 {
                allocation.quantity -= taken;
                missing -= taken;
                inventory::add_to(&mut rows, &line.sku, line.variant, allocation.location, taken);
            }
        }
        line.allocations.retain(|allocation| allocation.quantity > 0);
        let change = totals::take_out(line, placed.as_ref(), *units, priced);
        order.totals.take(change);
        value.lines.push(RefundedLine {
            line: *index,
            quantity: *units,
            amount: change.total - adjusted,
            is_removed: true,
        });
    }
    order.check_claimed_units()?;
    Ok((rows, value))
}

#[cfg(test)]
mod tests {
    use super::CancelUnits;
    use crate::actor::Caller;
    use crate::codes::Code;
    use crate::ids::{OrderId, PaymentId, RefundId};
    use crate::inventory::{AdjustStock, Levels};
    use crate::order::testing::{Desk, card, lines, refund_report, sku};
    use crate::order::{CancelOrder, FulfilOrder, FulfilmentStatus, PlaceOrder, Status};
    use crate::payment::{
        CaptureMode, Intent, MarkPaid, Operation, PaymentStatus, Provider, RefundCause, RefundStatus,
        RequestCapture, RequestRefund, Source, State,
    };

    fn desk() -> Desk {
        let mut desk = Desk::new();
        desk.harness.active_version = 8;
        desk
    }

    fn cancel(order: OrderId, lines: &[(u16, u32)]) -> CancelUnits {
        CancelUnits { order, lines: lines.to_vec() }
    }

    fn ship(order: OrderId, lines: &[(u16, u32)]) -> FulfilOrder {
        FulfilOrder::new(order, lines.to_vec())
    }

    /// Returns the amount and the cause of each refund.
    fn refunds(desk: &Desk, order: OrderId) -> Vec<(i64, RefundCause)> {
        desk.order(order).refunds.iter().map(|refund| (refund.amount, refund.cause)).collect()
    }

    #[test]
    fn what_broke_in_the_house_is_canceled_and_given_back_and_the_order_is_complete() {
        let mut desk = desk();
        let order = desk.place(lines(&[("TEA-1", 3), ("POT-1", 1)]));
        assert_eq!(desk.harness.refused(cancel(order, &[])).code, Code::Conflict);
        desk.pay(order);
        desk.harness.ok(ship(order, &[(0, 2), (1, 1)]));
        let whole = desk.harness.refused(CancelOrder { order, caller: Caller::Staff });
        assert!(whole.detail.contains(&format!("`shopctl order cancel {order} --rest`")), "{whole:?}");
        for wrong in [&[(0, 2)][..], &[(0, 0)], &[(1, 1)], &[(2, 1)], &[(0, 1), (0, 1)]] {
            assert_eq!(desk.harness.refused(cancel(order, wrong)).code, Code::InvalidValue, "{wrong:?}");
        }

        desk.harness.ok(cancel(order, &[]));
        let done = desk.order(order);
        assert_eq!((done.status, done.fulfilment_status()), (Status::Completed, FulfilmentStatus::Fulfilled));
        assert_eq!(done.lines.iter().map(|line| done.canceled_units(line)).collect::<Vec<_>>(), [1, 0]);
        assert_eq!((done.lines[0].total, done.totals.total), (2 * 999, 2 * 999 + 4500));
        assert_eq!(refunds(&desk, order), [(999, RefundCause::UnitsCanceled)]);
        assert_eq!(desk.levels("TEA-1"), Levels::new(8, 0, 0));
        desk.harness.ok(AdjustStock {
            sku: sku("TEA-1"),
            location: None,
            by: -1,
            reason: Some("broken".into()),
        });
        assert_eq!(desk.harness.refused(cancel(order, &[])).code, Code::Conflict);
    }

    #[test]
    fn some_units_are_canceled_and_the_rest_ships() {
        let mut desk = desk();
        let order = desk.place(lines(&[("TEA-1", 3), ("POT-1", 1)]));
        desk.pay(order);
        desk.harness.ok(cancel(order, &[(0, 1), (1, 1)]));
        let left = desk.order(order);
        assert_eq!((left.status, left.totals.total, left.lines[1].total), (Status::Open, 2 * 999, 0));
        assert_eq!((desk.levels("TEA-1").committed, desk.levels("POT-1").committed), (2, 0));
        desk.harness.ok(ship(order, &[]));
        assert_eq!(desk.order(order).fulfilments[0].lines, [(0, 2)]);
        assert_eq!(desk.order(order).status, Status::Completed);
        assert_eq!(refunds(&desk, order), [(999 + 4500, RefundCause::UnitsCanceled)]);
    }

    #[test]
    fn an_order_of_which_nothing_is_left_is_canceled_whole() {
        let mut desk = desk();
        let order = desk.place(lines(&[("TEA-1", 3)]));
        desk.pay(order);
        let priced = |desk: &Desk| desk.order(order).priced_units(&desk.order(order).lines[0]);
        desk.harness.ok(cancel(order, &[(0, 1)]));
        assert_eq!(priced(&desk), 2);
        desk.harness.ok(cancel(order, &[(0, 2)]));
        assert_eq!(priced(&desk), 2, "as it was when it was canceled");
        assert_eq!(
            (desk.order(order).status, desk.levels("TEA-1")),
            (Status::Canceled, Levels::new(10, 0, 0))
        );
        let expected = [(999, RefundCause::UnitsCanceled), (2 * 999, RefundCause::OrderCanceled)];
        assert_eq!(refunds(&desk, order), expected);
    }

    #[test]
    fn at_version_8_what_staff_gave_back_before_counts_for_canceled_units() {
        let mut desk = desk();
        let order = desk.place(lines(&[("TEA-1", 3)]));
        desk.pay(order);
        desk.harness.ok(ship(order, &[(0, 1)]));
        let payment = PaymentId::of(order, 1);
        desk.harness.ok(RequestRefund { payment, amount: Some(999 + 99) });
        desk.harness.ok(cancel(order, &[(0, 1)]));
        assert_eq!(refunds(&desk, order), [(1098, RefundCause::Requested)]);
        desk.harness.ok(cancel(order, &[(0, 1)]));
        let expected = [(1098, RefundCause::Requested), (900, RefundCause::UnitsCanceled)];
        assert_eq!(refunds(&desk, order), expected);
    }

    #[test]
    fn a_refund_that_failed_for_units_goes_back_with_the_order() {
        let mut desk = desk();
        let order = desk.place(lines(&[("TEA-1", 3)]));
        desk.pay(order);
        desk.harness.ok(cancel(order, &[(0, 1)]));
        desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 999), Source::Webhook);
        desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
        assert_eq!(desk.order(order).refunding(), 3 * 999);
    }

    #[test]
    fn an_invoice_asks_for_less() {
        let mut desk = desk();
        desk.settings(|settings| settings.manual_payments = true);
        let mut command: PlaceOrder = lines(&[("TEA-1", 3)]);
        let mut choice = card(CaptureMode::Manual);
        choice.provider = Provider::Manual;
        choice.method = String::new();
        command.payment = Some(choice);
        let order = desk.place(command);
        desk.harness.ok(ship(order, &[(0, 2)]));
        desk.harness.ok(cancel(order, &[]));
        assert_eq!((desk.order(order).status, desk.order(order).attempts[0].amount), (Status::Open, 2 * 999));
        desk.harness.ok(MarkPaid { order });
        let paid = desk.order(order);
        assert_eq!((paid.status, paid.captured(), paid.refunds.len()), (Status::Completed, 2 * 999, 0));
    }

    #[test]
    fn of_an_authorised_payment_less_is_taken_and_one_in_flight_is_waited_for() {
        let mut desk = desk();
        let mut command = lines(&[("TEA-1", 3)]);
        command.payment = Some(card(CaptureMode::Manual));
        let order = desk.place(command);
        let payment = PaymentId::of(order, 1);
        desk.send(payment, Operation::Authorize, 1);
        desk.see(payment, PaymentStatus::Authorized);
        desk.harness.ok(cancel(order, &[(0, 1)]));
        assert_eq!(refunds(&desk, order), []);
        desk.harness.ok(RequestCapture { payment, amount: None });
        let attempt = desk.order(order).attempts[0].clone();
        assert_eq!((attempt.state, attempt.intent), (State::Authorized, Some(Intent::Capture(2 * 999))));
        assert_eq!(desk.harness.refused(cancel(order, &[(0, 1)])).code, Code::PaymentInProgress);
    }
}
