//! The credential: an access token or API key, which is never printed.

use std::fmt;
use std::io::Read;
use std::path::Path;

use shop::input::saved_text;

use crate::failure::Failure;

/// The maximum size of a token. Access tokens (JWT) are the longest, at about one kilobyte.
const MAX_BYTES: usize = 8 * 1024;

/// An access token or API key, as sent after `Authorization: Bearer` (RFC 6750).
#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    secret: String,
    /// The option, variable, file or profile that it came from.
    pub source: String,
}

impl Token {
    /// Checks that the text can be sent in a header. White space around it is removed.
    pub fn parse(text: &str, source: &str) -> Result<Self, Failure> {
        let text = text.trim();
        if text.is_empty() {
            return Err(Failure::Usage(format!("{source} contains no token")));
        }
        if text.len() > MAX_BYTES || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Failure::Usage(format!(
                "{source} contains no valid token: expected at most {MAX_BYTES} visible ASCII characters without spaces"
            )));
        }
        Ok(Self { secret: text.to_owned(), source: source.to_owned() })
    }

    /// Reads the token from a file, or from stdin if the path is `-`.
    pub fn read(path: &Path) -> Result<Self, Failure> {
        if path == Path::new("-") {
            return Self::from_reader(std::io::stdin().lock(), "stdin");
        }
        let source = path.display().to_string();
        let file = std::fs::File::open(path)
            .map_err(|error| Failure::Usage(format!("cannot open {source}: {error}")))?;
        Self::from_reader(file, &source)
    }

    /// Reads a token of at most 8 KiB.
    pub fn from_reader(reader: impl Read, source: &str) -> Result<Self, Failure> {
        let unreadable =
            |error: &dyn fmt::Display| Failure::Usage(format!("cannot read a token from {source}: {error}"));
        let mut bytes = Vec::new();
        // UTF-16 takes two bytes for each character, and has a byte order mark.
        reader.take(2 * MAX_BYTES as u64 + 4).read_to_end(&mut bytes).map_err(|error| unreadable(&error))?;
        Self::parse(&saved_text(&bytes).map_err(|error| unreadable(&error))?, source)
    }

    /// Returns the secret, for the request's header and the profile file only.
    pub fn reveal(&self) -> &str {
        &self.secret
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_cut_checked_and_never_shown() {
        let token = Token::parse(" sk_abc\n", "stdin").unwrap();
        assert_eq!(token.reveal(), "sk_abc");
        assert!(!format!("{token:?}").contains("abc"));
        for wrong in ["", "  \n", "two words", "caf\u{e9}", &"x".repeat(MAX_BYTES + 1)] {
            assert!(Token::parse(wrong, "here").is_err(), "{wrong}");
        }
    }

    #[test]
    fn it_is_read_however_an_editor_saves_it() {
        let utf16: Vec<u8> = "\u{feff}sk_abc\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for content in ["\u{feff}sk_abc\n".as_bytes(), &utf16] {
            assert_eq!(Token::from_reader(content, "here").unwrap().reveal(), "sk_abc", "{content:?}");
        }
    }

    #[test]
    fn a_refusal_never_quotes_the_token() {
        let failure = Token::parse("top secret", "stdin").unwrap_err();
        assert!(!failure.to_string().contains("secret"), "{failure}");
    }
}
