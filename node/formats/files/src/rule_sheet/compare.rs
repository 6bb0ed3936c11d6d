//! Compares a file's records with those that the shop has, and had when the file was made.

use std::collections::BTreeSet;

use shopnode_api_types::pricing::ShopZone;

use super::{Row, cells};

/// A record's key and its cells.
type Line = (String, Vec<String>);

/// Returns the records that `others` lacks, or has with other values.
pub fn differing<'a, T: Row + 'a>(records: impl IntoIterator<Item = &'a T>, others: &[T]) -> Vec<&'a T> {
    let others = BTreeSet::from_iter(others.iter().map(line));
    records.into_iter().filter(|record| !others.contains(&line(*record))).collect()
}

/// Returns the keys under which a file would replace a record that is newer than itself, or bring back a deleted one.
pub fn overwritten<T: Row>(file: &[&T], now: &[T], then: &[T]) -> Vec<String> {
    let file = BTreeSet::from_iter(file.iter().copied().map(line));
    let now = BTreeSet::from_iter(now.iter().map(line));
    let then = BTreeSet::from_iter(then.iter().map(line));
    let changed = keys(file.difference(&now));
    let mut lost = keys(now.difference(&then).filter(|newer| !file.contains(*newer)));
    lost.extend(keys(then.difference(&now).filter(|gone| file.contains(*gone))));
    lost.extend(keys(then.iter()).difference(&keys(now.iter())).cloned());
    changed.intersection(&lost).cloned().collect()
}

fn keys<'a>(lines: impl Iterator<Item = &'a Line>) -> BTreeSet<String> {
    lines.map(|(key, _)| key.clone()).collect()
}

fn line<T: Row>(record: &T) -> Line {
    let cells = cells(record, &ShopZone::default());
    let key = T::COLUMNS.iter().zip(&cells).filter(|(column, _)| T::KEY.contains(&column.0));
    let key = Vec::from_iter(key.map(|(_, text)| text.as_str())).join(" ");
    (key, cells)
}
