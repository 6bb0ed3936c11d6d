//! Runs openraft's own storage suite on the real log and engine, and on their in-memory versions.

use std::{
    path::Path,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use openraft::{
    StorageError,
    rt::AsyncRuntime,
    testing::log::{StoreBuilder, Suite},
};
use storage::{MemoryDisk, Store, Txn};

use crate::{
    applier::{Applier, ApplierParts},
    apply_thread::ApplyThread,
    config::Config,
    error::FaultReporter,
    flusher::Flusher,
    log::{LogDisk, MemoryLog, WalLog, open_log},
    machine::{Entry, Machine},
    observer::NoObserver,
    progress::Progress,
    runtime::Runtime,
    snapshot::Exports,
    stamp::{Skew, Stamper},
    state_machine::StateMachine,
    types::TypeConfig,
};

struct Nothing;

impl Machine for Nothing {
    fn apply(&mut self, _tx: &mut Txn<'_>, _entry: &Entry<'_>) -> Result<Vec<u8>, storage::Fault> {
        Ok(Vec::new())
    }
    fn committed(&mut self, _index: u64) {}
    fn restored(&mut self, _index: u64) {}
}

fn state_machine(store: Store, in_threads: bool) -> (StateMachine, Flusher) {
    let store = Arc::new(store);
    let fault_reporter = FaultReporter::new();
    let progress = Arc::new(Progress::new(u64::MAX));
    let observer = Arc::new(NoObserver);
    let shares = ApplierParts {
        store: store.clone(),
        progress: progress.clone(),
        observer: observer.clone(),
        versions: Config::new(1, "suite").versions(),
    };
    let (applier, _) =
        Applier::open(Box::new(Nothing), shares, |last| Stamper::new(Skew::default(), last)).unwrap();
    let applier = if in_threads {
        ApplyThread::spawn(applier, fault_reporter.clone()).unwrap().0
    } else {
        ApplyThread::inline(applier, fault_reporter.clone())
    };
    let flusher = Flusher { store, progress, observer, off_thread: in_threads };
    let running = Arc::new(AtomicBool::new(true));
    let machine = StateMachine {
        applier,
        flusher: flusher.clone(),
        exports: Exports::default(),
        fault_reporter,
        running,
    };
    (machine, flusher)
}

fn log(dir: &Path, flusher: Flusher) -> WalLog {
    let before_purge = Box::new(move |index| flusher.flush_to(index));
    open_log(dir, FaultReporter::new(), Arc::new(NoObserver), before_purge).unwrap()
}

struct OnDisk;

impl StoreBuilder<TypeConfig, WalLog, StateMachine, tempfile::TempDir> for OnDisk {
    async fn build(&self) -> Result<(tempfile::TempDir, WalLog, StateMachine), StorageError<TypeConfig>> {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open_dir(&dir.path().join("state"), 1 << 20).unwrap();
        let (machine, flusher) = state_machine(store, true);
        let log = log(&dir.path().join("wal"), flusher);
        Ok((dir, log, machine))
    }
}

struct InMemory;

impl StoreBuilder<TypeConfig, MemoryLog, StateMachine, ()> for InMemory {
    async fn build(&self) -> Result<((), MemoryLog, StateMachine), StorageError<TypeConfig>> {
        let (machine, _) = state_machine(MemoryDisk::new().open().unwrap(), false);
        Ok(((), LogDisk::new(Duration::ZERO).open(), machine))
    }
}

#[test]
fn the_real_store_passes_the_suite() {
    Runtime::run(async { Suite::test_all(OnDisk).await.unwrap() });
}

#[test]
fn the_store_in_memory_passes_the_suite() {
    Runtime::run(async { Suite::test_all(InMemory).await.unwrap() });
}
