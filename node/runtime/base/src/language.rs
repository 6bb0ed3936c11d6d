//! The tag that names a language. Its texts and formats are in the crate `shopnode-languages`.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// As in `yue-Hant-419`.
const MAX_TAG_BYTES: usize = 12;

/// The languages that are written from right to left unless their tag names another script, and the scripts that are.
const RIGHT_TO_LEFT_LANGUAGES: [&str; 15] =
    ["ar", "ary", "arz", "ckb", "dv", "fa", "he", "ks", "nqo", "ps", "sd", "syr", "ug", "ur", "yi"];
const RIGHT_TO_LEFT_SCRIPTS: [&str; 8] = ["Adlm", "Arab", "Aran", "Hebr", "Nkoo", "Rohg", "Syrc", "Thaa"];

/// A language with an optional script and region, such as `de`, `fr-CA` or `zh-Hant` (RFC 5646).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Language([u8; MAX_TAG_BYTES]);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected a language tag, like de or fr-CA")]
pub struct InvalidTag;

impl Language {
    pub const ENGLISH: Self = Self(*b"en\0\0\0\0\0\0\0\0\0\0");
    pub const GERMAN: Self = Self(*b"de\0\0\0\0\0\0\0\0\0\0");
    /// The languages of the console. Every shop can also write to customers in them.
    pub const CONSOLE: [Self; 2] = [Self::ENGLISH, Self::GERMAN];

    pub fn tag(&self) -> &str {
        let length = self.0.iter().position(|byte| *byte == 0).unwrap_or(MAX_TAG_BYTES);
        str::from_utf8(&self.0[..length]).unwrap_or_default()
    }

    /// Reads a tag from outside, which may end in subtags that make no difference here: `de-CH-1996` is `de-CH`.
    pub fn closest(mut tag: &str) -> Option<Self> {
        loop {
            match tag.parse() {
                Ok(language) => return Some(language),
                Err(InvalidTag) => tag = tag.rsplit_once('-')?.0,
            }
        }
    }

    /// Returns the language without its script and region.
    #[must_use]
    pub fn primary(self) -> Self {
        self.fallbacks().last().unwrap_or(self)
    }

    /// Returns the value of HTML's `dir`: `ltr` or `rtl`.
    pub fn direction(self) -> &'static str {
        let is_right_to_left = match self.tag().split('-').find(|subtag| subtag.len() == 4) {
            Some(script) => RIGHT_TO_LEFT_SCRIPTS.contains(&script),
            None => RIGHT_TO_LEFT_LANGUAGES.contains(&self.primary().tag()),
        };
        if is_right_to_left { "rtl" } else { "ltr" }
    }

    /// Returns this language, and then those with a shorter tag (RFC 4647, section 3.4).
    pub fn fallbacks(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |Self(tag)| {
            let mut shorter = *tag;
            shorter[tag.iter().rposition(|byte| *byte == b'-')?..].fill(0);
            Some(Self(shorter))
        })
    }

    /// Returns the one of `offered` that serves a reader of this language best.
    pub fn among(self, offered: &[Self]) -> Option<Self> {
        let related = || offered.iter().copied().find(|other| other.primary() == self.primary());
        self.fallbacks().find(|language| offered.contains(language)).or_else(related)
    }

    /// Returns the one of several translations, keyed by tag, that serves a reader of this language best.
    pub fn pick<T>(self, translations: &BTreeMap<String, T>) -> Option<&T> {
        let is_related = |tag: &str| tag.split('-').next() == Some(self.primary().tag());
        let related = || translations.iter().find(|(tag, _)| is_related(tag)).map(|(_, found)| found);
        let named =
            |language: Self| translations.iter().find(|(tag, _)| tag.eq_ignore_ascii_case(language.tag()));
        self.fallbacks().find_map(named).map(|(_, found)| found).or_else(related)
    }

    /// Returns the languages of `Accept-Language`, the preferred one first (RFC 9110, section 12.5.4).
    pub fn accepted(field: &str) -> impl Iterator<Item = Self> + use<> {
        let weighted = field.split(',').take(16).filter_map(|part| {
            let (range, parameters) = part.split_once(';').unwrap_or((part, ""));
            let weight: f32 = parameters.trim().strip_prefix("q=").unwrap_or("1").parse().ok()?;
            (weight > 0.0).then_some((weight, Self::closest(range.trim())?))
        });
        let mut weighted = Vec::from_iter(weighted);
        weighted.sort_by(|one, other| other.0.total_cmp(&one.0));
        weighted.into_iter().map(|(_, language)| language)
    }
}

impl Default for Language {
    fn default() -> Self {
        Self::ENGLISH
    }
}

impl FromStr for Language {
    type Err = InvalidTag;

    fn from_str(text: &str) -> Result<Self, InvalidTag> {
        let tag = shop::storefront::language_tag(text).ok_or(InvalidTag)?;
        let mut bytes = [0; MAX_TAG_BYTES];
        bytes.get_mut(..tag.len()).ok_or(InvalidTag)?.copy_from_slice(tag.as_bytes());
        Ok(Self(bytes))
    }
}

impl fmt::Display for Language {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.tag())
    }
}

impl fmt::Debug for Language {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.tag())
    }
}

impl Serialize for Language {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.tag())
    }
}

impl<'de> Deserialize<'de> for Language {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::Language;

    fn tags(list: &str) -> Vec<Language> {
        list.split(' ').map(|tag| tag.parse().unwrap()).collect()
    }

    #[test]
    fn a_script_decides_the_direction_before_the_language() {
        for (tag, expected) in
            [("ar", "rtl"), ("he-IL", "rtl"), ("pa-Arab", "rtl"), ("sd-Deva", "ltr"), ("es-AR", "ltr")]
        {
            assert_eq!(tag.parse::<Language>().unwrap().direction(), expected, "{tag}");
        }
    }

    #[test]
    fn a_tag_falls_back_to_shorter_ones() {
        let language = Language::closest("ZH-hant-tw-x-private").unwrap();
        assert_eq!(Vec::from_iter(language.fallbacks()), tags("zh-Hant-TW zh-Hant zh"));
        assert_eq!(Language::closest("english"), None);
    }

    #[test]
    fn a_reader_gets_the_closest_offered_language() {
        let offered = tags("en-US fr-CA fr de");
        let check = |field, expect: Option<&str>| {
            let found = Language::accepted(field).find_map(|language| language.among(&offered));
            assert_eq!(found.as_ref().map(Language::tag), expect, "{field}");
        };
        check("", None);
        check("de-AT, en;q=0.8", Some("de"));
        check("sv, en;q=0.3, DE;q=0.5", Some("de"));
        check("en-GB, de", Some("en-US"));
        check("fr-BE", Some("fr"));
        check("fr-ca", Some("fr-CA"));
        check("sv;q=1, *;q=0.5", None);
        check("de;q=0, de;q=x, ;;,", None);
    }
}
