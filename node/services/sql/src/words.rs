//! Splits text into the words that searches compare. Indexes and queries use the same functions.

use unicode_normalization::UnicodeNormalization;

/// Returns a text in lower case and without accents, so that `Müller`, `MULLER` and `ｍuller` are the same.
pub fn fold(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let mut folded = String::with_capacity(text.len());
    for letter in text.nfkd().flat_map(char::to_lowercase) {
        match letter {
            // The accents of Latin, Greek and Cyrillic letters. The marks of other scripts make other letters.
            '\u{300}'..='\u{36f}' => {}
            // Letters that Unicode does not decompose.
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'þ' => folded.push_str("th"),
            'ø' => folded.push('o'),
            'đ' | 'ð' => folded.push('d'),
            'ł' => folded.push('l'),
            'ı' => folded.push('i'),
            'ς' => folded.push('σ'),
            other => folded.push(other),
        }
    }
    folded.nfc().collect()
}

/// Returns a text as people write it without German and Nordic letters, if it has any: `mueller` for `Müller`.
pub fn spell_out(text: &str) -> Option<String> {
    if text.is_ascii() {
        return None;
    }
    let lower: String = text.to_lowercase().nfc().collect();
    let spelled = lower.replace('ä', "ae").replace(['ö', 'ø'], "oe").replace('ü', "ue").replace('å', "aa");
    (spelled != lower).then_some(spelled)
}

/// Returns a code, such as a SKU or a postal code, as people type it: folded, and without spaces or punctuation.
pub fn compact(code: &str) -> String {
    fold(code).replace(|letter: char| !letter.is_alphanumeric(), "")
}

#[cfg(test)]
mod tests {
    use super::{compact, fold};

    #[test]
    fn case_accents_and_width_are_folded() {
        assert_eq!(
            fold("Crème BRÛLÉE, Straße, Łódź, ΟΔΌΣ, ＴＥＡ"),
            "creme brulee, strasse, lodz, οδοσ, tea"
        );
        assert_eq!(fold("ｶﾞラス 한국"), "ガラス 한국");
        assert_eq!(compact(" sw1a-1AA "), "sw1a1aa");
    }
}
