//! The languages of mails and pages.

use serde::{Deserialize, Serialize};

/// A language of mails and pages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Language {
    #[default]
    #[serde(rename = "en")]
    English,
    #[serde(rename = "de")]
    German,
}

impl Language {
    pub const ALL: [Self; 2] = [Self::English, Self::German];

    /// Returns its tag (BCP 47).
    pub const fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::German => "de",
        }
    }

    /// Returns the language that `Accept-Language` prefers (RFC 9110, section 12.5.4). Without a language that the shop has, it is
    /// English.
    pub fn accepted(field: &str) -> Self {
        let mut best = (0.0, Self::default());
        for part in field.split(',').take(16) {
            let (range, parameters) = part.split_once(';').unwrap_or((part, ""));
            let weight =
                parameters.trim().strip_prefix("q=").map_or(Some(1.0), |weight| weight.parse::<f32>().ok());
            let primary = range.trim().split('-').next().unwrap_or_default();
            let language = match primary.to_ascii_lowercase().as_str() {
                "en" => Self::English,
                "de" => Self::German,
                _ => continue,
            };
            if weight.is_some_and(|weight| weight > best.0) {
                best = (weight.unwrap_or_default(), language);
            }
        }
        best.1
    }
}

#[cfg(test)]
mod tests {
    use super::Language;

    #[test]
    fn the_best_liked_language_that_there_is() {
        let check = |field, expect| assert_eq!(Language::accepted(field), expect, "{field}");
        check("", Language::English);
        check("de-AT, en;q=0.8", Language::German);
        check("fr, en;q=0.3, DE;q=0.5", Language::German);
        check("en, de", Language::English);
        check("fr;q=1, *;q=0.5", Language::English);
        check("de;q=0, de;q=x, ;;,", Language::English);
    }
}
