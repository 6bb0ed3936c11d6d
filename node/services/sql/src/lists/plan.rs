//! Runs a list with any mix of filters.
//!
//! SQLite has no statistics here, and could not know how many rows a word matches. So every statement names its index, and
//! this module chooses among them by counting a bounded number of entries in each.

use std::ops::ControlFlow;

use rusqlite::types::Value;
use rusqlite::{CachedStatement, Connection};
use shop::Timestamp;
use shopnode_api_types::{CountedPage, Cursor, Limit, MAX_COUNT};

use super::row_counts;
use crate::Error;
use crate::schema::Cell;

/// The most entries of an index that are counted to compare it with another. Tests reach it with few rows.
const PROBE_ROWS: u64 = if cfg!(test) { 30 } else { 30_000 };
/// The most rows that are tested in the order of the list, before all matches are sorted instead.
const WALK_ROWS: u64 = PROBE_ROWS / 10;

/// The rough cost of one row: if an index has all columns, if they are read in order, and if they are read at random.
pub(super) const COVERED: u64 = 1;
pub(super) const JOINED: u64 = 10;
pub(super) const SCATTERED: u64 = 30;

/// The values that a row is sorted by. The last ones identify it.
pub(super) type Keys = Vec<Value>;

/// A list's query as fragments of SQL. They call a row's `rowid` `at`, and refer to values by number.
#[derive(Default)]
pub(super) struct List {
    pub table: &'static str,
    /// The expressions of the [`Keys`].
    pub keys: &'static [&'static str],
    pub is_descending: bool,
    /// A subquery for all rows, by an index in the order of the keys.
    pub sorted: String,
    /// Conditions on `at` that every source can seek by.
    pub bounds: Vec<String>,
    pub filters: Vec<Filter>,
    pub values: Vec<Value>,
}

pub(super) struct Filter {
    /// The condition for one row.
    pub test: String,
    /// What the test costs beyond reading the row.
    pub cost: u64,
    /// The same condition, for testing many rows: it reads the whole source once, and then costs next to nothing.
    pub bulk_test: Option<String>,
    pub source: Option<Source>,
}

/// Exactly the rows that pass one filter, from an index.
pub(super) struct Source {
    /// A subquery.
    pub rows: String,
    /// Adds the columns, if the subquery only identifies the rows.
    pub join: String,
    pub cost: u64,
    /// Whether the index is in the order of the list.
    pub is_sorted: bool,
}

/// The source that is read, and the filters that remain.
struct Plan {
    rows: String,
    join: String,
    tests: Vec<String>,
    /// The number of rows to sort, counted up to a bound. It is 0 if the source is in the order of the list.
    unsorted: u64,
    /// That of the source's filter.
    bulk_test: Option<String>,
}

/// A look for a page in the order of the list, before all matches are sorted instead.
struct Walk {
    test: String,
    /// The most rows that are tested.
    rows: u64,
}

impl Plan {
    fn tables(&self) -> String {
        format!("{} {}", self.rows, self.join)
    }
}

/// Returns a subquery for the rows of a table that an index finds.
pub(super) fn indexed(table: &str, index: &str, condition: &str) -> String {
    format!("(SELECT * FROM (SELECT rowid AS at, * FROM {table} INDEXED BY {index}) WHERE {condition})")
}

/// Returns the condition that all of these hold.
pub(super) fn all_of<'a>(conditions: impl IntoIterator<Item = &'a String>) -> String {
    let conditions: Vec<_> = conditions.into_iter().map(|condition| format!("({condition})")).collect();
    if conditions.is_empty() { "1".to_owned() } else { conditions.join(" AND ") }
}

impl List {
    /// Returns the parameter that stands for a value.
    pub fn bind(&mut self, value: impl Cell) -> String {
        self.values.push(value.cell());
        format!("?{}", self.values.len())
    }

    /// Returns a condition such as `total >= ?3` for each value that is given.
    pub fn compare<T: Cell>(&mut self, comparisons: [(&str, Option<T>); 2]) -> Vec<String> {
        let given = comparisons.into_iter().filter_map(|(left, value)| Some((left, value?)));
        given.map(|(left, value)| format!("{left} {}", self.bind(value))).collect()
    }

    pub fn filter(&mut self, test: String, source: Option<Source>) {
        self.filters.push(Filter { test, cost: 0, bulk_test: None, source });
    }

    /// Adds a filter that an index of the table itself answers.
    pub fn filter_by(&mut self, index: &str, test: String, cost: u64, is_sorted: bool) {
        let source = Source { rows: indexed(self.table, index, &test), join: String::new(), cost, is_sorted };
        self.filter(test, Some(source));
    }

    /// Adds the filter by `updated_at`. If the list is sorted by that time, it is read from the same index.
    pub fn filter_by_update(&mut self, index: &str, from: Option<Timestamp>, before: Option<Timestamp>) {
        let is_sorted = self.keys.first() == Some(&"updated_at");
        let period = self.compare([("updated_at >=", from), ("updated_at <", before)]);
        if !period.is_empty() {
            self.filter_by(index, all_of(&period), SCATTERED, is_sorted);
        }
        if is_sorted {
            self.sorted = indexed(self.table, index, &all_of(&period));
        }
    }

    pub fn prepare<'db>(&self, db: &'db Connection, sql: &str) -> Result<CachedStatement<'db>, Error> {
        #[cfg(test)]
        super::tests::note_plan(db, sql);
        let mut statement = db.prepare_cached(sql)?;
        for (number, value) in (1..=statement.parameter_count()).zip(&self.values) {
            statement.raw_bind_parameter(number, value)?;
        }
        Ok(statement)
    }

    /// Returns one page. `item` makes an item from the keys of a row.
    pub fn page<T>(
        mut self,
        db: &Connection,
        (limit, cursor, count): (Option<Limit>, Option<&Cursor>, Option<bool>),
        item: impl FnMut(&Keys) -> Result<T, Error>,
    ) -> Result<CountedPage<T>, Error> {
        let limit = limit.unwrap_or_default().get();
        let after = cursor.map(|cursor| self.after(cursor)).transpose()?;
        let plan = self.plan(db)?;
        // One more row tells whether there is another page.
        let mut found = self.find(db, &plan, after, limit + 1)?;
        let next_cursor = (found.len() > limit).then(|| self.cursor(&found[limit - 1]));
        found.truncate(limit);
        let count = match count {
            Some(true) if cursor.is_none() && next_cursor.is_none() => Some((found.len() as u64, false)),
            Some(true) => Some(self.count(db, &plan)?),
            _ => None,
        };
        Ok(CountedPage {
            data: found.iter().map(item).collect::<Result<_, _>>()?,
            next_cursor,
            count: count.map(|(count, _)| count),
            count_capped: count.map(|(_, is_capped)| is_capped),
        })
    }

    /// Calls `each` with the keys of all rows, in order.
    pub fn each(
        &self,
        db: &Connection,
        mut each: impl FnMut(&Keys) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let plan = self.plan(db)?;
        let select = self.select(&plan.tables(), "1", &all_of(&plan.tests));
        self.read(db, &select, |keys, _| each(&keys).map(ControlFlow::Continue))
    }

    /// Chooses the source that is cheapest to read to its end.
    fn plan(&self, db: &Connection) -> Result<Plan, Error> {
        let sources = self.filters.iter().enumerate();
        let sources: Vec<_> =
            sources.filter_map(|(at, filter)| Some((at, filter.source.as_ref()?))).collect();
        let cost_of_tests: u64 = self.filters.iter().map(|filter| filter.cost).sum();
        let mut best: Option<(u64, u64, usize, &Source)> = None;
        for &(at, source) in &sources {
            let cost = source.cost + cost_of_tests - self.filters[at].cost;
            let most = match best {
                Some((least, ..)) => PROBE_ROWS.min(least / cost + 1),
                None if sources.len() > 1 => PROBE_ROWS,
                None if source.is_sorted => 0,
                None => WALK_ROWS,
            };
            let rows = self.count_up_to(db, &source.rows, &self.bounds, most)?;
            // A source that fills the probe may be any size.
            let total = cost * if rows == PROBE_ROWS { rows * 10 } else { rows };
            if best.is_none_or(|(least, ..)| total < least) {
                best = Some((total, rows, at, source));
            }
        }
        let Some((_, rows, at, source)) = best else {
            return Ok(Plan {
                rows: self.sorted.clone(),
                join: String::new(),
                tests: self.tests(None),
                unsorted: 0,
                bulk_test: None,
            });
        };
        Ok(Plan {
            rows: source.rows.clone(),
            join: source.join.clone(),
            tests: self.tests(Some(at)),
            unsorted: if source.is_sorted { 0 } else { rows },
            bulk_test: self.filters[at].bulk_test.clone(),
        })
    }

    /// Returns `None` if sorting the matches is likely to be cheaper.
    fn walk(&self, db: &Connection, plan: &Plan, limit: usize) -> Result<Option<Walk>, Error> {
        if plan.unsorted >= WALK_ROWS {
            return Ok(Some(Walk { test: all_of(&self.tests(None)), rows: WALK_ROWS }));
        }
        let Some(bulk_test) = plan.bulk_test.as_ref().filter(|_| plan.unsorted > 0) else { return Ok(None) };
        // So many entries of an index cost less than the matches' own rows, which are needed to sort them.
        let rows = plan.unsorted * JOINED;
        let needed = limit as u64 * row_counts::of(db, self.table)? / plan.unsorted;
        // Matches are not spread evenly.
        if needed * 2 > rows {
            return Ok(None);
        }
        Ok(Some(Walk { test: all_of([bulk_test].into_iter().chain(&plan.tests)), rows }))
    }

    fn tests(&self, except: Option<usize>) -> Vec<String> {
        let others = self.filters.iter().enumerate().filter(|(at, _)| Some(*at) != except);
        others.map(|(_, filter)| filter.test.clone()).collect()
    }

    fn find(
        &self,
        db: &Connection,
        plan: &Plan,
        after: Option<String>,
        limit: usize,
    ) -> Result<Vec<Keys>, Error> {
        let mut found = Vec::new();
        if let Some(Walk { test, rows }) = self.walk(db, plan, limit)? {
            let passes = format!("CASE WHEN {test} THEN 1 ELSE 0 END");
            let walk = self.select(&self.sorted, &passes, &all_of(&after));
            let mut tested = 0;
            self.read(db, &walk, |keys, passes| {
                found.extend(passes.then_some(keys));
                tested += 1;
                Ok(if found.len() < limit && tested < rows {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                })
            })?;
        }
        if found.len() < limit {
            found.clear();
            let select = self.select(&plan.tables(), "1", &all_of(after.iter().chain(&plan.tests)));
            self.read(db, &format!("{select} LIMIT {limit}"), |keys, _| {
                found.push(keys);
                Ok(ControlFlow::Continue(()))
            })?;
        }
        Ok(found)
    }

    /// Returns the statement for the keys and a flag of each row, in order.
    fn select(&self, from: &str, flag: &str, condition: &str) -> String {
        let direction = if self.is_descending { "DESC" } else { "ASC" };
        let order: Vec<_> = self.keys.iter().map(|key| format!("{key} {direction}")).collect();
        format!(
            "SELECT {}, {flag} FROM {from} WHERE {condition} ORDER BY {}",
            self.keys.join(", "),
            order.join(", ")
        )
    }

    fn read(
        &self,
        db: &Connection,
        select: &str,
        mut each: impl FnMut(Keys, bool) -> Result<ControlFlow<()>, Error>,
    ) -> Result<(), Error> {
        let mut statement = self.prepare(db, select)?;
        let mut rows = statement.raw_query();
        while let Some(row) = rows.next()? {
            let keys = (0..self.keys.len()).map(|at| row.get(at)).collect::<Result<Keys, _>>()?;
            if each(keys, row.get(self.keys.len())?)?.is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Returns the number of matches, and whether there are more.
    fn count(&self, db: &Connection, plan: &Plan) -> Result<(u64, bool), Error> {
        if self.filters.is_empty() {
            return Ok((row_counts::of(db, self.table)?, false));
        }
        let from = if plan.tests.is_empty() { plan.rows.clone() } else { plan.tables() };
        let count = self.count_up_to(db, &from, &plan.tests, MAX_COUNT + 1)?;
        Ok((count.min(MAX_COUNT), count > MAX_COUNT))
    }

    fn count_up_to(&self, db: &Connection, from: &str, tests: &[String], most: u64) -> Result<u64, Error> {
        if most == 0 {
            return Ok(0);
        }
        let limit = self.values.len() + 1;
        let select =
            format!("SELECT count(*) FROM (SELECT 1 FROM {from} WHERE {} LIMIT ?{limit})", all_of(tests));
        let mut statement = self.prepare(db, &select)?;
        statement.raw_bind_parameter(limit, most)?;
        let mut rows = statement.raw_query();
        Ok(rows.next()?.map(|row| row.get(0)).transpose()?.unwrap_or(0))
    }

    /// Names the list and its order in a cursor. The first key tells the sorts of a list apart.
    fn name(&self) -> String {
        let key = self.keys.first().map_or("", |key| key);
        format!("{} by {}{key}", self.table, if self.is_descending { "-" } else { "+" })
    }

    /// Returns a cursor with a JSON array: the name and the keys. They are the same on every node.
    fn cursor(&self, keys: &Keys) -> Cursor {
        let keys = keys.iter().map(|key| match key {
            Value::Integer(number) => serde_json::Value::from(*number),
            Value::Text(text) => text.as_str().into(),
            _ => serde_json::Value::Null,
        });
        Cursor::at(&serde_json::Value::from_iter([self.name().into()].into_iter().chain(keys)).to_string())
    }

    /// Returns the condition for the rows after a cursor.
    fn after(&mut self, cursor: &Cursor) -> Result<String, Error> {
        let parts: Vec<serde_json::Value> =
            serde_json::from_str(&cursor.key::<String>()?).unwrap_or_default();
        let keys = match parts.split_first() {
            Some((name, keys)) if *name == self.name() && keys.len() == self.keys.len() => keys,
            _ => return Err(Cursor::refused().into()),
        };
        let mut parameters = Vec::new();
        for key in keys {
            let value = key.as_i64().map(Cell::cell).or_else(|| key.as_str().map(Cell::cell));
            parameters.push(self.bind(value.ok_or_else(Cursor::refused)?));
        }
        let beyond = if self.is_descending { "<" } else { ">" };
        Ok(format!("({}) {beyond} ({})", self.keys.join(", "), parameters.join(", ")))
    }
}
