//! Finds the products that match the words of a query, and scores them.
//!
//! FTS5 only tells which products have a word. Its own ranking depends on all other products, so a cursor could not hold it.

use std::collections::BTreeSet;
use std::ops::Range;

use rusqlite::Connection;
use shopnode_api_types::catalog::{MAX_QUERY_WORDS, SynonymRule};

use super::memo::{Indexes, Memos};
use super::text::{self, is_spelled, other_forms, phrases, term};
use super::typos;
use crate::words::fold;

/// The table and the weight of each field.
pub(super) type Field = (&'static str, u8);
const TITLE: Field = ("catalog_titles", 10);
const SHORT_FIELDS: &[Field] = &[TITLE, ("catalog_attributes", 7)];
pub(super) const FIELDS: &[Field] = &[SHORT_FIELDS[0], SHORT_FIELDS[1], ("catalog_descriptions", 4)];

// A word earns the weight of its field times one of these. A typo in a title stays below the word itself in a description.
const EXACT: u8 = 20;
const PLURAL: u8 = 19;
const EQUIVALENT: u8 = 17;
const PREFIX: u8 = 11;
const TYPOS: [u8; 2] = [6, 4];
/// The points for two words that also follow each other in the title.
const ADJACENT: i64 = 15;
/// The least score of a product whose SKU or barcode is the query.
pub(super) const CODE: i64 = 1 << 32;

/// The limits on the work for one query.
const MAX_SYNONYMS: usize = 64;
const MAX_CORRECTED_WORDS: usize = 6;
const MAX_SPLIT_LETTERS: usize = 24;
/// Up to so many words with a prefix are looked up one by one.
const MAX_COMPLETIONS: usize = 8;

/// The products that match a query.
pub(super) struct Hits {
    /// Each `rowid` with its score, in ascending order.
    pub scores: Vec<(u64, i64)>,
    pub is_partial: bool,
}

pub(super) fn hits(
    db: &Connection,
    memos: &Memos,
    query: &str,
    synonyms: &[String],
) -> rusqlite::Result<Hits> {
    let mut words = text::words(query);
    words.truncate(MAX_QUERY_WORDS);
    let indexes = memos.indexes(db)?;
    let mut matcher = Matcher { indexes, words: &words, points: Vec::new() };
    matcher.add_words()?;
    matcher.add_synonyms(synonyms)?;
    let (codes, mut scores) = (by_code(db, query)?, matcher.scores(0));

    // Correct the words that no product has. If that is not enough, correct the others too.
    let correctable = (0..words.len()).filter(|at| typos::allowed(&words[*at]) > 0);
    let (known, unknown): (Vec<_>, Vec<_>) =
        correctable.partition(|at| matcher.products().any(|points| points[*at] > 0));
    for positions in [unknown, known] {
        if scores.is_empty() && codes.is_empty() {
            positions.into_iter().take(MAX_CORRECTED_WORDS).try_for_each(|at| matcher.add_typos(at))?;
            scores = matcher.scores(0);
        }
    }
    // One of two words is too little: a search for a phone case would show all phones.
    let typed = query.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count();
    let is_partial = scores.is_empty() && codes.is_empty() && typed.min(words.len()) > 2;
    if is_partial {
        scores = matcher.scores(1);
    }
    for pair in words.windows(2) {
        each_match(indexes, TITLE.0, &phrases(pair), |product| {
            if let Ok(at) = scores.binary_search_by_key(&product, |hit| hit.0) {
                scores[at].1 += ADJACENT;
            }
        })?;
    }
    if !codes.is_empty() {
        scores.extend(codes);
        scores.sort_unstable_by_key(|&(product, score)| (product, -score));
        scores.dedup_by_key(|hit| hit.0);
    }
    Ok(Hits { is_partial: is_partial && !scores.is_empty(), scores })
}

/// Returns the products with this SKU or barcode. The same punctuation scores higher, because `A-11` is not `A1-1`.
fn by_code(db: &Connection, query: &str) -> rusqlite::Result<Vec<(u64, i64)>> {
    let mut select = db.prepare_cached(
        "SELECT products.rowid, max(spelling = ?) FROM catalog_codes CROSS JOIN products ON id = product_id
         WHERE code = ? GROUP BY 1",
    )?;
    let score = |row: &rusqlite::Row<'_>| Ok((row.get(0)?, CODE + row.get::<_, i64>(1)?));
    select.query_map([fold(query), text::code(query)], score)?.collect()
}

/// Calls `found` with the `rowid` of each product that matches any of some FTS5 queries.
fn each_match(
    indexes: Indexes<'_>,
    table: &str,
    any_of: &[String],
    found: impl FnMut(u64),
) -> rusqlite::Result<()> {
    if any_of.is_empty() {
        return Ok(());
    }
    indexes.matches(table, &any_of.join(" OR "))?.iter().copied().map(u64::from).for_each(found);
    Ok(())
}

struct Matcher<'a> {
    indexes: Indexes<'a>,
    words: &'a [String],
    /// The points of each word's best match, for one `rowid` after the other. SQLite assigns them in sequence.
    points: Vec<u8>,
}

impl Matcher<'_> {
    /// Lets any of some FTS5 queries stand for the words at `span`.
    fn add(
        &mut self,
        span: Range<usize>,
        kind: u8,
        fields: &[Field],
        any_of: &[String],
    ) -> rusqlite::Result<()> {
        fields.iter().try_for_each(|&(table, weight)| {
            each_match(self.indexes, table, any_of, |product| {
                let start = product as usize * self.words.len();
                if self.points.len() <= start {
                    self.points.resize(start + self.words.len(), 0);
                }
                for best in &mut self.points[start + span.start..start + span.end] {
                    *best = (kind * weight).max(*best);
                }
            })
        })
    }

    fn add_words(&mut self) -> rusqlite::Result<()> {
        let words = self.words;
        for (at, word) in words.iter().enumerate() {
            let forms: Vec<_> = other_forms(word).iter().map(|form| term(form)).collect();
            self.add(at..at + 1, EXACT, FIELDS, &[term(word)])?;
            self.add(at..at + 1, PLURAL, FIELDS, &forms)?;
            self.add(at..at + 1, EQUIVALENT, SHORT_FIELDS, &in_parts(word))?;
            self.add_prefix(at..at + 1, word)?;
            if let Some(next) = words.get(at + 1).filter(|next| is_spelled(word) && is_spelled(next)) {
                let joined = format!("{word}{next}");
                self.add(at..at + 2, EQUIVALENT, FIELDS, &phrases(&[&joined]))?;
                self.add_prefix(at..at + 2, &joined)?;
            }
        }
        Ok(())
    }

    /// The shopper may still be typing the last word. The word itself has been added already.
    fn add_prefix(&mut self, span: Range<usize>, word: &str) -> rusqlite::Result<()> {
        if span.end < self.words.len() || word.starts_with(text::is_unspaced) {
            return Ok(());
        }
        // Nearly every description has a word that starts with any one or two letters.
        let fields = if word.chars().count() < 3 { SHORT_FIELDS } else { FIELDS };
        for &field in fields {
            for query in completions(self.indexes, field.0, word)? {
                self.add(span.clone(), PREFIX, &[field], &[query])?;
            }
        }
        Ok(())
    }

    fn add_synonyms(&mut self, rules: &[String]) -> rusqlite::Result<()> {
        let with_forms = |word: &String| [other_forms(word), vec![word.clone()]].concat();
        let forms: Vec<_> = self.words.iter().map(with_forms).collect();
        let mut left = MAX_SYNONYMS;
        for rule in rules.iter().filter_map(|rule| rule.parse::<SynonymRule>().ok()) {
            for from in rule.from.iter().map(|from| text::words(from)).filter(|from| !from.is_empty()) {
                for (at, typed) in forms.windows(from.len()).enumerate() {
                    if typed.iter().zip(&from).all(|(forms, word)| forms.contains(word)) {
                        let others = rule.to.iter().map(|to| text::words(to)).filter(|to| *to != from);
                        let others: Vec<_> = others.take(left).collect();
                        left -= others.len();
                        let any_of: Vec<_> = others.iter().flat_map(|to| phrases(to)).collect();
                        self.add(at..at + from.len(), EQUIVALENT, FIELDS, &any_of)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn add_typos(&mut self, at: usize) -> rusqlite::Result<()> {
        let (word, mut found) = (&self.words[at], [Vec::new(), Vec::new()]);
        for field in FIELDS {
            // Listing the words of a field reads all their occurrences, and descriptions have most of them.
            if SHORT_FIELDS.contains(field) || found.iter().all(Vec::is_empty) {
                let more = typos::corrections(self.indexes, field.0, word)?;
                found.iter_mut().zip(more).for_each(|(found, more)| found.extend(more));
            }
        }
        // FTS5 visits every branch of an `OR` for each match, so only words that hardly occur share a query.
        for (kind, words) in TYPOS.into_iter().zip(found) {
            for correction in BTreeSet::from_iter(words) {
                self.add(at..at + 1, kind, FIELDS, &[term(&correction)])?;
            }
        }
        let any_of = Vec::from_iter(typos::with_other_start(&self.words[at]).iter().map(|word| term(word)));
        self.add(at..at + 1, TYPOS[1], FIELDS, &any_of)
    }

    /// Returns the points of each `rowid`, from 0.
    fn products(&self) -> impl Iterator<Item = &[u8]> {
        self.points.chunks_exact(self.words.len().max(1))
    }

    /// Returns the scores of the products that lack so many words, which must not be all.
    fn scores(&self, missing: usize) -> Vec<(u64, i64)> {
        let mut scores = Vec::new();
        for (product, points) in (0_u64..).zip(self.products()) {
            if points.iter().filter(|points| **points == 0).count() == missing {
                scores.push((product, points.iter().copied().map(i64::from).sum::<i64>()));
            }
        }
        scores
    }
}

/// Returns FTS5 queries that together find the longer words that start with `word`. A query for the prefix would first merge
/// all their occurrences with those of the word itself.
fn completions(indexes: Indexes<'_>, table: &str, word: &str) -> rusqlite::Result<Vec<String>> {
    let longer = indexes.longer_words(table, word, MAX_COMPLETIONS as u32 + 1)?;
    let longer: Vec<String> = longer.split_ascii_whitespace().map(term).collect();
    Ok(if longer.len() > MAX_COMPLETIONS { vec![term(word) + "*"] } else { longer })
}

/// Returns the FTS5 queries for a word that a product has in parts, such as `tshirt` for `T-shirt`.
fn in_parts(word: &str) -> Vec<String> {
    let letters: Vec<char> = word.chars().collect();
    let length = letters.len();
    if !(3..=MAX_SPLIT_LETTERS).contains(&length) || letters[0].is_numeric() {
        return Vec::new();
    }
    if is_spelled(word) {
        return word
            .char_indices()
            .skip(1)
            .flat_map(|(at, _)| phrases(&[&word[..at], &word[at..]]))
            .collect();
    }
    // Where the words of a run end is unknown. So each character must be in some short piece that the product has.
    let piece = |at: usize| match letters[at..at + 2].iter().copied().all(text::is_syllable) {
        true => at..at + 2,
        false => at.min(length - 3)..length.min(at + 3),
    };
    let pieces_with = |at: usize| {
        let pieces = (0..length - 1).map(piece).filter(|piece| piece.contains(&at));
        let terms: Vec<_> = pieces.map(|piece| term(&String::from_iter(&letters[piece]))).collect();
        format!("({})", terms.join(" OR "))
    };
    vec![format!("({})", (0..length).map(pieces_with).collect::<Vec<_>>().join(" AND "))]
}
