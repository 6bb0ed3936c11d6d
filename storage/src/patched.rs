//! Reads the state as if some of its records had other values.

use std::collections::BTreeMap;

use crate::codec::Value;
use crate::engine::{Direction, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::key::Scope;
use crate::read::{Read, ReadBytes, table_key};
use crate::shared_records::SharedRecords;
use crate::table::Table;

/// A reader with changes that are never stored.
pub struct Patched<'r> {
    base: &'r dyn ReadBytes,
    values: BTreeMap<Vec<u8>, Raw>,
}

impl<'r> Patched<'r> {
    /// Starts without changes.
    pub fn new(base: &'r dyn ReadBytes) -> Self {
        Self { base, values: BTreeMap::new() }
    }

    /// Changes a record, if it exists.
    pub fn update<T: Table>(
        &mut self,
        key: &T::Key,
        change: impl FnOnce(&mut T::Value),
    ) -> Result<(), Fault> {
        if let Some(mut value) = self.get::<T>(key)? {
            change(&mut value);
            self.values.insert(table_key::<T>(self.base.scope(), key)?, Raw::from(value.encode()?));
        }
        Ok(())
    }
}

impl ReadBytes for Patched<'_> {
    fn scope(&self) -> Scope {
        self.base.scope()
    }

    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        match self.values.get(key) {
            Some(value) => Ok(Some(value.clone())),
            None => self.base.get_bytes(key),
        }
    }

    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault> {
        self.base.may_contain_suffix_bytes(prefix, suffix)
    }

    fn shared_records(&self) -> Option<&SharedRecords> {
        self.base.shared_records()
    }

    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        let values = &self.values;
        Box::new(self.base.scan_bytes(range, direction).map(move |record| {
            record.map(|(key, stored)| {
                let value = values.get(&key[..]).cloned().unwrap_or(stored);
                (key, value)
            })
        }))
    }
}
