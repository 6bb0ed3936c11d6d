//! Assigns the rows of a file to products.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Read};
use std::sync::Arc;

use super::MAX_ROWS;
use super::columns::{Column, Columns, Row};
use super::handle::Handle;
use super::survey::Survey;
use super::woocommerce::Converted;
use crate::spreadsheet::{self, unreadable};

/// Reads the rows of products one by one.
pub(super) struct Rows<R> {
    rows: spreadsheet::Rows<R>,
    /// Read in place of the file's own rows, with the position of the next one.
    converted: Option<(Arc<Converted>, usize)>,
    columns: Arc<Columns>,
    read: u32,
    /// The handle of the previous row, as it is written and as it is read.
    written: String,
    handle: Option<Handle>,
}

/// The next row.
#[derive(Debug)]
pub(super) enum Next<'a> {
    /// A row of a product. `begins` says that the previous row was not of this product.
    Row {
        row: Row<'a>,
        handle: &'a Handle,
        begins: bool,
    },
    /// A row of a list of SKUs.
    Listed(Row<'a>),
    /// A row without a handle. It may belong to the product before it.
    Nameless(Row<'a>),
    End,
}

impl<R: Read> Rows<R> {
    /// Begins to read the rows below the header. The file is at its beginning.
    pub(super) fn of(file: R, survey: &Survey) -> io::Result<Self> {
        let converted = survey.converted.clone().map(|rows| (rows, 0));
        let columns = Arc::clone(&survey.columns);
        Ok(Self {
            rows: survey.sheet.rows(file)?,
            converted,
            columns,
            read: 0,
            written: String::new(),
            handle: None,
        })
    }

    /// Returns the line of the last row.
    pub(super) fn line(&self) -> u32 {
        self.rows.number
    }

    fn advance(&mut self) -> io::Result<bool> {
        let Some((converted, next)) = &mut self.converted else { return self.rows.advance() };
        let Some((line, row)) = converted.rows.get(*next) else { return Ok(false) };
        self.rows.number = *line;
        self.rows.record = row.record();
        *next += 1;
        Ok(true)
    }

    pub(super) fn next(&mut self) -> io::Result<Next<'_>> {
        loop {
            if !self.advance()? {
                return Ok(Next::End);
            }
            if !Row::of(&self.columns, &self.rows.record, 0).is_header() {
                break;
            }
        }
        let line = self.rows.number;
        self.read += 1;
        // The conversion has counted the rows of the file itself, and makes several of each.
        if self.read > MAX_ROWS && self.converted.is_none() {
            return Err(unreadable(line, format!("the file has more than {MAX_ROWS} rows: split it")));
        }
        let row = Row::of(&self.columns, &self.rows.record, line);
        if self.columns.is_list {
            return Ok(Next::Listed(row));
        }
        let written = row.text(Column::Handle);
        let mut begins = false;
        if self.written != written {
            let Some(handle) = Handle::of(written) else { return Ok(Next::Nameless(row)) };
            written.clone_into(&mut self.written);
            begins = self.handle.as_ref().is_none_or(|before| before.key() != handle.key());
            self.handle = Some(handle);
        }
        Ok(match &self.handle {
            Some(handle) => Next::Row { row, handle, begins },
            None => Next::Nameless(row),
        })
    }
}

/// Returns a number that stands for a name, where a million names must be kept. It is the same throughout one
/// run of the program.
pub(super) fn hashed(name: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}
