//! Finds the next step for an order's payments, from the order and the time alone. The payment worker is a
//! loop around it.

use crate::ids::{OrderId, PaymentId, RefundId};
use crate::money::Money;
use crate::order::{Hold, Order, Status, payment_id};
use crate::payment::call::next_of_refund;
use crate::payment::{
    Answer, Attempt, Call, CaptureMode, Intent, Operation, Provider, Refund, RefundState, Sent, State,
};
use crate::time::Timestamp;
use crate::version::{CLEARING_REFUNDS_SINCE, VERSIONS};

/// How long a call is repeated under its key. Stripe forgets keys after 24 hours. So the worker stops
/// earlier, and only looks the object up. The rules of a connected provider can shorten it.
pub const RESEND_MILLIS: u64 = 23 * 60 * 60 * 1_000;
/// How long after the last sending the shop believes a provider that knows no object. The call must not be
/// repeated any more. Before that, the provider may still be executing it, and a search may miss an existing
/// object.
pub const ABSENT_CERTAIN_MILLIS: u64 = 10 * 60 * 1_000;
/// The maximum number of keys under which the shop requests a payment, if the provider fails each time. Then
/// the payment is declined.
pub const MAX_KEYS: u16 = 3;
/// The first pause between two tries, doubled with each.
pub const BACKOFF_MILLIS: u64 = 1_000;
/// The longest pause between two tries.
pub const MAX_BACKOFF_MILLIS: u64 = 10 * 60 * 1_000;
/// The longest pause between two look-ups of a payment or refund that is clearing. A webhook usually brings its result.
const CLEARING_BACKOFF_MILLIS: u64 = 3 * 60 * 60 * 1_000;
/// How long a payment or refund may be clearing before it needs a person.
const CLEARING_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;

/// The longest pause between two tries to create a connected provider's page.
const NEW_PAGE_BACKOFF_MILLIS: u64 = 15 * 1_000;
/// The longest pause between two look-ups of a connected provider's open page. An approval may wait for its capture.
const OPEN_PAGE_BACKOFF_MILLIS: u64 = 60 * 1_000;
/// The longest pause between two look-ups of a watched attempt.
const WATCH_BACKOFF_MILLIS: u64 = 60 * 60 * 1_000;

/// A step of a payment worker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Request the payment. As before every call, commit [`MarkSending`](crate::payment::MarkSending) first.
    Authorize {
        call: Call,
        provider: Provider,
        method: String,
        amount: Money,
        capture: CaptureMode,
    },
    Capture {
        call: Call,
        provider: Provider,
        object: Option<String>,
        amount: Money,
    },
    Void {
        call: Call,
        provider: Provider,
        object: Option<String>,
    },
    /// Cancel a payment that waits for its customer.
    CancelAtProvider {
        call: Call,
        provider: Provider,
        object: Option<String>,
    },
    Refund {
        call: Call,
        refund: RefundId,
        provider: Provider,
        object: Option<String>,
        amount: Money,
    },
    /// Look up the payment, or with `refund` the refund, by the provider's id or by the object's metadata.
    /// `alarm` means that it was not resolved in time, and needs a person.
    LookUp {
        call: Call,
        refund: Option<RefundId>,
        provider: Provider,
        object: Option<String>,
        alarm: bool,
    },
    /// Expire the order: its time is over, and no payment is in flight. One that was to be paid later is canceled.
    Expire,
    /// Wait until this time.
    Wait {
        until: Timestamp,
    },
}

impl Step {
    /// Returns the call that this step makes or looks up.
    pub fn call(&self) -> Option<Call> {
        match self {
            Self::LookUp { call, .. } => Some(*call),
            _ => self.sends(),
        }
    }

    /// Returns the call of this step; `None` if it makes none.
    pub fn sends(&self) -> Option<Call> {
        match self {
            Self::Authorize { call, .. }
            | Self::Capture { call, .. }
            | Self::Void { call, .. }
            | Self::CancelAtProvider { call, .. }
            | Self::Refund { call, .. } => Some(*call),
            Self::LookUp { .. } | Self::Expire | Self::Wait { .. } => None,
        }
    }
}

/// Returns the next step for an order; `None` if nothing is left to do until the order changes.
///
/// A call without a response is due again at once, because after a crash it must be repeated under the same
/// key. A worker that is making the call skips the order.
pub fn next_step(id: OrderId, order: &Order, now: Timestamp) -> Option<Step> {
    next_step_at(VERSIONS.most, id, order, now)
}

/// As [`next_step`], by the rules of an active version. Under an older one, a look-up may be due earlier and come first.
pub fn next_step_at(version: u32, id: OrderId, order: &Order, now: Timestamp) -> Option<Step> {
    first_step(version, id, order, now, expiry(order))
}

fn first_step(
    version: u32,
    id: OrderId,
    order: &Order,
    now: Timestamp,
    expiry: Option<Timestamp>,
) -> Option<Step> {
    let attempt = order
        .open_attempt()
        .map(|(position, attempt)| of_attempt(order, payment_id(id, position), attempt, now));
    let refunds = order.refunds.iter().enumerate();
    let refunds =
        refunds.filter_map(|(position, refund)| of_refund(version, id, order, position, refund, now));
    let mut first: Option<(Timestamp, Step)> = None;
    for (due, step) in attempt.flatten().into_iter().chain(refunds).chain(expiry.map(|at| (at, Step::Expire)))
    {
        if first.as_ref().is_none_or(|(earliest, _)| due < *earliest) {
            first = Some((due, step));
        }
    }
    // A watched attempt never delays a step that is due: its provider may be the reason why it was given up.
    for (position, attempt) in order.attempts.iter().enumerate().filter(|(_, attempt)| attempt.is_watched()) {
        if let Some(sent) = &attempt.sent {
            let (due, step) = look_up(payment_id(id, position), attempt, sent, now);
            if first.as_ref().is_none_or(|(earliest, _)| due.max(now) < *earliest) {
                first = Some((due, step));
            }
        }
    }
    first.map(|(due, step)| if due <= now { step } else { Step::Wait { until: due } })
}

/// Returns whether there is any call to a provider left, now or later.
pub fn has_work(order: &Order) -> bool {
    first_step(VERSIONS.most, OrderId([0; 16]), order, Timestamp::default(), None).is_some()
}

/// Returns whether the order still needs money.
pub fn is_wanted(order: &Order) -> bool {
    let open = matches!(order.status, Status::PendingPayment | Status::Open | Status::Completed);
    open && !order.cancel_wanted && order.due() > 0
}

/// Returns whether enough time has passed since a call that ended in an internal error: the provider no
/// longer works on it, and a look-up shows the final result.
pub(crate) fn is_settled_error(sent: &Sent, now: Timestamp) -> bool {
    sent.answer == Answer::KeptError && is_quiet(sent, now)
}

/// Returns whether no sending of a call can still take effect.
pub(super) fn is_quiet(sent: &Sent, now: Timestamp) -> bool {
    now.since(sent.sent_at) >= ABSENT_CERTAIN_MILLIS
}

impl Attempt {
    /// Returns whether a call for this attempt, or for one of its refunds, is to be repeated under its key.
    fn repeats(&self, sent: &Sent, now: Timestamp) -> bool {
        let key_seconds = match (self.rules(), sent.operation) {
            (Some(rules), Operation::Capture) => rules.payment_key_seconds,
            (Some(rules), Operation::Refund) if !storage::planted!("refund-after-key-lapsed") => {
                rules.refund_key_seconds
            }
            // Either the provider keeps its keys, or the call moves no money.
            _ => u32::MAX,
        };
        // The provider must still know the key when a slow request arrives.
        let is_known = now.since(sent.first_at) + ABSENT_CERTAIN_MILLIS < u64::from(key_seconds) * 1_000;
        matches!(sent.answer, Answer::Awaited | Answer::Missing) && is_known && !is_too_old(sent, now)
    }

    /// Returns whether a call's key is used up, and a look-up proves whether the call was executed.
    pub(super) fn is_spent(&self, sent: &Sent, now: Timestamp) -> bool {
        !self.repeats(sent, now) && is_quiet(sent, now)
    }

    /// Returns when the next try of a call for this attempt, or for one of its refunds, is due.
    fn due(&self, sent: &Sent) -> Timestamp {
        match (sent.answer, sent.operation) {
            _ if self.capabilities().ends_attempts => due(sent),
            (Answer::Missing | Answer::KeptError, Operation::Authorize) => {
                after_pause(sent, NEW_PAGE_BACKOFF_MILLIS)
            }
            (Answer::Missing, _) => when_certain(sent),
            _ => due(sent),
        }
    }
}

/// Returns whether a call is too old to be repeated.
pub(crate) fn is_too_old(sent: &Sent, now: Timestamp) -> bool {
    now.since(sent.first_at) >= RESEND_MILLIS
}

fn expiry(order: &Order) -> Option<Timestamp> {
    match (order.status, order.hold) {
        _ if order.restore_hold.is_some() => None,
        (Status::PendingPayment, Hold::Active { expires_at }) if !order.is_pinned() => Some(expires_at),
        _ => order.pay_by(),
    }
}

/// Returns when the next try is due. It is deterministic; the worker adds jitter.
fn due(sent: &Sent) -> Timestamp {
    match sent.answer {
        Answer::Awaited => sent.sent_at,
        Answer::Missing | Answer::Refused | Answer::Pending => after_pause(sent, MAX_BACKOFF_MILLIS),
        Answer::KeptError => when_certain(sent),
    }
}

/// A customer waits, so the look-up is due no later than the time at which its result is certain.
fn when_certain(sent: &Sent) -> Timestamp {
    let certain = sent.sent_at.plus_millis(ABSENT_CERTAIN_MILLIS);
    let next = after_pause(sent, MAX_BACKOFF_MILLIS);
    if sent.touched_at < certain { next.min(certain) } else { next }
}

fn after_pause(sent: &Sent, longest_millis: u64) -> Timestamp {
    let doublings = u32::from(sent.tries.saturating_sub(1).min(16));
    sent.touched_at.plus_millis((BACKOFF_MILLIS << doublings).min(longest_millis))
}

/// Returns the next step for an attempt, and when it is due.
fn of_attempt(
    order: &Order,
    payment: PaymentId,
    attempt: &Attempt,
    now: Timestamp,
) -> Option<(Timestamp, Step)> {
    if attempt.provider == Provider::Manual {
        return None;
    }
    let wanted = is_wanted(order)
        || (storage::planted!("capture-without-stock")
            && !attempt.capabilities().reserves_money
            && attempt.authorized > 0);
    let sent = attempt.sent.as_ref();
    let fresh = |operation| Call { payment, operation, sequence: attempt.sequence.saturating_add(1) };
    // A call of the same kind as the rejected one waits for its pause to end.
    let turn = |operation| sent.filter(|sent| sent.operation == operation).map_or(attempt.updated_at, due);
    match (attempt.state, sent) {
        (State::Created, _) if wanted => {
            Some((attempt.created_at, sending(order, attempt, fresh(Operation::Authorize), attempt.amount)))
        }
        (State::Created, _) => None,
        (State::Sending | State::Unknown, Some(sent)) if !wanted => {
            Some(look_up(payment, attempt, sent, now))
        }
        (State::RequiresAction, Some(sent)) if wanted => {
            let (look_at, look) = look_up(payment, attempt, sent, now);
            let give_up = sending(order, attempt, fresh(Operation::Cancel), 0);
            match attempt.act_until {
                Some(until) if until <= now => Some((until.max(turn(Operation::Cancel)), give_up)),
                Some(until) if until < look_at => Some((until, give_up)),
                Some(_) | None => Some((look_at, look)),
            }
        }
        (State::RequiresAction, _) => {
            Some((turn(Operation::Cancel), sending(order, attempt, fresh(Operation::Cancel), 0)))
        }
        (State::Authorized, _) => match (attempt.intent, attempt.capture) {
            (Some(Intent::Void), _) => {
                Some((turn(Operation::Void), sending(order, attempt, fresh(Operation::Void), 0)))
            }
            _ if !wanted => Some((turn(Operation::Void), sending(order, attempt, fresh(Operation::Void), 0))),
            (Some(Intent::Capture(amount)), _) => {
                Some((turn(Operation::Capture), sending(order, attempt, fresh(Operation::Capture), amount)))
            }
            (None, CaptureMode::Automatic) => {
                let amount = attempt.authorized;
                Some((turn(Operation::Capture), sending(order, attempt, fresh(Operation::Capture), amount)))
            }
            (None, CaptureMode::Manual) => None,
        },
        (
            State::Sending | State::Unknown | State::Capturing | State::Voiding | State::Canceling,
            Some(sent),
        ) => {
            let call = Call { payment, operation: sent.operation, sequence: sent.sequence };
            if attempt.repeats(sent, now) {
                Some((attempt.due(sent), sending(order, attempt, call, sent.amount)))
            } else {
                Some(look_up(payment, attempt, sent, now))
            }
        }
        (State::Captured | State::Voided | State::Canceled | State::Declined, _) => None,
        // Never stored: an attempt enters each of these states with a call.
        (State::Sending | State::Unknown | State::Capturing | State::Voiding | State::Canceling, None) => {
            None
        }
    }
}

fn sending(order: &Order, attempt: &Attempt, call: Call, amount_minor: i64) -> Step {
    let provider = attempt.provider;
    let object = attempt.object.clone();
    let amount = Money::new(amount_minor, order.currency);
    match call.operation {
        Operation::Authorize => {
            let method = attempt.method.clone();
            let capture = attempt.capture;
            Step::Authorize { call, provider, method, amount, capture }
        }
        Operation::Capture => Step::Capture { call, provider, object, amount },
        Operation::Void => Step::Void { call, provider, object },
        // An attempt is never sent as a refund: refunds have calls of their own.
        Operation::Cancel | Operation::Refund => Step::CancelAtProvider { call, provider, object },
    }
}

fn look_up(payment: PaymentId, attempt: &Attempt, sent: &Sent, now: Timestamp) -> (Timestamp, Step) {
    let call = Call { payment, operation: sent.operation, sequence: sent.sequence };
    let provider = attempt.provider;
    let object = attempt.object.clone();
    let (due, alarm) = if attempt.is_clearing() {
        (after_pause(sent, CLEARING_BACKOFF_MILLIS), now.since(sent.first_at) >= CLEARING_MILLIS)
    } else if attempt.is_watched() {
        (after_pause(sent, WATCH_BACKOFF_MILLIS), false)
    } else if !attempt.capabilities().ends_attempts && attempt.state == State::RequiresAction {
        (after_pause(sent, OPEN_PAGE_BACKOFF_MILLIS), false)
    } else {
        let is_on_page = attempt.hosted.is_some() && attempt.state == State::RequiresAction;
        (attempt.due(sent), is_too_old(sent, now) && !is_on_page)
    };
    (due, Step::LookUp { call, refund: None, provider, object, alarm })
}

fn of_refund(
    version: u32,
    id: OrderId,
    order: &Order,
    position: usize,
    refund: &Refund,
    now: Timestamp,
) -> Option<(Timestamp, Step)> {
    let ordinal = u8::try_from(position + 1).unwrap_or(u8::MAX);
    let attempt = order.attempts.get(usize::from(refund.payment.ordinal()).checked_sub(1)?)?;
    let provider = attempt.provider;
    let amount = Money::new(refund.amount, order.currency);
    let sequence = match &refund.sent {
        None => u16::from(ordinal),
        // The provider has failed under the last key, and executed nothing.
        Some(last) if refund.state == RefundState::Created => next_of_refund(last.sequence)?,
        Some(last) => last.sequence,
    };
    let call = Call { payment: refund.payment, operation: Operation::Refund, sequence };
    let refund_id = RefundId::of(id, ordinal);
    let send = || Step::Refund { call, refund: refund_id, provider, object: attempt.object.clone(), amount };
    match (refund.state, &refund.sent) {
        (RefundState::Created, _) => Some((refund.created_at, send())),
        // A refund of a debit takes days, and any refund waits while the merchant's balance is too low.
        (RefundState::Pending, Some(sent)) if sent.answer == Answer::Pending => {
            let longest =
                if version >= CLEARING_REFUNDS_SINCE { CLEARING_BACKOFF_MILLIS } else { MAX_BACKOFF_MILLIS };
            let object = refund.object.clone();
            let alarm = now.since(sent.first_at) >= CLEARING_MILLIS;
            Some((
                after_pause(sent, longest),
                Step::LookUp { call, refund: Some(refund_id), provider, object, alarm },
            ))
        }
        (RefundState::Sending | RefundState::Unknown | RefundState::Pending, Some(sent)) => {
            let too_old = is_too_old(sent, now);
            let step = if attempt.repeats(sent, now) {
                send()
            } else {
                let object = refund.object.clone();
                Step::LookUp { call, refund: Some(refund_id), provider, object, alarm: too_old }
            };
            Some((attempt.due(sent), step))
        }
        (RefundState::Succeeded | RefundState::Failed | RefundState::Canceled, _)
        | (RefundState::Sending | RefundState::Unknown | RefundState::Pending, None) => None,
    }
}
