//! Compares a file's records with those that the shop has, and had when the file was made.

use std::collections::BTreeSet;

use shopnode_api_types::pricing::ShopZone;

use super::{Row, cells};

/// A record's key and its cells.
type Line = (String, Vec<String>);

/// The records that a shop had when a file was made.
#[derive(Debug)]
pub struct History<T> {
    pub then: Vec<T>,
    /// Those that it had at any later moment. They show changes that cancel out, such as an import and a deletion.
    pub since: Vec<T>,
}

impl<T> Default for History<T> {
    fn default() -> Self {
        Self { then: Vec::new(), since: Vec::new() }
    }
}

/// Returns the records that `others` lacks, or has with other values.
pub fn differing<'a, T: Row + 'a>(records: impl IntoIterator<Item = &'a T>, others: &[T]) -> Vec<&'a T> {
    let others = BTreeSet::from_iter(others.iter().map(line));
    records.into_iter().filter(|record| !others.contains(&line(*record))).collect()
}

/// Returns the keys under which a file would replace a record that is newer than itself, or bring back a deleted one.
pub fn overwritten<T: Row>(file: &[&T], now: &[T], history: &History<T>) -> Vec<String> {
    let file = BTreeSet::from_iter(file.iter().copied().map(line));
    let now = BTreeSet::from_iter(now.iter().map(line));
    let then = BTreeSet::from_iter(history.then.iter().map(line));
    let earlier = BTreeSet::from_iter(history.then.iter().chain(&history.since).map(line));
    let changed = keys(file.difference(&now));
    let mut lost = keys(now.difference(&then).filter(|newer| !file.contains(*newer)));
    lost.extend(keys(earlier.difference(&now).filter(|gone| file.contains(*gone))));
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

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::pricing::promotion::Promotion;

    use super::{History, overwritten};

    #[test]
    fn a_file_does_not_repeat_what_was_taken_back_after_its_import() {
        let rule = |percent: &str| -> Promotion {
            serde_json::from_value(json!({"name": "sale", "kind": "order_percentage", "percent": percent}))
                .unwrap()
        };
        let file = rule("50");
        for now in [vec![], vec![rule("10")]] {
            let untouched = History { then: now.clone(), since: Vec::new() };
            assert!(overwritten(&[&file], &now, &untouched).is_empty());
            let taken_back = History { then: now.clone(), since: vec![file.clone()] };
            assert_eq!(overwritten(&[&file], &now, &taken_back), ["sale"]);
        }
    }
}
