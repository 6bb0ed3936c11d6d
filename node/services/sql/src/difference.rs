//! Compares the rows that a record or a table has with those that it should have. A product can have tens of thousands.

use std::cmp::Ordering;

use rusqlite::Connection;
use rusqlite::types::Value;

use crate::schema::Row;

/// The rows that only one of two lists has. A row that has changed is both removed and added.
pub(crate) struct Difference<'a> {
    pub removed: Vec<&'a Row>,
    pub added: Vec<&'a Row>,
}

impl<'a> Difference<'a> {
    /// The order of the rows does not matter. Neither list has a row twice.
    pub fn of(before: &'a [Row], after: &'a [Row]) -> Self {
        // Most rows keep their place, and need no sorting.
        let old = not_in_place(before, after);
        let new = not_in_place(after, before);
        Self { removed: without(&old, &new), added: without(&new, &old) }
    }

    pub fn is_empty(&self) -> bool {
        self.removed.is_empty() && self.added.is_empty()
    }
}

/// Returns whether two lists have the same rows, in any order.
pub(crate) fn are_same(one: &[Row], other: &[Row]) -> bool {
    one.len() == other.len() && Difference::of(one, other).is_empty()
}

/// Returns the number of rows that only one of two statements selects.
pub(crate) fn count_differences(db: &Connection, stored: &str, expected: &str) -> rusqlite::Result<u64> {
    let only = |one: &str, other: &str| {
        format!("SELECT count(*) FROM (SELECT * FROM ({one}) EXCEPT SELECT * FROM ({other}))")
    };
    let select = format!("SELECT ({}) + ({})", only(stored, expected), only(expected, stored));
    db.query_one(&select, [], |row| row.get(0))
}

fn not_in_place<'a>(rows: &'a [Row], others: &[Row]) -> Vec<&'a Row> {
    rows.iter().enumerate().filter(|&(at, row)| others.get(at) != Some(row)).map(|(_, row)| row).collect()
}

fn without<'a>(rows: &[&'a Row], others: &[&Row]) -> Vec<&'a Row> {
    if rows.is_empty() {
        return Vec::new();
    }
    let mut sorted = others.to_vec();
    sorted.sort_by(|one, other| compare_rows(one, other));
    rows.iter()
        .copied()
        .filter(|row| sorted.binary_search_by(|other| compare_rows(other, row)).is_err())
        .collect()
}

fn compare_rows(one: &[Value], other: &[Value]) -> Ordering {
    let mut cells = one.iter().zip(other).map(|(one, other)| compare(one, other));
    cells.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
}

fn compare(one: &Value, other: &Value) -> Ordering {
    match (one, other) {
        (Value::Integer(one), Value::Integer(other)) => one.cmp(other),
        (Value::Real(one), Value::Real(other)) => one.total_cmp(other),
        (Value::Text(one), Value::Text(other)) => one.cmp(other),
        (Value::Blob(one), Value::Blob(other)) => one.cmp(other),
        _ => (one.data_type() as u8).cmp(&(other.data_type() as u8)),
    }
}

#[cfg(test)]
mod tests {
    use rusqlite::types::Value;

    use super::{Difference, are_same};
    use crate::schema::Row;

    fn price(currency: &str, amount: Option<i64>) -> Row {
        vec![Value::Text(currency.into()), amount.map_or(Value::Null, Value::Integer)]
    }

    #[test]
    fn only_rows_that_differ_count_whatever_their_order() {
        let before = [price("CHF", None), price("EUR", Some(1)), price("USD", Some(2))];
        let after = [price("USD", Some(2)), price("CHF", Some(0)), price("EUR", Some(1))];
        let difference = Difference::of(&before, &after);
        assert_eq!(difference.removed, [&before[0]]);
        assert_eq!(difference.added, [&after[1]]);
        let mut reversed = before.clone();
        reversed.reverse();
        assert!(are_same(&before, &reversed));
        assert!(!are_same(&before, &after));
    }
}
