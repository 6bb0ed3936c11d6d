//! A shop in memory for unit tests: commands in, outcomes out. The test moves the log time.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::new_without_default,
    reason = "test support"
)]

use std::net::IpAddr;
use std::sync::Arc;

use storage::since::{highest_written, needed_version};
use storage::{Engine, MemoryEngine, Read, Scope, Span, Store, View};

use crate::actor::Actor;
use crate::apply::{EntryInfo, Reply, Shop};
use crate::broker::Events;
use crate::command::{Command, Dedupe, Envelope};
use crate::event::Event;
use crate::ids::RequestId;
use crate::lease::{Lease, Leases};
use crate::outcome::Outcome;
use crate::rejection::Rejection;
use crate::time::Timestamp;
use crate::version::VERSIONS;

/// The store of all tests.
pub const STORE: u32 = 1;
/// The log time at which a bench begins: 2026-01-01T00:00:00Z.
pub const BEGIN_MILLIS: u64 = 1_767_225_600_000;

/// One shop and the log it applies.
pub struct Harness {
    pub store: Arc<Store>,
    pub shop: Shop,
    pub actor: Actor,
    /// The address that commands come from.
    pub address: Option<IpAddr>,
    pub precondition: Option<crate::precondition::Precondition>,
    /// The request of the next commands, if they are steps of one request.
    pub request: Option<RequestId>,
    /// Every applied entry, so that a test can apply them again elsewhere.
    pub log: Vec<(EntryInfo, Vec<u8>)>,
    /// The active version for the next command.
    pub active_version: u32,
    index: u64,
    now_ms: u64,
}

impl Harness {
    pub fn new() -> Self {
        let store = Store::open(Arc::new(MemoryEngine::new())).expect("an empty store");
        Self {
            store: Arc::new(store),
            shop: Shop::default(),
            actor: Actor::System,
            address: None,
            precondition: None,
            request: None,
            log: Vec::new(),
            active_version: VERSIONS.least,
            index: 0,
            now_ms: BEGIN_MILLIS,
        }
    }

    /// Moves log time forward before the next command.
    pub fn pass_millis(&mut self, millis: u64) {
        self.now_ms += millis;
    }

    /// The log time of the next command.
    pub fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.now_ms)
    }

    /// Applies one command without deduplication.
    pub fn run(&mut self, command: impl Into<Command>) -> Result<Outcome, Rejection> {
        self.reply(command, Dedupe::Idempotent).result
    }

    /// Applies one command that must succeed.
    pub fn ok(&mut self, command: impl Into<Command>) -> Outcome {
        self.run(command).expect("the command is carried out")
    }

    /// Applies one command that must be refused.
    pub fn refused(&mut self, command: impl Into<Command>) -> Rejection {
        let before = self.store.digest();
        let rejection = self.run(command).expect_err("the command is refused");
        assert_eq!(before, self.store.digest(), "a refused command changed the state");
        rejection
    }

    /// Applies one command as one log entry and one batch, through its encoded form.
    pub fn reply(&mut self, command: impl Into<Command>, dedupe: Dedupe) -> Reply {
        self.index += 1;
        let mut request = [0; 16];
        request[8..].copy_from_slice(&self.index.to_be_bytes());
        let envelope = Envelope {
            store: STORE,
            request: self.request.unwrap_or(RequestId(request)),
            actor: self.actor,
            trace: None,
            dedupe,
            command: command.into(),
            address: self.address,
            tracestate: None,
            precondition: self.precondition.clone().map(Box::new),
            authority: None,
        };
        let payload = envelope.encode().expect("an envelope");
        let mut seed = [0; 16];
        seed[..8].copy_from_slice(&self.index.to_le_bytes());
        let active_version = self.active_version;
        let entry = EntryInfo { index: self.index, now_ms: self.now_ms, seed, active_version };
        let mut tx = self.store.begin();
        let (reply, written) =
            highest_written(|| self.shop.apply(&mut tx, &entry, &payload).expect("no fault"));
        let allowed = active_version.max(needed_version(&envelope));
        assert!(written <= allowed, "a field of version {written} is written at {active_version}: gate it");
        self.active_version = self.shop.take_raised().unwrap_or(active_version);
        self.now_ms = self.shop.take_rewound().map_or(self.now_ms, Timestamp::millis);
        self.store.commit(tx).expect("a commit");
        self.log.push((entry, payload));
        self.now_ms += 1;
        reply
    }

    /// Applies a log to a fresh shop on this engine, in runs of `run` entries to a batch, as the applier does.
    pub fn replay(log: &[(EntryInfo, Vec<u8>)], engine: Arc<dyn Engine>, run: usize) -> Store {
        let store = Store::open(engine).expect("an empty store");
        let mut shop = Shop::default();
        for entries in log.chunks(run) {
            let mut tx = store.begin();
            for (entry, payload) in entries {
                shop.apply(&mut tx, entry, payload).expect("no fault");
            }
            store.commit(tx).expect("a commit");
        }
        store
    }

    /// Gives the first lease of a queue, with epoch 1, to a node.
    pub fn lease(&mut self, queue: &str) {
        let mut tx = self.store.begin();
        tx.set_scope(Scope(STORE));
        tx.set_savepoint();
        let lease = Lease { holder: 1, epoch: 1, acquired_at: Timestamp::from_millis(self.now_ms) };
        tx.put::<Leases>(&queue.to_owned(), &lease).expect("a put");
        tx.release_savepoint();
        self.store.commit(tx).expect("a commit");
    }

    /// Skips sequence numbers in the feed without writing events, as if a large shop had been at work.
    pub fn skip_events(&mut self, events: u64) {
        let last = self.view().scan::<Events>(Span::all().reversed()).next();
        let (seq, mut batch) = last.expect("an event").expect("a batch");
        batch.counters.next_seq += events;
        let mut tx = self.store.begin();
        tx.set_scope(Scope(STORE));
        tx.set_savepoint();
        tx.put::<Events>(&seq, &batch).expect("a put");
        tx.release_savepoint();
        self.store.commit(tx).expect("a commit");
        self.shop.forget();
    }

    /// Announces a restore, as the event with this number.
    pub fn restore_at(&mut self, next_seq: u64) {
        let last = self.view().scan::<Events>(Span::all().reversed()).next();
        let (_, batch) = last.expect("an event").expect("a batch");
        let next = crate::event::Counters { next_seq, ..batch.counters };
        let stamp = (batch.request, self.now());
        let mut tx = self.store.begin();
        tx.set_scope(Scope(STORE));
        tx.set_savepoint();
        crate::restore::continue_at(&mut tx, next, batch.index, batch.index, stamp).expect("a restore");
        tx.release_savepoint();
        self.store.commit(tx).expect("a commit");
        self.shop.forget();
    }

    /// Returns the current state.
    pub fn view(&self) -> View<'_> {
        self.store.view().in_scope(Scope(STORE))
    }

    /// All events so far.
    pub fn events(&self) -> Vec<Event> {
        let batches = self.view();
        batches.scan::<Events>(Span::all()).flat_map(|batch| batch.expect("a batch").1.events).collect()
    }

    /// The CloudEvents types of all events so far.
    pub fn event_kinds(&self) -> Vec<String> {
        self.events().iter().map(|event| event.describe().kind()).collect()
    }
}

/// Names the bug for the child process of [`assert_finds`].
const BUG_VARIABLE: &str = "SHOPNODE_TEST_BUG";

/// Checks that a test of this binary fails with this text once a bug is planted. A bug is on for a whole process, so the test
/// runs in another. It must begin with [`plant_requested_bug`].
pub fn assert_finds(bug: &str, test: &str, text: &str) {
    let mut child = std::process::Command::new(std::env::current_exe().expect("the test binary"));
    let output =
        child.args([test, "--exact", "--nocapture"]).env(BUG_VARIABLE, bug).output().expect("a process");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && said.contains(text), "{test} does not find {bug}: {said}");
}

pub fn plant_requested_bug() {
    if let Ok(bug) = std::env::var(BUG_VARIABLE) {
        storage::planted::plant(&bug);
    }
}
