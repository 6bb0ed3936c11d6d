//! Gives back what a change has added to an order's balance. Previews and commands both take their figures from here.

use crate::event::Event;
use crate::ids::{OrderId, RefundId};
use crate::order::record::Draft;
use crate::order::{Order, Status, payment_id};
use crate::payment::outside::left_at_provider;
use crate::payment::settle::{open_refund, refund_sequence};
use crate::payment::{
    self, Balance, CreditSource, Destination, MAX_REFUNDS, Provider, Purpose, Refund, RefundCause,
    RefundOrigin, RefundState, is_to_send, payment_of,
};
use crate::version::BALANCE_SINCE;
use crate::{Ctx, Halt, Money};

/// The position of each payment, and minor units of it.
type Shares = Vec<(usize, i64)>;

/// Where the value of a change goes, in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Payout {
    /// What lowers the amount due.
    pub off_due: i64,
    /// What goes back now, before providers round it.
    pub amount: i64,
    /// What does not go back, because the buyer has had it, or may have.
    pub withheld: i64,
    /// The part of `withheld` that waits for an answer or for a dispute.
    pub waiting: i64,
    pub(super) shares: Shares,
    /// The part of `amount` that pays for an exchange.
    exchanged: Shares,
}

impl Payout {
    /// Plans for what has been added to the balance. What a failed refund owes is left to staff.
    pub(crate) fn since(before: &Balance, order: &Order) -> Self {
        let after = order.balance();
        let off_due = (before.unpaid - after.unpaid).max(0);
        let amount = (after.owed - before.owed).max(0);
        let withheld = (after.net - before.net - off_due - amount).max(0);
        Self { off_due, ..Self::of(order, amount, withheld, after.waiting - before.waiting) }
    }

    pub(super) fn of(order: &Order, amount: i64, withheld: i64, waiting: i64) -> Self {
        let payout = Self { amount, withheld, waiting: waiting.clamp(0, withheld), ..Self::default() };
        payout.divided(order, None, 0)
    }

    /// Lets one payment refund as much as it can, before the others.
    pub(super) fn preferring(self, order: &Order, position: usize) -> Self {
        self.divided(order, Some(position), 0)
    }

    /// Lets up to `total` minor units pay for an exchange.
    pub(crate) fn exchanging(self, order: &Order, total: i64) -> Self {
        self.divided(order, None, total)
    }

    fn divided(self, order: &Order, preferred: Option<usize>, exchange_total: i64) -> Self {
        let mut sequence = refund_sequence(order);
        sequence.sort_by_key(|position| Some(*position) != preferred);
        let mut to_exchange = exchange_total.min(self.amount);
        let mut to_refund = self.amount - to_exchange;
        let mut payout = Self { shares: Shares::new(), exchanged: Shares::new(), ..self };
        for position in sequence {
            let mut room = room_of(order, position).max(0);
            let exchanged = to_exchange.min(room);
            to_exchange -= exchanged;
            room -= exchanged;
            let part = to_refund.min(room);
            to_refund -= part;
            let limits = order.attempts[position].limits(BALANCE_SINCE, order.currency);
            let rounded = limits.map_or(part, |limits| limits.round_up(part).min(room));
            payout.exchanged.extend((exchanged > 0).then_some((position, exchanged)));
            payout.shares.extend((part > 0).then_some((position, rounded)));
        }
        payout
    }

    /// Returns the provider and the minor units of each refund.
    pub fn refunds(&self, order: &Order) -> Vec<(Provider, i64)> {
        self.shares.iter().map(|&(position, amount)| (order.attempts[position].provider, amount)).collect()
    }

    pub fn refunded(&self) -> i64 {
        self.shares.iter().map(|(_, amount)| amount).sum()
    }

    pub(crate) fn exchanged(&self) -> i64 {
        self.exchanged.iter().map(|(_, amount)| amount).sum()
    }

    /// Opens the refunds to the order's payments. `label` says what they are for.
    pub(crate) fn send(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        cause: RefundCause,
        label: Purpose,
    ) -> Result<(), Halt> {
        self.send_to(ctx, draft, cause, None, label)
    }

    pub(crate) fn send_to(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        cause: RefundCause,
        destination: Option<Destination>,
        mut label: Purpose,
    ) -> Result<(), Halt> {
        open(ctx, draft, &self.shares, cause, destination, &mut label)?;
        self.credit_rounding(&mut draft.order);
        if self.withheld > 0 {
            let amount = Money::new(self.withheld, draft.order.currency);
            ctx.emit(Event::Payment(payment::Event::RefundWithheld { order_id: draft.id, amount }));
        }
        Ok(())
    }

    /// Opens the refunds that pay for the order `new`, and takes their part out of the label.
    pub(crate) fn pay_exchange(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        new: OrderId,
        label: &mut Purpose,
    ) -> Result<(), Halt> {
        open(ctx, draft, &self.exchanged, RefundCause::Requested, Some(Destination::Order(new)), label)
    }

    /// Changes a copy of an order as [`Payout::send`] would, so that a further step can be planned.
    pub(super) fn assume(&self, id: OrderId, order: &mut Order) {
        for &(position, amount) in &self.shares {
            let payment = payment_id(id, position);
            let (cause, state) = (RefundCause::Requested, RefundState::Created);
            order.refunds.push(Refund::at(order.updated_at, payment, amount, cause, state));
        }
        self.credit_rounding(order);
    }

    /// Otherwise what a provider rounds up would be due.
    fn credit_rounding(&self, order: &mut Order) {
        let goodwill = self.refunded() + self.exchanged() - self.amount;
        if goodwill > 0 && !order.is_ended() {
            order.append_credit(CreditSource::Provider, Purpose { goodwill, ..Purpose::default() });
        }
    }
}

impl Order {
    /// Returns what canceling the whole order would give back, once no payment is in flight.
    pub fn cancellation_payout(&self) -> Payout {
        let mut order = self.at_version(BALANCE_SINCE).into_owned();
        let before = order.balance();
        order.status = Status::Canceled;
        order.payout_of_cancellation(&before)
    }

    /// A cancellation also repeats the refunds that have failed.
    pub(super) fn payout_of_cancellation(&self, before: &Balance) -> Payout {
        let after = self.balance();
        let owed = if storage::planted!("cancellation-not-refunded") { 0 } else { after.owed };
        let Payout { off_due, withheld, .. } = Payout::since(before, self);
        let mut payout =
            Payout { off_due, ..Payout::of(self, owed, withheld.max(after.waiting), after.waiting) };
        payout.shares.sort_unstable();
        payout
    }
}

fn open(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    shares: &Shares,
    cause: RefundCause,
    destination: Option<Destination>,
    label: &mut Purpose,
) -> Result<(), Halt> {
    for &(position, amount) in shares {
        let opened = open_refund(ctx, draft, position, amount, cause, destination)?;
        if let Some(refund) = opened.and(draft.order.refunds.last_mut()) {
            refund.purpose = Some(label.take(refund.amount));
        }
    }
    Ok(())
}

/// Sends `amount` minor units that no longer wait.
pub(super) fn release(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, amount: i64) -> Result<(), Halt> {
    if !has_room(&draft.order) {
        return Ok(());
    }
    let cause = if draft.order.cancel_wanted { RefundCause::OrderCanceled } else { RefundCause::Requested };
    let label = Purpose::of_withheld(&draft.order);
    Payout::of(&draft.order, amount, 0, 0).send(ctx, draft, cause, label)
}

/// Lowers the unsent refunds after `taken` minor units have left the balance in another way, but leaves `due` to be paid as
/// before. Returns by how much it has lowered them.
///
/// A worker may have read a refund's amount, so it cancels a refund and opens a smaller one.
pub(super) fn lower_unsent(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    taken: i64,
    due: i64,
) -> Result<i64, Halt> {
    let excess = (-draft.order.balance().net - due).clamp(0, taken);
    let mut canceled = Vec::new();
    let mut total = 0;
    for at in (0..draft.order.refunds.len()).rev() {
        let order = &draft.order;
        let refund = &order.refunds[at];
        let is_too_much = match refund.state {
            _ if refund.object.is_some() => false,
            RefundState::Sending | RefundState::Unknown => {
                refund.amount > left_at_provider(order, refund.payment)
            }
            state if state == RefundState::Created || is_to_send(order, refund) => {
                total < excess || room_of(order, payment_of(refund)) < 0
            }
            _ => false,
        };
        if is_too_much {
            total += refund.amount;
            canceled.push(cancel(ctx, draft, at));
        }
    }
    let mut left = (total - excess).max(0);
    for refund in canceled.into_iter().rev() {
        let amount = left.min(refund.amount);
        left -= amount;
        if has_room(&draft.order) {
            let first = draft.order.refunds.len();
            let payout = Payout::of(&draft.order, amount, 0, 0).preferring(&draft.order, payment_of(&refund));
            payout.send(ctx, draft, refund.cause, refund.purpose.clone().unwrap_or_default())?;
            for smaller in &mut draft.order.refunds[first..] {
                smaller.origin = refund.origin;
                smaller.purpose.take_if(|_| refund.purpose.is_none());
            }
        }
    }
    Ok(total.min(excess))
}

/// Ends a refund that has moved no money, and returns it as it was.
fn cancel(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, at: usize) -> Refund {
    let refund = &mut draft.order.refunds[at];
    let before = refund.clone();
    refund.state = RefundState::Canceled;
    refund.amount = 0;
    refund.purpose = None;
    refund.repeats = Some(Vec::new());
    refund.updated_at = ctx.now;
    ctx.emit(Event::Payment(payment::Event::RefundCanceled {
        order_id: draft.id,
        payment_id: before.payment,
        refund_id: RefundId::of(draft.id, at as u8 + 1),
        amount: Money::new(before.amount, draft.order.currency),
    }));
    before
}

/// Returns whether each payment can get another refund. A provider's report is a fact, which the limit must not reject.
pub(crate) fn has_room(order: &Order) -> bool {
    order.refunds.len() + order.attempts.len() <= MAX_REFUNDS
}

/// Returns the minor units that the order's payments can refund now.
pub(super) fn room(order: &Order) -> i64 {
    (0..order.attempts.len()).map(|position| room_of(order, position).max(0)).sum()
}

/// Below 0 if the payment's refunds and disputes exceed it.
fn room_of(order: &Order, position: usize) -> i64 {
    let refunds =
        order.refunds.iter().filter(|it| payment_of(it) == position && it.state != RefundState::Failed);
    let attempt = &order.attempts[position];
    attempt.captured - attempt.withdrawn() - refunds.map(|refund| refund.amount).sum::<i64>()
}

/// Marks the refunds from position `first` on as those of an exchange's order.
pub(super) fn mark_passed_back(order: &mut Order, first: usize) {
    order.refunds[first..].iter_mut().for_each(|refund| refund.origin = RefundOrigin::Exchange);
}
