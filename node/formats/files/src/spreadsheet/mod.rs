//! Reads the tables that merchants upload: CSV in any encoding and with any separator, also zipped, and `.xlsx` workbooks.
//!
//! The module turns a file into rows of text, and knows nothing about their meaning. It never replaces or skips
//! what it cannot read: that is an [`Unreadable`] error. Callers read all rows before they change anything.

mod archive;
mod encoding;
mod text;
mod workbook;
mod workbook_size;

use std::io::{self, Chain, Cursor, Read, Seek, Take};
use std::sync::Arc;

use csv::StringRecord;
use shop::Detail;

use self::archive::Unpacked;
pub use self::encoding::{Encoding, UnknownEncoding};
use self::text::Text;

/// The bytes and the rows at the file's start that are searched for the header.
const START_BYTES: u64 = 64 * 1024;
const ROWS_ABOVE: usize = 20;
/// The separators that programs write: comma, semicolon where the comma is a decimal sign, tab, and the
/// vertical bar.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// An error in the file's content. It is wrapped in an [`io::Error`]; use `downcast` to extract it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct Unreadable {
    /// The row, from 1; 0 stands for the whole file.
    pub row: u32,
    pub detail: Detail,
}

pub(crate) fn unreadable(row: u32, detail: impl Into<Detail>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, Unreadable { row, detail: detail.into() })
}

/// How a file is written.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Spreadsheet {
    encoding: Encoding,
    /// A workbook's worksheet as CSV, or the CSV in an archive. It is read in place of the file.
    unpacked: Option<Arc<[u8]>>,
    is_workbook: bool,
    separator: u8,
    /// The number of rows before the header: a title, or the `sep=;` of Excel.
    above: usize,
    pub header: StringRecord,
    /// How the file was read, for people; `None` for CSV in UTF-8.
    pub read_as: Option<Detail>,
}

impl Spreadsheet {
    /// Finds out how a file is written. The header is the first row with the highest `rank`. `encoding` is the user's
    /// choice, and `charset` is a program's label, which counts only if the file is not UTF-8.
    ///
    /// # Errors
    /// If the file cannot be read, with [`Unreadable`] if its content is the cause.
    pub fn open<K: Ord>(
        file: &mut (impl Read + Seek),
        encoding: Option<Encoding>,
        charset: Option<Encoding>,
        rank: impl Fn(&StringRecord) -> K,
    ) -> io::Result<Self> {
        let mut sheet = Self { separator: b',', ..Self::default() };
        if archive::is_one(&first_bytes(file)?) {
            let Unpacked { csv, is_workbook, read_as } = archive::unpack(&mut *file)?;
            let mut notes = vec![read_as];
            if !is_workbook {
                let (found, note) = encoding_of(&mut Cursor::new(&csv[..]), encoding, charset)?;
                sheet.encoding = found;
                notes.extend(note);
            }
            sheet.unpacked = Some(csv.into());
            sheet.is_workbook = is_workbook;
            sheet.read_as = Detail::list(notes);
        } else {
            (sheet.encoding, sheet.read_as) = encoding_of(file, encoding, charset)?;
        }
        file.rewind()?;
        let mut start = Vec::new();
        sheet.text(&mut *file).take(START_BYTES).read_to_end(&mut start)?;
        file.rewind()?;
        let mut best = rank(&sheet.header);
        for separator in SEPARATORS {
            let records = reader(&start[..], separator).into_records().map_while(Result::ok);
            for (above, record) in records.take(ROWS_ABOVE).enumerate() {
                let rank = rank(&record);
                if rank > best {
                    best = rank;
                    sheet.separator = separator;
                    sheet.above = above;
                    sheet.header = record;
                }
            }
        }
        Ok(sheet)
    }

    /// Returns whether the file is a workbook. Its numbers have a decimal point, whatever the user's language.
    pub fn is_workbook(&self) -> bool {
        self.is_workbook
    }

    /// Begins to read, with the header as the current row. `file` is the opened file, at its beginning.
    ///
    /// # Errors
    /// As [`Spreadsheet::open`].
    pub fn rows<R: Read>(&self, file: R) -> io::Result<Rows<R>> {
        let reader = reader(self.text(file), self.separator);
        let mut rows =
            Rows { reader, record: StringRecord::new(), number: 0, counts_lines: !self.is_workbook() };
        for _ in 0..=self.above {
            rows.read()?;
        }
        Ok(rows)
    }

    fn text<R: Read>(&self, file: R) -> Text<Source<R>> {
        let file = file.take(if self.unpacked.is_some() { 0 } else { u64::MAX });
        Text::of(Cursor::new(self.unpacked.clone().unwrap_or_default()).chain(file), self.encoding)
    }
}

fn first_bytes(file: &mut (impl Read + Seek)) -> io::Result<Vec<u8>> {
    let mut first = Vec::new();
    file.by_ref().take(4).read_to_end(&mut first)?;
    file.rewind()?;
    Ok(first)
}

/// Returns the encoding of a text, and a note about it.
fn encoding_of(
    file: &mut (impl Read + Seek),
    chosen: Option<Encoding>,
    charset: Option<Encoding>,
) -> io::Result<(Encoding, Option<Detail>)> {
    let (encoding, note) = match Encoding::shown_by(&first_bytes(file)?).or(chosen) {
        Some(known) => (known, known.read_as()),
        None => Encoding::detect(file, charset)?,
    };
    Ok((encoding, note.map(Detail::from)))
}

/// Unpacked text or a file: the other one is empty.
type Source<R> = Chain<Cursor<Arc<[u8]>>, Take<R>>;

fn reader<R: Read>(text: R, separator: u8) -> csv::Reader<R> {
    csv::ReaderBuilder::new().flexible(true).has_headers(false).delimiter(separator).from_reader(text)
}

/// Reads rows one by one.
pub struct Rows<R> {
    reader: csv::Reader<Text<Source<R>>>,
    counts_lines: bool,
    /// The current row.
    pub record: StringRecord,
    /// The line on which the current row begins, or its number in a worksheet, from 1.
    pub number: u32,
}

impl<R: Read> Rows<R> {
    /// Goes to the next row that is not blank. Returns `false` at the end.
    ///
    /// # Errors
    /// As [`Spreadsheet::open`].
    pub fn advance(&mut self) -> io::Result<bool> {
        while self.read()? {
            if !self.record.as_slice().chars().all(|c| c.is_whitespace() || c.is_control()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn read(&mut self) -> io::Result<bool> {
        let byte = self.reader.position().byte();
        // A row that is too long is measured from here.
        self.reader.get_mut().line_at(byte);
        let read = self.reader.read_record(&mut self.record).map_err(|error| match error.into_kind() {
            csv::ErrorKind::Io(error) => error,
            kind => io::Error::other(format!("{kind:?}")),
        })?;
        let line = self.reader.get_mut().line_at(byte);
        self.number = if self.counts_lines { line } else { self.number.saturating_add(1) };
        if self.record.iter().next_back().is_some_and(text::runs_over_end) {
            return Err(unreadable(self.number, "a quote in this row is never closed"));
        }
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use super::{Cursor, Spreadsheet, io};

    #[test]
    fn fuzz_csv_files() {
        let text =
            "sep=;\r\nHandle;Title;Price\r\ntea;\"Grüner \"\"Tee\"\"\n100 g\";4,90\r\n\r\ncup;Cup;12\r";
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let read = |bytes: &[u8]| -> io::Result<()> {
            let sheet = Spreadsheet::open(&mut Cursor::new(bytes), None, None, |header| header.len())?;
            let mut rows = sheet.rows(bytes)?;
            let mut last = 0;
            while rows.advance()? {
                assert!(
                    rows.number > std::mem::replace(&mut last, rows.number),
                    "errors would name a wrong row"
                );
            }
            Ok(())
        };
        shopnode_fuzz::fuzz(&[text.as_bytes(), &utf16, b"SKU,Title\nT-1,Gr\xfcn\n"], |bytes| {
            read(bytes).is_ok()
        });
    }
}
