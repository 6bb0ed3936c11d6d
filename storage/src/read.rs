//! Typed reads, over a view of the store or over a transaction.

use std::marker::PhantomData;
use std::sync::Arc;

use crate::codec::Value;
use crate::engine::{Direction, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::key::{HEAD_BYTES, Scope, record_key};
use crate::shared_records::SharedRecords;
use crate::table::{Span, Table, TableId, key_of};

/// Reads by whole keys. [`Read`] builds on it, and it can be used as a trait object.
pub trait ReadBytes {
    /// Returns the scope of typed reads.
    fn scope(&self) -> Scope;
    /// Returns the value of a whole key.
    fn get_bytes(&self, key: &[u8]) -> Result<Option<Raw>, Fault>;
    /// Returns `false` only if no key begins with `prefix` and ends with `suffix`.
    fn may_contain_suffix_bytes(&self, prefix: u8, suffix: &[u8]) -> Result<bool, Fault>;
    /// Scans whole keys lazily.
    fn scan_bytes<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a>;
    /// Returns the cache for [`Read::shared`], if the reader has one.
    fn shared_records(&self) -> Option<&SharedRecords> {
        None
    }
}

/// A record that is not decoded yet. A caller that cached the result for the same bytes need not decode them
/// again.
pub struct Stored<T: Table> {
    bytes: Raw,
    of: PhantomData<fn() -> T>,
}

impl<T: Table> Stored<T> {
    /// Returns the version and the encoded value.
    pub fn bytes(&self) -> &Raw {
        &self.bytes
    }

    /// Decodes the value.
    ///
    /// # Errors
    /// A fault if this program cannot have written the bytes.
    pub fn value(&self) -> Result<T::Value, Fault> {
        T::Value::decode(&self.bytes)
    }
}

/// Typed reads in the scope of the reader. Every [`ReadBytes`] implements it. Take `&dyn ReadBytes`: a generic
/// function is compiled again in each crate that calls it. A key above
/// 4,096 bytes is simply not found, so callers can look up names from clients without checking their length.
pub trait Read: ReadBytes {
    /// Returns a record.
    fn get<T: Table>(&self, key: &T::Key) -> Result<Option<T::Value>, Fault> {
        self.stored::<T>(key)?.map(|stored| stored.value()).transpose()
    }

    /// Returns a record as a `V`, which all readers of the same bytes share. It is for records that can be large and are read
    /// often. Use one `V` for each table, because only the last one is kept.
    fn shared<T: Table, V: From<T::Value> + Send + Sync + 'static>(
        &self,
        key: &T::Key,
    ) -> Result<Option<Arc<V>>, Fault> {
        let Some(key) = possible_key::<T>(self.scope(), key) else { return Ok(None) };
        let Some(bytes) = self.get_bytes(&key)? else { return Ok(None) };
        let decode = || T::Value::decode(&bytes).map(<V as From<T::Value>>::from);
        match self.shared_records() {
            Some(records) => records.get(key, &bytes, decode).map(Some),
            None => Ok(Some(Arc::new(decode()?))),
        }
    }

    /// Returns a record without decoding it.
    fn stored<T: Table>(&self, key: &T::Key) -> Result<Option<Stored<T>>, Fault> {
        let Some(key) = possible_key::<T>(self.scope(), key) else { return Ok(None) };
        Ok(self.get_bytes(&key)?.map(|bytes| Stored { bytes, of: PhantomData }))
    }

    /// Returns whether a record exists.
    fn contains<T: Table>(&self, key: &T::Key) -> Result<bool, Fault> {
        Ok(self.stored::<T>(key)?.is_some())
    }

    /// Returns `false` only if no scope has a record whose key ends with `suffix`, which has
    /// [`Table::FILTER_SUFFIX_BYTES`] bytes. A filter in memory usually answers, without the engine.
    fn may_contain_suffix<T: Table>(&self, suffix: &[u8]) -> Result<bool, Fault> {
        if suffix.len() != T::FILTER_SUFFIX_BYTES {
            return Ok(true);
        }
        self.may_contain_suffix_bytes(T::PREFIX, suffix)
    }

    /// Scans the records of a span lazily, so that the caller can stop early. The scan ends after a fault.
    fn scan<T: Table>(&self, span: Span<T>) -> impl Iterator<Item = Result<(T::Key, T::Value), Fault>> {
        let (range, direction) = span.resolve(self.scope());
        self.scan_bytes(range, direction).map(|record| {
            let (key, value) = record?;
            Ok((decode_key::<T>(&key)?, T::Value::decode(&value)?))
        })
    }

    /// As [`Read::scan`], without decoding the values.
    fn scan_stored<T: Table>(
        &self,
        span: Span<T>,
    ) -> impl Iterator<Item = Result<(T::Key, Stored<T>), Fault>> {
        let (range, direction) = span.resolve(self.scope());
        self.scan_bytes(range, direction).map(|record| {
            let (key, bytes) = record?;
            Ok((decode_key::<T>(&key)?, Stored { bytes, of: PhantomData }))
        })
    }
}

impl<R: ReadBytes + ?Sized> Read for R {}

/// Encodes the whole key of a record of `T`, for a write.
///
/// # Errors
/// Only [`Fault::TooLarge`].
pub(crate) fn table_key<T: Table>(scope: Scope, key: &T::Key) -> Result<Vec<u8>, Fault> {
    record_key(TableId::of::<T>(), scope, key)
}

/// Encodes the whole key of a record of `T`, for a read. Returns `None` for a key that is too long to have
/// been written.
pub(crate) fn possible_key<T: Table>(scope: Scope, key: &T::Key) -> Option<Vec<u8>> {
    table_key::<T>(scope, key).ok()
}

fn decode_key<T: Table>(bytes: &[u8]) -> Result<T::Key, Fault> {
    // The span fixes prefix and scope, so they need no check.
    key_of::<T>(bytes.get(HEAD_BYTES..).ok_or_else(|| Fault::corrupt(T::NAME, "a key without its scope"))?)
}
