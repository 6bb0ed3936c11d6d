//! The words of all titles and attributes in memory, because a full-text index cannot look within a word.

use memchr::memmem;
use rusqlite::Connection;

use super::matching::SHORT_FIELDS;

/// The most words of one field, so that the vocabulary fits into its memo.
const MAX_WORDS: u32 = 200_000;

pub(super) struct Vocabulary {
    /// The words in ascending order, each followed by a space.
    text: String,
    starts: Vec<u32>,
}

impl Vocabulary {
    /// Reads the words that start with a Latin letter, as in all languages that form compounds.
    pub fn read(db: &Connection) -> rusqlite::Result<Vocabulary> {
        let mut lists = Vec::<String>::new();
        for (table, _) in SHORT_FIELDS {
            let select = format!(
                "SELECT coalesce(group_concat(term, ' '), '')
                 FROM (SELECT term FROM {table}_words WHERE term >= 'a' AND term <= '{{' LIMIT {MAX_WORDS})"
            );
            lists.push(db.prepare_cached(&select)?.query_one([], |row| row.get(0))?);
        }
        let mut words = Vec::from_iter(lists.iter().flat_map(|list| list.split_ascii_whitespace()));
        // This sort merges lists that are already in order.
        words.sort();
        words.dedup();
        let mut text = String::with_capacity(lists.iter().map(|list| list.len() + 1).sum());
        let mut starts = Vec::with_capacity(words.len());
        for word in words {
            starts.push(text.len() as u32);
            text.extend([word, " "]);
        }
        Ok(Vocabulary { text, starts })
    }

    pub fn size(&self) -> usize {
        self.text.capacity() + size_of_val(self.starts.as_slice())
    }

    pub fn has(&self, word: &str) -> bool {
        self.starting_with(word).next() == Some(word)
    }

    pub fn starting_with<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a str> {
        // A space sorts before every letter, so the text from a word's start compares like the word.
        let first = self.starts.partition_point(|start| &self.text[*start as usize..] < prefix);
        (first..self.starts.len())
            .map(|number| self.word(number))
            .take_while(move |word| word.starts_with(prefix))
    }

    /// Returns each word that has `needle`, and where it has it. A space after the needle matches the end of a word.
    pub fn containing<'a>(&'a self, needle: &str) -> impl Iterator<Item = (&'a str, usize)> {
        memmem::find_iter(self.text.as_bytes(), needle.as_bytes()).map(|at| {
            let number = self.starts.partition_point(|start| *start as usize <= at) - 1;
            (self.word(number), at - self.starts[number] as usize)
        })
    }

    fn word(&self, number: usize) -> &str {
        let end = self.starts.get(number + 1).map_or(self.text.len(), |next| *next as usize);
        &self.text[self.starts[number] as usize..end - 1]
    }
}
