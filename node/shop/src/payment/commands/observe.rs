use serde::{Deserialize, Serialize};

use super::of_call::touch;
use super::quarantine::{Account, Stranger, is_resolved, quarantine, release, was_listed};
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{PaymentId, RefundId};
use crate::lease::Fence;
use crate::money::{Currency, Money};
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::outside::adopt;
use crate::payment::settle::settle;
use crate::payment::transition::{doubted, merge, merge_refund};
use crate::payment::{
    self, Answer, Attempt, CaptureMode, Intent, Mismatch, Operation, PaymentReport, PaymentStatus, Provider,
    Refund, RefundReport, RefundState, RefundStatus, Report, Sent, Source, State, queries,
};
use crate::payment::{connected, hosted, lost};
use crate::rejection::Halt;
use crate::replay::refunds::adopt::adopt_or_match;
use crate::settings::settings;
use crate::time::Timestamp;

/// Reports the state of a provider's object, from a response, a webhook or a look-up. The report is merged
/// into the stored state, which only moves forward. So repeated, late and misordered reports change nothing
/// wrongly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observe {
    /// The fence of a worker; webhooks have none.
    pub fence: Option<Fence>,
    pub provider: Provider,
    pub source: Source,
    pub report: Report,
}

impl Execute for Observe {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if let Some(fence) = &self.fence {
            fence.check(&*ctx.tx)?;
        }
        let observer = Observer { account: self.provider.into(), source: self.source };
        match &self.report {
            Report::Payment(report) => observer.observe_payment(ctx, None, report),
            Report::Refund(report) => observer.observe_refund(ctx, report),
        }
    }
}

/// Keeps the country of the first card that pays for services. Returns whether it is new.
fn learn_card_country(draft: &mut Draft, report: &PaymentReport) -> bool {
    let pays = matches!(report.status, PaymentStatus::Authorized | PaymentStatus::Captured);
    let evidence = draft.order.location_evidence.as_mut();
    let Some(evidence) = evidence.filter(|known| pays && known.card_country.is_none()) else { return false };
    evidence.card_country.clone_from(&report.card_country);
    evidence.card_country.is_some()
}

/// Merges reports from one source into their orders.
pub(super) struct Observer<'a> {
    pub account: Account<'a>,
    pub source: Source,
}

impl Observer<'_> {
    /// `session` is set if the report is that of a Checkout Session.
    pub(super) fn observe_payment(
        &self,
        ctx: &mut Ctx<'_, '_>,
        session: Option<&str>,
        report: &PaymentReport,
    ) -> Result<Outcome, Halt> {
        let stranger = Stranger {
            account: self.account,
            object: &report.object,
            payment: report.payment,
            status: report.status.as_str(),
            amount: report.amount,
        };
        let Some(payment) = report.payment else {
            return quarantine(ctx, Mismatch::Unclaimed, &stranger);
        };
        let position = usize::from(payment.ordinal()).wrapping_sub(1);
        let Some(mut draft) = self.find_order(ctx, payment, position)? else {
            // A session that nobody has paid needs no attention.
            if session == Some(report.object.as_str()) {
                return Ok(Outcome::Payment(payment::Outcome::NothingNew));
            }
            return quarantine(ctx, Mismatch::NoSuchPayment, &stranger);
        };
        if draft.order.attempts[position].is_placeholder() {
            // A session's payment has a report of its own.
            if session.is_some() || matches!(report.status, PaymentStatus::Declined | PaymentStatus::Canceled)
            {
                return Ok(Outcome::Payment(payment::Outcome::NothingNew));
            }
            let is_recoverable = draft.order.attempts[position].is_recoverable();
            match lost::attempt(ctx, &draft.order, self.account.provider, report)? {
                Some(attempt) if is_recoverable && !is_resolved(ctx, self.account, &report.object)? => {
                    draft.order.attempts[position] = attempt
                }
                _ => return quarantine(ctx, Mismatch::NoSuchPayment, &stranger),
            }
        }
        let open_attempt = draft.order.open_attempt().map(|(open, _)| open);
        let currency = draft.order.currency;
        let attempt = &mut draft.order.attempts[position];
        if !hosted::counts(attempt, session, report) {
            if self.source != Source::Webhook && !attempt.state.is_final() {
                touch(&mut attempt.sent, ctx.now, |sent| {
                    if sent.answer == Answer::Awaited {
                        sent.answer = Answer::Missing;
                    }
                });
                draft.save_quietly(ctx)?;
            }
            return Ok(Outcome::Payment(payment::Outcome::NothingNew));
        }
        if let Some(why) = mismatch(self.account, attempt, currency, report) {
            return quarantine(ctx, why, &stranger);
        }
        let next = if session.is_some_and(|session| hosted::note_session(attempt, session, report.status)) {
            Some(State::Sending)
        } else {
            merge(attempt.state, report.status, doubted(attempt.sent.as_ref(), self.source, ctx.now))
        };
        let revives = attempt.state.is_final() && next.is_some_and(|next| !next.is_final());
        if revives && open_attempt.is_some() {
            return quarantine(ctx, Mismatch::Contradiction, &stranger);
        }
        let gained = match report.status {
            PaymentStatus::Captured => (report.captured - attempt.captured).max(0),
            _ => 0,
        };
        if next.is_none() && gained == 0 {
            return self.nothing_new(ctx, draft, position, report);
        }
        let act_until = ctx.now.plus_millis(u64::from(settings(&*ctx.tx)?.payment_deadline_minutes) * 60_000);
        // The sandbox needs no mark. An order that has taken real money must stay in the books.
        let is_test = report.is_test
            && self.account.provider.is_test().is_none()
            && (draft.order.captured() == 0 || draft.order.is_test());
        learn_card_country(&mut draft, report);
        let attempt = &mut draft.order.attempts[position];
        attempt.is_test |= is_test;
        let fails_late = attempt.is_clearing() && matches!(next, Some(State::Declined | State::Canceled));
        change(attempt, next, gained, report, ctx.now, act_until);
        hosted::rely_on_webhooks(ctx, attempt)?;
        emit_change(ctx, payment, currency, attempt, gained);
        if fails_late {
            hosted::allow_another_payment(ctx, &mut draft.order);
        }
        settle(ctx, &mut draft, position, gained)?;
        release(ctx, self.account, &report.object)?;
        draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Changed(payment.order())))
    }

    /// Returns the order, if it has an attempt at `position` or has lost one there.
    pub(super) fn find_order(
        &self,
        ctx: &mut Ctx<'_, '_>,
        payment: PaymentId,
        position: usize,
    ) -> Result<Option<Draft>, Halt> {
        let Some(mut draft) = Draft::find(ctx, payment.order())? else { return Ok(None) };
        if lost::add_placeholders(ctx, &mut draft.order, self.account.provider, position)? {
            draft.save(ctx)?;
            draft = Draft::load(ctx, payment.order())?;
        }
        Ok((position < draft.order.attempts.len()).then_some(draft))
    }

    /// Handles a report without news. After a response or a look-up the shop stores the try, so that the next
    /// look-up waits longer. A repeated webhook writes nothing.
    fn nothing_new(
        &self,
        ctx: &mut Ctx<'_, '_>,
        mut draft: Draft,
        position: usize,
        report: &PaymentReport,
    ) -> Result<Outcome, Halt> {
        let learnt_country = learn_card_country(&mut draft, report);
        let attempt = &mut draft.order.attempts[position];
        let learnt_object = attempt.object.is_none();
        let learnt_expiry = attempt.capture_before.is_none() && report.capture_before.is_some();
        let waiting = !attempt.state.is_final() && attempt.sent.is_some() && self.source != Source::Webhook;
        if !waiting && !learnt_object && !learnt_expiry && !learnt_country {
            return Ok(Outcome::Payment(payment::Outcome::NothingNew));
        }
        attempt.object.get_or_insert_with(|| report.object.clone());
        if waiting {
            let taken = matches!(attempt.state, State::Sending | State::RequiresAction);
            touch(&mut attempt.sent, ctx.now, |sent| {
                if taken {
                    sent.answer = Answer::Pending;
                } else if sent.answer == Answer::Awaited {
                    sent.answer = Answer::Missing;
                }
            });
        }
        if learnt_expiry || learnt_country {
            // A webhook does not have it, and may come before the response. Clients see it, so it is a new revision.
            attempt.capture_before = attempt.capture_before.or(report.capture_before);
            draft.save(ctx)?;
        } else {
            draft.save_quietly(ctx)?;
        }
        Ok(Outcome::Payment(payment::Outcome::NothingNew))
    }

    pub(super) fn observe_refund(
        &self,
        ctx: &mut Ctx<'_, '_>,
        report: &RefundReport,
    ) -> Result<Outcome, Halt> {
        let stranger = Stranger {
            account: self.account,
            object: &report.object,
            payment: report.payment.as_ref().map(|(payment, _)| *payment),
            status: report.status.as_str(),
            amount: report.amount,
        };
        let Some(order) =
            stranger.payment.map(|payment| payment.order()).or(report.refund.map(|refund| refund.order()))
        else {
            return quarantine(ctx, Mismatch::Unclaimed, &stranger);
        };
        // A worker that lists refunds before it sends one must learn that this one has changed nothing.
        let is_listing = !self.account.capabilities().tracks_refunds && self.source != Source::Webhook;
        let unplaced = |ctx: &mut Ctx<'_, '_>, why| match &report.payment {
            // Staff have resolved the unmatched payment by refunding it.
            Some((_, object))
                if !is_listing
                    && report.status != RefundStatus::Failed
                    && is_resolved(ctx, self.account, object)? =>
            {
                Ok(Outcome::Payment(payment::Outcome::NothingNew))
            }
            _ => quarantine(ctx, why, &stranger),
        };
        let Some(mut draft) = Draft::find(ctx, order)? else {
            return unplaced(ctx, Mismatch::NoSuchPayment);
        };
        let position = match self.place_refund(ctx, &mut draft, report)? {
            Ok(position) => position,
            Err(why) => {
                self.note_refund_of_lost_payment(ctx, draft, report)?;
                return unplaced(ctx, why);
            }
        };
        let refund_id = RefundId::of(order, position as u8 + 1);
        let currency = draft.order.currency;
        let refund = &mut draft.order.refunds[position];
        if refund.object.as_ref().is_some_and(|object| *object != report.object) {
            return quarantine(ctx, Mismatch::OtherObject, &stranger);
        }
        if report.amount != Money::new(refund.amount, currency) {
            return quarantine(ctx, Mismatch::OtherAmount, &stranger);
        }
        let Some(next) = merge_refund(refund.state, report.status) else {
            if refund.state.is_final() || self.source == Source::Webhook {
                return Ok(Outcome::Payment(payment::Outcome::NothingNew));
            }
            touch(&mut refund.sent, ctx.now, |sent| sent.answer = Answer::Pending);
            draft.save_quietly(ctx)?;
            return Ok(Outcome::Payment(payment::Outcome::NothingNew));
        };
        refund.state = next;
        refund.object = Some(report.object.clone());
        refund.failure = report.failure.clone();
        refund.updated_at = ctx.now;
        if refund.sent.is_none() {
            let sequence = u16::from(refund_id.ordinal());
            refund.sent = Some(unrecorded_call(Operation::Refund, sequence, refund.amount, ctx.now));
        }
        touch(&mut refund.sent, ctx.now, |sent| sent.answer = Answer::Pending);
        let payment = refund.payment;
        if next == RefundState::Failed {
            draft.order.note_failed_refund(position);
        }
        release(ctx, self.account, &report.object)?;
        emit_refund_change(ctx, payment, refund_id, report, next);
        draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Changed(refund_id.order())))
    }

    /// The provider still reports a refunded payment as captured, so its placeholder has to remember the refund.
    fn note_refund_of_lost_payment(
        &self,
        ctx: &mut Ctx<'_, '_>,
        mut draft: Draft,
        report: &RefundReport,
    ) -> Result<(), Halt> {
        if let Some((payment, object)) = &report.payment
            && report.status != RefundStatus::Failed
            && let Some(attempt) =
                draft.order.attempts.get_mut(usize::from(payment.ordinal()).wrapping_sub(1))
            && attempt.is_recoverable()
            && was_listed(ctx, self.account, object)?
        {
            attempt.mark_lost_and_refunded();
            draft.save(ctx)?;
        }
        Ok(())
    }

    /// Returns the position of the reported refund in its order, which adopts one that it does not know.
    fn place_refund(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        report: &RefundReport,
    ) -> Result<Result<usize, Mismatch>, Halt> {
        let refunds = &draft.order.refunds;
        let named = report
            .refund
            .map(|id| usize::from(id.ordinal()).wrapping_sub(1))
            .filter(|at| *at < refunds.len());
        let tracks_refunds = self.account.capabilities().tracks_refunds;
        let is_own = |(payment, object): &(PaymentId, String)| {
            queries::attempt(&draft.order, *payment)
                .is_some_and(|attempt| self.account.owns(attempt) && attempt.payment_object() == Some(object))
        };
        if !tracks_refunds && !report.payment.as_ref().is_some_and(is_own) {
            return Ok(Err(Mismatch::OtherObject));
        }
        let Some((payment, object)) = &report.payment else {
            return Ok(named.ok_or(Mismatch::NoSuchPayment));
        };
        let known = refunds.iter().position(|refund| {
            refund.object.as_ref() == Some(&report.object) && (tracks_refunds || refund.payment == *payment)
        });
        // A lost refund that has failed is not the one that staff have opened to repeat it.
        if report.status == RefundStatus::Failed
            && known.is_none()
            && was_listed(ctx, self.account, &report.object)?
        {
            return Ok(Err(Mismatch::Unclaimed));
        }
        // A restored order gives the ids of its lost refunds to new ones, so the id alone proves nothing.
        let fits = |refund: &Refund| {
            refund.object.is_none()
                && !refund.state.is_final()
                && refund.payment == *payment
                && refund.amount == report.amount.amount
        };
        if let Some(position) = known.or(named.filter(|at| fits(&refunds[*at]))) {
            return Ok(Ok(position));
        }
        // If the order adopted this as another refund, the one that was sent would seem absent, and be sent again.
        let is_awaited = |refund: &Refund| {
            refund.payment == *payment && matches!(refund.state, RefundState::Sending | RefundState::Unknown)
        };
        if !tracks_refunds
            && named.is_some_and(|at| is_awaited(&refunds[at]))
            && !connected::is_restored(ctx, &draft.order)?
        {
            return Ok(Err(Mismatch::OtherAmount));
        }
        let is_nameless = !tracks_refunds && report.refund.is_none();
        Ok(match queries::attempt(&draft.order, *payment) {
            None => Err(Mismatch::NoSuchPayment),
            Some(attempt) if !self.account.owns(attempt) || attempt.payment_object() != Some(object) => {
                Err(Mismatch::OtherObject)
            }
            Some(_) if report.status == RefundStatus::Failed => Err(Mismatch::Unclaimed),
            Some(_) if draft.order.account.is_none() => {
                let fitting = Vec::from_iter((0..refunds.len()).filter(|at| fits(&refunds[*at])));
                adopt_or_match(ctx, draft, *payment, report, &fitting, tracks_refunds)?
                    .ok_or(Mismatch::OtherAmount)
            }
            // The provider may have dropped the id of a refund that the shop has sent.
            Some(_) => {
                match refunds.iter().position(|refund| is_nameless && refund.sent.is_some() && fits(refund)) {
                    Some(position) => Ok(position),
                    None => adopt(ctx, draft, *payment, report)?.ok_or(Mismatch::OtherAmount),
                }
            }
        })
    }
}

/// Returns why a report does not belong to this attempt; `None` if it does.
pub(super) fn mismatch(
    account: Account<'_>,
    attempt: &Attempt,
    currency: Currency,
    report: &PaymentReport,
) -> Option<Mismatch> {
    let other_object = attempt.payment_object().is_some_and(|object| object != report.object);
    if !account.owns(attempt) || other_object {
        return Some(Mismatch::OtherObject);
    }
    let within = |amount: i64| (0..=attempt.amount).contains(&amount);
    if report.amount != Money::new(attempt.amount, currency)
        || !within(report.authorized)
        || !within(report.captured)
    {
        return Some(Mismatch::OtherAmount);
    }
    None
}

/// Returns the record of a call that the shop has no record of sending: only a report shows that it was made.
fn unrecorded_call(operation: Operation, sequence: u16, amount: i64, now: Timestamp) -> Sent {
    Sent {
        operation,
        sequence,
        amount,
        first_at: now,
        sent_at: now,
        touched_at: now,
        tries: 0,
        answer: Answer::Pending,
    }
}

pub(super) fn change(
    attempt: &mut Attempt,
    next: Option<State>,
    gained: i64,
    report: &PaymentReport,
    now: Timestamp,
    act_until: Timestamp,
) {
    let before = attempt.state;
    let failed = attempt.sent.is_some_and(|sent| sent.answer == Answer::KeptError);
    attempt.state = next.unwrap_or(before);
    attempt.object = Some(report.object.clone());
    attempt.capture_before = report.capture_before.or(attempt.capture_before);
    attempt.captured += gained;
    attempt.authorized = attempt.authorized.max(report.authorized).max(attempt.captured);
    attempt.updated_at = now;
    if let Some(code) = &report.failure {
        attempt.failure = Some(code.clone());
    }
    if attempt.sent.is_none() {
        attempt.sent = Some(unrecorded_call(Operation::Authorize, 1, attempt.amount, now));
        attempt.sequence = 1;
    }
    // A rejected call is made again, later each time. Any other change is progress.
    let back = matches!(
        (before, attempt.state),
        (State::Capturing | State::Voiding, State::Authorized) | (State::Canceling, State::RequiresAction)
    );
    touch(&mut attempt.sent, now, |sent| {
        sent.answer = Answer::Pending;
        sent.tries = if back { sent.tries } else { 0 };
    });
    match attempt.state {
        State::RequiresAction => {
            attempt.next_action = report.next_action.clone();
            let session_ends =
                attempt.hosted.as_ref().and(attempt.sent).map(|sent| sent.session_expires_at());
            attempt.act_until =
                attempt.act_until.or(Some(session_ends.map_or(act_until, |at| at.min(act_until))));
        }
        // The decision to capture stays: the provider had an internal error, and gets the call again.
        State::Authorized if before == State::Capturing && failed => {}
        State::Authorized if before == State::Capturing => {
            // The provider rejected the capture permanently. An automatic capture is given up; for a manual
            // one, staff decide again.
            attempt.intent = (attempt.capture == CaptureMode::Automatic).then_some(Intent::Void);
        }
        _ => attempt.next_action = None,
    }
}

pub(super) fn emit_change(
    ctx: &mut Ctx<'_, '_>,
    payment_id: PaymentId,
    currency: Currency,
    attempt: &Attempt,
    gained: i64,
) {
    let order_id = payment_id.order();
    let event = match attempt.state {
        State::Sending if attempt.is_clearing() => payment::Event::Clearing { order_id, payment_id },
        State::RequiresAction => payment::Event::ActionRequired { order_id, payment_id },
        State::Authorized => {
            let amount = Money::new(attempt.authorized, currency);
            payment::Event::Authorized { order_id, payment_id, amount }
        }
        State::Captured => {
            let amount = Money::new(gained, currency);
            payment::Event::Captured { order_id, payment_id, amount }
        }
        State::Declined => {
            let code = attempt.failure.clone().unwrap_or_default();
            payment::Event::Failed { order_id, payment_id, operation: Operation::Authorize, code }
        }
        State::Voided => payment::Event::Voided { order_id, payment_id },
        State::Canceled => payment::Event::Canceled { order_id, payment_id },
        State::Created
        | State::Sending
        | State::Unknown
        | State::Capturing
        | State::Voiding
        | State::Canceling => return,
    };
    ctx.emit(Event::Payment(event));
}

fn emit_refund_change(
    ctx: &mut Ctx<'_, '_>,
    payment_id: PaymentId,
    refund_id: RefundId,
    report: &RefundReport,
    state: RefundState,
) {
    let order_id = refund_id.order();
    let amount = report.amount;
    let event = match state {
        RefundState::Succeeded => payment::Event::RefundSucceeded { order_id, payment_id, refund_id, amount },
        RefundState::Failed => {
            let code = report.failure.clone().unwrap_or_default();
            payment::Event::RefundFailed { order_id, payment_id, refund_id, amount, code }
        }
        RefundState::Created
        | RefundState::Sending
        | RefundState::Pending
        | RefundState::Unknown
        | RefundState::Canceled => return,
    };
    ctx.emit(Event::Payment(event));
}
