//! An order's history, for as long as the order exists.
//!
//! Recent steps and messages are in the feed and the outboxes, so placing, paying and shipping write nothing here. The trims
//! move them here, without what the order's record or the stock's history says already.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Txn};

use crate::actor::Actor;
use crate::broker::queries::{Recorded, event_at};
use crate::email::{self, Notification, Notifications};
use crate::event::{Batch, Event};
use crate::ids::{OrderId, RequestId};
use crate::order::queries::{Step, order_of, timeline};
use crate::order::{MAX_HISTORY, Order};
use crate::sms::{self, Message, Messages};
use crate::time::Timestamp;
use crate::{payment, table};

/// These two limits keep a history far below the size of a record, so that no order can stop a trim.
const MAX_STEP_BYTES: usize = 256 * 1024;
const MAX_MESSAGES: usize = 200;

table!(
    /// What the feed and the outboxes no longer have of each order. Like them, it has no personal data.
    OrderHistories: OrderId => OrderHistory,
    audit: None, secrets: None, files: None, personal: None;
);

/// Each list is in the order of its arrival. A full one keeps its first and its latest entries.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderHistory {
    pub steps: Vec<PastStep>,
    pub mails: Vec<PastMessage<email::Kind, email::State>>,
    pub texts: Vec<PastMessage<sms::Kind, sms::State>>,
    /// The events in the feed that have queued an email without a change of the order, such as a reminder.
    pub queued: Vec<u64>,
}

storage::versioned!(OrderHistory, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastStep {
    pub index: u64,
    pub at: Timestamp,
    pub request: RequestId,
    pub actor: Actor,
    /// With their sequence numbers.
    pub events: Vec<(u64, Event)>,
}

/// An email or an SMS message that was sent, or has failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastMessage<Kind, State> {
    pub seq: u64,
    pub kind: Kind,
    pub created_at: Timestamp,
    pub tries: u32,
    pub state: State,
}

/// Returns all steps of an order with their messages, oldest first.
pub fn steps(read: &dyn ReadBytes, id: OrderId, order: &Order) -> Result<Vec<Step>, Fault> {
    let OrderHistory { steps, mails, texts, queued } = read.get::<OrderHistories>(&id)?.unwrap_or_default();
    let mut steps = Vec::from_iter(steps.into_iter().map(PastStep::into_step));
    steps.extend(timeline(read, id, order)?);
    for seq in queued {
        steps.extend(event_at(read, seq)?.map(step_of));
    }
    steps.retain(|step| !step.events.is_empty());
    steps.sort_by_key(|step| step.events.first().map(|recorded| recorded.seq));
    for step in &mut steps {
        step.mails.clear();
        step.texts.clear();
        for &Recorded { seq, .. } in &step.events {
            let past_mail = || mails.iter().find(|mail| mail.seq == seq).map(|mail| mail.to_mail(id));
            let past_text = || texts.iter().find(|text| text.seq == seq).map(|text| text.to_text(id));
            step.mails.extend(read.get::<Notifications>(&seq)?.or_else(past_mail).map(|mail| (seq, mail)));
            step.texts.extend(read.get::<Messages>(&seq)?.or_else(past_text).map(|text| (seq, text)));
        }
    }
    Ok(steps)
}

/// Returns the lasting events of a batch, by order.
pub(crate) fn lasting_events(first: u64, batch: &Batch) -> BTreeMap<OrderId, Vec<(u64, Event)>> {
    let mut by_order: BTreeMap<OrderId, Vec<(u64, Event)>> = BTreeMap::new();
    for (seq, event) in (first..).zip(&batch.events) {
        let order = match event {
            // The lines say what was reserved and shipped, and the result of a call says that it was made.
            Event::Inventory(_) | Event::Payment(payment::Event::Sending { .. }) => None,
            Event::Notification(email::Event::Queued { order, kind, .. }) => {
                is_for_buyer(*order, *kind).then_some(*order)
            }
            _ => order_of(event),
        };
        if let Some(order) = order {
            by_order.entry(order).or_default().push((seq, event.clone()));
        }
    }
    by_order
}

/// Keeps an order's [`lasting_events`] of a batch that leaves the feed.
pub(crate) fn keep_step(
    tx: &mut Txn<'_>,
    id: OrderId,
    batch: &Batch,
    events: Vec<(u64, Event)>,
) -> Result<(), Fault> {
    let mut history = tx.get::<OrderHistories>(&id)?.unwrap_or_default();
    history.queued.retain(|seq| *seq >= batch.counters.next_seq);
    let Batch { index, at, request, actor, .. } = *batch;
    append(&mut history.steps, PastStep { index, at, request, actor, events }, MAX_HISTORY);
    while history.steps.len() > 1 && storage::encode(&history.steps)?.len() > MAX_STEP_BYTES {
        history.steps.remove(1);
    }
    tx.put::<OrderHistories>(&id, &history)
}

/// Keeps an email that leaves the outbox.
pub(crate) fn keep_mail(tx: &mut Txn<'_>, seq: u64, mail: Notification) -> Result<(), Fault> {
    let Notification { kind, order, created_at, tries, state } = mail;
    if !is_for_buyer(order, kind) {
        return Ok(());
    }
    let mut history = tx.get::<OrderHistories>(&order)?.unwrap_or_default();
    append(&mut history.mails, PastMessage { seq, kind, created_at, tries, state }, MAX_MESSAGES);
    tx.put::<OrderHistories>(&order, &history)
}

/// Keeps an SMS message that leaves the outbox.
pub(crate) fn keep_text(tx: &mut Txn<'_>, seq: u64, text: Message) -> Result<(), Fault> {
    let Message { kind, order, created_at, tries, state } = text;
    let mut history = tx.get::<OrderHistories>(&order)?.unwrap_or_default();
    append(&mut history.texts, PastMessage { seq, kind, created_at, tries, state }, MAX_MESSAGES);
    tx.put::<OrderHistories>(&order, &history)
}

/// Notes the event of an email that the order's own steps do not lead to.
pub(crate) fn note_queued(tx: &mut Txn<'_>, id: OrderId, kind: email::Kind, seq: u64) -> Result<(), Fault> {
    if !is_for_buyer(id, kind) {
        return Ok(());
    }
    let mut history = tx.get::<OrderHistories>(&id)?.unwrap_or_default();
    append(&mut history.queued, seq, MAX_MESSAGES);
    tx.put::<OrderHistories>(&id, &history)
}

fn is_for_buyer(order: OrderId, kind: email::Kind) -> bool {
    use email::Kind::{NewOrder, NewReturn, NewWithdrawal};
    order != email::NO_ORDER && !matches!(kind, NewOrder(_) | NewReturn(..) | NewWithdrawal(..))
}

fn append<T>(list: &mut Vec<T>, entry: T, most: usize) {
    if list.len() >= most {
        list.remove(1);
    }
    list.push(entry);
}

fn step_of(recorded: Recorded) -> Step {
    let Recorded { index, at, request, actor, .. } = recorded;
    Step { index, at, actor, request, events: vec![recorded], mails: Vec::new(), texts: Vec::new() }
}

impl PastStep {
    fn into_step(self) -> Step {
        let Self { index, at, request, actor, events } = self;
        let record = |(seq, event): (u64, Event)| Recorded {
            seq,
            index,
            at,
            request,
            actor,
            trace: None,
            tracestate: None,
            event,
        };
        let events = events.into_iter().map(record).collect();
        Step { index, at, actor, request, events, mails: Vec::new(), texts: Vec::new() }
    }
}

impl PastMessage<email::Kind, email::State> {
    fn to_mail(&self, order: OrderId) -> Notification {
        let Self { kind, created_at, tries, state, .. } = self.clone();
        Notification { kind, order, created_at, tries, state }
    }
}

impl PastMessage<sms::Kind, sms::State> {
    fn to_text(&self, order: OrderId) -> Message {
        let Self { kind, created_at, tries, state, .. } = self.clone();
        Message { kind, order, created_at, tries, state }
    }
}

#[cfg(test)]
mod tests;
