//! What a node derives from a whole table, once for each change of that table. Only queries use it, never apply.

use std::any::{Any, TypeId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};

use storage::{Fault, ReadBytes, Table, TableDigest, TableId, View};

/// A view that was opened before a change still needs the value before it.
const KEPT_VALUES: usize = 2;

/// A value that depends on nothing but the records of one table.
pub trait Derived: Any + Send + Sync + Sized {
    /// It should rarely change. Tables that share a prefix count as one.
    type Source: Table;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault>;
}

/// The values of each type that were derived last. Each use compares the digest of the table, so it always fits the view.
#[derive(Debug, Default)]
pub struct DerivedCache(Mutex<BTreeMap<TypeId, Slots>>);

type Slots = VecDeque<(TableDigest, Arc<Slot>)>;
/// It is locked while its value is derived, so only those who need the same one wait.
type Slot = Mutex<Option<Arc<dyn Any + Send + Sync>>>;

impl DerivedCache {
    pub fn get<T: Derived>(&self, view: &View<'_>) -> Result<Arc<T>, Fault> {
        let slot = self.slot(TypeId::of::<T>(), view.digests().table(TableId::of::<T::Source>().prefix));
        let mut kept = slot.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(value) = kept.as_ref().and_then(|value| Arc::clone(value).downcast::<T>().ok()) {
            return Ok(value);
        }
        let value = Arc::new(T::derive(view)?);
        *kept = Some(Arc::<T>::clone(&value));
        Ok(value)
    }

    fn slot(&self, kind: TypeId, digest: TableDigest) -> Arc<Slot> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let slots = all.entry(kind).or_default();
        if let Some((_, slot)) = slots.iter().find(|(known, _)| *known == digest) {
            return Arc::clone(slot);
        }
        let slot = Arc::<Slot>::default();
        slots.push_front((digest, Arc::clone(&slot)));
        slots.truncate(KEPT_VALUES);
        slot
    }
}
