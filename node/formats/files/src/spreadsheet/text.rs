//! Decodes a file to UTF-8 text, piece by piece. It also knows the line on which each row begins.

use std::collections::VecDeque;
use std::io::{self, Read};

use encoding_rs::{Decoder, DecoderResult};

use super::{Encoding, unreadable};

/// The number of bytes that are decoded at once.
pub(super) const PIECE_BYTES: usize = 64 * 1024;
/// The longest row.
pub(super) const MAX_ROW_BYTES: u64 = 1 << 20;
/// A mark that is appended to the file. It is a blank row of its own, unless a quote is still open: then it
/// becomes part of that field.
const END: &str = "\n\0\n";

/// Reads a file as UTF-8, without its byte order mark.
pub(super) struct Text<R> {
    file: R,
    decoder: Decoder,
    /// Decoded text, and the length of its part that was returned.
    text: String,
    given: usize,
    is_over: bool,
    lines: Lines,
}

impl<R: Read> Text<R> {
    pub(super) fn of(file: R, encoding: Encoding) -> Self {
        let decoder = encoding.0.new_decoder_with_bom_removal();
        Self { file, decoder, text: String::new(), given: 0, is_over: false, lines: Lines::default() }
    }

    /// Returns the line, from 1, of the row at or after `byte` of the text. Call it in the order of the rows.
    pub(super) fn line_at(&mut self, byte: u64) -> u32 {
        self.lines.at(byte)
    }

    fn fill(&mut self) -> io::Result<()> {
        let mut raw = vec![0; PIECE_BYTES];
        let read = self.file.read(&mut raw)?;
        self.given = 0;
        self.is_over = read == 0;
        self.text.clear();
        self.text.reserve(self.decoder.max_utf8_buffer_length_without_replacement(read).unwrap_or_default());
        let (result, _) =
            self.decoder.decode_to_string_without_replacement(&raw[..read], &mut self.text, self.is_over);
        self.lines.take(self.text.as_bytes());
        if result != DecoderResult::InputEmpty {
            let encoding = Encoding(self.decoder.encoding());
            let detail =
                format!("this row is not {encoding}: save the file as \"CSV UTF-8\", or set its `encoding`");
            return Err(unreadable(self.lines.line, detail));
        }
        if self.lines.byte - self.lines.row > MAX_ROW_BYTES {
            let row = self.lines.at(self.lines.row);
            return Err(unreadable(
                row,
                "this row is longer than 1 MiB: check for a quote that is never closed",
            ));
        }
        if self.is_over {
            self.text.push_str(END);
        }
        Ok(())
    }
}

impl<R: Read> Read for Text<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.given == self.text.len() {
            if self.is_over {
                return Ok(0);
            }
            self.fill()?;
        }
        let length = out.len().min(self.text.len() - self.given);
        out[..length].copy_from_slice(&self.text.as_bytes()[self.given..self.given + length]);
        self.given += length;
        Ok(length)
    }
}

/// Returns whether a field contains the mark at the end of the file: then its quote was not closed.
pub(super) fn runs_over_end(field: &str) -> bool {
    field.ends_with(END)
}

/// The lines of the text that the CSV reader has, and that nobody has asked for yet. The reader's own line
/// numbers are wrong for two forms of line ends. After CR LF it names the line of the line break before the
/// row, and after CR always line 1.
#[derive(Debug)]
struct Lines {
    /// The number of bytes seen, and the start of the row that was asked for last.
    byte: u64,
    row: u64,
    line: u32,
    /// Whether nothing of this line was seen yet, and whether the previous byte was a CR.
    is_fresh: bool,
    is_after_cr: bool,
    /// First byte and number of each line that is not empty.
    begun: VecDeque<(u64, u32)>,
}

impl Default for Lines {
    fn default() -> Self {
        Self { byte: 0, row: 0, line: 1, is_fresh: true, is_after_cr: false, begun: VecDeque::new() }
    }
}

impl Lines {
    fn take(&mut self, text: &[u8]) {
        for byte in text {
            match byte {
                b'\n' if self.is_after_cr => {}
                b'\n' | b'\r' => {
                    self.line = self.line.saturating_add(1);
                    self.is_fresh = true;
                }
                _ if self.is_fresh => {
                    self.begun.push_back((self.byte, self.line));
                    self.is_fresh = false;
                }
                _ => {}
            }
            self.is_after_cr = *byte == b'\r';
            self.byte += 1;
        }
    }

    fn at(&mut self, byte: u64) -> u32 {
        self.row = byte;
        while self.begun.front().is_some_and(|(begun, _)| *begun < byte) {
            self.begun.pop_front();
        }
        self.begun.front().map_or(self.line, |(_, line)| *line)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::{END, Encoding, Lines, Text};

    fn read(bytes: &[u8], label: &str) -> String {
        let encoding = Encoding::shown_by(bytes).unwrap_or(label.parse().unwrap());
        let mut text = String::new();
        Text::of(bytes, encoding).read_to_string(&mut text).unwrap();
        text.strip_suffix(END).unwrap().to_owned()
    }

    #[test]
    fn every_form_is_the_same_text() {
        let text = "Handle\nGr\u{fc}n \u{20ac} \u{1f375}\r\n";
        let units = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<u8>>();
        let little = units(u16::to_le_bytes);
        let big = units(u16::to_be_bytes);
        for bytes in [
            text.as_bytes().to_vec(),
            ["\u{feff}".as_bytes(), text.as_bytes()].concat(),
            [&b"\xff\xfe"[..], &little].concat(),
            [&b"\xfe\xff"[..], &big].concat(),
            little,
            big,
        ] {
            assert_eq!(read(&bytes, "utf-8"), text, "{bytes:x?}");
        }
        assert_eq!(
            read(b"Handle\nGr\xfcn \x80 \x93x\x94", "windows-1252"),
            "Handle\nGr\u{fc}n \u{20ac} \u{201c}x\u{201d}"
        );
    }

    #[test]
    fn a_character_that_is_cut_in_two_by_a_piece_is_whole() {
        let text = format!("x{}", "\u{1f375}".repeat(50_000));
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(read(&[&b"\xff\xfe"[..], &bytes].concat(), "utf-8"), text);
    }

    #[test]
    fn every_kind_of_line_break_counts_once() {
        for file in ["ab\ncd\n\nef", "ab\r\ncd\r\n\r\nef", "ab\rcd\r\ref"] {
            let mut lines = Lines::default();
            lines.take(file.as_bytes());
            let at = |text: &str| file.find(text).unwrap() as u64;
            let before = |text: &str| at(text) - 1;
            assert_eq!(
                [lines.at(at("ab")), lines.at(before("cd")), lines.at(before("ef"))],
                [1, 2, 4],
                "{file:?}"
            );
            assert_eq!(lines.at(u64::MAX), 4);
        }
    }
}
