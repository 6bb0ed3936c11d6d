//! Applies one log entry: decodes it, looks for a stored response, executes the command, stores its events
//! and its response. It does all of this or nothing.

mod gate;

use serde::{Deserialize, Serialize};
use storage::{Decoded, Fault, Read, ReadBytes, Scope, Span, Txn};

pub use self::gate::not_to_be_proposed;
pub(crate) use self::gate::version_too_low;
use crate::broker::Events;
use crate::codes::Code;
use crate::command::{Command, Dedupe, Envelope};
use crate::ctx::Ctx;
use crate::event::{Answer, Batch, Counters, Event};
use crate::idempotency::replies::{ReplySlot, kept};
use crate::idempotency::{StoredOutcome, StoredReply};
use crate::ids::IdSource;
use crate::inventory::LocationBook;
use crate::outcome::Outcome;
use crate::payment::{self, TracedStep};
use crate::pricing::RulesCache;
use crate::pricing::shipping::ShippingTable;
use crate::rejection::{Halt, Rejection};
use crate::settings::Settings;
use crate::storefront::execute_recording_edits;
use crate::time::Timestamp;
use crate::version::{
    AUDITED_SINCE, ERROR_ARGUMENTS_SINCE, IMAGE_REMOVAL_SINCE, LARGE_PRODUCTS_SINCE, MORE_KEYS_SINCE,
};
use crate::{Actor, audit, cluster, staff};

/// How long the shop keeps the response to an idempotency key, in log time: 7 days.
pub const KEY_KEPT_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// How long the shop keeps the response to a request id, in log time: 10 minutes.
pub const REQUEST_KEPT_MILLIS: u64 = 10 * 60 * 1_000;
/// The maximum number of keys that one command may change below active version 8.
pub const MAX_KEYS_PER_COMMAND: usize = 1_000;
/// The maximum number of keys from active version 8 on.
const MAX_KEYS_SINCE_8: usize = 5_000;
/// The maximum number of keys from active version 12 on: enough to give all variants of the largest product new SKUs, with
/// their stock and their earlier prices.
const MAX_KEYS_SINCE_12: usize = 20_000;
/// This many events of a product fit into one record, even with the longest SKUs.
const EVENTS_PER_PART: usize = 1_000;

/// What the log says about an entry, besides its command.
#[derive(Debug, Clone, Copy)]
pub struct EntryInfo {
    pub index: u64,
    /// The leader's stamp, already clamped: never before that of an earlier entry, except after [`Shop::take_rewound`].
    pub now_ms: u64,
    pub seed: [u8; 16],
    pub active_version: u32,
}

impl EntryInfo {
    fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.now_ms)
    }

    fn reply(&self, result: Result<Outcome, Rejection>) -> Reply {
        Reply { result, index: self.index, at: self.now(), replayed: false }
    }
}

/// The response to a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reply {
    pub result: Result<Outcome, Rejection>,
    /// The index at which the command was executed. For a repeated request it is an earlier index than this
    /// entry's.
    pub index: u64,
    /// Log time at which the command was executed.
    pub at: Timestamp,
    /// Whether this is the stored response to an earlier, identical request.
    pub replayed: bool,
}

impl Reply {
    /// Returns what [`storage::encode`] does. `emitted` has the events of this command, and may have its outcome encoded already.
    pub fn encode(&self, emitted: Option<&Batch>) -> Result<Vec<u8>, Fault> {
        match emitted.and_then(|batch| batch.answer.as_ref()?.plain_bytes()) {
            Some(answer) => {
                let ok = storage::encode(&Ok::<(), ()>(()))?;
                let rest = storage::encode(&(self.index, self.at, self.replayed))?;
                Ok([&ok, answer, &rest].concat())
            }
            None => storage::encode(self),
        }
    }

    /// Reads what [`Reply::encode`] wrote. It is never inlined, so that it shares the machine code that reads records.
    #[inline(never)]
    pub fn decode(bytes: &[u8]) -> Result<Self, Fault> {
        storage::decode(bytes)
    }
}

/// The state machine. Everything that it caches between entries comes from the state, and can be dropped at
/// any time.
#[derive(Debug, Default)]
pub struct Shop {
    counters: Option<Counters>,
    /// The events since the last [`Shop::take_emitted`]. Only a shop made by [`Shop::collecting_events`] collects them.
    emitted: Option<Vec<Batch>>,
    /// The active version that the last command raised, until [`Shop::take_raised`] returns it.
    raised: Option<u32>,
    /// The time to which the last command set the log back, until [`Shop::take_rewound`] returns it.
    rewound: Option<Timestamp>,
    rules: RulesCache,
    settings: Decoded<Settings>,
    locations: Decoded<LocationBook>,
    shipping: Decoded<ShippingTable>,
}

impl Shop {
    /// Drops what is cached, because another state has taken the place of this one.
    pub fn forget(&mut self) {
        self.counters = None;
        self.rules = RulesCache::default();
        self.take_emitted();
    }

    /// Makes a shop that collects emitted events until [`Shop::take_emitted`]. Tasks that wait for events
    /// then need not search the state.
    pub fn collecting_events() -> Self {
        Self { emitted: Some(Vec::new()), ..Self::default() }
    }

    /// Returns the events of the commands applied since the last call, in commit order. Call it at the end of
    /// each run of entries, which bounds the collection.
    pub fn take_emitted(&mut self) -> Vec<Batch> {
        self.emitted.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Returns the events that [`Shop::take_emitted`] would return, and leaves them there.
    pub fn emitted(&self) -> &[Batch] {
        self.emitted.as_deref().unwrap_or_default()
    }

    /// Returns the active version from the next entry on, if the last entry raised it. Call it after each
    /// entry.
    pub fn take_raised(&mut self) -> Option<u32> {
        self.raised.take()
    }

    /// Returns the time from which the log continues, if the last entry set it back. Call it after each entry.
    pub fn take_rewound(&mut self) -> Option<Timestamp> {
        self.rewound.take()
    }

    /// Applies the envelope in `payload`. An `Err` is a fault: the node must stop.
    pub fn apply(&mut self, tx: &mut Txn<'_>, entry: &EntryInfo, payload: &[u8]) -> Result<Reply, Fault> {
        self.apply_envelope(tx, entry, &Envelope::decode(payload)?)
    }

    /// As [`Shop::apply`], for a caller that has decoded the envelope already.
    pub fn apply_envelope(
        &mut self,
        tx: &mut Txn<'_>,
        entry: &EntryInfo,
        envelope: &Envelope,
    ) -> Result<Reply, Fault> {
        let mut reply = self.apply_command(tx, entry, envelope)?;
        if let Command::Payment(payment::Command::RecordSteps(record)) = &envelope.command
            && reply.result.is_ok()
            && !reply.replayed
        {
            // Each step draws its ids from a seed of its own.
            let mut seeds = IdSource::new(reply.at, entry.seed);
            let mut results = Vec::new();
            for TracedStep { trace, tracestate, step } in record.steps.iter().cloned() {
                let dedupe = Dedupe::Idempotent;
                let command = step.into();
                let step = Envelope { trace, tracestate, dedupe, command, precondition: None, ..*envelope };
                let entry = EntryInfo { seed: seeds.next_uuid(), ..*entry };
                results.push(self.apply_command(tx, &entry, &step)?.result);
            }
            reply.result = Ok(Outcome::Payment(payment::Outcome::Steps(results)));
        }
        Ok(reply)
    }

    fn apply_command(
        &mut self,
        tx: &mut Txn<'_>,
        entry: &EntryInfo,
        envelope: &Envelope,
    ) -> Result<Reply, Fault> {
        tx.set_scope(Scope(envelope.store));
        tx.set_savepoint();
        let reply = self.run(tx, entry, envelope).or_else(|halt| rejected(entry, halt));
        match &reply {
            Ok(Reply { result: Ok(_), replayed: false, .. }) => tx.release_savepoint(),
            _ => tx.rollback(),
        }
        reply
    }

    /// The steps of every command.
    fn run(&mut self, tx: &mut Txn<'_>, entry: &EntryInfo, envelope: &Envelope) -> Result<Reply, Halt> {
        if let Some(rejection) = version_too_low(&envelope.command, entry.active_version) {
            return Err(rejection.into());
        }
        let counters = self.counters(tx)?;
        let mut slot = ReplySlot::of(envelope, counters);
        if let Some(earlier) = earlier_reply(tx, slot.as_mut(), entry.now())? {
            return Ok(earlier);
        }
        // After the stored response, so that a retry never reports a command that was executed as refused.
        if let Some(authority) = &envelope.authority {
            authority.check(&*tx)?;
            authority.check_hold(&*tx, &envelope.command)?;
        }
        check_actor(tx, envelope.actor)?;
        if let Some(precondition) = &envelope.precondition {
            precondition.check(&*tx)?;
        }

        let Executed { outcome, mut batch, raised } = self.execute(tx, entry, envelope, counters)?;
        if let (Some(authority), Some(batch)) = (&envelope.authority, &batch) {
            authority.check_money(&*tx, &envelope.command, &batch.events)?;
        }
        store_events(tx, entry, counters, envelope, batch.as_mut(), &outcome)?;
        if let Some(slot) = slot {
            store_reply(tx, entry, slot, counters, batch.as_ref(), &outcome)?;
        }
        check_size(tx, entry.active_version)?;
        if entry.active_version >= AUDITED_SINCE && audit::is_recorded(envelope.actor, &envelope.command) {
            audit::record(tx, entry.index, entry.now(), entry.active_version, envelope)?;
        }
        if entry.active_version >= IMAGE_REMOVAL_SINCE {
            crate::catalog::renew_named_images(tx, entry.now())?;
        }
        self.remember(batch, raised);
        if let Command::Cluster(cluster::Command::RewindTime(rewind)) = &envelope.command {
            self.rewound = Some(rewind.to);
        }
        Ok(entry.reply(Ok(outcome)))
    }

    fn counters(&mut self, tx: &Txn<'_>) -> Result<Counters, Fault> {
        match self.counters {
            Some(counters) => Ok(counters),
            None => Ok(*self.counters.insert(read_counters(tx)?)),
        }
    }

    fn execute(
        &mut self,
        tx: &mut Txn<'_>,
        entry: &EntryInfo,
        envelope: &Envelope,
        counters: Counters,
    ) -> Result<Executed, Halt> {
        let mut ctx = Ctx {
            tx,
            now: entry.now(),
            actor: envelope.actor,
            index: entry.index,
            active_version: entry.active_version,
            ids: IdSource::new(entry.now(), entry.seed),
            counters,
            events: Vec::new(),
            raised: None,
            rules: &self.rules,
            settings: &mut self.settings,
            locations: &mut self.locations,
            shipping: &mut self.shipping,
        };
        let outcome = execute_recording_edits(&mut ctx, &envelope.command).inspect_err(|_| {
            if storage::planted!("rejection-takes-a-number") {
                self.counters = Some(Counters { next_seq: counters.next_seq, ..ctx.counters });
            }
        })?;
        let batch = (!ctx.events.is_empty()).then(|| Batch {
            index: ctx.index,
            at: ctx.now,
            request: envelope.request,
            actor: envelope.actor,
            trace: envelope.trace,
            events: ctx.events,
            counters: ctx.counters,
            answer: None,
            tracestate: envelope.tracestate.clone(),
        });
        Ok(Executed { outcome, batch, raised: ctx.raised })
    }

    /// Updates what is kept in memory. It comes last, because a rollback does not undo it.
    fn remember(&mut self, batch: Option<Batch>, raised: Option<u32>) {
        self.raised = raised;
        if let Some(batch) = batch {
            self.counters = Some(batch.counters);
            if let Some(emitted) = &mut self.emitted {
                emitted.push(batch);
            }
        }
    }
}

/// What a command produces besides its changes of the state.
struct Executed {
    outcome: Outcome,
    /// Its events, if it has any.
    batch: Option<Batch>,
    raised: Option<u32>,
}

/// Returns the stored response if this request is a repetition.
fn earlier_reply(tx: &Txn<'_>, slot: Option<&mut ReplySlot>, now: Timestamp) -> Result<Option<Reply>, Halt> {
    let Some(slot) = slot else { return Ok(None) };
    let Some(StoredReply { at, index, answer, fingerprint, .. }) = slot.find(tx)? else { return Ok(None) };
    if now.since(at) >= slot.kept_millis || storage::planted!("key-applied-twice") {
        return Ok(None);
    }
    if fingerprint != slot.fingerprint {
        let detail = "this key was already used with a different request body";
        return Err(Rejection::new(Code::IdempotencyKeyReused, detail).into());
    }
    Ok(Some(Reply { result: Ok(kept(tx, answer)?), index, at, replayed: true }))
}

/// Rejects a disabled staff member, also in the commands of a job, which carry no credentials.
fn check_actor(tx: &Txn<'_>, actor: Actor) -> Result<(), Halt> {
    if let Actor::Staff(id) = actor
        && staff::member(tx, id)?.is_some_and(|member| member.state() == staff::State::Disabled)
    {
        return Err(Rejection::new(Code::Forbidden, "this staff member is disabled").into());
    }
    Ok(())
}

/// Stores the events under the sequence number of the first, together with the response to an idempotency key. Responses
/// to request ids need no place there: their keys are in time order, and are kept for minutes only.
fn store_events(
    tx: &mut Txn<'_>,
    entry: &EntryInfo,
    before: Counters,
    envelope: &Envelope,
    batch: Option<&mut Batch>,
    outcome: &Outcome,
) -> Result<(), Fault> {
    let Some(batch) = batch else { return Ok(()) };
    if matches!(envelope.dedupe, Dedupe::Key { .. }) {
        batch.answer = Some(Answer::of(outcome)?);
    }
    // Emails and an order's history expect all events of an order's command in one record.
    let may_split = |batch: &Batch| {
        entry.active_version >= LARGE_PRODUCTS_SINCE
            && batch.events.iter().any(|event| matches!(event, Event::Catalog(_)))
    };
    match tx.insert::<Events>(&before.next_seq, batch) {
        Err(Fault::TooLarge { .. }) if may_split(batch) => {
            batch.answer = None;
            store_in_parts(tx, before.next_seq, batch)
        }
        stored => stored,
    }
}

/// Stores events that are too many for one record as several batches of the same request.
fn store_in_parts(tx: &mut Txn<'_>, mut first_seq: u64, batch: &Batch) -> Result<(), Fault> {
    for events in batch.events.chunks(EVENTS_PER_PART) {
        let next_seq = first_seq + events.len() as u64;
        let part = Batch {
            events: events.to_vec(),
            counters: Counters { next_seq, ..batch.counters },
            answer: None,
            tracestate: batch.tracestate.clone(),
            ..*batch
        };
        tx.insert::<Events>(&first_seq, &part)?;
        first_seq = next_seq;
    }
    Ok(())
}

fn store_reply(
    tx: &mut Txn<'_>,
    entry: &EntryInfo,
    slot: ReplySlot,
    before: Counters,
    batch: Option<&Batch>,
    outcome: &Outcome,
) -> Result<(), Fault> {
    let answer = match batch {
        Some(Batch { answer: Some(_), .. }) => StoredOutcome::InBatch(before.next_seq),
        _ => StoredOutcome::Here(outcome.clone()),
    };
    let ReplySlot { kept_millis, fingerprint, .. } = slot;
    slot.store(tx, &StoredReply { at: entry.now(), index: entry.index, kept_millis, fingerprint, answer })
}

fn check_size(tx: &Txn<'_>, active_version: u32) -> Result<(), Rejection> {
    let most = match active_version {
        ..MORE_KEYS_SINCE => MAX_KEYS_PER_COMMAND,
        MORE_KEYS_SINCE..LARGE_PRODUCTS_SINCE => MAX_KEYS_SINCE_8,
        LARGE_PRODUCTS_SINCE.. => MAX_KEYS_SINCE_12,
    };
    if tx.changed_keys() > most {
        let detail = format!("the command changes {} keys, but the maximum is {most}", tx.changed_keys());
        return Err(Rejection::new(Code::CommandTooLarge, detail));
    }
    Ok(())
}

/// Returns whether this request was executed before and its response is still kept. Such a repetition changes
/// nothing.
///
/// # Errors
/// A fault of the store.
pub fn is_answered(read: &dyn ReadBytes, envelope: &Envelope, now: Timestamp) -> Result<bool, Fault> {
    let Some(mut slot) = ReplySlot::of(envelope, read_counters(read)?) else {
        return Ok(false);
    };
    Ok(slot.find(read)?.is_some_and(|stored| now.since(stored.at) < slot.kept_millis))
}

/// Returns the response to a command that has failed, or the fault that must stop this node.
fn rejected(entry: &EntryInfo, halt: Halt) -> Result<Reply, Fault> {
    let mut rejection = match halt {
        Halt::Rejected(rejection) => rejection,
        // The size follows from the command and the state, so as a fault it would stop every node, and again at each start.
        Halt::Fault(fault @ Fault::TooLarge { .. }) => {
            Rejection::new(Code::CommandTooLarge, format!("the data to be stored is too large: {fault}"))
        }
        Halt::Fault(fault) => return Err(fault),
    };
    // The node that waits for this reply may run an older release.
    if entry.active_version < ERROR_ARGUMENTS_SINCE {
        rejection.drop_arguments();
    }
    Ok(entry.reply(Err(rejection)))
}

pub fn read_counters(tx: &dyn ReadBytes) -> Result<Counters, Fault> {
    let last = tx.scan::<Events>(Span::all().reversed()).next().transpose()?;
    Ok(last.map_or_else(Counters::default, |(_, batch)| batch.counters))
}

#[cfg(test)]
mod tests {
    use super::version_too_low;
    use crate::broker;
    use crate::cluster::{Autopilot, SetAutopilot};
    use crate::codes::Code;
    use crate::command::Envelope;
    use crate::ids::OrderId;
    use crate::inventory::CreateLocation;
    use crate::job::{CreateJob, JobError, JobKind, Progress, ReportJob};
    use crate::order::CancelUnits;
    use crate::outcome::Outcome;
    use crate::testing::Harness;

    #[test]
    fn a_command_above_the_active_version_is_refused_everywhere_alike() {
        let mut harness = Harness::new();
        let command = CancelUnits { order: OrderId([1; 16]), lines: Vec::new() };
        assert_eq!(harness.refused(command.clone()).code, Code::LevelTooLow);
        assert!(version_too_low(&command.clone().into(), 8).is_none());
        harness.active_version = 8;
        assert_eq!(harness.refused(command).code, Code::NotFound);
    }

    #[test]
    fn a_rejection_has_arguments_only_when_every_node_can_read_them() {
        let mut harness = Harness::new();
        let create = CreateLocation { name: "Main".into() };
        harness.ok(create.clone());
        for (version, needed) in [(9, 0), (10, 10)] {
            harness.active_version = version;
            assert_eq!(storage::since::needed_version(&harness.refused(create.clone())), needed);
        }
    }

    /// The command comes from the log: a fault would stop every node at it, again at every start.
    #[test]
    fn what_would_store_too_much_is_refused_and_the_shop_goes_on() {
        let mut harness = Harness::new();
        let job = CreateJob { kind: JobKind::ProductImport, node: 1, dry_run: false, total: 3 };
        let Outcome::Broker(broker::Outcome::Job { id }) = harness.ok(job) else { panic!("no job") };
        let report = |done: u32, bytes: usize| ReportJob {
            id,
            progress: Progress { total: 3, done, ..Progress::default() },
            errors: vec![JobError { row: 1, column: String::new(), detail: "x".repeat(bytes).into() }],
        };
        harness.ok(report(1, 600_000));
        assert_eq!(harness.refused(report(2, 600_000)).code, Code::CommandTooLarge);
        harness.ok(report(3, 1));
    }

    #[test]
    fn a_command_of_a_newer_program_is_a_fault_and_no_damage() {
        let mut harness = Harness::new();
        harness.ok(SetAutopilot { autopilot: Autopilot::default() });
        let known = harness.log[0].1.clone();
        // The positions of the slice and the command are the last bytes before the autopilot's five fields.
        let newer = |place: usize| {
            let mut bytes = known.clone();
            bytes[place] = 250;
            Envelope::decode(&bytes).unwrap_err().code()
        };
        let slice = known.windows(2).rposition(|pair| pair == [8, 8]).unwrap();
        assert_eq!((newer(slice), newer(slice + 1)), ("storage_newer_kind", "storage_newer_kind"));
        let longer = [known.as_slice(), &[0]].concat();
        assert_eq!(Envelope::decode(&longer).unwrap_err().code(), "storage_newer_kind");
    }
}
