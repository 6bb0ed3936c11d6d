//! Applies committed entries to the state. The applier owns the machine and is the only writer of the store.

use std::{
    ops::RangeInclusive,
    sync::{Arc, atomic::Ordering},
    time::Instant,
};

use bytes::Bytes;
use openraft::{EntryPayload, storage::ApplyResponder};
use storage::{Digests, Read, Received, Scope, Store, Txn, View};

use crate::{
    codec,
    error::Fault,
    machine::{Entry, Machine},
    observer::Observer,
    progress::{AppliedPoint, Progress},
    stamp::{Stamper, is_leap},
    tables::{
        AppliedRecord, LastApplied, LastLeap, LastStamp, Members, MembersRecord, Rewinds, RewindsRecord,
        Settings, SettingsRecord, StampRecord, active_version,
    },
    types::{
        Action, Command, LeaderId, LogId, Outcome, RaftEntry, SnapshotMeta, StoredMembership, TypeConfig,
    },
};

/// A batch ends at every index divisible by this, so that all nodes have digests at the same indices.
const DIGEST_EVERY: u64 = 1024;

/// The most entries in one batch. A command changes at most 5,000 keys, so this limits the uncommitted
/// changes in memory.
const MAX_BATCH_ENTRIES: usize = 256;

/// An entry, and the channel for its outcome if a caller waits.
pub(crate) type Work = (RaftEntry, Option<ApplyResponder<TypeConfig>>);

pub(crate) struct Applier {
    machine: Box<dyn Machine>,
    store: Arc<Store>,
    progress: Arc<Progress>,
    stamper: Arc<Stamper>,
    observer: Arc<dyn Observer>,
    versions: SupportedVersions,
    at: AppliedState,
}

/// The values of the records in [`crate::tables`], kept in memory between batches.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct AppliedState {
    pub log_id: Option<LogId>,
    pub membership: StoredMembership,
    pub now_ms: u64,
    rewinds: u16,
    leap_ms: Option<u64>,
    active_version: u32,
}

impl AppliedState {
    pub(crate) fn read(view: &View<'_>) -> Result<AppliedState, Fault> {
        let log_id = view
            .get::<LastApplied>(&())?
            .map(|record| LogId::new(LeaderId { term: record.term, node_id: record.leader }, record.index));
        let membership = match view.get::<Members>(&())? {
            Some(record) => codec::decode_stored_membership(Bytes::from(record.stored))?,
            None => StoredMembership::default(),
        };
        let now_ms = view.get::<LastStamp>(&())?.map_or(0, |record| record.now_ms);
        Ok(AppliedState {
            log_id,
            membership,
            now_ms,
            rewinds: view.get::<Rewinds>(&())?.map_or(0, |record| record.count),
            // A rewind has undone a leap that lies ahead.
            leap_ms: view
                .get::<LastLeap>(&())?
                .map(|record| record.now_ms)
                .filter(|leap_ms| *leap_ms <= now_ms),
            active_version: active_version(view)?,
        })
    }

    /// Writes the values that differ from `before`.
    fn write(&self, before: &AppliedState, txn: &mut Txn<'_>) -> Result<(), Fault> {
        if let Some(id) = &self.log_id {
            put_log_id(txn, id)?;
        }
        if self.membership != before.membership {
            put_members(txn, &self.membership)?;
        }
        if self.now_ms != before.now_ms {
            txn.put::<LastStamp>(&(), &StampRecord { now_ms: self.now_ms })?;
        }
        if self.rewinds != before.rewinds {
            txn.put::<Rewinds>(&(), &RewindsRecord { count: self.rewinds })?;
        }
        if let Some(now_ms) = self.leap_ms.filter(|_| self.leap_ms != before.leap_ms) {
            txn.put::<LastLeap>(&(), &StampRecord { now_ms })?;
        }
        if self.active_version != before.active_version {
            txn.put::<Settings>(&(), &SettingsRecord { active_version: self.active_version })?;
        }
        Ok(())
    }

    fn applied(&self) -> AppliedPoint {
        AppliedPoint { log_id: self.log_id, membership: self.membership.clone() }
    }
}

fn put_log_id(txn: &mut Txn<'_>, id: &LogId) -> Result<(), storage::Fault> {
    let term = id.leader_id.term;
    let leader = id.leader_id.node_id;
    txn.put::<LastApplied>(&(), &AppliedRecord { term, leader, index: id.index })
}

fn put_members(txn: &mut Txn<'_>, membership: &StoredMembership) -> Result<(), storage::Fault> {
    let stored = codec::encode_stored_membership(membership).to_vec();
    txn.put::<Members>(&(), &MembersRecord { stored })
}

/// Writes the local records that belong to a copy of the state: its index and its members.
pub(crate) fn write_position(
    txn: &mut Txn<'_>,
    id: &LogId,
    members: &StoredMembership,
) -> Result<(), storage::Fault> {
    put_log_id(txn, id)?;
    put_members(txn, members)
}

/// The parts of the host that the applier uses.
pub(crate) struct ApplierParts {
    pub store: Arc<Store>,
    pub progress: Arc<Progress>,
    pub observer: Arc<dyn Observer>,
    pub versions: SupportedVersions,
}

/// The active versions that the machine can compute: see [`crate::Config`].
#[derive(Debug, Clone)]
pub(crate) struct SupportedVersions {
    pub range: RangeInclusive<u32>,
    pub initial: u32,
}

impl SupportedVersions {
    /// Rejects an active version that this program does not support.
    fn check(&self, active: u32) -> Result<(), Fault> {
        if active < self.initial || self.range.contains(&active) {
            return Ok(());
        }
        Err(Fault::ActiveVersion { active, least: *self.range.start(), most: *self.range.end() })
    }
}

impl Applier {
    /// Reads the position of the state and publishes it. Also returns the stamper, which continues from the
    /// last stamp.
    pub(crate) fn open(
        machine: Box<dyn Machine>,
        shares: ApplierParts,
        stamper: impl FnOnce(u64) -> Stamper,
    ) -> Result<(Applier, Arc<Stamper>), Fault> {
        let ApplierParts { store, progress, observer, versions } = shares;
        let at = AppliedState::read(&store.view())?;
        versions.check(at.active_version)?;
        let stamper = Arc::new(stamper(at.now_ms));
        stamper.observe_rewinds(at.rewinds, at.now_ms);
        if let Some(leap_ms) = at.leap_ms {
            stamper.observe_leap(leap_ms);
        }
        let applier = Applier { machine, store, progress, stamper: stamper.clone(), observer, versions, at };
        applier.publish_stamp_and_version();
        applier.progress.replace(applier.at.applied());
        Ok((applier, stamper))
    }

    /// Applies entries that follow the last applied one, in as few batches as possible.
    pub(crate) fn apply(&mut self, work: Vec<Work>) -> Result<(), Fault> {
        let mut batch = Vec::with_capacity(work.len().min(MAX_BATCH_ENTRIES));
        for item in work {
            let digest = ends_batch(&item.0);
            batch.push(item);
            if digest || batch.len() == MAX_BATCH_ENTRIES {
                self.apply_batch(std::mem::take(&mut batch), digest)?;
            }
        }
        if batch.is_empty() { Ok(()) } else { self.apply_batch(batch, false) }
    }

    /// Replaces this state by a copy of a peer's. The copy is durable when this returns.
    pub(crate) fn install(&mut self, meta: &SnapshotMeta, received: Received) -> Result<(), Fault> {
        self.store.install(received, |txn| {
            if let Some(id) = &meta.last_log_id {
                put_log_id(txn, id)?;
            }
            put_members(txn, &meta.last_membership)
        })?;
        self.at = AppliedState::read(&self.store.view())?;
        self.versions.check(self.at.active_version)?;
        self.machine.restored(self.at.log_id.map_or(0, |id| id.index));
        self.stamper.observe_rewinds(self.at.rewinds, self.at.now_ms);
        self.stamper.observe(self.at.now_ms);
        self.publish_stamp_and_version();
        self.progress.replace(self.at.applied());
        self.progress.flush_done(&self.at.applied());
        Ok(())
    }

    fn apply_batch(&mut self, batch: Vec<Work>, digest: bool) -> Result<(), Fault> {
        let started = Instant::now();
        let entries = batch.len() as u64;
        let store = self.store.clone();
        let before = self.at.clone();
        let mut txn = store.begin();
        let mut answers = Vec::with_capacity(batch.len());
        for (entry, responder) in batch {
            let outcome = self.apply_entry(&mut txn, entry, responder.is_some())?;
            self.observer.entry_applied();
            answers.extend(responder.map(|responder| (responder, outcome)));
        }
        txn.set_scope(Scope::NODE);
        self.at.write(&before, &mut txn)?;
        store.commit(txn)?;
        self.observer.applied(entries, started.elapsed());
        self.publish(entries, digest.then(|| store.digest()));
        for (responder, outcome) in answers {
            responder.send(outcome);
        }
        Ok(())
    }

    fn apply_entry(
        &mut self,
        txn: &mut Txn<'_>,
        entry: RaftEntry,
        is_awaited: bool,
    ) -> Result<Outcome, Fault> {
        self.at.log_id = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => Ok(Outcome::default()),
            EntryPayload::Membership(membership) => {
                self.at.membership = StoredMembership::new(Some(entry.log_id), membership);
                Ok(Outcome::default())
            }
            EntryPayload::Normal(command) => self.apply_command(txn, entry.log_id, command, is_awaited),
        }
    }

    fn apply_command(
        &mut self,
        txn: &mut Txn<'_>,
        id: LogId,
        command: Command,
        is_awaited: bool,
    ) -> Result<Outcome, Fault> {
        let Command { stamp, action } = command;
        // A command that was stamped before a rewind would bring the wrong time back.
        if stamp.rewinds == self.at.rewinds {
            self.advance_time(stamp.now_ms);
        }
        match action {
            Action::Checkpoint => Ok(Outcome::default()),
            Action::Apply(payload) => {
                let entry = Entry {
                    index: id.index,
                    term: id.leader_id.term,
                    now_ms: self.at.now_ms,
                    seed: stamp.seed,
                    active_version: self.at.active_version,
                    is_awaited,
                    payload: &payload,
                };
                txn.set_savepoint();
                let outcome = self.machine.apply(txn, &entry)?;
                if let Some(version) = self.machine.new_active_version() {
                    self.versions.check(version)?;
                    self.at.active_version = version;
                }
                if let Some(to_ms) = self.machine.rewound_to_ms() {
                    self.rewind_time(to_ms);
                }
                txn.release_savepoint();
                Ok(Outcome(outcome.into()))
            }
        }
    }

    fn advance_time(&mut self, stamp_ms: u64) {
        if is_leap(self.at.now_ms, stamp_ms) {
            self.at.leap_ms = Some(stamp_ms);
            self.stamper.observe_leap(stamp_ms);
        }
        self.at.now_ms = self.at.now_ms.max(stamp_ms);
    }

    fn rewind_time(&mut self, to_ms: u64) {
        self.at.now_ms = to_ms;
        self.at.rewinds = self.at.rewinds.wrapping_add(1);
        self.at.leap_ms = None;
        self.stamper.observe_rewinds(self.at.rewinds, to_ms);
    }

    /// Notifies the machine, and then all watchers, that the batch is visible.
    fn publish(&mut self, entries: u64, digest: Option<Digests>) {
        self.machine.committed(self.at.log_id.map_or(0, |id| id.index));
        self.stamper.observe(self.at.now_ms);
        self.publish_stamp_and_version();
        self.progress.advance(self.at.applied(), entries, digest);
    }

    fn publish_stamp_and_version(&self) {
        self.progress.last_stamp_ms.store(self.at.now_ms, Ordering::Relaxed);
        self.progress.active_version.store(self.at.active_version, Ordering::Relaxed);
    }
}

/// Returns whether every node must end its batch with this entry.
fn ends_batch(entry: &RaftEntry) -> bool {
    entry.log_id.index.is_multiple_of(DIGEST_EVERY)
        || matches!(&entry.payload, EntryPayload::Normal(Command { action: Action::Checkpoint, .. }))
}
