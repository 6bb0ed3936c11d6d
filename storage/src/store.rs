//! The store: an engine, the digests of its records, and one writer.

use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, Weak};
use std::time::Duration;

use crate::digest::{DigestBuilder, Digests};
use crate::engine::{Batch, Direction, Engine, KeyRange, Raw};
use crate::fault::Fault;
use crate::generations::{Generations, MemoryDisk, NoGenerations};
use crate::history::Moment;
use crate::key::{FIRST_REPLICATED_PREFIX, LAST_REPLICATED_PREFIX, is_replicated};
use crate::snapshot::{Export, ExportLimits, Incoming, Received, SharedExport};
use crate::table::TableId;
use crate::txn::{Txn, Written};
use crate::view::View;
use crate::watch::{Journal, Watch, WatchPosition};
use crate::writer_cache::WriterCache;

/// The key of the digests: prefix `0x00`, scope 0, record 1.
pub(crate) const DIGESTS_KEY: [u8; 6] = [0, 0, 0, 0, 0, 1];

/// The most exports that may be open. Each one slows down every commit.
pub const MAX_OPEN_EXPORTS: usize = 8;

/// The state, with one writer and many readers. Share it in an `Arc`: after an install, every holder sees the
/// new state.
pub struct Store {
    /// Readers hold the lock only to open a view.
    pub(crate) current: RwLock<Current>,
    exports: Mutex<Vec<Weak<SharedExport>>>,
    watches: Mutex<Vec<Weak<Journal>>>,
    /// The cache of the last transaction, for the next one.
    writer_cache: Mutex<WriterCache>,
    pub(crate) generations: Box<dyn Generations>,
}

/// The fields that a commit replaces.
pub(crate) struct Current {
    pub(crate) engine: Arc<dyn Engine>,
    /// A transaction that began at an earlier one is refused.
    pub(crate) moment: Arc<Moment>,
}

impl Store {
    /// Opens a store on an open engine, for tests and tools. Records without digests are a fault, because no
    /// store wrote them. Over an engine in memory, a copy is received into memory. Over an engine with files,
    /// receiving is refused.
    pub fn open(engine: Arc<dyn Engine>) -> Result<Store, Fault> {
        let generations: Box<dyn Generations> =
            if engine.is_durable() { Box::new(NoGenerations) } else { Box::new(MemoryDisk::new()) };
        Store::with_generations(engine, generations)
    }

    pub(crate) fn with_generations(
        engine: Arc<dyn Engine>,
        generations: Box<dyn Generations>,
    ) -> Result<Store, Fault> {
        let digests = match stored_digests(&*engine)? {
            Some(digests) => digests,
            None if has_records(&*engine)? => {
                return Err(Fault::corrupt("the state", "it has records but no digests"));
            }
            None => Digests::default(),
        };
        let current = RwLock::new(Current { engine, moment: Moment::first(0, digests) });
        let (exports, watches, writer_cache) = Default::default();
        Ok(Store { current, exports, watches, writer_cache, generations })
    }

    /// Begins a transaction over the current state. Only the one writer may call it.
    pub fn begin(&self) -> Txn<'_> {
        let current = self.read();
        let cache = std::mem::take(&mut *self.writer_cache()).valid_at(current.moment.number);
        Txn::new(current.engine.clone(), current.moment.number, cache)
    }

    /// Makes all changes of the transaction visible, in one batch with the digests. Open views do not see them.
    /// The changes are durable only after [`flush`](Store::flush).
    pub fn commit(&self, txn: Txn<'_>) -> Result<(), Fault> {
        // Hash before readers have to wait, and free memory after they go on.
        let Txn { engine, began, written, cache, .. } = txn;
        let mut cache = cache.into_inner();
        let (batch, digests) = to_batch(&written, self.digest());
        if batch.is_empty() {
            *self.writer_cache() = cache;
            return Ok(());
        }
        engine.make_room()?;
        let written = Arc::new(written);
        let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
        if current.moment.number != began {
            return Err(Fault::SecondWriter { began, found: current.moment.number });
        }
        let unneeded = current.moment.record(&written);
        self.publish(&written);
        self.tell_watches(|journal| journal.note(&written));
        current.engine.commit(batch)?;
        current.moment = current.moment.next(digests);
        drop(current);
        drop(unneeded);
        cache.apply(&written, began + 1);
        *self.writer_cache() = cache;
        Ok(())
    }

    /// Opens a view of the last commit, in [`Scope::NODE`](crate::Scope::NODE) unless changed.
    pub fn view(&self) -> View<'_> {
        View::of(self, &self.read())
    }

    /// Opens a view, and starts to collect the keys of these tables that change after it.
    pub fn watch(&self, tables: &[TableId], max_bytes: usize) -> (View<'_>, Watch) {
        let watch = Watch::new(tables, max_bytes);
        let current = self.read();
        self.watches.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::downgrade(&watch.0));
        (View::of(self, &current), watch)
    }

    /// Opens a view, and returns the position of the watch at its moment. The view does not show the changes of later keys.
    pub fn view_with(&self, watch: &Watch) -> (View<'_>, WatchPosition) {
        let current = self.read();
        (View::of(self, &current), watch.position())
    }

    /// Returns the digests as of the last commit.
    pub fn digest(&self) -> Digests {
        self.read().moment.digests.clone()
    }

    /// Returns once everything committed before is durable. Commits continue meanwhile.
    pub fn flush(&self) -> Result<(), Fault> {
        self.engine().flush()
    }

    /// Writes everything into the files and marks them as closed, so that an older program can open them too.
    /// Later commits are refused; reads continue. A store that is dropped without `close` loses nothing.
    pub fn close(&self) -> Result<(), Fault> {
        let engine = self.read().engine.clone();
        engine.close()?;
        self.generations.close()
    }

    /// Returns whether the files were closed before this process opened them, or are new. If not, the
    /// previous process was killed, or the machine failed.
    pub fn was_closed(&self) -> bool {
        self.generations.was_closed()
    }

    /// Returns whether a rebuild would move the records into blocks.
    pub fn wants_blocks(&self) -> bool {
        self.generations.wants_blocks()
    }

    /// Returns whether older records are in segments. Such a store reclaims space by itself, without a rebuild.
    pub fn has_segments(&self) -> bool {
        self.engine().has_segments()
    }

    /// Removes everything that earlier commits deleted or replaced from the files of a store with segments. It
    /// rewrites only the segments that have such records, beside commits. It blocks on the disk; `throttle` is
    /// as in [`Store::rebuild`].
    ///
    /// # Errors
    /// After [`Fault::BrokenOff`] and [`Fault::NotRebuilt`], try again later. Any other fault is local and fatal.
    pub fn purge(&self, mut throttle: impl FnMut(Duration) -> ControlFlow<()>) -> Result<(), Fault> {
        self.engine().purge(&mut throttle)
    }

    /// Returns the size of the engine in bytes.
    pub fn size_bytes(&self) -> Result<u64, Fault> {
        self.engine().size_bytes()
    }

    /// Returns the number of exports that are being read, or kept for a reader that may resume.
    pub fn open_exports(&self) -> usize {
        let mut exports = self.exports.lock().unwrap_or_else(PoisonError::into_inner);
        exports.retain(|export| export.strong_count() > 0);
        exports.len()
    }

    /// Opens an export of the current state. At most [`MAX_OPEN_EXPORTS`] may be open. To read records of the
    /// same moment, such as its log index, use [`View::export`].
    pub fn export(&self) -> Result<Export, Fault> {
        self.view().export()
    }

    /// Begins to receive a copy into a new generation. The current state stays in use.
    pub fn receive(&self) -> Result<Incoming, Fault> {
        Ok(Incoming::new(self.generations.create()?, is_replicated))
    }

    /// Begins to receive a copy, and keeps only the tables for whose prefix `keep` returns `true`. The whole
    /// copy is still verified.
    pub fn receive_only(&self, keep: fn(u8) -> bool) -> Result<Incoming, Fault> {
        Ok(Incoming::new(self.generations.create()?, keep))
    }

    /// Replaces the state with a received copy, now and after a restart. Only the one writer may call it.
    ///
    /// A copy has no local records. `local` writes the ones that belong to it, such as its log index, and
    /// nothing else. They become visible together with the copy. All local records of the previous state are
    /// gone. After a crash the store has either the previous state or the copy.
    pub fn install(
        &self,
        received: Received,
        local: impl FnOnce(&mut Txn<'_>) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        let Received { mut generation, digests, .. } = received;
        let mut txn = Txn::new(generation.engine.clone(), 0, WriterCache::default());
        local(&mut txn)?;
        let (batch, digests_after) = to_batch(&txn.written, digests.clone());
        if digests_after != digests {
            return Err(Fault::corrupt("an installed copy", "replicated records were written beside it"));
        }
        drop(txn);
        generation.engine.commit(batch)?;
        generation.engine.flush()?;
        let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
        self.generations.adopt(&generation)?;
        generation.adopted = true;
        let before = std::mem::replace(&mut current.engine, generation.engine.clone());
        current.moment = Moment::first(current.moment.number + 1, digests);
        // Open exports read the previous engine, which no longer changes. Pre-images of the copy would spoil them.
        self.exports.lock().unwrap_or_else(PoisonError::into_inner).clear();
        self.tell_watches(Journal::note_gap);
        // Closing the old engine takes time; readers need not wait for it.
        drop(current);
        before.retire();
        Ok(())
    }

    /// Returns the default limits of an export in this store.
    pub fn export_limits(&self) -> ExportLimits {
        ExportLimits::spilling_to(self.generations.spill_dir())
    }

    pub(crate) fn open_export(&self, view: &View<'_>, limits: ExportLimits) -> Result<Export, Fault> {
        // No commit may come between those that the view has missed and those that the export gets by itself.
        let current = self.read();
        let mut exports = self.exports.lock().unwrap_or_else(PoisonError::into_inner);
        exports.retain(|export| export.strong_count() > 0);
        if exports.len() >= MAX_OPEN_EXPORTS {
            return Err(Fault::TooManyExports { limit: MAX_OPEN_EXPORTS });
        }
        let export = Export::new(view.engine.clone(), view.digests().clone(), limits);
        for written in view.moment.commits_after(view.moment.number)? {
            export.shared().publish(pre_images(&written));
        }
        if view.moment.has_same_history(&current.moment) {
            exports.push(Arc::downgrade(export.shared()));
        }
        Ok(export)
    }

    /// Passes the pre-images of a commit to every open export.
    fn publish(&self, written: &Written) {
        let mut exports = self.exports.lock().unwrap_or_else(PoisonError::into_inner);
        exports.retain(|export| export.upgrade().inspect(|it| it.publish(pre_images(written))).is_some());
    }

    fn tell_watches(&self, tell: impl Fn(&Journal)) {
        let mut watches = self.watches.lock().unwrap_or_else(PoisonError::into_inner);
        watches.retain(|watch| watch.upgrade().inspect(|journal| tell(journal)).is_some());
    }

    pub(crate) fn engine(&self) -> Arc<dyn Engine> {
        self.read().engine.clone()
    }

    fn writer_cache(&self) -> MutexGuard<'_, WriterCache> {
        // The cache is taken and put back whole.
        self.writer_cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn read(&self) -> RwLockReadGuard<'_, Current> {
        // A commit changes the other fields only after the engine has the batch, so a panic leaves them
        // consistent.
        self.current.read().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the replicated records that a commit changes, with their values before it.
fn pre_images(written: &Written) -> impl Iterator<Item = (&Raw, &Option<Raw>)> {
    let changed = written.iter().filter(|(key, slot)| is_replicated(key[0]) && slot.old != slot.new);
    changed.map(|(key, slot)| (key, &slot.old))
}

/// Returns the digests that are stored in an engine, if any.
pub(crate) fn stored_digests(engine: &dyn Engine) -> Result<Option<Digests>, Fault> {
    engine.get(&DIGESTS_KEY)?.map(|bytes| Digests::decode(&bytes)).transpose()
}

/// Returns whether an engine has replicated records.
pub(crate) fn has_records(engine: &dyn Engine) -> Result<bool, Fault> {
    let replicated =
        KeyRange { start: vec![FIRST_REPLICATED_PREFIX], end: Some(vec![LAST_REPLICATED_PREFIX + 1]) };
    Ok(engine.scan(replicated, Direction::Forward).next().transpose()?.is_some())
}

pub(crate) fn put_digests(batch: &mut Batch, digests: &Digests) {
    batch.put(Raw::from(DIGESTS_KEY), Raw::from(digests.encode()));
}

/// Builds one batch of all effective changes, with the new digests.
fn to_batch(written: &Written, before: Digests) -> (Batch, Digests) {
    let mut batch = Batch::default();
    let mut builder = DigestBuilder::new(before);
    let mut digested = false;
    for (key, slot) in written {
        if is_replicated(key[0]) {
            if slot.old == slot.new {
                continue;
            }
            digested = true;
            if let Some(old) = &slot.old {
                builder.subtract(key, old);
            }
            if let Some(new) = &slot.new {
                builder.add(key, new);
            }
        }
        match &slot.new {
            Some(value) => batch.put(key.clone(), value.clone()),
            None => batch.delete(key.clone()),
        }
    }
    let digests = builder.finish();
    if digested {
        put_digests(&mut batch, &digests);
    }
    (batch, digests)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::memory::MemoryEngine;
    use crate::{Fault, Read, Scope, Span, Store, Table};

    struct Names;

    impl Table for Names {
        const PREFIX: u8 = 0x20;
        const NAME: &'static str = "names";
        type Key = u32;
        type Value = Name;
    }

    #[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
    struct Name(String);
    crate::versioned!(Name, 1);

    fn name(text: &str) -> Name {
        Name(text.to_owned())
    }

    fn store() -> Store {
        Store::open(Arc::new(MemoryEngine::new())).unwrap()
    }

    #[test]
    fn rollback_goes_back_to_the_savepoint_only() {
        let store = store();
        let mut txn = store.begin();
        txn.set_savepoint();
        txn.insert::<Names>(&1, &name("one")).unwrap();
        txn.insert::<Names>(&2, &name("two")).unwrap();
        assert_eq!(txn.changed_keys(), 2);
        txn.release_savepoint();
        txn.set_savepoint();
        txn.put::<Names>(&1, &name("uno")).unwrap();
        txn.put::<Names>(&1, &name("un")).unwrap();
        assert!(txn.delete::<Names>(&2).unwrap());
        assert!(!txn.delete::<Names>(&2).unwrap());
        txn.insert::<Names>(&3, &name("three")).unwrap();
        assert_eq!(txn.changed_keys(), 3);
        txn.rollback();
        assert_eq!(txn.changed_keys(), 0);
        store.commit(txn).unwrap();
        let view = store.view();
        let names: Result<Vec<_>, Fault> = view.scan::<Names>(Span::all()).collect();
        assert_eq!(names.unwrap(), [(1, name("one")), (2, name("two"))]);
        assert_eq!(view.digests().table(Names::PREFIX).count, 2);
    }

    #[test]
    fn changes_since_the_savepoint_have_their_values_before_it() {
        let store = store();
        let mut txn = store.begin();
        txn.insert::<Names>(&1, &name("one")).unwrap();
        txn.insert::<Names>(&2, &name("two")).unwrap();
        store.commit(txn).unwrap();
        let mut txn = store.begin();
        txn.set_savepoint();
        txn.put::<Names>(&2, &name("zwei")).unwrap();
        txn.set_savepoint();
        txn.put::<Names>(&2, &name("deux")).unwrap();
        txn.put::<Names>(&2, &name("due")).unwrap();
        txn.insert::<Names>(&3, &name("tre")).unwrap();
        txn.delete::<Names>(&1).unwrap();
        let text =
            |bytes: Option<&crate::Raw>| bytes.map(|bytes| <Name as crate::Value>::decode(bytes).unwrap().0);
        let found: Vec<_> =
            txn.changes().map(|change| (change.key[3], text(change.before), text(change.after))).collect();
        let some = |text: &str| Some(text.to_owned());
        assert_eq!(found, [(2, some("zwei"), some("due")), (3, None, some("tre")), (1, some("one"), None)]);
    }

    #[test]
    fn a_key_is_inserted_once() {
        let store = store();
        let mut txn = store.begin();
        txn.insert::<Names>(&1, &name("one")).unwrap();
        assert_eq!(txn.insert::<Names>(&1, &name("two")).unwrap_err().code(), "storage_key_exists");
        txn.delete::<Names>(&1).unwrap();
        txn.insert::<Names>(&1, &name("three")).unwrap();
        store.commit(txn).unwrap();
        let mut txn = store.begin();
        assert!(txn.contains::<Names>(&1).unwrap());
        assert_eq!(txn.insert::<Names>(&1, &name("four")).unwrap_err().code(), "storage_key_exists");
    }

    #[test]
    fn a_second_writer_is_refused() {
        let store = store();
        let mut first = store.begin();
        let mut second = store.begin();
        first.put::<Names>(&1, &name("first")).unwrap();
        second.put::<Names>(&1, &name("second")).unwrap();
        store.commit(first).unwrap();
        assert_eq!(store.commit(second).unwrap_err().code(), "storage_second_writer");
        assert_eq!(store.view().get::<Names>(&1).unwrap(), Some(name("first")));
    }

    #[test]
    fn scopes_do_not_see_each_other() {
        let store = store();
        let mut txn = store.begin();
        txn.set_scope(Scope(1));
        txn.put::<Names>(&1, &name("one")).unwrap();
        txn.set_scope(Scope(2));
        txn.put::<Names>(&1, &name("other")).unwrap();
        store.commit(txn).unwrap();
        assert_eq!(store.view().get::<Names>(&1).unwrap(), None);
        let view = store.view().in_scope(Scope(1));
        assert_eq!(view.get::<Names>(&1).unwrap(), Some(name("one")));
        assert_eq!(view.scan::<Names>(Span::all()).count(), 1);
    }

    #[test]
    fn spans_select_and_resume() {
        let store = store();
        let mut txn = store.begin();
        for key in 1..=5 {
            txn.insert::<Names>(&key, &name("x")).unwrap();
        }
        let check = |span: Span<Names>, expect: &[u32]| {
            let keys: Vec<u32> = txn.scan(span).map(|record| record.unwrap().0).collect();
            assert_eq!(keys, expect);
        };
        check(Span::all(), &[1, 2, 3, 4, 5]);
        check(Span::from(&2).until(&4), &[2, 3]);
        check(Span::after(&2).reversed(), &[5, 4, 3]);
        check(Span::prefix(&0u16).resume_after(&3), &[4, 5]);
        check(Span::prefix(&0u16).reversed().resume_after(&3), &[2, 1]);
        check(Span::after(&4).until(&2), &[]);
        check(Span::prefix(&9u16), &[]);
    }

    #[test]
    fn records_without_digests_are_refused() {
        let engine = Arc::new(MemoryEngine::new());
        let mut batch = crate::Batch::default();
        batch.put([0x20, 0, 0, 0, 0].as_slice().into(), [1].as_slice().into());
        crate::Engine::commit(&*engine, batch).unwrap();
        assert!(Store::open(engine).is_err_and(|fault| fault.code() == "storage_corrupt"));
    }
}
