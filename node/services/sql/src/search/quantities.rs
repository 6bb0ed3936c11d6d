//! Reads weights and volumes, so that `2kg` equals `2000 g` and differs from `1,2 kg`.

use std::ops::Range;

use super::text::{BREAK, Word};

/// The names of each unit, its size, and the unit of that size.
const UNITS: [(&str, u64, &str); 7] = [
    ("mg", 1, "mg"),
    ("g gr gram grams gramm gramme grammes gramos grammi", 1_000, "mg"),
    ("kg kilo kilos kilogram kilograms kilogramm", 1_000_000, "mg"),
    ("ml", 1_000, "ul"),
    ("cl", 10_000, "ul"),
    ("dl", 100_000, "ul"),
    ("l lt ltr liter liters litre litres litro litros litri litr litry litrow", 1_000_000, "ul"),
];

/// Returns the positions of each quantity's words, and its token in the index.
pub(super) fn quantities(words: &[Word]) -> impl Iterator<Item = (Range<usize>, String)> {
    (1..words.len()).filter_map(|at| ending_at(words, at))
}

fn ending_at(words: &[Word], at: usize) -> Option<(Range<usize>, String)> {
    let number = |word: &Word| word.text.parse::<u32>().ok().map(u64::from);
    let last = &words[at - 1];
    let unit = &words[at];
    let digits = number(last)?;
    let (_, size, base) =
        UNITS.into_iter().find(|(names, ..)| names.split(' ').any(|name| name == unit.text))?;
    let whole =
        words[..at - 1].last().filter(|_| matches!(last.after, '.' | ',' | '/' | '⁄')).and_then(number);
    let (start, amount) = match whole {
        None => (at - 1, digits * size),
        Some(numerator) if matches!(last.after, '/' | '⁄') => {
            (at - 2, (numerator * size).checked_div(digits)?)
        }
        // Nobody gives grams to three decimal places.
        Some(thousands @ 1..) if last.text.len() == 3 && size <= 1_000 => {
            (at - 2, (thousands * 1_000 + digits) * size)
        }
        Some(whole) => (at - 2, whole * size + digits * size / 10_u64.checked_pow(last.text.len() as u32)?),
    };
    Some((start..at + 1, format!("{BREAK}{amount}{base}")))
}

#[cfg(test)]
mod tests {
    use super::super::text::split;
    use super::quantities;

    #[test]
    fn equal_quantities_have_one_token() {
        let tokens = |text: &str| Vec::from_iter(quantities(&split(text)).map(|(_, token)| token)).join(" ");
        for (texts, expected) in [
            (&["2kg", "2000 g", "2.000 Gramm", "2,0 KG", "2-kg-Sack", "No. 3, 2 kilos"][..], "¦2000000mg"),
            (&["0,75l", "75 cl", "6x750ml", "0.750 litres", "3/4 l", "¾ l"], "¦750000ul"),
            (&["0,125 g", "125mg"], "¦125mg"),
            (&["8 GB", "kg", "size L", "1/0 l", "99999999999 g", "1,000000000000000000000 g"], ""),
        ] {
            texts.iter().for_each(|text| assert_eq!(tokens(text), expected, "{text}"));
        }
    }
}
