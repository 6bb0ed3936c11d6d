//! A cluster of one node on a real log and a real engine: commands, restarts, replay.

use std::{path::Path, sync::Arc, time::Duration};

use bytes::Bytes;
use net::Isolated;
use raft::{Clock, Config, Consistency, Entry, Host, Machine, NodeInfo, Position, Replay, Role, SubmitError};
use storage::{Fault, Read, Store, Table, Txn, versioned};
use tokio::time::Instant;

struct Words;

impl Table for Words {
    const PREFIX: u8 = 0x20;
    const NAME: &'static str = "words";
    type Key = u64;
    type Value = Word;
}

#[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
struct Word(Vec<u8>);
versioned!(Word, 1);

/// Stores each command under its index, and refuses the empty command. `raise to N` activates version N.
#[derive(Default)]
struct Keeper {
    new_version: Option<u32>,
    rewound_to_ms: Option<u64>,
}

impl Machine for Keeper {
    fn apply(&mut self, tx: &mut Txn<'_>, entry: &Entry<'_>) -> Result<Vec<u8>, Fault> {
        tx.insert::<Words>(&entry.index, &Word(entry.payload.to_vec()))?;
        match entry.payload {
            b"panic" => panic!("as asked"),
            b"fault" => return Err(Fault::NoHome),
            b"rewind" => self.rewound_to_ms = Some(1_000),
            text => self.new_version = version_in(text),
        }
        if entry.payload.is_empty() {
            tx.rollback();
            return Ok(b"refused".to_vec());
        }
        match entry.payload {
            b"thread" => Ok(std::thread::current().name().unwrap_or_default().into()),
            b"rules" => Ok(entry.active_version.to_be_bytes().to_vec()),
            _ => Ok(entry.now_ms.to_be_bytes().to_vec()),
        }
    }

    fn new_active_version(&mut self) -> Option<u32> {
        self.new_version.take()
    }

    fn rewound_to_ms(&mut self) -> Option<u64> {
        self.rewound_to_ms.take()
    }

    fn committed(&mut self, _index: u64) {}

    fn restored(&mut self, _index: u64) {}
}

fn version_in(text: &[u8]) -> Option<u32> {
    std::str::from_utf8(text).ok()?.strip_prefix("raise to ")?.parse().ok()
}

struct FixedClock(u64);

impl Clock for FixedClock {
    fn now_ms(&self) -> u64 {
        self.0
    }

    fn seed(&self) -> [u8; 16] {
        [9; 16]
    }
}

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(20)
}

fn store(dir: &Path) -> Arc<Store> {
    Arc::new(Store::open_dir(&dir.join("state"), 16 << 20).unwrap())
}

async fn start(dir: &Path, now_ms: u64, change: impl FnOnce(&mut Config)) -> (Host, Arc<Store>) {
    let (host, store) = try_start(dir, now_ms, change).await;
    (host.unwrap(), store)
}

async fn try_start(
    dir: &Path,
    now_ms: u64,
    change: impl FnOnce(&mut Config),
) -> (Result<Host, raft::Fault>, Arc<Store>) {
    let store = store(dir);
    let mut config = Config::new(1, "test");
    change(&mut config);
    let clock = Arc::new(FixedClock(now_ms));
    let wal = dir.join("wal");
    let keeper = Keeper::default();
    let host = Host::start(config, keeper, store.clone(), wal, Arc::new(Isolated), clock).await;
    (host, store)
}

fn command(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

#[tokio::test]
async fn commands_survive_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let (host, held) = start(dir.path(), 1_000_000_000, |_| {}).await;
    assert!(!host.status().initialized);
    assert!(host.bootstrap(NodeInfo { name: "one".into(), ..NodeInfo::default() }).await.unwrap());
    assert!(!host.bootstrap(NodeInfo::default()).await.unwrap());

    let first = host.submit(command("hello"), soon()).await.unwrap();
    assert_eq!(first.outcome.as_ref(), 1_000_000_000u64.to_be_bytes());
    let index = host.read(Consistency::Linearizable, Some(first.index), soon()).await.unwrap();
    assert!(index >= first.index);
    assert_eq!(host.view().get::<Words>(&first.index).unwrap(), Some(Word(b"hello".to_vec())));
    let status = host.status();
    assert_eq!((status.role, status.leader, status.members.len()), (Role::Leader, Some(1), 1));

    let refused = host.submit(Bytes::new(), soon()).await.unwrap();
    assert_eq!(refused.outcome.as_ref(), b"refused");
    assert_eq!(host.view().get::<Words>(&refused.index).unwrap(), None);
    let digest = host.view().digests().clone();
    host.shutdown().await;
    drop((host, held));

    // This clock is behind the last stamp. Time in the log goes on from that stamp.
    let restarted = std::time::Instant::now();
    let (host, _held) = start(dir.path(), 500, |_| {}).await;
    assert_eq!(host.view().get::<Words>(&first.index).unwrap(), Some(Word(b"hello".to_vec())));
    assert_eq!(*host.view().digests(), digest);
    let second = host.submit(command("again"), soon()).await.unwrap();
    let stamp_ms = u64::from_be_bytes(second.outcome.as_ref().try_into().unwrap());
    assert!((1_000_000_000..=1_000_000_000 + restarted.elapsed().as_millis() as u64).contains(&stamp_ms));
    assert_eq!(host.status().members[0].info.name, "one");
    assert!(host.faulted().borrow().is_none());
    host.shutdown().await;
}

#[tokio::test]
async fn a_state_left_behind_is_replayed_from_the_log() {
    let dir = tempfile::tempdir().unwrap();
    let never = |config: &mut Config| {
        config.flush_every = Duration::from_secs(3600);
        config.flush_entries = u64::MAX;
    };
    let (host, held) = start(dir.path(), 1_000, never).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    let mut last = 0;
    for n in 0..200 {
        last = host.submit(command(&format!("word {n}")), soon()).await.unwrap().index;
    }
    let digest = host.view().digests().clone();
    host.shutdown().await;
    drop((host, held));
    // The state is lost completely, but the log still has it.
    std::fs::remove_dir_all(dir.path().join("state")).unwrap();

    let (host, _held) = start(dir.path(), 1_000, never).await;
    host.read(Consistency::Linearizable, Some(last), soon()).await.unwrap();
    assert_eq!(host.view().get::<Words>(&last).unwrap(), Some(Word(b"word 199".to_vec())));
    assert_eq!(*host.view().digests(), digest);
    host.shutdown().await;
}

/// Starts a host, and adds more entries than it would keep without an archive.
async fn start_with_archive(dir: &Path, hold_log_bytes: u64) -> (Host, Arc<Store>) {
    let short = |config: &mut Config| {
        config.snapshot_entries = 20;
        config.keep_entries = 5;
        config.hold_log_bytes = Some(hold_log_bytes);
    };
    let (host, held) = start(dir, 1_000, short).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    for n in 0..100 {
        host.submit(command(&format!("word {n}")), soon()).await.unwrap();
    }
    (host, held)
}

async fn purged(host: &Host, index: u64) {
    let deadline = soon();
    while host.status().purged_index < index {
        assert!(Instant::now() < deadline, "{:?}", host.status());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_keeps_what_is_not_archived_and_replays_to_the_same_state() {
    let dir = tempfile::tempdir().unwrap();
    let copy = tempfile::tempdir().unwrap();
    let (host, held) = start_with_archive(dir.path(), u64::MAX).await;
    let position = Position::of(&held.view()).unwrap();
    assert_eq!(host.read_log(10..=position.index, 1).unwrap().unwrap().len(), 1);
    let entries = host.read_log(0..=position.index, usize::MAX).unwrap().unwrap();
    let copy = store(copy.path());
    Replay::open(copy.clone(), Keeper::default(), 1..=1, 1).unwrap().apply(entries).unwrap();
    assert_eq!(Position::of(&copy.view()).unwrap(), position);

    host.release_log(30);
    purged(&host, 29).await;
    assert_eq!(host.read_log(29..=30, usize::MAX).unwrap(), None);
    assert_eq!(host.read_log(30..=31, usize::MAX).unwrap().unwrap().len(), 2);
    host.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_beyond_its_limit_does_not_wait_for_the_archive() {
    let dir = tempfile::tempdir().unwrap();
    let (host, _held) = start_with_archive(dir.path(), 1).await;
    purged(&host, 50).await;
    assert_eq!(host.read_log(1..=60, usize::MAX).unwrap(), None);
    host.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_is_trimmed_behind_the_durable_state() {
    let dir = tempfile::tempdir().unwrap();
    let short = |config: &mut Config| {
        config.snapshot_entries = 100;
        config.keep_entries = 10;
    };
    let (host, held) = start(dir.path(), 1_000, short).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    let mut tasks = Vec::new();
    for writer in 0..16 {
        let host = host.clone();
        tasks.push(tokio::spawn(async move {
            for n in 0..64 {
                host.submit(command(&format!("{writer}/{n}")), soon()).await.unwrap();
            }
        }));
    }
    for task in tasks {
        task.await.unwrap();
    }
    let deadline = soon();
    while host.status().purged_index < 500 {
        assert!(Instant::now() < deadline, "{:?}", host.status());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let status = host.status();
    assert!(status.purged_index <= status.durable_index, "{status:?}");
    let digest = host.view().digests().clone();
    host.shutdown().await;
    drop((host, held));

    let (host, _held) = start(dir.path(), 1_000, short).await;
    assert_eq!(*host.view().digests(), digest);
    host.submit(command("still here"), soon()).await.unwrap();
    host.shutdown().await;
}

#[tokio::test]
async fn a_second_process_on_the_log_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let (host, _held) = start(dir.path(), 1_000, |_| {}).await;
    let other = tempfile::tempdir().unwrap();
    let clock = Arc::new(FixedClock(0));
    let config = Config::new(1, "test");
    let second = Host::start(
        config,
        Keeper::default(),
        store(other.path()),
        dir.path().join("wal"),
        Arc::new(Isolated),
        clock,
    );
    assert_eq!(second.await.err().map(|fault| fault.code()), Some("wal_failed"));
    host.shutdown().await;
}

/// Without its log a node could vote twice in a term, and would lack entries that it has acknowledged.
#[tokio::test]
async fn a_lost_log_is_not_created_again() {
    for has_marker in [true, false] {
        let dir = tempfile::tempdir().unwrap();
        let marker = dir.path().join("LOG");
        let with_marker = |config: &mut Config| config.log_mark = has_marker.then(|| marker.clone());
        let (host, held) = start(dir.path(), 1_000, with_marker).await;
        assert_eq!(marker.exists(), has_marker);
        host.bootstrap(NodeInfo::default()).await.unwrap();
        host.submit(command("acknowledged"), soon()).await.unwrap();
        host.shutdown().await;
        drop((host, held));
        std::fs::remove_dir_all(dir.path().join("wal")).unwrap();
        // Without the marker, the state shows the loss: it has followed a leader that this log does not know.
        let (refused, _held) = try_start(dir.path(), 1_000, with_marker).await;
        assert_eq!(refused.err().map(|fault| fault.code()), Some("wal_lost"));
    }
}

#[tokio::test]
async fn refusals_change_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let (host, _held) = start(dir.path(), 1_000, |_| {}).await;
    // There is no cluster yet, so no node leads.
    let none = host.submit(command("early"), Instant::now() + Duration::from_millis(50)).await;
    assert_eq!(none, Err(SubmitError::NoQuorum));
    host.bootstrap(NodeInfo::default()).await.unwrap();
    host.submit(command("first"), soon()).await.unwrap();
    let huge = host.submit(Bytes::from(vec![0; raft::MAX_COMMAND_BYTES + 1]), soon()).await;
    assert!(matches!(huge, Err(SubmitError::TooLarge { .. })));
    let most = host.submit(Bytes::from(vec![7; raft::MAX_COMMAND_BYTES]), soon()).await;
    assert!(most.is_ok());
    host.shutdown().await;
    let stopped = host.submit(command("late"), soon()).await;
    assert_eq!(stopped, Err(SubmitError::Stopped));
}

#[tokio::test]
async fn an_idle_leader_proposes_one_checkpoint() {
    let dir = tempfile::tempdir().unwrap();
    let (host, _held) = start(dir.path(), 1_000, |config| {
        config.checkpoint_when_idle = Some(Duration::from_millis(50));
    })
    .await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    let last = host.submit(command("busy"), soon()).await.unwrap().index;
    let mut applied = host.applied();
    tokio::time::timeout_at(soon(), applied.wait_for(|index| *index > last)).await.unwrap().unwrap();
    tokio::time::sleep(Duration::from_millis(300)).await;
    let status = host.status();
    assert_eq!(status.applied_index, last + 1, "one checkpoint, then silence");
    assert_eq!(status.digest, Some((last + 1, host.view().digests().clone())));
    host.shutdown().await;
}

#[tokio::test]
async fn a_new_active_version_holds_from_the_next_entry_on_and_after_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let supports = |config: &mut Config| config.supported_versions = 1..=3;
    let active_version = async |host: &Host| host.submit(command("rules"), soon()).await.unwrap().outcome;
    let (host, held) = start(dir.path(), 1_000, supports).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    assert_eq!(active_version(&host).await.as_ref(), [0, 0, 0, 1]);
    host.submit(command("raise to 3"), soon()).await.unwrap();
    assert_eq!(active_version(&host).await.as_ref(), [0, 0, 0, 3]);
    assert_eq!(raft::active_version(&held.view()).unwrap(), 3);
    host.shutdown().await;
    drop((host, held));

    let (host, _held) = start(dir.path(), 1_000, supports).await;
    assert_eq!(host.status().active_version, 3);
    host.shutdown().await;
}

#[tokio::test]
async fn a_rewind_outlasts_commands_that_were_stamped_before_it_and_a_restart() {
    const WRONG_MS: u64 = 1_000_000_000;
    let dir = tempfile::tempdir().unwrap();
    let time = async |host: &Host, text: &'static str| {
        let applied = host.submit(command(text), soon()).await.unwrap();
        u64::from_be_bytes(applied.outcome.as_ref().try_into().unwrap())
    };
    let (host, held) = start(dir.path(), WRONG_MS, |_| {}).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    assert_eq!(time(&host, "tea").await, WRONG_MS);
    host.shutdown().await;
    drop((host, held));

    let (host, held) = start(dir.path(), 1_000, |_| {}).await;
    assert!(time(&host, "tea").await >= WRONG_MS);
    let (_, next) = tokio::join!(biased; time(&host, "rewind"), time(&host, "tea"));
    assert!(next < WRONG_MS / 2, "{next}");
    assert!(host.log_time_ms() < WRONG_MS / 2);
    host.shutdown().await;
    drop((host, held));

    let (host, _held) = start(dir.path(), WRONG_MS / 2, |_| {}).await;
    assert_eq!(time(&host, "tea").await, WRONG_MS / 2);
    host.shutdown().await;
}

#[tokio::test]
async fn any_machine_applies_the_first_version_changes_of_a_group() {
    let dir = tempfile::tempdir().unwrap();
    let supports = |config: &mut Config| {
        config.supported_versions = 4..=5;
        config.initial_version = 3;
    };
    let (host, held) = start(dir.path(), 1_000, supports).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    host.submit(command("raise to 2"), soon()).await.unwrap();
    host.shutdown().await;
    drop((host, held));
    let (host, _held) = start(dir.path(), 1_000, supports).await;
    assert_eq!(host.status().active_version, 2);
    // From here on the machine must support the active version.
    let failed = host.submit(command("raise to 3"), soon()).await;
    assert!(matches!(failed, Err(SubmitError::OutcomeUnknown { .. })), "{failed:?}");
    host.shutdown().await;
}

#[tokio::test]
async fn an_unsupported_active_version_stops_the_node_before_it_applies_more() {
    let dir = tempfile::tempdir().unwrap();
    let (host, held) = start(dir.path(), 1_000, |config| config.supported_versions = 1..=2).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    let before = host.submit(command("raise to 2"), soon()).await.unwrap().index;
    let failed = host.submit(command("raise to 3"), soon()).await;
    assert!(matches!(failed, Err(SubmitError::OutcomeUnknown { .. })), "{failed:?}");
    let mut faulted = host.faulted();
    let fault = tokio::time::timeout_at(soon(), faulted.wait_for(Option::is_some)).await.unwrap();
    assert!(fault.unwrap().as_deref().unwrap().starts_with("active_version_unsupported"));
    assert_eq!(*host.applied().borrow(), before);
    host.shutdown().await;
    drop((host, held));

    // A program that is too old for the state, and one that is too new.
    for (supports, advice) in [(1..=1, "the binary is too old"), (3..=4, "this upgrade would skip a version")]
    {
        let (host, held) = try_start(dir.path(), 1_000, |config| config.supported_versions = supports).await;
        let refused = host.err().unwrap();
        assert_eq!(refused.code(), "active_version_unsupported");
        assert!(refused.to_string().contains(advice), "{refused}");
        drop(held);
    }
}

#[tokio::test]
async fn the_raft_thread_applies_only_while_it_has_no_peer() {
    let dir = tempfile::tempdir().unwrap();
    let (host, _held) = start(dir.path(), 1_000, |_| {}).await;
    host.bootstrap(NodeInfo::default()).await.unwrap();
    host.submit(command("first"), soon()).await.unwrap();
    assert_eq!(host.submit(command("thread"), soon()).await.unwrap().outcome, "raft");
    host.add_learner(2, NodeInfo { cluster: "elsewhere".into(), ..NodeInfo::default() }, soon())
        .await
        .unwrap();
    assert_eq!(host.submit(command("thread"), soon()).await.unwrap().outcome, "apply");
    host.shutdown().await;
}

#[tokio::test]
async fn a_machine_that_fails_stops_the_node_and_nothing_else_is_answered() {
    for (command_text, code) in [("panic", "raft_thread_ended"), ("fault", "storage_")] {
        let dir = tempfile::tempdir().unwrap();
        let (host, _held) = start(dir.path(), 1_000, |_| {}).await;
        host.bootstrap(NodeInfo::default()).await.unwrap();
        let before = host.submit(command("fine"), soon()).await.unwrap().index;
        let failed = host.submit(command(command_text), soon()).await;
        assert!(matches!(failed, Err(SubmitError::OutcomeUnknown { .. })), "{failed:?}");
        let mut faulted = host.faulted();
        let fault = tokio::time::timeout_at(soon(), faulted.wait_for(Option::is_some)).await.unwrap();
        assert!(fault.unwrap().as_deref().unwrap().starts_with(code));
        assert_eq!(host.submit(command("more"), soon()).await, Err(SubmitError::Stopped));
        assert_eq!(*host.applied().borrow(), before);
        host.shutdown().await;
    }
}
