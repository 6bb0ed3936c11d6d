//! The tokens by which staff find a record. They are made here, so FTS5 only has to split at spaces.

use std::collections::BTreeSet;

use shop::user::spellings;
use shopnode_api_types::phone_formats;

use crate::schema::Kind;
use crate::words::{compact, fold, spell_out};

/// The lengths in characters that [`INDEX`] has a prefix index for. Each costs time for every order.
pub(super) const PREFIX_LENGTHS: [usize; 3] = [2, 4, 6];
/// A table with one column of [`Tokens`].
pub(crate) const INDEX: Kind =
    Kind::FullText("tokenize = 'ascii', detail = none, columnsize = 0, prefix = '2 4 6'");
/// Longer tokens are cut, in the index and in queries.
const MAX_BYTES: usize = 48;

#[derive(Default)]
pub(crate) struct Tokens(BTreeSet<String>);

impl Tokens {
    /// Adds a name or a title.
    pub fn text(&mut self, text: &str) {
        text.split_whitespace().for_each(|word| self.code(word));
        if text.contains(is_unspaced) {
            self.code(text);
        }
    }

    pub fn email(&mut self, address: &str) {
        spellings(address).iter().for_each(|spelling| self.code(spelling));
        address.split('@').take(1).for_each(|mailbox| self.code(mailbox));
    }

    /// Adds a number as it was typed, and as it is dialled from abroad, at home and without its area code.
    pub fn phone(&mut self, typed: &str, country: Option<&str>) {
        let [international, national] = phone_formats(typed, country).unwrap_or_default();
        let local = national.split_once([' ', '-']).map_or("", |(_, rest)| rest);
        let forms = [typed, international.as_str(), national.as_str(), local].map(compact);
        self.0.extend(forms.iter().filter(|form| !form.is_empty()).map(|form| cut(form).to_owned()));
    }

    /// Adds each part of a code, and the rest of the code from each part on: `TEA-1-XL` is `tea`, `1`, `xl`, `tea1xl` and
    /// `1xl`. In a script without spaces, a part may start at any letter.
    pub fn code(&mut self, code: &str) {
        self.parts(code);
        if let Some(spelled) = spell_out(code) {
            self.parts(&spelled);
        }
    }

    fn parts(&mut self, code: &str) {
        let mut joined = String::new();
        let mut starts = Vec::new();
        let mut is_in_part = false;
        for letter in fold(code).chars() {
            if letter.is_alphanumeric() {
                if !is_in_part || is_unspaced(letter) {
                    starts.push(joined.len());
                }
                joined.push(letter);
            }
            is_in_part = letter.is_alphanumeric() && !is_unspaced(letter);
        }
        let ends = starts.iter().copied().skip(1).chain([joined.len()]);
        for (&start, end) in starts.iter().zip(ends) {
            self.0.insert(cut(&joined[start..]).to_owned());
            if end < joined.len() && !joined[start..].starts_with(is_unspaced) {
                self.0.insert(cut(&joined[start..end]).to_owned());
            }
        }
    }

    /// Returns the text to store. Each token has a space on both sides, so that `instr` can find it.
    pub fn finish(&self) -> String {
        self.0.iter().fold(" ".to_owned(), |text, token| text + token + " ")
    }
}

pub(super) fn cut(token: &str) -> &str {
    let end = token.char_indices().find(|(at, letter)| at + letter.len_utf8() > MAX_BYTES);
    end.map_or(token, |(at, _)| &token[..at])
}

/// Returns whether a letter is of a script that writes names without spaces: Thai, Lao, Tibetan, Myanmar, Khmer, kana, Han
/// or Hangul.
pub(super) fn is_unspaced(letter: char) -> bool {
    matches!(
        u32::from(letter),
        0x0e00..=0x109f | 0x1780..=0x17ff | 0x3005..=0x9fff | 0xac00..=0xd7af | 0xf900..=0xfaff | 0x20000..=0x3ffff
    )
}
