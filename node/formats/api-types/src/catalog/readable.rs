//! Makes SKUs and slugs that people can read and type. Imports use [`super::derive_sku`], whose results must never change.

use std::collections::BTreeSet;

use shop::catalog::{Sku, Slug};
use unicode_normalization::UnicodeNormalization;

use super::sku_with_hash;

/// Returns a slug that needs no percent-encoding if the title has only Latin letters.
pub fn readable_slug(title: &str) -> Option<Slug> {
    Slug::derive(&spelled_out(title))
}

/// Returns a SKU for a variant that has none, such as `GREEN-TEA-100-G`, and adds it to `taken`. `name` is the product's title
/// or slug. Values such as `A+` and `A-` have the same letters, so a SKU that is taken gets a number.
pub fn generated_sku(name: &str, options: &[String], taken: &mut BTreeSet<Sku>) -> Option<Sku> {
    let text = format!("{} {}", readable_slug(name)?, spelled_out(&options.join(" "))).to_uppercase();
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let start = Vec::from_iter(words).join("-");
    (1..=taken.len() + 1).find_map(|number| {
        let text = if number == 1 { start.clone() } else { format!("{start}-{number}") };
        let sku = text.parse::<Sku>().ok().or_else(|| sku_with_hash(&text, &text))?;
        taken.insert(sku.clone()).then_some(sku)
    })
}

/// Returns a text in lower case, with its Latin letters in ASCII. Other scripts stay as they are.
fn spelled_out(text: &str) -> String {
    let mut plain = String::new();
    for letter in text.to_lowercase().nfc() {
        match letter {
            'ä' | 'æ' => plain.push_str("ae"),
            'ö' | 'ø' | 'œ' => plain.push_str("oe"),
            'ü' => plain.push_str("ue"),
            'ß' => plain.push_str("ss"),
            'þ' => plain.push_str("th"),
            'đ' | 'ð' => plain.push('d'),
            'ħ' => plain.push('h'),
            'ı' => plain.push('i'),
            'ł' => plain.push('l'),
            '\'' | '\u{2019}' | '\u{300}'..='\u{36f}' => {}
            _ => plain.push(std::iter::once(letter).nfd().next().filter(char::is_ascii).unwrap_or(letter)),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::generated_sku;

    #[test]
    fn skus_are_readable_and_differ() {
        let mut taken = BTreeSet::new();
        let mut sku = |name: &str, value: &str| {
            generated_sku(name, &[value.to_owned()], &mut taken).unwrap().to_string()
        };
        for (name, value, expected) in [
            ("Green tea", "100 g", "GREEN-TEA-100-G"),
            ("Größe U\u{308}bertopf", "0,3 l", "GROESSE-UEBERTOPF-0-3-L"),
            ("Crème brûlée", "Łódź / İzmir", "CREME-BRULEE-LODZ-IZMIR"),
            ("Чай", "緑", "ЧАЙ-緑"),
            ("Lamp", "A+", "LAMP-A"),
            ("Lamp", "A++", "LAMP-A-2"),
        ] {
            assert_eq!(sku(name, value), expected);
        }
        assert_ne!(sku(&"x".repeat(200), "S"), sku(&"x".repeat(200), "M"));
    }
}
