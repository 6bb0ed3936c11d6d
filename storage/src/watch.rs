//! Tells a reader which keys the commits have changed, so that it can keep data that is derived from them.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::table::TableId;
use crate::txn::Written;

/// The changed keys of some tables, in commit order. A key appears once for each commit that changed it.
///
/// A commit notes its keys before any view can see it. [`Store::view_with`](crate::Store::view_with) tells which of them a
/// view shows.
pub struct Watch(pub(crate) Arc<Journal>);

pub(crate) struct Journal {
    tables: Vec<TableId>,
    max_bytes: usize,
    keys: Mutex<Keys>,
}

#[derive(Default)]
struct Keys {
    /// Each key follows its length in two bytes.
    bytes: VecDeque<u8>,
    position: WatchPosition,
}

/// How far the commits and the reader of a [`Watch`] have got.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WatchPosition {
    /// The number of keys that commits have noted.
    pub noted: u64,
    /// The number of keys that the reader has taken.
    pub taken: u64,
    /// Whether changes are missing, because the watch was full or a copy has replaced the state.
    pub has_gap: bool,
    /// Whether the watch uses half of its memory.
    pub is_half_full: bool,
}

impl Watch {
    pub(crate) fn new(tables: &[TableId], max_bytes: usize) -> Watch {
        Watch(Arc::new(Journal { tables: tables.to_vec(), max_bytes, keys: Mutex::default() }))
    }

    pub fn position(&self) -> WatchPosition {
        let keys = self.0.keys();
        WatchPosition { is_half_full: keys.bytes.len() > self.0.max_bytes / 2, ..keys.position }
    }

    /// Removes and returns the oldest whole key.
    pub fn take(&self) -> Option<Vec<u8>> {
        let mut keys = self.0.keys();
        let length = u16::from_le_bytes([keys.bytes.pop_front()?, keys.bytes.pop_front()?]);
        let key = keys.bytes.drain(..usize::from(length)).collect();
        keys.position.taken += 1;
        if keys.bytes.is_empty() {
            keys.bytes.shrink_to(64 << 10);
        }
        Some(key)
    }

    /// Forgets all keys and any gap, for a reader that is about to read the whole state.
    pub fn reset(&self) {
        let mut keys = self.0.keys();
        keys.forget();
        keys.position.has_gap = false;
    }
}

impl Journal {
    pub(crate) fn note(&self, written: &Written) {
        let mut keys = self.keys();
        for (key, slot) in written {
            let is_watched = self.tables.iter().any(|table| table.has_whole_key(key));
            if keys.position.has_gap || !is_watched || slot.old == slot.new {
                continue;
            }
            keys.bytes.extend((key.len() as u16).to_le_bytes());
            keys.bytes.extend(key.iter());
            keys.position.noted += 1;
            if keys.bytes.len() > self.max_bytes {
                keys.forget();
            }
        }
    }

    pub(crate) fn note_gap(&self) {
        self.keys().forget();
    }

    fn keys(&self) -> MutexGuard<'_, Keys> {
        // No code panics between two changes.
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Keys {
    fn forget(&mut self) {
        self.bytes = VecDeque::new();
        self.position.taken = self.position.noted;
        self.position.has_gap = true;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::{MemoryEngine, Store, Table, TableId};

    #[derive(serde::Serialize, serde::Deserialize)]
    struct Number(u8);
    crate::versioned!(Number, 1);

    struct Numbers<const PREFIX: u8>;

    impl<const PREFIX: u8> Table for Numbers<PREFIX> {
        const PREFIX: u8 = PREFIX;
        const NAME: &'static str = "numbers";
        type Key = u8;
        type Value = Number;
    }

    fn put<const PREFIX: u8>(store: &Store, key: u8, value: u8) {
        let mut txn = store.begin();
        txn.put::<Numbers<PREFIX>>(&key, &Number(value)).unwrap();
        store.commit(txn).unwrap();
    }

    #[test]
    fn a_watch_has_the_changed_keys_of_its_tables() {
        let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
        let (_, watch) = store.watch(&[TableId::of::<Numbers<0x20>>()], 1024);
        put::<0x20>(&store, 2, 1);
        put::<0x21>(&store, 3, 1);
        put::<0x20>(&store, 2, 1);
        put::<0x20>(&store, 1, 1);
        let keys: Vec<_> = std::iter::from_fn(|| watch.take()).collect();
        assert_eq!(keys, [[0x20, 0, 0, 0, 0, 2], [0x20, 0, 0, 0, 0, 1]]);
        assert_eq!((watch.position().noted, watch.position().taken), (2, 2));
    }

    #[test]
    fn a_full_watch_and_a_new_state_leave_a_gap() {
        let store = Store::open(Arc::new(MemoryEngine::new())).unwrap();
        let (_, watch) = store.watch(&[TableId::of::<Numbers<0x20>>()], 20);
        (0..2).for_each(|key| put::<0x20>(&store, key, 1));
        assert!(watch.position().is_half_full && !watch.position().has_gap);
        put::<0x20>(&store, 2, 1);
        assert!(watch.position().has_gap && watch.take().is_none());

        watch.reset();
        assert!(!watch.position().has_gap);
        let mut incoming = store.receive().unwrap();
        let mut reader = store.export().unwrap().reader(&[]).unwrap();
        while let Some(frame) = reader.next_frame().unwrap() {
            incoming.push(&frame).unwrap();
        }
        store.install(incoming.finish().unwrap(), |_| Ok(())).unwrap();
        assert!(watch.position().has_gap);
    }
}
