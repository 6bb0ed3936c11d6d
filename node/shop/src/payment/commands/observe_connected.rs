use serde::{Deserialize, Serialize};
use storage::Since;

use super::ObserveDispute;
use super::observe::{Observer, change, emit_change, mismatch};
use super::quarantine::{Account, Stranger, is_resolved, quarantine, release};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::PaymentId;
use crate::lease::Fence;
use crate::order::Status;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::connected::{self, Shown, Transaction, give_up, is_restored, note_try};
use crate::payment::settle::settle;
use crate::payment::{
    self, Answer, Attempt, Dispute, MAX_KEYS, Mismatch, Operation, PaymentReport, PaymentStatus, Provider,
    Report, Source, State, hosted, is_wanted, test_money,
};
use crate::providers::connection;
use crate::rejection::Halt;
use crate::settings::settings;
use crate::time::Timestamp;
use crate::version::PROMPT_RECAPTURE_SINCE;

const NOTHING_NEW: Outcome = Outcome::Payment(payment::Outcome::NothingNew);

/// As [`Observe`](super::Observe), for a connected provider. It changes only attempts of that connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObserveConnected {
    /// The fence of a worker; a look-up that a hint has caused has none.
    pub fence: Option<Fence>,
    pub connection: String,
    pub source: Source,
    pub report: Report,
    /// A dispute of the reported payment. If it is set, only the dispute is recorded.
    pub dispute: Option<Dispute>,
    /// The transaction of the reported payment.
    #[serde(with = "Since::<11>")]
    pub transaction: Option<Transaction>,
}

impl Execute for ObserveConnected {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if let Some(fence) = &self.fence {
            fence.check(&*ctx.tx)?;
        }
        let account = Account { provider: Provider::Connected, connection: Some(&self.connection) };
        let observer = Observer { account, source: self.source };
        match (&self.report, self.dispute.clone()) {
            (Report::Refund(report), _) => observer.observe_refund(ctx, report),
            (Report::Payment(report), None) => self.observe_payment(ctx, &observer, report),
            (Report::Payment(report), Some(dispute)) => {
                let provider = account.provider;
                let payment = report.payment;
                let payment_object = report.object.clone();
                ObserveDispute { provider, payment, payment_object, dispute }.record(ctx, account)
            }
        }
    }
}

impl ObserveConnected {
    /// Checks that the report is about the attempt that it names, and merges it.
    fn observe_payment(
        &self,
        ctx: &mut Ctx<'_, '_>,
        observer: &Observer<'_>,
        report: &PaymentReport,
    ) -> Result<Outcome, Halt> {
        let PaymentReport { payment, amount, status, .. } = *report;
        let account = observer.account;
        let is_paid = status == PaymentStatus::Captured;
        let stranger = Stranger { account, object: &report.object, payment, status: status.as_str(), amount };
        // A page that nobody has paid needs no attention. The worker has to learn of a mismatch, though.
        let unplaced = |ctx: &mut Ctx<'_, '_>, why| {
            if is_paid || self.source != Source::Webhook {
                quarantine(ctx, why, &stranger)
            } else {
                Ok(NOTHING_NEW)
            }
        };
        let Some(payment) = payment else { return unplaced(ctx, Mismatch::Unclaimed) };
        let position = usize::from(payment.ordinal()).wrapping_sub(1);
        let Some(mut draft) = observer.find_order(ctx, payment, position)? else {
            return unplaced(ctx, Mismatch::NoSuchPayment);
        };
        let order = &mut draft.order;
        if order.attempts[position].is_placeholder() {
            let is_free =
                order.attempts[position].is_recoverable() && !is_resolved(ctx, account, &report.object)?;
            let connection = connection(&*ctx.tx, &self.connection)?.filter(|_| is_paid && is_free);
            match connection.and_then(|connection| connected::attempt(ctx.now, &connection, order)) {
                Some(lost) => order.attempts[position] = lost,
                None => return unplaced(ctx, Mismatch::NoSuchPayment),
            }
        }
        let attempt = &order.attempts[position];
        if let Some(why) = mismatch(account, attempt, order.currency, report) {
            return unplaced(ctx, why);
        }
        if is_paid && report.captured != attempt.amount {
            return unplaced(ctx, Mismatch::OtherAmount);
        }
        // Whoever can create a payment at the provider can name any attempt in it. Only our own call finds the right one.
        if attempt.object.is_none()
            && self.source == Source::Webhook
            && !(is_paid && is_restored(ctx, order)?)
        {
            return unplaced(ctx, Mismatch::OtherObject);
        }
        if is_paid && attempt.captured == 0 && (attempt.is_test || report.is_test) {
            // Test money neither pays a real order nor takes it out of the books. As a surplus, it is only refunded.
            let is_real = (order.captured() > 0 || order.status == Status::Open)
                && !order.is_test()
                && test_money::is_separate(&*ctx.tx, ctx.active_version)?;
            if is_real && !order.is_paid() {
                return unplaced(ctx, Mismatch::Contradiction);
            }
            order.attempts[position].is_test = !is_real;
        }
        release(ctx, account, &report.object)?;
        self.merge(ctx, draft, payment, report)
    }

    fn merge(
        &self,
        ctx: &mut Ctx<'_, '_>,
        mut draft: Draft,
        payment: PaymentId,
        report: &PaymentReport,
    ) -> Result<Outcome, Halt> {
        let position = usize::from(payment.ordinal()) - 1;
        let currency = draft.order.currency;
        let wanted = is_wanted(&draft.order);
        let is_idle = draft.order.open_attempt().is_none();
        let attempt = &mut draft.order.attempts[position];
        let status = match report.status {
            // This provider goes on to take the money by itself.
            PaymentStatus::Authorized if !attempt.capabilities().shop_captures => PaymentStatus::Processing,
            status => status,
        };
        attempt.object = Some(report.object.clone());
        attempt.hosted.get_or_insert_default().session = Some(report.object.clone());
        let is_outdated = attempt.state == State::Captured && status != PaymentStatus::Captured;
        let has_news =
            !is_outdated && self.transaction.is_some() && self.transaction.as_ref() != attempt.transaction();
        if has_news && let Some(connected) = &mut attempt.connected {
            connected.transaction.clone_from(&self.transaction);
        }
        let is_revived = storage::planted!("capture-without-stock") && is_idle && attempt.is_watched();
        let next = match status {
            PaymentStatus::Authorized if is_revived => Next::State(State::Authorized),
            _ => next(attempt, status, self.source, wanted, ctx.now),
        };
        match next {
            Next::Same if self.source == Source::Webhook && has_news => {
                return draft.save_quietly(ctx).map(|()| NOTHING_NEW);
            }
            Next::Same if self.source == Source::Webhook => return Ok(NOTHING_NEW),
            Next::Same => {
                let shown = if status == PaymentStatus::Processing { Shown::Nothing } else { Shown::Unpaid };
                return note_try(ctx, draft, position, shown).map(|()| NOTHING_NEW);
            }
            Next::StopWatching => attempt.watch(false),
            Next::GiveUp(failure) => give_up(ctx, &mut draft, position, failure)?,
            Next::State(state) => {
                let deadline_millis = u64::from(settings(&*ctx.tx)?.payment_deadline_minutes) * 60_000;
                let was_clearing = attempt.is_clearing();
                let gained = if state == State::Captured { attempt.amount } else { 0 };
                change(attempt, Some(state), gained, report, ctx.now, ctx.now.plus_millis(deadline_millis));
                attempt.watch(false);
                // The buyer has waited for the proof that the last capture was lost, so the next one needs no pause.
                if let Some(sent) = &mut attempt.sent
                    && ctx.active_version >= PROMPT_RECAPTURE_SINCE
                {
                    sent.tries = 0;
                }
                // An approval reserves no money, so nothing is left to release when it ends.
                attempt.authorized = if state == State::Authorized { attempt.amount } else { gained };
                attempt.intent = None;
                attempt.hosted.get_or_insert_default().is_delayed |= state == State::Sending;
                emit_change(ctx, payment, currency, attempt, gained);
                match state {
                    State::Declined | State::Canceled if was_clearing => {
                        hosted::allow_another_payment(ctx, &mut draft.order)
                    }
                    State::Declined => hosted::allow_another_choice(ctx, &mut draft.order),
                    _ => {}
                }
                settle(ctx, &mut draft, position, gained)?;
            }
        }
        draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Changed(payment.order())))
    }
}

enum Next {
    Same,
    State(State),
    GiveUp(Option<&'static str>),
    StopWatching,
}

/// Only money changes an attempt that has ended. An open attempt pins the order's hold, so an approval is captured only
/// while the order has its stock.
fn next(attempt: &Attempt, seen: PaymentStatus, source: Source, wanted: bool, now: Timestamp) -> Next {
    use PaymentStatus as P;
    use State as S;
    let can_capture_again = source == Source::Poll
        && wanted
        && attempt.sequence <= MAX_KEYS
        && attempt.sent.is_some_and(|sent| sent.answer != Answer::Refused && attempt.is_spent(&sent, now));
    let is_capture_sent = attempt.sent.is_some_and(|sent| sent.operation == Operation::Capture);
    match (attempt.state, seen) {
        (S::Captured, _) => Next::Same,
        (_, P::Captured) => Next::State(S::Captured),
        (_, P::Canceled | P::Declined) if attempt.is_watched() => Next::StopWatching,
        (S::Canceled | S::Declined | S::Voided, _) => Next::Same,
        (_, P::Canceled) => Next::State(S::Canceled),
        (_, P::Declined) => Next::State(S::Declined),
        // A provider may review a payment before it approves it.
        _ if attempt.is_clearing() && (seen != P::Authorized || is_capture_sent) => Next::Same,
        (_, P::Processing) => Next::State(S::Sending),
        (S::Created | S::Sending | S::Unknown, P::RequiresAction) => Next::State(S::RequiresAction),
        (S::Capturing, P::RequiresAction) if source == Source::Answer => Next::GiveUp(Some("not_approved")),
        (S::Capturing, P::Authorized) if can_capture_again => Next::State(S::Authorized),
        (S::Authorized | S::Capturing | S::Voiding, _) | (_, P::RequiresAction) => Next::Same,
        (_, P::Authorized) if wanted => Next::State(S::Authorized),
        (_, P::Authorized) => Next::GiveUp(None),
    }
}
