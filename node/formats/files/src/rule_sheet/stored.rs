//! Finds the stored record that a row describes, so that columns missing from the file keep their values.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{Column, Kind, Row, put};

/// The shop's records, as one file sees them.
pub(super) struct Stored {
    key: Vec<&'static Column>,
    /// The conditions that the file has.
    conditions: Vec<&'static Column>,
    /// The columns that the file lacks, each with whether it is a condition.
    missing: Vec<(&'static Column, bool)>,
    /// The records by key, each with its conditions.
    records: BTreeMap<Vec<String>, Vec<(Vec<String>, Value)>>,
    /// The conditions of the file's rows, by key.
    listed: BTreeMap<Vec<String>, BTreeSet<Vec<String>>>,
    /// The number of the file's rows, by key.
    counts: BTreeMap<Vec<String>, usize>,
}

impl Stored {
    pub(super) fn of<'a, T: Row>(
        records: &[T],
        given: &[Option<&Column>],
        rows: impl Iterator<Item = &'a Value>,
    ) -> Self {
        let (given, missing): (Vec<&Column>, Vec<&Column>) =
            T::COLUMNS.iter().partition(|column| given.contains(&Some(*column)));
        let among =
            |names: &[&str]| given.iter().copied().filter(|column| names.contains(&column.0)).collect();
        let mut stored = Self {
            key: among(T::KEY),
            conditions: among(T::CONDITIONS),
            missing: missing.into_iter().map(|column| (column, T::CONDITIONS.contains(&column.0))).collect(),
            records: BTreeMap::new(),
            listed: BTreeMap::new(),
            counts: BTreeMap::new(),
        };
        for record in records.iter().map(|record| json!(record)) {
            let (key, conditions) = stored.identity(&record);
            stored.records.entry(key).or_default().push((conditions, record));
        }
        for row in rows {
            let (key, conditions) = stored.identity(row);
            *stored.counts.entry(key.clone()).or_default() += 1;
            stored.listed.entry(key).or_default().insert(conditions);
        }
        stored
    }

    /// Adds the missing columns to a row. Its record is the one with its key and conditions, or else one with its key
    /// that no row has. It fails where a guess could change who gets a price.
    pub(super) fn complete(&self, mut row: Value) -> Result<Value, String> {
        let (key, conditions) = self.identity(&row);
        let namesakes = self.records.get(&key).map_or(&[][..], Vec::as_slice);
        let mut candidates: Vec<_> = namesakes.iter().filter(|(theirs, _)| *theirs == conditions).collect();
        if candidates.is_empty() {
            let is_listed = |theirs| self.listed.get(&key).is_some_and(|listed| listed.contains(theirs));
            candidates = namesakes.iter().filter(|(theirs, _)| !is_listed(theirs)).collect();
        }
        for (column, is_condition) in &self.missing {
            let (name, pointer, _) = column;
            let Some((_, record)) = candidates.first() else {
                if *is_condition && namesakes.iter().any(|(_, other)| !text(column, other).is_empty()) {
                    let key = key.join(" ");
                    return Err(format!(
                        ": this row is new, and existing rows for {key} have `{name}`: add that column"
                    ));
                }
                continue;
            };
            let kept = text(column, record);
            if candidates.iter().any(|(_, other)| text(column, other) != kept) {
                let key = key.join(" ");
                return Err(format!(
                    ": the shop has several rows for {key} that differ in `{name}`: add that column"
                ));
            }
            if let Some(value) = record.pointer(pointer) {
                put(&mut row, pointer, value.clone());
            }
        }
        Ok(row)
    }

    /// Returns the keys that no row has.
    pub(super) fn unlisted(&self) -> Vec<String> {
        self.records.keys().filter(|key| !self.listed.contains_key(*key)).map(|key| key.join(" ")).collect()
    }

    /// Returns the keys that have rows, but fewer than the shop has records.
    pub(super) fn shortened(&self) -> Vec<String> {
        let stored = |key: &Vec<String>| self.records.get(key).map_or(0, Vec::len);
        self.counts
            .iter()
            .filter(|(key, count)| **count < stored(key))
            .map(|(key, _)| key.join(" "))
            .collect()
    }

    fn identity(&self, record: &Value) -> (Vec<String>, Vec<String>) {
        let of = |column: &&Column| match column {
            (_, pointer, Kind::Money) => {
                record.pointer(pointer).map(|money| money["currency"].to_string()).unwrap_or_default()
            }
            _ => text(column, record),
        };
        (self.key.iter().map(of).collect(), self.conditions.iter().map(of).collect())
    }
}

fn text((_, pointer, kind): &Column, record: &Value) -> String {
    record.pointer(pointer).map(|value| kind.write(value)).unwrap_or_default()
}
