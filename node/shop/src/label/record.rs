//! Loads a label to change it, and stores it with its order and its place in the worker's queue.

use crate::ids::LabelId;
use crate::label::{Change, Changed, Label, ParcelStatus, Reason, State, not_found};
use crate::order::record::Draft;
use crate::tables::Present;
use crate::version::PROVIDER_DETAILS_SINCE;
use crate::{Ctx, Event, Halt, Outcome, Private, Timestamp, order, table};

pub(super) const MINUTE_MILLIS: u64 = 60 * 1_000;
/// How long a parcel or a queued cancellation is polled.
const POLLED_MILLIS: u64 = 45 * 24 * 60 * MINUTE_MILLIS;

table!(
    /// The next call for each label: by connection, [whether it only tracks](Label::is_settled), and when it is due.
    LabelWork: WorkKey => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// All labels, by the time of their request.
    LabelsByTime: (Timestamp, LabelId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// The labels that [need attention](Label::needs_attention), by the time of their request.
    LabelsToCheck: (Timestamp, LabelId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

type WorkKey = ((String, bool), Timestamp, LabelId);

/// A label that a command is changing.
pub(super) struct Record {
    pub id: LabelId,
    pub draft: Draft,
    key_before: Option<WorkKey>,
    needed_attention: bool,
}

impl Record {
    pub fn load(ctx: &Ctx<'_, '_>, id: LabelId) -> Result<Self, Halt> {
        let draft = Draft::find(ctx, id.order())?.ok_or_else(|| not_found(id))?;
        let key_before = work_key(id, draft.order.label(id)?);
        let needed_attention = draft.order.label(id)?.needs_attention;
        Ok(Self { id, draft, key_before, needed_attention })
    }

    pub fn add(ctx: &mut Ctx<'_, '_>, mut draft: Draft, label: Label) -> Result<Self, Halt> {
        draft.order.labels.push(label);
        let id = LabelId::of(draft.id, draft.order.labels.len() as u8);
        ctx.tx.insert::<LabelsByTime>(&(ctx.now, id), &Present)?;
        Ok(Self { id, draft, key_before: None, needed_attention: false })
    }

    pub fn label(&self) -> &Label {
        &self.draft.order.labels[self.id.position()]
    }

    pub fn label_mut(&mut self) -> &mut Label {
        &mut self.draft.order.labels[self.id.position()]
    }

    pub fn explain(&mut self, reason: Reason) {
        self.label_mut().reason = Some(Private(reason));
    }

    /// As [`Record::explain`], for a result that staff do not expect.
    pub fn alert(&mut self, ctx: &Ctx<'_, '_>, reason: Reason) {
        self.explain(reason);
        self.ask_for_attention(ctx);
    }

    pub fn ask_for_attention(&mut self, ctx: &Ctx<'_, '_>) {
        self.label_mut().needs_attention = ctx.active_version >= PROVIDER_DETAILS_SINCE;
    }

    /// Moves the label to the state that follows from the change, emits it, and schedules the next call.
    pub fn change(&mut self, ctx: &mut Ctx<'_, '_>, change: Change) {
        let label = self.label_mut();
        let was_queued = label.is_cancel_queued;
        let state = match change {
            Change::Requested => Some(State::Requested),
            Change::Bought | Change::CancelRefused => Some(State::Bought),
            Change::Failed => Some(State::Failed),
            Change::CancelRequested | Change::CancelQueued => Some(State::Canceling),
            Change::Canceled => Some(State::Canceled),
            Change::Tracked => None,
        };
        if let Some(state) = state {
            label.state = state;
            label.changed_at = ctx.now;
            label.is_cancel_queued = change == Change::CancelQueued;
        }
        // Whoever cancels a label has dealt with it.
        if matches!(change, Change::CancelRequested | Change::CancelQueued | Change::Canceled) && !was_queued
        {
            label.needs_attention = false;
        }
        label.schedule(ctx.now);
        let parcel_status = label.parcel;
        let order_id = self.draft.id;
        let number = self.draft.order.number;
        let changed = Changed { order_id, number, label_id: self.id, parcel_status };
        ctx.emit(Event::Order(order::Event::Label(change, changed)));
    }

    /// Without an event, the order keeps its revision, so that polling does not disturb staff who edit it.
    pub fn save(mut self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if let Some(key) = &self.key_before {
            ctx.tx.delete::<LabelWork>(key)?;
        }
        if let Some(key) = work_key(self.id, self.label()) {
            ctx.tx.put::<LabelWork>(&key, &Present)?;
        }
        let key = (self.label().created_at, self.id);
        if self.label().needs_attention && !self.needed_attention {
            ctx.tx.insert::<LabelsToCheck>(&key, &Present)?;
        } else if !self.label().needs_attention && self.needed_attention {
            ctx.tx.delete::<LabelsToCheck>(&key)?;
        }
        if self.draft.order.personal.is_none() {
            self.draft.order.erase_labels();
        }
        if ctx.events.is_empty() {
            return self.draft.save_quietly(ctx).map(|()| Outcome::Done);
        }
        Ok(order::Outcome::of(self.draft.save(ctx)?))
    }
}

fn work_key(id: LabelId, label: &Label) -> Option<WorkKey> {
    label.calls.due_at.map(|at| ((label.connection.to_string(), label.is_settled()), at, id))
}

impl Label {
    /// Schedules the call that follows a successful one. Polls become rarer with time.
    pub(super) fn schedule(&mut self, now: Timestamp) {
        let age = now.since(self.changed_at);
        let poll = |least| {
            (age < POLLED_MILLIS).then(|| now.plus_millis((age / 4).clamp(least, 12 * 60 * MINUTE_MILLIS)))
        };
        self.calls.due_at = match self.state {
            State::Canceling if self.is_cancel_queued => poll(5_000),
            State::Requested | State::Canceling => Some(now),
            State::Bought if self.tracking.is_some() && !self.is_final() => poll(30 * MINUTE_MILLIS),
            State::Bought | State::Failed | State::Canceled => None,
        };
        self.calls.scheduled_at = now;
        self.calls.retries = 0;
        self.calls.error = None;
    }

    /// Schedules the same call again.
    pub(super) fn retry(&mut self, now: Timestamp, error: Option<String>) {
        let age = now.since(self.changed_at);
        let retries = self.calls.retries;
        self.schedule(now);
        let limit = (age / 10).clamp(MINUTE_MILLIS / 4, 60 * MINUTE_MILLIS);
        let backoff = 500_u64 << retries.min(20);
        self.calls.due_at = match self.calls.due_at {
            Some(poll) if self.is_settled() => Some(poll.min(now.plus_millis(backoff * 10))),
            due => due.map(|_| now.plus_millis(backoff.min(limit))),
        };
        self.calls.retries = retries.saturating_add(1);
        self.calls.error = error.filter(|_| self.calls.due_at.is_some());
    }

    /// Returns whether it belongs on a parcel. One whose cancellation has failed is bought, but may have given up its units.
    pub fn is_in_use(&self) -> bool {
        self.state == State::Requested || (self.state == State::Bought && self.fulfilment.is_some())
    }

    /// Returns whether the carrier has nothing more to say. A returned parcel is later delivered, but to the shop.
    pub fn is_final(&self) -> bool {
        match self.state {
            State::Requested | State::Canceling => false,
            State::Bought => self.parcel >= Some(ParcelStatus::Returned),
            State::Failed | State::Canceled => true,
        }
    }

    /// Returns whether it is delivered. It is no longer polled, but a webhook can still bring news of its return.
    pub(super) fn may_still_return(&self, active_version: u32) -> bool {
        active_version >= PROVIDER_DETAILS_SINCE && self.parcel == Some(ParcelStatus::Delivered)
    }

    /// Returns whether neither a purchase nor a cancellation waits for the carrier's response.
    pub fn is_settled(&self) -> bool {
        self.is_cancel_queued || !matches!(self.state, State::Requested | State::Canceling)
    }
}
