//! Finds the character encoding of a text file.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Seek};
use std::str::FromStr;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::text::{MAX_ROW_BYTES, PIECE_BYTES};
use super::unreadable;

/// The maximum number of bytes used to detect an encoding.
const MAX_SAMPLE_BYTES: usize = 256 * 1024;
/// A line in another encoding is rarely valid UTF-8 by chance. One in this many means that encodings are mixed.
const MIXED_ONE_IN: u32 = 10;

/// A character encoding, by any of its labels in the WHATWG Encoding Standard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(try_from = "String", into = "String")]
#[schema(value_type = String, example = "windows-1252")]
pub struct Encoding(pub(super) &'static encoding_rs::Encoding);

/// The error for a text that names no encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected an encoding like utf-8, windows-1252, windows-1250, shift_jis or macintosh")]
pub struct UnknownEncoding;

impl Encoding {
    /// Returns the encoding that a file's first bytes show. UTF-16 without a byte order mark has a zero beside each
    /// of its first letters, which are those of the header.
    pub(super) fn shown_by(first: &[u8]) -> Option<Self> {
        match first {
            [1..=255, 0, 1..=255, 0, ..] => Some(Self(UTF_16LE)),
            [0, 1..=255, 0, 1..=255, ..] => Some(Self(UTF_16BE)),
            _ => encoding_rs::Encoding::for_bom(first).map(|(encoding, _)| Self(encoding)),
        }
    }

    /// Returns the encoding of a whole file, and a note for the user.
    pub(super) fn detect(
        file: &mut (impl Read + Seek),
        charset: Option<Self>,
    ) -> io::Result<(Self, Option<String>)> {
        // Programs often name a wrong charset. A file that is valid UTF-8 throughout is almost certainly UTF-8.
        if is_utf8(&mut *file)? {
            return Ok((Self(UTF_8), None));
        }
        if let Some(named) = charset.filter(|named| named.0 != UTF_8 && named.0.is_ascii_compatible()) {
            return Ok((named, named.read_as()));
        }
        file.rewind()?;
        let (guess, word) = guess(&sample(file)?);
        let word: String = word.chars().take(30).collect();
        Ok((guess, Some(format!("read as {guess} (if {word:?} is misspelled, set the file's `encoding`)"))))
    }

    pub(super) fn read_as(self) -> Option<String> {
        (self.0 != UTF_8).then(|| format!("read as {self}"))
    }
}

/// Returns the likeliest encoding, and the word by which a person can tell best whether it is right.
fn guess(sample: &[u8]) -> (Encoding, String) {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(sample, false);
    let mut guess = detector.guess(None, Utf8Detection::Deny);
    let (text, _) = guess.decode_without_bom_handling(sample);
    let is_foreign = |word: &&str| {
        let (bytes, ..) = guess.encode(word);
        let (western, _) = WINDOWS_1252.decode_without_bom_handling(&bytes);
        western != *word && word.chars().filter(|c| c.is_alphabetic()).count() > 1
    };
    if let Some(word) = words(&text).find(is_foreign) {
        return (Encoding(guess), word.to_owned());
    }
    // The detector prefers letters to symbols, and so takes the `£50` of an English file for a Polish `Ł50`.
    if guess.is_single_byte() {
        guess = WINDOWS_1252;
    }
    let (text, _) = guess.decode_without_bom_handling(sample);
    let with_letter = words(&text).find(|word| word.chars().any(|c| !c.is_ascii() && c.is_alphabetic()));
    (Encoding(guess), with_letter.or_else(|| words(&text).next()).unwrap_or_default().to_owned())
}

/// Returns the words that are not ASCII.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let separates = |c: char| c.is_whitespace() || (c.is_ascii() && !c.is_ascii_alphanumeric());
    text.split(separates).filter(|word| !word.is_ascii())
}

fn is_utf8(mut file: impl Read) -> io::Result<bool> {
    let mut piece = vec![0; PIECE_BYTES];
    let mut kept = 0;
    loop {
        let read = file.read(&mut piece[kept..])?;
        let given = &piece[..kept + read];
        let valid = match std::str::from_utf8(given) {
            Ok(_) => given.len(),
            // The end of a piece may cut a character.
            Err(error) if error.error_len().is_none() && read > 0 => error.valid_up_to(),
            Err(_) => return Ok(false),
        };
        if read == 0 {
            return Ok(true);
        }
        let end = given.len();
        piece.copy_within(valid..end, 0);
        kept = end - valid;
    }
}

/// Returns the first lines that are not UTF-8. It rejects a file with mixed encodings, because any one of them would
/// garble a part.
fn sample(file: impl Read) -> io::Result<Vec<u8>> {
    let mut file = BufReader::new(file);
    let mut line = Vec::new();
    let mut sample = Vec::new();
    let mut number = 0u32;
    let mut first_other = None;
    let mut utf8 = 0u32;
    let mut other = 0u32;
    while file.by_ref().take(MAX_ROW_BYTES).read_until(b'\n', &mut line)? > 0 {
        let ended = line.strip_suffix(b"\r\n").unwrap_or(&line);
        for line in ended.split(|byte| *byte == b'\r') {
            number = number.saturating_add(1);
            if std::str::from_utf8(line).is_ok() {
                utf8 += u32::from(!line.is_ascii());
                continue;
            }
            other += 1;
            first_other.get_or_insert(number);
            if sample.len() < MAX_SAMPLE_BYTES {
                sample.extend_from_slice(line);
                sample.push(b'\n');
            }
        }
        line.clear();
    }
    if utf8.saturating_mul(MIXED_ONE_IN) >= other {
        let detail = "this row is not UTF-8, but other rows are: retype its special characters, and save the file \
                      as \"CSV UTF-8\"";
        return Err(unreadable(first_other.unwrap_or(0), detail));
    }
    Ok(sample)
}

impl Default for Encoding {
    fn default() -> Self {
        Self(UTF_8)
    }
}

impl FromStr for Encoding {
    type Err = UnknownEncoding;

    fn from_str(label: &str) -> Result<Self, UnknownEncoding> {
        encoding_rs::Encoding::for_label_no_replacement(label.as_bytes()).map(Self).ok_or(UnknownEncoding)
    }
}

impl TryFrom<String> for Encoding {
    type Error = UnknownEncoding;

    fn try_from(label: String) -> Result<Self, UnknownEncoding> {
        label.parse()
    }
}

impl From<Encoding> for String {
    fn from(encoding: Encoding) -> Self {
        encoding.to_string()
    }
}

impl fmt::Display for Encoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.name().to_ascii_lowercase())
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::{Encoding, PIECE_BYTES, is_utf8};

    #[test]
    fn utf8_is_known_wherever_the_pieces_end() {
        let text = format!("a{}", "\u{20ac}".repeat(PIECE_BYTES));
        assert!(is_utf8(text.as_bytes()).unwrap());
        let check = |bytes: &[u8], expect| assert_eq!(is_utf8(bytes).unwrap(), expect, "{bytes:?}");
        check(b"", true);
        check("K\u{e4}se".as_bytes(), true);
        check(b"K\xe4se", false);
        check("cut \u{e4}".as_bytes().split_last().unwrap().1, false);
    }

    #[test]
    fn the_encodings_of_excel_are_detected() {
        for (label, title) in [
            ("windows-1252", "Grüner Tee für 5 €"),
            ("windows-1252", "Free over £50"),
            ("windows-1252", "Thé à la menthe"),
            ("windows-1250", "Przesyłka ekspresowa, duża"),
            ("windows-1251", "Зелёный чай"),
            ("shift_jis", "緑茶のギフトセット"),
            ("gbk", "绿茶礼品套装"),
        ] {
            let text = format!("Handle;Title\r\ntea;{title}\r\n");
            let bytes = label.parse::<Encoding>().unwrap().0.encode(&text).0;
            let (found, words) = Encoding::detect(&mut Cursor::new(&bytes), None).unwrap();
            assert_eq!(found.0.decode(&bytes).0, text, "{words:?}");
        }
    }
}
