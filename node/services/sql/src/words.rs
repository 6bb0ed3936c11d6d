//! Splits text into the words that searches compare. Indexes and queries use the same functions.

pub use shop::catalog::fold;
use unicode_normalization::UnicodeNormalization;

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
