//! Reads text files as programs save them: UTF-8 with or without a byte-order mark, and UTF-16 with one, as
//! Notepad and PowerShell's `>` write it.

use std::borrow::Cow;

/// Why a file cannot be read as text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    #[error("line {line} has a byte that is not UTF-8: save the file as UTF-8")]
    Bytes { line: usize },
    #[error(
        "line {line} has zero bytes, which suggests UTF-16 without a byte-order mark: save the file as UTF-8"
    )]
    Zeros { line: usize },
    #[error("the file is invalid or truncated UTF-16: save the file as UTF-8")]
    Torn,
}

/// Returns the text of a file, without its byte-order mark.
///
/// # Errors
/// If the file has another encoding, or is not text.
pub fn saved_text(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    match bytes {
        [0xef, 0xbb, 0xbf, rest @ ..] => utf8(rest).map(Cow::Borrowed),
        [0xff, 0xfe, rest @ ..] => String::from_utf16le(rest).map(Cow::Owned).map_err(|_| NotText::Torn),
        [0xfe, 0xff, rest @ ..] => String::from_utf16be(rest).map(Cow::Owned).map_err(|_| NotText::Torn),
        _ => utf8(bytes).map(Cow::Borrowed),
    }
}

fn utf8(bytes: &[u8]) -> Result<&str, NotText> {
    let line_at = |at: usize| 1 + bytes[..at].iter().filter(|byte| **byte == b'\n').count();
    if let Some(at) = bytes.iter().position(|byte| *byte == 0) {
        return Err(NotText::Zeros { line: line_at(at) });
    }
    std::str::from_utf8(bytes).map_err(|error| NotText::Bytes { line: line_at(error.valid_up_to()) })
}

/// Returns a hint about a typographic character on a line, from 1, at which a parser failed; empty if the line has
/// none. The hint quotes this one character, so it reveals nothing else of the line.
#[expect(clippy::disallowed_methods, reason = "apply reads no files")]
pub fn meant(text: &str, line: usize) -> String {
    let odd = text.lines().nth(line.saturating_sub(1)).and_then(typographic);
    odd.map_or(String::new(), |(char, plain)| {
        format!(
            "; line {line} has `{}`, which word processors insert: replace it with {plain}",
            char.escape_debug()
        )
    })
}

/// Finds a character that word processors and web pages write in place of a plain one, and returns both.
fn typographic(text: &str) -> Option<(char, &'static str)> {
    text.chars().find_map(|char| {
        let plain = match char {
            '“' | '”' | '„' | '«' | '»' | '″' => "a plain \"",
            '‘' | '’' | '‚' | '′' => "a plain '",
            '–' | '—' | '−' => "a plain -",
            '\u{a0}' | '\u{2007}' | '\u{202f}' => "a plain space",
            '\u{200b}' | '\u{feff}' => "nothing",
            _ => return None,
        };
        Some((char, plain))
    })
}

#[cfg(test)]
mod tests {
    use super::{NotText, meant, saved_text, typographic};

    const TEXT: &str = "[a]\nb = \"ü €\"\n";

    fn utf16(unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        "\u{feff}".encode_utf16().chain(TEXT.encode_utf16()).flat_map(unit).collect()
    }

    #[test]
    fn however_it_is_saved_it_is_the_same_text() {
        let marked = ["\u{feff}", TEXT].concat();
        for bytes in
            [TEXT.as_bytes(), marked.as_bytes(), &utf16(u16::to_le_bytes), &utf16(u16::to_be_bytes), b""]
        {
            let expect = if bytes.is_empty() { "" } else { TEXT };
            assert_eq!(saved_text(bytes).unwrap(), expect, "{bytes:?}");
        }
    }

    #[test]
    fn another_encoding_is_told_with_its_line() {
        assert_eq!(saved_text(b"[a]\nb = \"\xfc\"\n"), Err(NotText::Bytes { line: 2 }));
        assert_eq!(saved_text(&utf16(u16::to_le_bytes)[2..]), Err(NotText::Zeros { line: 1 }));
        let whole = utf16(u16::to_le_bytes);
        assert_eq!(saved_text(&whole[..whole.len() - 1]), Err(NotText::Torn));
        assert_eq!(saved_text(&[0xff, 0xfe, 0x00, 0xd8]), Err(NotText::Torn));
    }

    #[test]
    fn typographic_characters_are_found() {
        assert_eq!(typographic("name = “Tea”"), Some(('“', "a plain \"")));
        assert_eq!(typographic("name\u{a0}= 1"), Some(('\u{a0}', "a plain space")));
        assert_eq!(typographic("name = \"Tee für 2 €\""), None);
        assert!(meant("a\nb = “Tea”", 2).contains("line 2 has `“`"));
        assert_eq!((meant("a\nb = “Tea”", 1), meant("“", 7)), (String::new(), String::new()));
    }
}
