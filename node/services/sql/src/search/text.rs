//! Splits products and queries into the same words.

use unicode_normalization::char::is_combining_mark;

use super::quantities::quantities;
use crate::words::{compact, fold};

/// Stands between two texts of one field, so that no phrase spans both. No word has this character.
pub(super) const BREAK: &str = "¦";
/// The endings of HTML entities for letters with accents, such as `&eacute;`.
const ACCENTS: [&str; 9] = ["acute", "grave", "circ", "uml", "tilde", "ring", "cedil", "slash", "caron"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Gap,
    Letter,
    Digit,
    Unspaced,
}

pub(super) struct Word {
    pub text: String,
    /// The character before the word.
    pub after: char,
}

pub(super) fn words(text: &str) -> Vec<String> {
    split(text).into_iter().map(|word| word.text).collect()
}

/// Returns the folded words of a text. Digits are words of their own, so `8GB` equals `8 GB`. In a script without spaces, a
/// word is a whole run of characters.
pub(super) fn split(text: &str) -> Vec<Word> {
    // Folding would append `™` to its word as `tm`.
    let folded = fold(&text.replace('™', " ").replace('\u{ad}', ""));
    let mut words = Vec::<Word>::new();
    let mut last = Class::Gap;
    for (at, letter) in folded.char_indices() {
        let is_possessive = || {
            let rest = folded[at + letter.len_utf8()..].strip_prefix('s');
            rest.is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
        };
        let class = match letter {
            '\'' | '’' if is_possessive() => continue,
            '\u{fe00}'..='\u{fe0f}' => continue,
            _ if !letter.is_ascii() && is_combining_mark(letter) => last,
            _ if !letter.is_alphanumeric() => Class::Gap,
            _ if is_unspaced(letter) => Class::Unspaced,
            _ if letter.is_numeric() => Class::Digit,
            _ => Class::Letter,
        };
        match words.last_mut() {
            _ if class == Class::Gap => {}
            Some(word) if class == last => word.text.push(letter),
            _ => words
                .push(Word { text: letter.into(), after: folded[..at].chars().next_back().unwrap_or(' ') }),
        }
        last = class;
    }
    words
}

/// Returns whether a character is a whole syllable: Han or Hangul. Many words have only two.
pub(super) fn is_syllable(letter: char) -> bool {
    matches!(
        letter,
        '\u{3005}'..='\u{3007}' | '\u{3400}'..='\u{9fff}' | '\u{ac00}'..='\u{d7af}' | '\u{f900}'..='\u{faff}'
            | '\u{20000}'..='\u{3ffff}'
    )
}

/// Also Thai, Lao, Myanmar, Khmer and kana. Korean has spaces, but not within its compounds.
pub(super) fn is_unspaced(letter: char) -> bool {
    is_syllable(letter)
        || matches!(
            letter,
            '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3040}'..='\u{30ff}'
        )
}

/// Returns whether a word can have plurals, typos and parts.
pub(super) fn is_spelled(word: &str) -> bool {
    word.starts_with(|letter: char| !letter.is_numeric() && !is_unspaced(letter))
}

/// Returns each character of a run together with the next one. The last one stands alone.
fn pairs(run: &str) -> impl Iterator<Item = String> {
    run.char_indices().map(|(at, _)| run[at..].chars().take(2).collect())
}

/// Returns the tokens that the index holds for some texts, with spaces between them.
pub(crate) fn indexed(texts: impl Iterator<Item = impl AsRef<str>>) -> String {
    let mut tokens = Vec::new();
    for text in texts {
        if !tokens.is_empty() {
            tokens.push(BREAK.to_owned());
        }
        let words = split(text.as_ref());
        let quantities = Vec::from_iter(quantities(&words).map(|(_, token)| token));
        for Word { text: word, .. } in words {
            if word.starts_with(is_unspaced) { tokens.extend(pairs(&word)) } else { tokens.push(word) }
        }
        tokens.extend(quantities);
    }
    tokens.join(" ")
}

/// Returns the FTS5 query for a word, or for a run anywhere within a longer one. Words have no quotes, so they stay text
/// (<https://sqlite.org/fts5.html#fts5_strings>).
pub(super) fn term(word: &str) -> String {
    match word.chars().count() {
        _ if !word.starts_with(is_unspaced) => format!("\"{word}\""),
        1 => format!("\"{word}\"*"),
        length => format!("\"{}\"", pairs(word).take(length - 1).collect::<Vec<_>>().join(" ")),
    }
}

/// Returns the FTS5 queries for words that follow each other, with each form of the last one.
pub(super) fn phrases(words: &[impl AsRef<str>]) -> Vec<String> {
    let Some((last, others)) = words.split_last() else { return Vec::new() };
    // A run may be part of a longer one, so its neighbours are unknown.
    let has_run = words.iter().any(|word| word.as_ref().starts_with(is_unspaced));
    let start: String =
        others.iter().map(|word| term(word.as_ref()) + if has_run { " AND " } else { " + " }).collect();
    let forms = other_forms(last.as_ref());
    let forms = forms.iter().map(String::as_str).chain([last.as_ref()]);
    forms.map(|form| format!("({start}{})", term(form))).collect()
}

/// Returns what may be the plural or the singular of a word, by the regular rules of English.
pub(super) fn other_forms(word: &str) -> Vec<String> {
    const ENDINGS: [(&str, &str); 10] = [
        ("", "s"),
        ("s", "ses"),
        ("x", "xes"),
        ("z", "zes"),
        ("ch", "ches"),
        ("sh", "shes"),
        ("o", "oes"),
        ("y", "ies"),
        ("f", "ves"),
        ("ife", "ives"),
    ];
    let swap = |from: &str, to: &str| {
        let stem = word.strip_suffix(from).filter(|stem| !stem.is_empty())?;
        // `glass` is not the plural of `glas`, nor `as` that of `a`.
        let is_regular = !(from.is_empty() || to.is_empty()) || stem.len() > 1 && !stem.ends_with('s');
        (is_regular && is_spelled(word)).then(|| format!("{stem}{to}"))
    };
    ENDINGS.into_iter().flat_map(|(one, many)| [swap(one, many), swap(many, one)]).flatten().collect()
}

/// Returns a SKU or barcode as it is compared. A UPC is an EAN without its leading zero.
pub(crate) fn code(text: &str) -> String {
    match compact(text) {
        code if code.is_empty() => fold(text),
        code if code.len() >= 12 && code.bytes().all(|byte| byte.is_ascii_digit()) => format!("{code:0>14}"),
        code => code,
    }
}

/// Returns the text of HTML, as far as its words matter.
pub(crate) fn plain(html: &str) -> String {
    let mut text = String::with_capacity(html.len());
    let mut rest = html;
    while let Some(at) = rest.find(['<', '&']) {
        text.push_str(&rest[..at]);
        let is_tag = rest[at..].starts_with('<');
        let after = &rest[at + 1..];
        rest = if is_tag { after_tag(after, &mut text) } else { after_entity(after, &mut text) };
    }
    text + rest
}

fn after_tag<'a>(rest: &'a str, text: &mut String) -> &'a str {
    let is_named = |names: &[&str]| {
        let name = rest.trim_start_matches('/').split(|letter: char| !letter.is_ascii_alphanumeric()).next();
        name.is_some_and(|name| names.iter().any(|known| known.eq_ignore_ascii_case(name)))
    };
    if !is_named(&["b", "i", "u", "em", "strong", "wbr"]) {
        text.push(' ');
    }
    let end = match rest.chars().next() {
        Some('!') if rest.starts_with("!--") => "-->",
        Some('/' | '!') => ">",
        Some(first) if first.is_ascii_alphabetic() => ">",
        _ => return rest,
    };
    let after = rest.split_once(end).map_or("", |(_, after)| after);
    // Descriptions from before they were cleaned may have these.
    let is_code = !rest.starts_with('/') && is_named(&["script", "style"]);
    if is_code { after.find("</").map_or("", |at| &after[at..]) } else { after }
}

fn after_entity<'a>(rest: &'a str, text: &mut String) -> &'a str {
    let length =
        rest.bytes().take(32).take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'#').count();
    let (name, Some(after)) = (&rest[..length], rest[length..].strip_prefix(';')) else {
        text.push(' ');
        return rest;
    };
    let number = name.strip_prefix('#').and_then(|number| match number.strip_prefix(['x', 'X']) {
        Some(hex) => u32::from_str_radix(hex, 16).ok(),
        None => number.parse().ok(),
    });
    match name {
        "shy" => {}
        "apos" | "rsquo" => text.push('\''),
        "szlig" => text.push('ß'),
        "aelig" | "AElig" | "oelig" | "OElig" => text.push_str(&name[..2]),
        _ if name.get(1..).is_some_and(|accent| ACCENTS.contains(&accent)) => text.push_str(&name[..1]),
        _ => text.push(number.and_then(char::from_u32).unwrap_or(' ')),
    }
    after
}

#[cfg(test)]
mod tests {
    use super::{indexed, other_forms, plain, words};

    #[test]
    fn texts_become_words() {
        let check = |html: &str, expected: &str| assert_eq!(words(&plain(html)).join(" "), expected);
        check("Men's T-Shirt™, l’Eau 8GB ❤️", "mens t shirt l eau 8 gb");
        check("iPhone15ケース・हिन्दी น้ำ", "iphone 15 ケース हिन्दी น\u{e49}\u{e4d}\u{e32}");
        check(
            "<p class=\"x\">Caf&eacute;&nbsp;<b>n</b>oir</p><p>R&D &#x41;&#66; 5 < 6",
            "cafe noir r d ab 5 6",
        );
        check("<style>p {color: red}</style><!-- a > b -->tea<br", "tea");
        assert_eq!(indexed(["绿茶叶 A", "b"].into_iter()), "绿茶 茶叶 叶 a ¦ b");
    }

    #[test]
    fn regular_plurals_go_both_ways() {
        let are_forms = |one: &str, other: &str| other_forms(one).iter().any(|form| form == other);
        for pair in "cup:cups box:boxes glass:glasses battery:batteries knife:knives shelf:shelves".split(' ')
        {
            let (one, many) = pair.split_once(':').unwrap();
            assert!(are_forms(one, many) && are_forms(many, one), "{pair}");
        }
        assert!(!are_forms("tap", "tapes") && !are_forms("a", "as") && !are_forms("80", "80s"));
    }
}
