//! The parameter `q`: all of its words must match, and the last one may be the start of a word.
//!
//! This relies on "SQLite FTS5 Extension" (sqlite.org/fts5.html) for prefix indexes, `fts5vocab` and the `%_content` table.

use std::collections::BTreeSet;

use rusqlite::{Connection, OptionalExtension};
use shopnode_api_types::phone_formats;

use super::invalid;
use super::plan::{Filter, JOINED, List, Source};
use super::tokens::{PREFIX_LENGTHS, cut, is_unspaced};
use crate::Error;
use crate::words::{compact, spell_out};

const MAX_CHARS: usize = 256;
/// In a search of up to this many words, any two neighbours may be one code.
const FEW_WORDS: usize = 4;
/// The most terms that replace a prefix: enough for every Latin letter and digit that can follow it.
const MAX_BRANCHES: usize = 40;
/// After this many terms, a word that follows others is replaced by the tokens that their rows need.
const FEW_BRANCHES: usize = 8;
/// FTS5 merges fewer occurrences of a prefix faster than its terms are looked up. Tests reach it with few rows.
const FEW_OCCURRENCES: u32 = if cfg!(test) { 4 } else { 1_000 };
/// The most rows whose tokens are read to replace a prefix.
const MAX_INSPECTED: usize = 1_000;
/// The cost of reading one row's tokens.
const TEST_COST: u64 = 25;

/// The full-text index of a list.
pub(super) struct Index {
    /// A table of [`Tokens`](super::tokens::Tokens), and its `fts5vocab` table of type `instance`.
    pub words: &'static str,
    pub terms: &'static str,
    pub join: &'static str,
    /// Returns the `rowid` of the rows that a word names apart from their tokens, for example as their id.
    pub identify: fn(&Connection, &str) -> Result<Vec<i64>, Error>,
}

struct Term {
    token: String,
    is_prefix: bool,
}

/// Returns the text to search for. An empty search box is no filter.
pub(super) fn text_of(q: Option<&String>) -> Result<Option<&str>, Error> {
    match q.map(|q| q.trim()).filter(|text| !text.is_empty()) {
        Some(text) if text.chars().count() > MAX_CHARS => {
            Err(invalid("q", format!("the search is too long: use at most {MAX_CHARS} characters")))
        }
        text => Ok(text),
    }
}

/// Returns the rows that a statement with one parameter selects.
pub(super) fn rowids(db: &Connection, select: &str, value: &str) -> Result<Vec<i64>, Error> {
    Ok(db.prepare_cached(select)?.query_map([value], |row| row.get(0))?.collect::<Result<_, _>>()?)
}

/// Returns the ways to read the words: as typed, with umlauts spelled out, and as an international phone number.
fn readings(typed: &[&str]) -> Vec<Vec<Term>> {
    let text = typed.join(" ");
    let mut all = groupings(&text);
    all.extend(spell_out(&text).iter().flat_map(|spelled| groupings(spelled)));
    let number = text.strip_prefix('+').or_else(|| text.strip_prefix("00"));
    if let Some(number) = number.filter(|number| !number.contains(char::is_alphabetic)) {
        let formats = phone_formats(&format!("+{number}"), None).into_iter().flatten();
        all.extend(formats.map(|format| vec![Term { token: compact(&format), is_prefix: false }]));
    }
    all
}

/// Returns the ways to group the words. People type a code such as `SW1A1AA` with spaces too.
fn groupings(text: &str) -> Vec<Vec<Term>> {
    let words: Vec<String> = text.split_whitespace().map(compact).filter(|word| !word.is_empty()).collect();
    let mut readings = BTreeSet::from([words.clone(), vec![words.concat()]]);
    if words.len() <= FEW_WORDS {
        for at in 1..words.len() {
            readings.insert([&words[..at - 1], &[words[at - 1..=at].concat()], &words[at + 1..]].concat());
        }
    }
    let terms = |words: Vec<String>| {
        let term = |(at, word): (usize, &String)| Term {
            token: cut(word).to_owned(),
            is_prefix: at + 1 == words.len() || word.contains(is_unspaced),
        };
        words.iter().enumerate().map(term).collect::<Vec<_>>()
    };
    if words.is_empty() { Vec::new() } else { readings.into_iter().map(terms).collect() }
}

impl Index {
    /// Adds the filter. `is_sorted` says whether the list is in the order of `rowid`.
    pub fn search(&self, db: &Connection, list: &mut List, text: &str, is_sorted: bool) -> Result<(), Error> {
        let typed: Vec<&str> = text.split_whitespace().collect();
        let words = self.words;
        let readings = readings(&typed);
        let mut test = self.test(list, &readings);
        let mut selects = Vec::new();
        let named = self.named(db, &typed, &readings)?;
        if !named.is_empty() {
            let named = list.bind(serde_json::Value::from(named.clone()).to_string());
            test = format!("+at IN (SELECT value FROM json_each({named})) OR {test}");
            selects.push(format!("SELECT value AS at FROM json_each({named})"));
        }
        if let Some(expression) = self.expression(db, &readings)? {
            selects.push(format!(
                "SELECT rowid AS at FROM {words} WHERE {words} MATCH {}",
                list.bind(expression)
            ));
        }
        if selects.is_empty() {
            selects.push("SELECT 0 AS at WHERE 0".to_owned());
        }
        let rows = format!("({})", selects.join(" UNION ALL "));
        let bulk_test = Some(format!("+at IN {rows}"));
        let join = self.join.to_owned();
        let source = Source { rows, join, cost: JOINED, is_sorted: is_sorted && named.is_empty() };
        list.filters.push(Filter { test, cost: TEST_COST, bulk_test, source: Some(source) });
        Ok(())
    }

    /// Returns the rows that the whole text names, or that one word names while the others match. It leaves out those that
    /// the readings in `found` match anyway.
    fn named(&self, db: &Connection, typed: &[&str], found: &[Vec<Term>]) -> Result<Vec<i64>, Error> {
        let mut splits = vec![(typed.concat(), Vec::new())];
        if (2..=FEW_WORDS).contains(&typed.len()) {
            let split = |at: usize| (typed[at].to_owned(), [&typed[..at], &typed[at + 1..]].concat());
            splits.extend((0..typed.len()).map(split));
        }
        let mut named = BTreeSet::new();
        for (word, others) in splits {
            let candidates = (self.identify)(db, &word)?;
            if candidates.is_empty() {
                continue;
            }
            let mut list = List::default();
            let candidates = list.bind(serde_json::Value::from(candidates).to_string());
            let others =
                if others.is_empty() { "1".to_owned() } else { self.test(&mut list, &readings(&others)) };
            let found = self.test(&mut list, found);
            let select = format!(
                "SELECT at FROM (SELECT value AS at FROM json_each({candidates})) WHERE {others} AND NOT {found}"
            );
            let mut statement = list.prepare(db, &select)?;
            for at in statement.raw_query().mapped(|row| row.get::<_, i64>(0)) {
                named.insert(at?);
            }
        }
        Ok(named.into_iter().collect())
    }

    /// Returns the condition for one row. Reading its tokens is much cheaper than a query of the index.
    fn test(&self, list: &mut List, readings: &[Vec<Term>]) -> String {
        let mut any = vec!["0".to_owned()];
        for terms in readings {
            let has = |term: &Term| {
                let end = if term.is_prefix { "" } else { " " };
                format!("instr(c0, {}) > 0", list.bind(format!(" {}{end}", term.token)))
            };
            any.push(terms.iter().map(has).collect::<Vec<_>>().join(" AND "));
        }
        format!("(SELECT {} FROM {}_content AS tokens WHERE tokens.id = at)", any.join(" OR "), self.words)
    }

    /// Returns the query for FTS5, unless nothing can match. Tokens have only letters and digits, so they need no escaping.
    fn expression(&self, db: &Connection, readings: &[Vec<Term>]) -> Result<Option<String>, Error> {
        let mut any = Vec::new();
        'readings: for terms in readings {
            let mut all = Vec::<String>::new();
            for Term { token, is_prefix } in terms {
                let branches =
                    if *is_prefix { self.branches(db, token, &all)? } else { vec![format!("\"{token}\"")] };
                if branches.is_empty() {
                    continue 'readings;
                }
                all.push(format!("({})", branches.join(" OR ")));
            }
            any.push(format!("({})", all.join(" AND ")));
        }
        Ok((!any.is_empty()).then(|| any.join(" OR ")))
    }

    /// Returns queries that together find a prefix. FTS5 reads the rows of a whole token, or of a prefix of an indexed length,
    /// as they are needed. For any other prefix, it first merges all rows of all its tokens. Rows that do not match
    /// all of the queries in `others` may be left out.
    fn branches(&self, db: &Connection, prefix: &str, others: &[String]) -> Result<Vec<String>, Error> {
        let count = format!(
            "SELECT count(*) FROM (SELECT 1 FROM {} WHERE term >= ?1 AND term <= ?1 || char(0x10ffff) LIMIT {FEW_OCCURRENCES})",
            self.terms
        );
        let occurrences: u32 = db.prepare_cached(&count)?.query_one([prefix], |row| row.get(0))?;
        let merged = vec![format!("\"{prefix}\"*")];
        if occurrences < FEW_OCCURRENCES {
            return Ok(if occurrences == 0 { Vec::new() } else { merged });
        }
        let narrow_at = if others.is_empty() { MAX_BRANCHES + 1 } else { FEW_BRANCHES };
        let length = PREFIX_LENGTHS.into_iter().find(|length| *length >= prefix.chars().count());
        let mut next =
            db.prepare_cached(&format!("SELECT term FROM {} WHERE term >= ? LIMIT 1", self.terms))?;
        let mut branches = Vec::new();
        let mut from = prefix.to_owned();
        while branches.len() <= MAX_BRANCHES {
            let term: Option<String> = next.query_one([&from], |row| row.get(0)).optional()?;
            let Some(term) = term.filter(|term| term.starts_with(prefix)) else { return Ok(branches) };
            if let Some(length) = length.filter(|length| term.chars().count() >= *length) {
                let start: String = term.chars().take(length).collect();
                branches.push(format!("\"{start}\"*"));
                from = format!("{start}{}", char::MAX);
            } else {
                branches.push(format!("\"{term}\""));
                from = format!("{term} ");
            }
            if branches.len() == narrow_at
                && length.is_none()
                && branches[0] == format!("\"{prefix}\"")
                && let Some(tokens) = self.needed_tokens(db, prefix, others)?
            {
                return Ok(tokens);
            }
        }
        Ok(merged)
    }

    /// As [`Index::branches`], for a whole token that is longer than the indexed prefixes. A common surname starts the tokens of
    /// many email addresses, but nearly all their rows have the surname too. So only the remaining rows need further tokens.
    /// Returns `None` if there are too many.
    fn needed_tokens(
        &self,
        db: &Connection,
        token: &str,
        others: &[String],
    ) -> Result<Option<Vec<String>>, Error> {
        let words = self.words;
        let [.., longest] = PREFIX_LENGTHS;
        let start: String = token.chars().take(longest).collect();
        let mut all = others.to_vec();
        all.push(format!("\"{start}\"*"));
        let select = format!("SELECT rowid FROM {words} WHERE {words} MATCH ? LIMIT {MAX_INSPECTED} + 1");
        let remaining = rowids(db, &select, &format!("({}) NOT \"{token}\"", all.join(" AND ")))?;
        if remaining.len() > MAX_INSPECTED {
            return Ok(None);
        }
        let mut select = db.prepare_cached(&format!("SELECT c0 FROM {words}_content WHERE id = ?"))?;
        let mut needed = BTreeSet::from([format!("\"{token}\"")]);
        for at in remaining {
            let text: String = select.query_one([at], |row| row.get(0))?;
            needed.extend(text.split(' ').find(|own| own.starts_with(token)).map(|own| format!("\"{own}\"")));
        }
        Ok((needed.len() <= MAX_BRANCHES).then(|| Vec::from_iter(needed)))
    }
}
