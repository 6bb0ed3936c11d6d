//! Updates an order after a change of its payments. Payments change orders only here.
//!
//! | money arrives for an order that is | then |
//! | --- | --- |
//! | pending, and the total is captured, or authorised for a capture by staff | it is confirmed, and its hold is committed |
//! | to be canceled | it is canceled once no payment is in flight; all captured money is refunded, later money too |
//! | expired, or canceled while no payment was in flight | it is reopened if the total is there and its stock can be claimed; else the money is refunded |
//! | paid already | the excess over the total is refunded; another attempt is dropped, or canceled if it was sent |

use crate::calendar::Calendar;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::money::Money;
use crate::order::lifecycle::{self, complete_if_done};
use crate::order::record::Draft;
use crate::order::{Order, Status, payment_id};
use crate::payment::pass_back::pass_back;
use crate::payment::step::is_wanted;
use crate::payment::{
    self, Attempt, CaptureMode, Destination, MAX_REFUNDS, Provider, Purpose, Refund, RefundCause,
    RefundOrigin, RefundState, State,
};
use crate::rejection::{Halt, Rejection};
use crate::replay::refunds as old;
use crate::settings::Settings;
use crate::version::{HOSTED_PAGE_SINCE, MANUAL_REFUNDS_SINCE};

/// Updates the order after a change of the attempt at `position`, which captured `gained` more minor units.
pub(crate) fn settle(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    position: usize,
    gained: i64,
) -> Result<(), Halt> {
    if draft.order.cancel_wanted {
        let is_late = draft.order.is_ended() && draft.order.account.is_some();
        undo(ctx, draft)?;
        if is_late {
            give_back(ctx, draft, position, surplus(&draft.order, gained), RefundCause::OrderCanceled)?;
        }
        return Ok(());
    }
    match draft.order.status {
        Status::PendingPayment if is_secured(&draft.order) => lifecycle::confirm(ctx, draft)?,
        Status::PendingPayment | Status::Open | Status::Completed => {}
        Status::Canceled | Status::Expired if gained == 0 => {}
        Status::Canceled | Status::Expired => {
            let covers = draft.order.due() + draft.order.refunding() <= 0;
            if !(covers && lifecycle::reopen(ctx, draft)?) {
                let late = if draft.order.account.is_some() { surplus(&draft.order, gained) } else { gained };
                give_back(ctx, draft, position, late, RefundCause::LateMoney)?;
            }
        }
    }
    if gained > 0 && !draft.order.is_ended() {
        give_back(ctx, draft, position, surplus(&draft.order, gained), RefundCause::PaidTwice)?;
    }
    if !is_wanted(&draft.order) {
        drop_unsent(ctx, draft);
    }
    complete_if_done(ctx, draft);
    Ok(())
}

/// Cancels an order whose cancellation was requested, as soon as no payment is in flight, and refunds all
/// captured money exactly once. An authorisation without a capture in progress does not delay this: it is
/// voided afterwards. Nor does a refund of another attempt wait for that void.
pub(crate) fn undo(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) -> Result<(), Halt> {
    drop_unsent(ctx, draft);
    let in_flight = draft.order.open_attempt().is_some_and(|(_, attempt)| attempt.state != State::Authorized);
    if in_flight && draft.order.status != Status::Canceled {
        return Ok(());
    }
    let is_ending = matches!(draft.order.status, Status::PendingPayment | Status::Open);
    let before = draft.order.account.is_some().then(|| draft.order.balance());
    if is_ending {
        lifecycle::cancel(ctx, draft)?;
    }
    match before {
        None => old::settle::refund_canceled_order(ctx, draft),
        Some(before) if is_ending => {
            let label = Purpose::of_rest(&draft.order);
            draft.order.payout_of_cancellation(&before).send(ctx, draft, RefundCause::OrderCanceled, label)
        }
        Some(_) => Ok(()),
    }
}

/// Returns how much of `gained` minor units the order does not need.
fn surplus(order: &Order, gained: i64) -> i64 {
    gained.min(if order.account.is_some() { order.balance().owed } else { old::settle::surplus(order) })
}

/// Rejects a change of the order's total while a provider is asked for its money, because the call names an
/// amount.
pub(crate) fn check_at_rest(id: OrderId, order: &Order) -> Result<(), Rejection> {
    let Some((position, attempt)) = order.open_attempt() else {
        return Ok(());
    };
    let waits_for_staff = match attempt.state {
        State::Created => attempt.provider == Provider::Manual,
        State::Authorized => attempt.capture == CaptureMode::Manual && attempt.intent.is_none(),
        _ => false,
    };
    if waits_for_staff { Ok(()) } else { Err(in_progress(payment_id(id, position), attempt.state)) }
}

/// Lowers an open payment by hand to what is still due, or drops it.
pub(crate) fn ask_for_less(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) {
    let due = draft.order.due();
    let by_hand =
        |attempt: &&mut Attempt| attempt.state == State::Created && attempt.provider == Provider::Manual;
    if let Some(attempt) = draft.order.attempts.iter_mut().find(by_hand) {
        attempt.amount = attempt.amount.min(due.max(0));
    }
    if !is_wanted(&draft.order) {
        drop_unsent(ctx, draft);
    }
}

/// Cancels attempts that were never sent to a provider.
pub(crate) fn drop_unsent(ctx: &mut Ctx<'_, '_>, draft: &mut Draft) {
    let now = ctx.now;
    let id = draft.id;
    for (position, attempt) in draft.order.attempts.iter_mut().enumerate() {
        if attempt.state == State::Created {
            attempt.state = State::Canceled;
            attempt.updated_at = now;
            let payment_id = payment_id(id, position);
            ctx.emit(Event::Payment(payment::Event::Canceled { order_id: id, payment_id }));
        }
    }
}

/// Returns the captured minor units of an attempt that no refund covers.
pub(crate) fn refundable(draft: &Draft, position: usize) -> i64 {
    refundable_of(&draft.order, position)
}

pub(crate) fn refundable_of(order: &Order, position: usize) -> i64 {
    not_returned(order, position, |refund| refund.state != RefundState::Failed)
}

/// Returns the captured minor units of an attempt, without lost disputes and the refunds that `counts` selects.
pub(crate) fn not_returned(order: &Order, position: usize, counts: impl Fn(&Refund) -> bool) -> i64 {
    let of_it = order.refunds.iter().filter(|refund| usize::from(refund.payment.ordinal()) == position + 1);
    let returned: i64 = of_it.filter(|refund| counts(refund)).map(|refund| refund.amount).sum();
    order.attempts.get(position).map_or(0, |attempt| attempt.captured - attempt.lost() - returned).max(0)
}

/// Returns the positions of the attempts in the order in which they are refunded.
pub(crate) fn refund_sequence(order: &Order) -> Vec<usize> {
    let mut positions = Vec::from_iter(0..order.attempts.len());
    positions.sort_by_key(|position| order.attempts[*position].provider == Provider::GiftCard);
    positions
}

/// Opens a refund of `amount` minor units; 0 opens none. A gift card gets its money here, so its refund succeeds at
/// once. That of a manual payment waits for staff.
pub(crate) fn give_back(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    position: usize,
    amount: i64,
    cause: RefundCause,
) -> Result<Option<RefundId>, Halt> {
    open_refund(ctx, draft, position, amount, cause, None)
}

pub(crate) fn open_refund(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    position: usize,
    amount: i64,
    cause: RefundCause,
    destination: Option<Destination>,
) -> Result<Option<RefundId>, Halt> {
    let Some(provider) = draft.order.attempts.get(position).map(|attempt| attempt.provider) else {
        return Ok(None);
    };
    if amount <= 0 {
        return Ok(None);
    }
    let limits = draft.order.attempts[position]
        .limits(ctx.active_version, draft.order.currency)
        .filter(|_| destination.is_none());
    let amount =
        limits.map_or(amount, |limits| limits.round_up(amount).min(refundable(draft, position).max(amount)));
    check_room(&draft.order, cause)?;
    let payment = payment_id(draft.id, position);
    // The part would still count as paid.
    let is_part =
        draft.order.status == Status::PendingPayment && draft.order.attempts[position].is_store_credit();
    if is_part && cause == RefundCause::Requested {
        let part = if provider == Provider::GiftCard { "gift card" } else { "returned items" };
        let detail = format!(
            "the order is waiting for the rest of its payment: cancel the order to refund the {part}"
        );
        return Err(Rejection::new(Code::Conflict, detail).into());
    }
    if provider == Provider::GiftCard && destination.is_none() {
        payment::gift_card::credit(ctx, &draft.order, position, amount)?;
    }
    let destination = match destination {
        None => pass_back(ctx, draft, position, amount)?.map(Destination::Order),
        chosen => chosen,
    };
    let state = match provider {
        _ if destination.is_some() => RefundState::Succeeded,
        Provider::Manual if ctx.active_version >= MANUAL_REFUNDS_SINCE => RefundState::Pending,
        Provider::Manual | Provider::GiftCard => RefundState::Succeeded,
        Provider::Sandbox | Provider::Stripe | Provider::Connected => RefundState::Created,
    };
    let refund = Refund { destination, ..Refund::new(ctx, payment, amount, cause, state) };
    Ok(Some(append(ctx, draft, refund)))
}

pub(crate) fn check_room(order: &Order, cause: RefundCause) -> Result<(), Rejection> {
    // A refund that follows from a fact must not be rejected, or the fact would be rejected too. There are
    // few: each attempt has one such reason.
    let by_staff = matches!(cause, RefundCause::Requested | RefundCause::UnitsCanceled);
    let most = if by_staff { MAX_REFUNDS } else { usize::from(u8::MAX) };
    if order.refunds.len() >= most {
        let detail = format!("an order can have at most {most} refunds");
        return Err(Rejection::new(Code::LimitReached, detail));
    }
    Ok(())
}

/// Adds a refund to the order, and emits its events.
pub(crate) fn append(ctx: &mut Ctx<'_, '_>, draft: &mut Draft, refund: Refund) -> RefundId {
    let Refund { payment, amount, cause, state, .. } = refund;
    draft.order.refunds.push(refund);
    let refund_id = RefundId::of(draft.id, draft.order.refunds.len() as u8);
    let order_id = draft.id;
    let payment_id = payment;
    let amount = Money::new(amount, draft.order.currency);
    ctx.emit(Event::Payment(payment::Event::RefundCreated {
        order_id,
        payment_id,
        refund_id,
        amount,
        cause,
    }));
    if state == RefundState::Succeeded {
        ctx.emit(Event::Payment(payment::Event::RefundSucceeded { order_id, payment_id, refund_id, amount }));
    }
    refund_id
}

/// Adds a new attempt over the amount that is still due, and returns its position. The caller has checked
/// that no other attempt is open. `pointer` is the place of the provider in the request.
pub(crate) fn open(
    ctx: &Ctx<'_, '_>,
    settings: &Settings,
    order: &mut Order,
    choice: &payment::Choice,
    pointer: &str,
) -> Result<usize, Halt> {
    if choice.provider == Provider::Connected {
        let attempt = payment::connected::open(ctx, order, choice, pointer)?;
        order.attempts.push(attempt);
        return Ok(order.attempts.len() - 1);
    }
    // Stripe's key may be in a configuration file, so the node checks its mode.
    if let Some(is_test) = choice.provider.is_test() {
        payment::test_money::check_payment(&*ctx.tx, ctx.active_version, order, is_test)?;
    }
    let by_settings = if settings.automatic_capture { CaptureMode::Automatic } else { CaptureMode::Manual };
    let capture = choice.capture.unwrap_or(by_settings);
    let due = order.due();
    let mut attempt = Attempt::new(ctx.now, choice.provider, choice.method.clone(), capture, due);
    if let Some(limits) = attempt.limits(ctx.active_version, order.currency) {
        payment::card_limits::check(limits, Money::new(due, order.currency), pointer)?;
        attempt.amount = limits.round_down(due);
        attempt.waived = due - attempt.amount;
    }
    if choice.is_hosted() && ctx.active_version >= HOSTED_PAGE_SINCE {
        attempt.hosted = Some(payment::Hosted::default());
    }
    if choice.provider == Provider::Manual
        && let Some(days) = settings.manual_payment_days
    {
        attempt.act_until = Some(Calendar::of(ctx)?.deadline(ctx.now, days));
    }
    order.attempts.push(attempt);
    Ok(order.attempts.len() - 1)
}

/// Returns the rejection of a second payment while one is in flight.
pub(crate) fn in_progress(payment: PaymentId, state: State) -> Rejection {
    let detail = format!("payment {payment} is {}", state.as_str());
    Rejection::new(Code::PaymentInProgress, detail)
}

/// Checks the rules that every order's money obeys. A command that would break one is rejected.
pub(crate) fn check_invariants(order: &Order) -> Result<(), Rejection> {
    let broken = |what: &str| Err(Rejection::new(Code::AmountExceeded, what));
    if order.attempts.iter().any(|attempt| attempt.captured > attempt.authorized) {
        return broken("the captured amount would exceed the authorized amount");
    }
    if order.attempts.iter().filter(|attempt| !attempt.state.is_final()).count() > 1 {
        return Err(Rejection::new(
            Code::PaymentInProgress,
            "two payments would be in progress at the same time",
        ));
    }
    for (position, attempt) in order.attempts.iter().enumerate() {
        let of_it = |refund: &&Refund| usize::from(refund.payment.ordinal()) == position + 1;
        // A provider does not know what the shop has put on a gift card or into an exchange.
        let is_fact = |refund: &Refund| refund.origin == RefundOrigin::Provider && order.account.is_some();
        let counted =
            order.refunds.iter().filter(|refund| refund.state != RefundState::Failed && !is_fact(refund));
        if counted.filter(of_it).map(|refund| refund.amount).sum::<i64>() > attempt.captured {
            return broken("the refunded amount would exceed the captured amount");
        }
    }
    Ok(())
}

/// Returns whether the total is captured, or authorised for a later capture by staff.
fn is_secured(order: &Order) -> bool {
    let set_aside = |attempt: &Attempt| match (attempt.state, attempt.capture) {
        (State::Authorized | State::Capturing, CaptureMode::Manual) => attempt.authorized + attempt.waived,
        _ => attempt.settled(),
    };
    order.attempts.iter().map(set_aside).sum::<i64>() >= order.totals.total
}
