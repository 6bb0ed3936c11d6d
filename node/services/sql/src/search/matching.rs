//! Finds the products that match the words of a query, and scores them.
//!
//! FTS5 only tells which products have a word. Its own ranking depends on all other products, so a cursor could not hold it.

use std::collections::BTreeSet;
use std::ops::Range;

use rusqlite::Connection;
use shop::catalog::FieldDefinition;
use shopnode_api_types::catalog::{MAX_QUERY_WORDS, SynonymRule};

use super::compounds::Compounds;
use super::languages::{Language, MIN_LETTERS, Stems};
use super::mask::{self, BLOCK, Mask, locate, places};
use super::memo::{Indexes, Memos};
use super::quantities::quantities;
use super::text::{self, Word, is_spelled, other_forms, phrases, term};
use super::{fields, typos};
use crate::words::fold;

/// The table and the weight of each field.
pub(super) type Field = (&'static str, u8);
const TITLE: Field = ("catalog_titles", 10);
const ATTRIBUTES: Field = ("catalog_attributes", 7);
const CUSTOM: Field = (fields::TABLE, 4);
pub(super) const SHORT_FIELDS: &[Field] = &[TITLE, ATTRIBUTES];
pub(super) const FIELDS: &[Field] = &[TITLE, ATTRIBUTES, ("catalog_descriptions", 4)];

// A word earns the weight of its field times one of these. A typo in a title stays below the word itself in a description.
const EXACT: u8 = 20;
const PLURAL: u8 = 19;
const EQUIVALENT: u8 = 17;
/// A stem also joins unrelated words, so in a title it stays below the word itself in an attribute.
const SAME_STEM: u8 = 13;
const COMPOUND: u8 = 12;
const PREFIX: u8 = 11;
const TYPOS: [u8; 2] = [6, 4];
/// Divides the points for a number and a unit that are not the quantity of the query, such as `1,2 kg` for `2 kg`.
const OTHER_QUANTITY: u8 = 3;
/// The points for two words that also follow each other in the title.
const ADJACENT: i64 = 15;
/// The least score of a product whose SKU or barcode is the query.
pub(super) const CODE: i64 = 1 << 32;

/// The limits on the work for one query.
const MAX_SYNONYMS: usize = 64;
const MAX_CORRECTED_WORDS: usize = 6;
const MAX_SPLIT_LETTERS: usize = 24;
const MAX_STEMMED_WORDS: usize = 8;
const MAX_RELATED_WORDS: usize = 256;
/// FTS5 visits every branch of an `OR` for each match.
const MAX_BRANCHES: usize = 8;
/// Up to this many words with a prefix are looked up one by one.
const MAX_COMPLETIONS: usize = 8;

/// The products that match a query.
pub(super) struct Hits {
    /// Each `rowid` with its score, in ascending order.
    pub scores: Vec<(u64, i64)>,
    pub is_partial: bool,
}

impl Hits {
    /// Returns the products of each block.
    pub fn masks(&self) -> Vec<Mask> {
        let mut masks = Vec::new();
        for (product, _) in &self.scores {
            let (block, place) = locate(*product);
            mask::insert(&mut masks, block, place);
        }
        masks
    }

    pub fn in_block(&self, block: usize) -> &[(u64, i64)] {
        let start = |block: usize| self.scores.partition_point(|(product, _)| locate(*product).0 < block);
        &self.scores[start(block)..start(block + 1)]
    }
}

pub(super) fn hits(
    db: &Connection,
    memos: &Memos,
    query: &str,
    synonyms: &[String],
    languages: &[String],
    public_fields: &[FieldDefinition],
) -> rusqlite::Result<Hits> {
    let mut split = text::split(query);
    split.truncate(MAX_QUERY_WORDS);
    let words = Vec::from_iter(split.iter().map(|word| word.text.clone()));
    let indexes = memos.indexes(db);
    let languages = Language::all(db, languages)?;
    let function_words = function_words(&split, &languages);
    let compounds = Compounds::read(indexes, &languages)?;

    let mut matcher = Matcher::new(indexes, &words);
    matcher.add_words()?;
    quantities(&split).try_for_each(|(span, token)| matcher.add_quantity(&split, span, &token))?;
    matcher.add_synonyms(synonyms)?;
    if !public_fields.is_empty() {
        let marks = public_fields.iter().map(|field| fields::mark(&field.key)).collect();
        for (at, word) in words.iter().enumerate() {
            for form in other_forms(word).iter().chain([word]) {
                matcher.add(at..at + 1, EXACT, &[CUSTOM], &fields::terms(indexes, form, &marks)?)?;
            }
        }
    }
    let content_words =
        || (0..words.len()).filter(|at| is_spelled(&words[*at]) && !function_words.contains(at));
    for at in content_words().take(MAX_STEMMED_WORDS) {
        matcher.add_forms(at, &languages)?;
        if let Some(compounds) = &compounds {
            matcher.add_compounds(at, compounds)?;
            matcher.add_splits(at, compounds)?;
        }
    }
    let codes = by_code(db, query)?;
    let mut scores = matcher.scores(0);

    if scores.is_empty() && codes.is_empty() && !function_words.is_empty() {
        matcher.optional = &function_words;
        scores = matcher.scores(0);
    }
    // Complete and correct the words that no product has. If that is not enough, correct the others too.
    let correctable = content_words().filter(|at| words[*at].chars().count() >= MIN_LETTERS);
    let (mut known, unknown): (Vec<_>, Vec<_>) =
        correctable.partition(|at| matcher.products().any(|(_, points)| points[*at] > 0));
    known.retain(|at| typos::allowed(&words[*at]) > 0);
    // A known word may still start a compound whose other part the catalogue lacks.
    for (positions, is_completed) in [(unknown, true), (known, compounds.is_some())] {
        if scores.is_empty() && codes.is_empty() {
            for at in positions.into_iter().take(MAX_CORRECTED_WORDS) {
                if is_completed {
                    matcher.add_completions(at..at + 1, SHORT_FIELDS, &words[at])?;
                }
                if typos::allowed(&words[at]) > 0 {
                    matcher.add_typos(at)?;
                }
            }
            scores = matcher.scores(0);
        }
    }
    // One of two words is too little: a search for a phone case would show all phones.
    let typed = query.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count();
    let is_partial =
        scores.is_empty() && codes.is_empty() && typed.min(words.len() - function_words.len()) > 2;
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

/// Returns the positions of the words that only join others, such as `de` and the `d` of `d'abricot`.
fn function_words(words: &[Word], languages: &[Language]) -> Vec<usize> {
    let joins = |&at: &usize| {
        let word = &words[at].text;
        let is_elided = word.len() == 1 && is_spelled(word) && matches!(words[at + 1].after, '\'' | '’');
        is_elided || languages.iter().any(|language| language.is_function_word(word))
    };
    (0..words.len().saturating_sub(1)).filter(joins).collect()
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
    /// The products that were awarded any, by block. Only they are read again.
    awarded: Vec<Mask>,
    /// The positions of the words that a product may lack.
    optional: &'a [usize],
}

impl<'a> Matcher<'a> {
    fn new(indexes: Indexes<'a>, words: &'a [String]) -> Matcher<'a> {
        Matcher { indexes, words, points: Vec::new(), awarded: Vec::new(), optional: &[] }
    }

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
                self.award(product as usize, &span, kind * weight)
            })
        })
    }

    fn award(&mut self, product: usize, span: &Range<usize>, points: u8) {
        let (block, place) = locate(product as u64);
        mask::insert(&mut self.awarded, block, place);
        let start = product * self.words.len();
        if self.points.len() <= start {
            self.points.resize(start + self.words.len(), 0);
        }
        for best in &mut self.points[start + span.start..start + span.end] {
            // In the category "Kaffee und Tee", the title tells the teas from the coffees.
            let confirms = *best == EXACT * ATTRIBUTES.1 && points >= COMPOUND * TITLE.1 && points < *best;
            *best = points.max(*best + u8::from(confirms));
        }
    }

    /// Lets any of some words of the catalogue stand for the word at `at`. If there are too many, the shortest do.
    fn add_related(
        &mut self,
        at: usize,
        kind: u8,
        fields: &[Field],
        mut related: Vec<&str>,
    ) -> rusqlite::Result<()> {
        related.sort_by_key(|word| word.len());
        let terms = Vec::from_iter(related.into_iter().take(MAX_RELATED_WORDS).map(term));
        terms.chunks(MAX_BRANCHES).try_for_each(|any_of| self.add(at..at + 1, kind, fields, any_of))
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
                // `vit c` must find vitamin C also if some product has `Vit. C`.
                if next.chars().count() == 1 && word.chars().count() >= MIN_LETTERS {
                    self.add(
                        at..at + 2,
                        PREFIX,
                        SHORT_FIELDS,
                        &[format!("{}* + {}", term(word), term(next))],
                    )?;
                }
            }
        }
        Ok(())
    }

    /// Adds the words with the same stem.
    fn add_forms(&mut self, at: usize, languages: &[Language]) -> rusqlite::Result<()> {
        let words = self.words;
        let stems = Stems::new(&words[at], languages);
        let plurals = other_forms(&words[at]);
        let is_new = |form: &&str| *form != stems.word && !plurals.iter().any(|plural| plural == form);
        for start in stems.starts() {
            for &field in FIELDS {
                let longer = self.indexes.longer_words(field.0, start, u32::MAX)?;
                let forms =
                    longer.split_ascii_whitespace().chain([start]).filter(|form| stems.has_form(form));
                self.add_related(at, SAME_STEM, &[field], forms.filter(is_new).collect())?;
            }
        }
        Ok(())
    }

    /// Adds the compounds that have the word as a part.
    fn add_compounds(&mut self, at: usize, compounds: &Compounds) -> rusqlite::Result<()> {
        let found = compounds.containing(&self.words[at]);
        self.add_related(at, COMPOUND, SHORT_FIELDS, Vec::from_iter(found.as_last))?;
        self.add_related(at, PREFIX, SHORT_FIELDS, Vec::from_iter(found.as_earlier))
    }

    /// Adds the products that have both parts of a compound, in any order.
    fn add_splits(&mut self, at: usize, compounds: &Compounds) -> rusqlite::Result<()> {
        for parts in compounds.splits(&self.words[at]) {
            let mut both = Matcher::new(self.indexes, &parts);
            for (at, part) in parts.iter().enumerate() {
                both.add_related(at, EXACT, SHORT_FIELDS, compounds.forms(part))?;
                both.add_compounds(at, compounds)?;
            }
            for (product, points) in both.products().filter(|(_, points)| !points.contains(&0)) {
                let least = u16::from(points[0].min(points[1]));
                self.award(product, &(at..at + 1), (least * u16::from(COMPOUND) / u16::from(EXACT)) as u8);
            }
        }
        Ok(())
    }

    fn add_quantity(&mut self, words: &[Word], span: Range<usize>, token: &str) -> rusqlite::Result<()> {
        // The letter in `501 L` may be a size. But `2` in a SKU and `kg` elsewhere are not `2 kg`.
        let unit = &words[span.end - 1];
        let is_certain = unit.text.len() > 1;
        for points in self.points.chunks_exact_mut(self.words.len()) {
            points[span.clone()].iter_mut().for_each(|points| *points = points.div_ceil(OTHER_QUANTITY));
            if is_certain {
                points[span.start] = 0;
            }
        }
        self.add(span.clone(), EXACT / OTHER_QUANTITY, FIELDS, &phrases(&self.words[span.clone()]))?;
        self.add(span, EXACT, FIELDS, &[term(token)])
    }

    /// The shopper may still be typing the last word. The word itself has been added already.
    fn add_prefix(&mut self, span: Range<usize>, word: &str) -> rusqlite::Result<()> {
        if span.end < self.words.len() || word.starts_with(text::is_unspaced) {
            return Ok(());
        }
        // Nearly every description has a word that starts with any one or two letters.
        let fields = if word.chars().count() < 3 { SHORT_FIELDS } else { FIELDS };
        self.add_completions(span, fields, word)
    }

    fn add_completions(&mut self, span: Range<usize>, fields: &[Field], word: &str) -> rusqlite::Result<()> {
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
        let word = &self.words[at];
        let mut found = [Vec::new(), Vec::new()];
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

    /// Returns each `rowid` that was awarded points, in ascending order, with its points.
    fn products(&self) -> impl Iterator<Item = (usize, &[u8])> {
        let words = self.words.len();
        let blocks = self.awarded.iter().enumerate();
        let products = blocks.flat_map(|(block, mask)| places(*mask).map(move |place| block * BLOCK + place));
        products.map(move |product| (product, &self.points[product * words..(product + 1) * words]))
    }

    /// Returns the scores of the products that lack `missing` words. At least one word must be left.
    fn scores(&self, missing: usize) -> Vec<(u64, i64)> {
        let mut scores = Vec::new();
        for (product, points) in self.products() {
            let excused = self.optional.iter().filter(|at| points[**at] == 0).count();
            if points.iter().filter(|points| **points == 0).count() == missing + excused {
                scores.push((product as u64, points.iter().copied().map(i64::from).sum::<i64>()));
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
