//! Removes invisible characters from single-line text.

/// Returns a cleaned line: one space for each run of white space, none at the ends, and no invisible
/// characters without a meaning. Full-width forms stay, because Japanese addresses use them. Control
/// characters stay too: a later check rejects them.
pub fn line(typed: &str) -> String {
    if is_plain(typed) {
        return typed.to_owned();
    }
    let mut line = String::with_capacity(typed.len());
    let mut held = String::new();
    let mut is_apart = false;
    for c in typed.chars().filter(|c| !is_nothing(*c)) {
        if c.is_whitespace() {
            is_apart = true;
        } else if is_joiner(c) {
            held.push(c);
        } else {
            if is_apart && !line.is_empty() {
                end_word(&mut line, &held);
                line.push(' ');
            } else if line.chars().next_back().is_some_and(is_joined) {
                line.push_str(&held);
            }
            held = String::new();
            is_apart = false;
            line.push(c);
        }
    }
    end_word(&mut line, &held);
    line
}

/// Returns whether a text is words of ASCII with one space between them, as most are.
fn is_plain(typed: &str) -> bool {
    let bytes = typed.as_bytes();
    bytes.iter().all(|byte| (b' '..=b'~').contains(byte))
        && bytes.trim_ascii().len() == bytes.len()
        && bytes.windows(2).all(|two| two != b"  ")
}

/// Ends a word. A joiner at its end shapes the last letter in some Indian scripts, where it is a part of the
/// spelling.
fn end_word(line: &mut String, held: &str) {
    if held.starts_with('\u{200d}') && line.chars().next_back().is_some_and(is_joined) {
        line.push('\u{200d}');
    }
}

/// Returns the first and the second line of an address. Further lines that were typed into the first move to the
/// second, unless that has text already.
pub fn lines(first: &str, second: Option<&str>) -> (String, Option<String>) {
    let second = second.map(|second| joined(second.split(is_line_end)));
    let mut parts = first.split(is_line_end).filter(|part| !line(part).is_empty());
    if second.as_ref().is_some_and(|second| !second.is_empty()) {
        return (joined(parts), second);
    }
    let first = parts.next().map(line).unwrap_or_default();
    let rest = joined(parts);
    (first, if rest.is_empty() { second } else { Some(rest) })
}

fn joined<'a>(parts: impl Iterator<Item = &'a str>) -> String {
    parts.map(line).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ")
}

pub fn is_line_end(c: char) -> bool {
    matches!(c, '\n' | '\r' | '\u{b}' | '\u{c}' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

/// Returns a cleaned code: a line whose full-width forms and dashes are those of ASCII.
pub fn code(typed: &str) -> String {
    if is_plain(typed) {
        return typed.to_owned();
    }
    let plain = |c: char| match c {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(c) - 0xfee0).unwrap_or(c),
        // The last one is the long vowel of Japanese, which Japanese keyboards write for a dash.
        '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{30fc}' => '-',
        _ => c,
    };
    line(&typed.chars().map(plain).collect::<String>())
}

/// Returns a text without invisible characters, and without white space at its ends.
pub fn visible(typed: &str) -> String {
    let visible: String = typed.chars().filter(|c| !is_nothing(*c) && !is_joiner(*c)).collect();
    visible.trim().to_owned()
}

/// Returns whether a character is invisible and has no meaning in one line. These are soft hyphens, spaces of
/// no width, byte-order marks, and the marks that messengers and phones put around a text to keep its
/// direction.
fn is_nothing(c: char) -> bool {
    matches!(
        c,
        '\u{ad}' | '\u{200b}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}'
    )
}

/// Returns whether a character is invisible but part of the spelling in some scripts. These are the joiners
/// of Persian, of Indian scripts and of emoji, and the marks of direction between letters.
fn is_joiner(c: char) -> bool {
    matches!(c, '\u{200c}'..='\u{200f}' | '\u{61c}' | '\u{180e}')
}

/// Returns whether a joiner after this character can have a meaning: Hebrew is the first script in which it
/// can.
fn is_joined(c: char) -> bool {
    c >= '\u{590}'
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};

    use super::{code, line, lines, visible};

    #[test]
    fn a_line_has_what_people_see() {
        let check = |typed: &str, expect: &str| assert_eq!(line(typed), expect, "{typed:?}");
        check("Ada Lovelace", "Ada Lovelace");
        check(" Ada\u{a0} Lovelace\n", "Ada Lovelace");
        check("\u{feff}Ada\u{200b} \u{200b}Love\u{ad}lace\u{3000}", "Ada Lovelace");
        check("\u{2068}Ada\u{2069}\u{200e}", "Ada");
        check("A\u{200d}da", "Ada");
        for kept in [
            "علی\u{200c}رضا",
            "क्\u{200d}ष",
            "👩\u{200d}🌾",
            "１丁目",
            "Müller-Lüdenscheidt",
            "a\u{0}b",
            "李 明",
            "മോഹന്\u{200d}",
            "മോഹന്\u{200d} ക",
        ] {
            check(kept, kept);
        }
        check("\u{200c}علی\u{200c} رضا\u{200c}", "علی رضا");
        check(" \u{200b}\t", "");
    }

    #[test]
    fn a_line_of_an_address_may_be_several() {
        let check = |first: &str, second: Option<&str>, expect: (&str, Option<&str>)| {
            let (line1, line2) = lines(first, second);
            assert_eq!((line1.as_str(), line2.as_deref()), expect, "{first:?} {second:?}");
        };
        check("1 Main St\r\nBack door", None, ("1 Main St", Some("Back door")));
        check(
            "1 Main St\nBack door\n\nRing twice\n",
            Some(" "),
            ("1 Main St", Some("Back door, Ring twice")),
        );
        check("1 Main St\r\nBack door", Some("3rd\nfloor"), ("1 Main St, Back door", Some("3rd, floor")));
        check("\n1\tMain St\n", None, ("1 Main St", None));
        check("1 Main St", Some(""), ("1 Main St", Some("")));
        check("", None, ("", None));
    }

    #[test]
    fn a_code_is_in_ascii_where_it_can_be() {
        let check = |typed: &str, expect: &str| assert_eq!(code(typed), expect, "{typed:?}");
        check("１００-０００１", "100-0001");
        check("１００ー０００１", "100-0001");
        check("10115\u{a0}", "10115");
        check("SW1A 1AA", "SW1A 1AA");
        assert_eq!(visible(" TEA\u{200b}-1  A\n"), "TEA-1  A");
    }

    proptest! {
        #[test]
        fn reading_twice_is_reading_once(text in any::<String>()) {
            let once = line(&text);
            let coded = code(&text);
            assert_eq!(line(&once), once);
            assert_eq!(code(&coded), coded);
        }
    }
}
