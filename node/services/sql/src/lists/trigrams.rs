//! Finds parts of texts with FTS5's [trigram tokenizer](https://www.sqlite.org/fts5.html#the_trigram_tokenizer).

/// The most trigrams that are looked up for one part.
const MAX_TRIGRAMS: usize = 32;

/// Returns a query that every text with all these parts matches, and some others too. There is none if all are short.
pub(super) fn query(parts: &[&str]) -> Option<String> {
    let mut terms = Vec::new();
    for part in parts {
        let letters = Vec::from_iter(part.chars());
        let step = letters.len().div_ceil(MAX_TRIGRAMS).max(1);
        // A null character would end the query.
        for trigram in letters.windows(3).step_by(step).filter(|trigram| !trigram.contains(&'\0')) {
            terms.push(format!("\"{}\"", String::from_iter(trigram).replace('"', "\"\"")));
        }
    }
    (!terms.is_empty()).then(|| terms.join(" AND "))
}
