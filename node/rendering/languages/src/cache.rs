//! Keeps the texts that were used last. A key names their content, so it holds for every shop in the process.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use shop::storefront::FileHash;

use crate::{Language, Texts};

/// Twenty languages on pages and on invoices, and those of the console.
const KEPT: usize = 44;

/// The one that was used last is last.
static TEXTS: Mutex<Vec<(Key, Arc<Texts>)>> = Mutex::new(Vec::new());
static SERIALS: AtomicU64 = AtomicU64::new(0);

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Key {
    pub language: Language,
    /// Of the merchant's texts.
    pub hashes: Vec<FileHash>,
    /// The tag and name of each of the merchant's languages.
    pub names: Vec<(String, String)>,
    /// Whether the texts are for `Rendering::First`.
    pub is_first: bool,
    /// The country whose `TaxSystem` names the tax and the tax ID.
    pub tax_country: Option<&'static str>,
}

pub(crate) fn serial() -> u64 {
    SERIALS.fetch_add(1, Ordering::Relaxed)
}

pub(crate) fn find(key: &Key) -> Option<Arc<Texts>> {
    let mut kept = TEXTS.lock().unwrap_or_else(PoisonError::into_inner);
    let position = kept.iter().rposition(|(known, _)| known == key)?;
    kept[position..].rotate_left(1);
    kept.last().map(|(_, texts)| texts.clone())
}

pub(crate) fn keep(key: Key, texts: Texts) -> Arc<Texts> {
    let texts = Arc::new(texts);
    let mut kept = TEXTS.lock().unwrap_or_else(PoisonError::into_inner);
    kept.retain(|(known, _)| *known != key);
    if kept.len() == KEPT {
        kept.remove(0);
    }
    kept.push((key, texts.clone()));
    texts
}

/// Values that are made from texts, each kept until its texts are no longer used.
#[derive(Debug)]
pub struct Derived<T>(Mutex<Vec<(Weak<Texts>, T)>>);

impl<T> Default for Derived<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Clone> Derived<T> {
    /// The value must not hold the texts, or they would never be dropped.
    pub fn get(&self, texts: &Arc<Texts>, make: impl FnOnce() -> T) -> T {
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, value)) = kept.iter().find(|(source, _)| source.as_ptr() == Arc::as_ptr(texts)) {
            return value.clone();
        }
        kept.retain(|(source, _)| source.strong_count() > 0);
        let value = make();
        kept.push((Arc::downgrade(texts), value.clone()));
        value
    }
}
