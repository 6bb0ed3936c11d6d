use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::{FulfilmentId, LabelId};
use crate::label::record::Record;
use crate::label::{
    Bought, Cancellation, Change, IN_FLIGHT_MILLIS, ParcelProblem, ParcelStatus, Progress, Purchase, Reason,
    Route, State, queries,
};
use crate::lease::Fence;
use crate::order::DeliverFulfilment;
use crate::version::PROVIDER_DETAILS_SINCE;
use crate::{Code, Ctx, Halt, Outcome, Rejection, Timestamp};

/// How long the next holder of the lease waits for the result of a purchase.
const RESULT_MILLIS: u64 = 3_000;

/// Records the result of a call to a carrier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportLabel {
    pub fence: Fence,
    pub label: LabelId,
    /// [`Calls::purchases`](crate::label::Calls::purchases) when the call was made.
    pub purchases: u32,
    pub report: Report,
}

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Report {
    /// A look-up that began after this time found nothing. If `purchases` rises by it, the worker may buy the label once.
    Absent(Timestamp),
    /// The result of a look-up.
    Found(Purchase),
    /// A look-up found a label that was bought and canceled before a restore.
    Spent,
    /// The response to the purchase.
    Answered(Purchase),
    /// The purchase was not executed.
    NotSent(String),
    /// Any other call without a result.
    Error(String),
    Cancellation(Cancellation),
    Tracked(Progress),
    /// The label's account is no longer connected.
    Disconnected,
}

impl Execute for ReportLabel {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut record = Record::load(ctx, self.label)?;
        let label = record.label_mut();
        // Only its sender knows the result of a purchase, so that counts even after the lease has moved.
        let is_result = matches!(self.report, Report::Answered(_) | Report::NotSent(_));
        if !(is_result && self.fence.epoch == label.calls.purchase_epoch) {
            self.fence.check(&*ctx.tx)?;
        }
        if label.calls.purchases != self.purchases {
            return Err(Rejection::new(Code::Conflict, "the report is older than the latest purchase").into());
        }
        let is_bought = label.carrier_id.is_some();
        let is_waiting = !label.is_settled();
        match self.report.clone() {
            Report::Found(Purchase::Bought(bought)) | Report::Answered(Purchase::Bought(bought))
                if !is_bought =>
            {
                record.bought(ctx, bought)?;
            }
            Report::Cancellation(result) if is_bought && is_waiting => record.canceled(ctx, result)?,
            Report::Tracked(progress) if !is_waiting && !label.is_final() => record.tracked(ctx, progress)?,
            Report::Tracked(progress) if label.may_still_return(ctx.active_version) => {
                label.schedule(ctx.now);
                if matches!(progress, Progress::Parcel { status: ParcelStatus::Returned, .. }) {
                    record.alert(ctx, Reason::ReturnedAfterDelivery);
                }
            }
            Report::Error(error) => label.retry(ctx.now, Some(error)),
            Report::Disconnected if is_waiting => {
                label.retry(ctx.now, Some("the account is not connected".into()))
            }
            Report::Disconnected => {
                label.calls.due_at = None;
                label.calls.error = None;
            }
            _ if is_bought || !is_waiting => {}
            Report::Absent(at) => record.absent(ctx, at, self.fence.epoch)?,
            Report::Spent => record.end(ctx, Reason::Spent),
            Report::NotSent(error) => {
                label.calls.unanswered_at = label.calls.earlier_at;
                label.retry(ctx.now, Some(error));
            }
            // The refusal says nothing about the earlier purchase, which may still succeed.
            Report::Answered(Purchase::Refused(reason)) if label.calls.earlier_at.is_some() => {
                label.calls.unanswered_at = label.calls.earlier_at;
                label.calls.due_at = label.calls.earlier_at.map(|at| at.plus_millis(IN_FLIGHT_MILLIS));
                record.explain(Reason::Refused(reason.into_inner()));
            }
            Report::Found(Purchase::Refused(reason)) | Report::Answered(Purchase::Refused(reason)) => {
                record.end(ctx, Reason::Refused(reason.into_inner()));
            }
            Report::Found(_) | Report::Answered(_) => label.retry(ctx.now, None),
            Report::Cancellation(_) | Report::Tracked(_) => {}
        }
        record.save(ctx).map(|_| Outcome::Done)
    }
}

impl Record {
    /// Decides whether the label may be bought now.
    fn absent(&mut self, ctx: &mut Ctx<'_, '_>, at: Timestamp, epoch: u64) -> Result<(), Halt> {
        let read = &*ctx.tx;
        let label = self.label();
        let in_flight = label.calls.unanswered_at.filter(|sent| at.since(*sent) < IN_FLIGHT_MILLIS);
        // The reference must outlast both calls, whichever of them the carrier executes first.
        let can_repeat = queries::connection_of(read, label)?
            .and_then(|connection| connection.shipping)
            .is_some_and(|rules| u64::from(rules.key_lifetime_seconds) * 1_000 >= 2 * IN_FLIGHT_MILLIS);
        let has_route = match Route::of(read, &self.draft.order, &label.lines, label.to_pickup_point) {
            Ok(_) => true,
            Err(Halt::Rejected(_)) => false,
            Err(fault) => return Err(fault),
        };
        let is_wanted = label.state == State::Requested && has_route && self.can_ship(read)?;
        let label = self.label_mut();
        // If the time has run out since, the next look-up is certain, and so is a refusal after it.
        if is_wanted && in_flight.is_none_or(|sent| can_repeat && ctx.now.since(sent) < IN_FLIGHT_MILLIS) {
            label.calls.purchases += 1;
            label.calls.purchase_epoch = epoch;
            label.calls.due_at = Some(ctx.now.plus_millis(RESULT_MILLIS));
            label.calls.earlier_at = in_flight;
            label.calls.unanswered_at = Some(ctx.now);
        } else if let Some(sent) = in_flight {
            label.retry(ctx.now, label.calls.error.clone());
            label.calls.due_at = label.calls.due_at.min(Some(sent.plus_millis(IN_FLIGHT_MILLIS)));
        } else {
            self.end(ctx, Reason::CannotShip);
        }
        Ok(())
    }

    /// Ends a request that has bought nothing.
    fn end(&mut self, ctx: &mut Ctx<'_, '_>, reason: Reason) {
        match self.label().state {
            State::Requested => {
                self.explain(reason);
                self.change(ctx, Change::Failed);
            }
            State::Canceling => self.change(ctx, Change::Canceled),
            State::Bought | State::Failed | State::Canceled => {}
        }
    }

    /// Ships the units. If they must not ship any more, the label is canceled instead.
    fn bought(&mut self, ctx: &mut Ctx<'_, '_>, bought: Bought) -> Result<(), Halt> {
        let mut others = self.draft.order.labels.iter().filter(|it| it.connection == self.label().connection);
        if others.any(|other| other.carrier_id.as_ref() == Some(&bought.id)) {
            self.end(ctx, Reason::Spent);
            return Ok(());
        }
        let can_ship = self.can_ship(&*ctx.tx)?;
        let label = self.label_mut();
        let is_wanted = label.state == State::Requested;
        let is_adopted = label.calls.purchases == 0;
        label.carrier_id = Some(bought.id);
        label.tracking = bought.tracking;
        label.parcel = Some(ParcelStatus::Announced);
        label.reason = None;
        self.change(ctx, Change::Bought);
        if is_wanted && can_ship {
            if is_adopted {
                self.alert(ctx, Reason::Adopted);
            }
            return self.ship(ctx);
        }
        if is_wanted {
            self.explain(Reason::CannotShip);
        }
        self.change(ctx, Change::CancelRequested);
        Ok(())
    }

    fn canceled(&mut self, ctx: &mut Ctx<'_, '_>, result: Cancellation) -> Result<(), Halt> {
        if ctx.active_version >= PROVIDER_DETAILS_SINCE {
            self.label_mut()
                .reason
                .take_if(|it| matches!(it.reveal(), Reason::CancellationFailed | Reason::CancelRefused(_)));
        }
        match result {
            Cancellation::Done => self.change(ctx, Change::Canceled),
            // The decision can take weeks, and is only about the postage. The order must not wait for it.
            Cancellation::Queued => self.change(ctx, Change::CancelQueued),
            Cancellation::Refused(reason) => {
                self.alert(ctx, Reason::CancelRefused(reason.into_inner()));
                self.change(ctx, Change::CancelRefused);
                return Ok(());
            }
        }
        self.unship(ctx)
    }

    fn tracked(&mut self, ctx: &mut Ctx<'_, '_>, progress: Progress) -> Result<(), Halt> {
        let label = self.label_mut();
        label.schedule(ctx.now);
        match progress {
            Progress::Canceled if label.parcel == Some(ParcelStatus::Announced) => {
                self.canceled(ctx, Cancellation::Done)
            }
            Progress::CancellationFailed if label.is_cancel_queued => {
                self.alert(ctx, Reason::CancellationFailed);
                self.change(ctx, Change::CancelRefused);
                Ok(())
            }
            // Somebody has canceled it at the carrier.
            Progress::Canceling
                if ctx.active_version >= PROVIDER_DETAILS_SINCE
                    && label.parcel == Some(ParcelStatus::Announced)
                    && !label.is_cancel_queued =>
            {
                self.canceled(ctx, Cancellation::Queued)
            }
            Progress::Parcel { status, at, problem } => {
                let known = label.parcel;
                // An earlier status is outdated or unknown, so it does not show that a problem is solved.
                if problem.is_some() || Some(status) >= known {
                    self.note_problem(problem);
                }
                if Some(status) > known { self.moved(ctx, status, at) } else { Ok(()) }
            }
            Progress::Canceled | Progress::CancellationFailed | Progress::Canceling => Ok(()),
        }
    }

    fn note_problem(&mut self, problem: Option<ParcelProblem>) {
        let label = self.label_mut();
        if label.problem != problem {
            label.problem = problem;
            label.needs_attention = problem.is_some() || (label.needs_attention && label.reason.is_some());
        }
    }

    fn moved(
        &mut self,
        ctx: &mut Ctx<'_, '_>,
        status: ParcelStatus,
        at: Option<Timestamp>,
    ) -> Result<(), Halt> {
        if self.label().is_cancel_queued {
            self.change(ctx, Change::CancelRefused);
        }
        self.label_mut().parcel = Some(status);
        self.change(ctx, Change::Tracked);
        if status == ParcelStatus::Returned {
            self.ask_for_attention(ctx);
        }
        if self.label().fulfilment.is_none() {
            self.alert(ctx, Reason::SentAnyway);
            if status != ParcelStatus::Returned && self.can_ship(&*ctx.tx)? {
                self.ship(ctx)?;
            }
        }
        if let Some(ordinal) = self.label().fulfilment.filter(|_| status == ParcelStatus::Delivered) {
            // A wrong time must not shorten the buyer's period for returns.
            let shipped_at = self.draft.order.fulfilments[usize::from(ordinal) - 1].shipped_at;
            let at = at.filter(|at| (shipped_at..ctx.now).contains(at)).unwrap_or(ctx.now);
            DeliverFulfilment { fulfilment: FulfilmentId::of(self.draft.id, ordinal) }.record(
                ctx,
                &mut self.draft.order,
                at,
            )?;
        }
        Ok(())
    }
}
