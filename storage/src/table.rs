//! Tables, and the part of a table that a scan covers.

use std::marker::PhantomData;

use crate::codec::Value;
use crate::engine::{Direction, KeyRange};
use crate::fault::Fault;
use crate::key::{HEAD_BYTES, Key, MAX_KEY_BYTES, Scope, successor};

/// A table: one range of keys, one type of key, one type of value.
///
/// The prefix decides whether the records are local or replicated: see [`key`](crate::key). Each prefix is
/// listed once, and never reused after its table is retired.
pub trait Table: 'static {
    /// The first byte of every key, `0x01..=0xef`.
    const PREFIX: u8;
    /// Tells apart the tables that share a prefix, and with it a digest. Either all of them have a number, or the
    /// prefix has only one table.
    const NUMBER: Option<u16> = None;
    /// The name in faults and metrics: a plural noun in lower case.
    const NAME: &'static str;
    /// The length of the key suffix that a filter in memory covers; 0 for no filter. It pays for tables where
    /// most lookups find nothing.
    const FILTER_SUFFIX_BYTES: usize = 0;
    /// The key within one scope.
    type Key: Key;
    /// The record.
    type Value: Value;
}

/// Identifies a table without its types. Within a scope, ids sort like the keys of their tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableId {
    pub prefix: u8,
    pub number: Option<u16>,
}

impl TableId {
    pub const fn of<T: Table>() -> TableId {
        const { assert!(T::PREFIX > 0 && T::PREFIX < 0xf0, "this prefix belongs to no table") };
        const { assert!(T::NUMBER.is_none() || T::FILTER_SUFFIX_BYTES == 0, "a filter covers a whole prefix") };
        TableId { prefix: T::PREFIX, number: T::NUMBER }
    }

    /// Returns the bytes with which the table's whole keys in `scope` begin.
    pub fn head(self, scope: Scope) -> Vec<u8> {
        // There is room for most keys to follow.
        let mut bytes = Vec::with_capacity(48);
        bytes.push(self.prefix);
        scope.0.encode(&mut bytes);
        if let Some(number) = self.number {
            number.encode(&mut bytes);
        }
        bytes
    }

    /// Returns whether a record belongs to the table. `key` is what follows the scope.
    pub fn has(self, prefix: u8, key: &[u8]) -> bool {
        prefix == self.prefix && self.number.is_none_or(|number| key.starts_with(&number.to_be_bytes()))
    }

    pub fn has_whole_key(self, key: &[u8]) -> bool {
        key.get(HEAD_BYTES..).is_some_and(|rest| self.has(key[0], rest))
    }
}

/// Decodes what follows the scope in a whole key of `T`.
pub fn key_of<T: Table>(mut bytes: &[u8]) -> Result<T::Key, Fault> {
    if T::NUMBER.is_some() {
        u16::decode(&mut bytes)?;
    }
    let key = T::Key::decode(&mut bytes)?;
    if bytes.is_empty() { Ok(key) } else { Err(Fault::corrupt(T::NAME, "a key has trailing bytes")) }
}

/// A range of one table in one scope, and the direction of the scan.
pub struct Span<T: Table> {
    start: Vec<u8>,
    end: Option<Vec<u8>>,
    resume_after: Option<Vec<u8>>,
    direction: Direction,
    table: PhantomData<fn() -> T>,
}

impl<T: Table> Span<T> {
    /// The whole table.
    pub fn all() -> Span<T> {
        Span {
            start: Vec::new(),
            end: None,
            resume_after: None,
            direction: Direction::Forward,
            table: PhantomData,
        }
    }

    /// All keys that begin with these components.
    pub fn prefix(components: &impl Key) -> Span<T> {
        let start = encoded(components);
        let end = successor(start.clone());
        Span { start, end, ..Span::all() }
    }

    /// The keys from this one on, including it.
    pub fn from(key: &T::Key) -> Span<T> {
        Span { start: encoded(key), ..Span::all() }
    }

    /// The keys after this one.
    pub fn after(key: &T::Key) -> Span<T> {
        Span { start: just_after(encoded(key)), ..Span::all() }
    }

    /// Ends the span before this key.
    pub fn until(mut self, key: &T::Key) -> Span<T> {
        self.end = Some(encoded(key));
        self
    }

    /// Continues after the last key of the previous page, in the direction of the scan.
    pub fn resume_after(mut self, key: &T::Key) -> Span<T> {
        self.resume_after = Some(encoded(key));
        self
    }

    /// Reverses the scan: from the last key to the first.
    pub fn reversed(mut self) -> Span<T> {
        self.direction = self.direction.reversed();
        self
    }

    /// Returns the range of whole keys in `scope`.
    pub(crate) fn resolve(self, scope: Scope) -> (KeyRange, Direction) {
        let mut head = TableId::of::<T>().head(scope);
        let mut start = self.start;
        let mut end = self.end;
        match (self.resume_after, self.direction) {
            (Some(key), Direction::Forward) => start = start.max(just_after(key)),
            (Some(key), Direction::Reverse) => end = Some(end.map_or(key.clone(), |end| end.min(key))),
            (None, _) => {}
        }
        // Every stored key is shorter than this, so cutting a bound does not change which keys it covers.
        start.truncate(MAX_KEY_BYTES);
        if let Some(end) = &mut end {
            end.truncate(MAX_KEY_BYTES);
        }
        let end = match end {
            Some(end) => Some([head.as_slice(), end.as_slice()].concat()),
            None => successor(head.clone()),
        };
        head.extend_from_slice(&start);
        (KeyRange { start: head, end }, self.direction)
    }
}

fn encoded(key: &impl Key) -> Vec<u8> {
    let mut bytes = Vec::new();
    key.encode(&mut bytes);
    bytes
}

/// Returns the smallest key after this one.
fn just_after(mut key: Vec<u8>) -> Vec<u8> {
    key.push(0);
    key
}
