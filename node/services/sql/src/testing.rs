//! A shop in memory with a read model, for this crate's tests.

#![allow(clippy::unwrap_used, reason = "test support")]

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rusqlite::{Connection, OpenFlags};
use shop::order::testing::Desk;
use storage::{Read, Scope, Store};

use crate::{Error, Lane, ReadModel, Replica};

/// The log index, which the node keeps beside the state.
enum Applied {}

impl storage::Table for Applied {
    const PREFIX: u8 = 0x01;
    const NAME: &'static str = "applied";
    type Key = ();
    type Value = Index;
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Index(u64);
storage::versioned!(Index, 1);

/// Commands go to `desk`. [`Bench::read`] sees them all.
pub(crate) struct Bench {
    pub model: ReadModel,
    pub desk: Desk,
    pub directory: tempfile::TempDir,
}

impl Bench {
    pub fn new() -> Bench {
        let desk = Desk::new();
        let directory = tempfile::tempdir().unwrap();
        let model = ReadModel::start(directory.path().join("sql"), replica(&desk.harness.store)).unwrap();
        Bench { model, desk, directory }
    }

    /// Waits until the rows reflect all commands.
    pub async fn catch_up(&self) {
        let index = self.desk.harness.log.len() as u64;
        set_index(&self.desk.harness.store, index);
        self.model.reach(index, patience()).await.unwrap();
    }

    pub async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Connection) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        self.catch_up().await;
        self.model.snapshot(Lane::Long, patience()).await?.run(patience(), work).await
    }
}

/// Opens the database of a read model, to change it behind the follower's back.
pub(crate) fn connect(file: &Path) -> Connection {
    crate::checksums::open(file, OpenFlags::default()).unwrap()
}

pub(crate) fn patience() -> Instant {
    Instant::now() + Duration::from_secs(60)
}

pub(crate) fn replica(store: &Arc<Store>) -> Replica {
    Replica {
        store: store.clone(),
        index_of: Arc::new(|view| Ok(view.get::<Applied>(&())?.map_or(0, |index| index.0))),
        has_room: Arc::new(|| true),
    }
}

pub(crate) fn set_index(store: &Store, index: u64) {
    let mut txn = store.begin();
    put_index(&mut txn, index);
    store.commit(txn).unwrap();
}

pub(crate) fn put_index(txn: &mut storage::Txn<'_>, index: u64) {
    txn.set_scope(Scope::NODE);
    txn.put::<Applied>(&(), &Index(index)).unwrap();
}
