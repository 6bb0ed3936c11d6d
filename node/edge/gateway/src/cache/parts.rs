//! Values that many pages show, such as a product's card. They end by the same tags as cached responses.

use std::any::Any;
use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use shop::Timestamp;
use shopnode_cluster::replica::changes::{Changes, Slot};

use super::MadeAt;

#[derive(Debug)]
pub struct Part {
    /// The pages know its type.
    pub value: Box<dyn Any + Send + Sync>,
    pub tags: Vec<String>,
    pub made_at: MadeAt,
}

/// A limited number of parts of one kind. The oldest makes room.
#[derive(Debug)]
pub struct Parts {
    limit: usize,
    kept: Mutex<Kept>,
}

#[derive(Debug, Default)]
struct Kept {
    by_key: HashMap<String, Arc<Part>>,
    keys: VecDeque<String>,
}

impl Parts {
    pub(super) fn new(limit: usize) -> Parts {
        Parts { limit, kept: Mutex::default() }
    }

    /// Returns a part if nothing that it shows has changed.
    pub fn find(&self, key: &str, changes: &Changes, now: Timestamp) -> Option<Arc<Part>> {
        let part = Arc::clone(self.lock().by_key.get(key)?);
        let MadeAt { index, states, until } = part.made_at;
        let is_good = states == changes.states()
            && until.is_none_or(|until| now < until.0)
            && part.tags.iter().all(|tag| changes.last(Slot::of(tag)) <= index);
        is_good.then_some(part)
    }

    pub fn keep(&self, key: String, part: Part) {
        let mut kept = self.lock();
        if kept.by_key.insert(key.clone(), Arc::new(part)).is_none() {
            kept.keys.push_back(key);
        }
        if kept.keys.len() > self.limit
            && let Some(oldest) = kept.keys.pop_front()
        {
            kept.by_key.remove(&oldest);
        }
    }

    pub(super) fn empty(&self) {
        *self.lock() = Kept::default();
    }

    fn lock(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::{Changes, MadeAt, Part, Parts, Timestamp};
    use crate::ValidUntil;

    #[test]
    fn a_part_ends_with_its_time_with_the_state_or_to_make_room() {
        let parts = Parts::new(2);
        let changes = Changes::default();
        let made_at = MadeAt { index: 1, states: 0, until: Some(ValidUntil(Timestamp::from_millis(10))) };
        for key in ["a", "b", "b", "c"] {
            parts.keep(key.to_owned(), Part { value: Box::new(1_u8), tags: Vec::new(), made_at });
        }
        let found =
            |now| ["a", "b", "c"].map(|key| parts.find(key, &changes, Timestamp::from_millis(now)).is_some());
        assert_eq!((found(9), found(10)), ([false, true, true], [false; 3]));
        changes.replaced();
        assert_eq!(found(9), [false; 3]);
    }
}
