use std::sync::Arc;

use raft::{Entry, Machine};
use shop::catalog::CreateCategory;
use shop::command::{Dedupe, Envelope, Trace};
use shop::ids::RequestId;
use shop::{Actor, Code, Reply};
use shopnode_telemetry::Metrics;
use storage::{MemoryEngine, Store};
use tokio::sync::watch;

use super::ShopMachine;
use crate::replica::changes::{CATEGORIES, Changes, Slot};

struct Harness {
    store: Arc<Store>,
    machine: ShopMachine,
    cluster_changes: watch::Receiver<()>,
    changes: Arc<Changes>,
    metrics: Metrics,
    index: u64,
}

impl Harness {
    fn new() -> Harness {
        let (cluster_changed, cluster_changes) = watch::channel(());
        let metrics = Metrics::new().unwrap();
        let changes: Arc<Changes> = Arc::default();
        let store = Arc::new(Store::open(Arc::new(MemoryEngine::new())).unwrap());
        let machine = ShopMachine::new(
            store.clone(),
            cluster_changed,
            Arc::default(),
            changes.clone(),
            metrics.clone(),
        );
        Harness { store, machine, cluster_changes, changes, metrics, index: 0 }
    }

    /// Creates these categories in one run, and commits it.
    fn run(&mut self, slugs: &[&str]) -> Vec<Reply> {
        let mut tx = self.store.begin();
        let mut replies = Vec::new();
        for slug in slugs {
            self.index += 1;
            let payload = create(slug).encode().unwrap();
            let entry = Entry {
                index: self.index,
                term: 1,
                now_ms: 1_800_000_000_000,
                seed: [7; 16],
                active_version: 1,
                is_awaited: true,
                payload: &payload,
            };
            let outcome = self.machine.apply(&mut tx, &entry).unwrap();
            let reply: Reply = storage::decode(&outcome).unwrap();
            // The change is recorded before it is visible. A refused command changes nothing.
            let is_last = self.changes.last(Slot::of(CATEGORIES)) == self.index;
            assert_eq!(is_last, reply.result.is_ok(), "{slug}");
            replies.push(reply);
        }
        self.store.commit(tx).unwrap();
        self.machine.committed(self.index);
        replies
    }
}

fn create(slug: &str) -> Envelope {
    Envelope {
        store: 1,
        request: RequestId([1; 16]),
        actor: Actor::System,
        // A sampled trace, so that the command runs in a span.
        trace: Some(Trace { trace_id: [1; 16], span_id: [2; 8], flags: 1 }),
        dedupe: Dedupe::Idempotent,
        command: CreateCategory {
            slug: slug.parse().unwrap(),
            title: slug.to_owned(),
            details: Box::default(),
        }
        .into(),
        address: None,
        tracestate: None,
        precondition: None,
        authority: None,
    }
}

#[test]
fn commands_of_the_shop_are_counted_and_signal_no_change_of_the_cluster() {
    let mut harness = Harness::new();
    let replies = harness.run(&["tea", "tea", "coffee"]);
    assert!(replies[0].result.is_ok() && replies[2].result.is_ok());
    assert_eq!(replies[1].result.as_ref().unwrap_err().code, Code::AlreadyExists);
    assert!(!harness.cluster_changes.has_changed().unwrap());

    let text = harness.metrics.render().unwrap();
    assert!(text.contains(r#"shopnode_apply_duration_seconds_count{command="catalog.create_category"} 3"#));
}

#[test]
fn a_restored_state_is_told_and_voids_what_was_emitted() {
    let mut harness = Harness::new();
    assert_eq!(harness.changes.states(), 0);
    harness.machine.restored(9);
    assert_eq!(harness.changes.states(), 1);
    assert!(harness.cluster_changes.has_changed().unwrap());
}

#[test]
fn what_is_no_command_is_a_fault() {
    let mut harness = Harness::new();
    let mut tx = harness.store.begin();
    for payload in [&b""[..], b"\xff", b"\x01", b"\x01\xff\xff\xff\xff"] {
        let entry = Entry {
            index: 1,
            term: 1,
            now_ms: 0,
            seed: [0; 16],
            active_version: 1,
            is_awaited: true,
            payload,
        };
        assert!(harness.machine.apply(&mut tx, &entry).is_err(), "{payload:?}");
    }
}
