//! Reads a whole file, and groups its rows into items.

use std::collections::BTreeMap;
use std::io::{self, Read, Seek};

use csv::StringRecord;
use shop::catalog::Slug;
use shop::input::{self, refused};
use shop::job::JobError;
use shop::rejection::Rejection;
use shop::subscriber::Status;
use shop::user::{ascii_email, normalize_email};
use shop::{Detail, detail};
use shopnode_api_types::pricing::ShopZone;
use shopnode_api_types::storefront::redirect_key;

use super::consent::ConsentColumns;
use super::{ContentKind, collections, customers, error, orders, subscribers};
use crate::export::unprotect;
use crate::import::amount::is_rounded;
use crate::import::handle::Handle;
use crate::import::qualifiers::Qualifiers;
use crate::import::shared_cells::SharedCells;
use crate::import::{Decimal, Hints, Notes, matrixify, systems};
use crate::rule_sheet::Dates;
use crate::spreadsheet::{Spreadsheet, Unreadable, unreadable};

/// Shopify allows a shop this many redirects.
const MAX_ROWS: usize = 100_000;
/// The most cells, including empty ones, because each takes memory.
const MAX_CELLS: usize = 5_000_000;

/// The names that a column can have. If a file has several, the first is read.
pub(super) type Column = &'static [&'static str];

/// Declares `COLUMNS`, with the required ones first, and a constant for each that has its names here.
macro_rules! columns {
    ($($visibility:vis $column:ident $(= $($name:literal)|+)?,)+) => {
        $($($visibility const $column: Column = &[$($name),+];)?)+
        pub(super) const COLUMNS: &[Column] = &[$($column),+];
    };
}
pub(super) use columns;

pub(super) const HANDLE: Column = &["Handle"];
pub(super) const COMMAND: Column = &["Command"];
pub(super) const TITLE: Column = &["Title"];
pub(super) const BODY: Column = &["Body HTML", "Body (HTML)"];
pub(super) const PUBLISHED: Column = &["Published"];
pub(super) const SEO_TITLE: Column = &["SEO Title", "Metafield: title_tag"];
pub(super) const SEO_DESCRIPTION: Column = &["SEO Description", "Metafield: description_tag"];

#[derive(Debug)]
pub struct ContentFile {
    pub(super) kind: ContentKind,
    header: Vec<String>,
    qualifiers: Qualifiers,
    consent: ConsentColumns,
    pub(super) items: Vec<Item>,
    pub(super) decimal: Option<Decimal>,
    pub(super) dates: Dates,
    /// How the file was read, unless it is CSV in UTF-8.
    pub read_as: Option<Detail>,
    /// The reasons why nothing of the file can be imported.
    pub errors: Vec<JobError>,
}

#[derive(Debug)]
pub(super) struct Item {
    pub first: Row,
    more: Vec<Row>,
}

#[derive(Debug)]
pub(super) struct Row {
    pub line: u32,
    record: StringRecord,
}

impl Item {
    pub fn rows(&self) -> impl Iterator<Item = &Row> + Clone {
        std::iter::once(&self.first).chain(&self.more)
    }
}

/// Matrixify writes the type of a metafield after its name: `Metafield: title_tag [string]`.
fn place(header: &[String], column: Column) -> Option<usize> {
    let find = |known: &&str| {
        header.iter().position(|name| {
            let parts = name.split_at_checked(known.len());
            parts.is_some_and(|(start, rest)| {
                start.eq_ignore_ascii_case(known) && (rest.is_empty() || rest.starts_with(" ["))
            })
        })
    };
    column.iter().find_map(find)
}

fn names(header: &StringRecord) -> Vec<String> {
    header.iter().map(input::line).collect()
}

impl ContentFile {
    /// # Errors
    /// If the disk fails.
    pub fn of(file: impl Read + Seek, kind: ContentKind, hints: Hints, zone: ShopZone) -> io::Result<Self> {
        let (header, qualifiers, consent, items, dates, errors) = Default::default();
        let mut read = Self {
            kind,
            header,
            qualifiers,
            consent,
            items,
            decimal: hints.decimal,
            dates,
            read_as: None,
            errors,
        };
        if let Err(cause) = read.read(file, hints) {
            let Unreadable { row, detail } = cause.downcast::<Unreadable>()?;
            read.items = Vec::new();
            read.errors = vec![error(row, "", detail)];
        }
        if kind == ContentKind::Collections {
            collections::sort_parents_first(&mut read);
        } else if kind.is_mailing_list() {
            read.dates = subscribers::dates(&read, hints.date_order, zone);
        } else if kind == ContentKind::Orders {
            read.dates = orders::dates(&read, hints.date_order, zone);
            let note = read.dates.note().map(Detail::from);
            read.read_as = Detail::list(read.read_as.take().into_iter().chain(note));
        }
        Ok(read)
    }

    fn read(&mut self, mut file: impl Read + Seek, hints: Hints) -> io::Result<()> {
        let (columns, required) = self.kind.columns();
        let sheet = Spreadsheet::open(&mut file, hints.encoding, hints.charset, |header| {
            let is_foreign = systems::refusal(header, Some(self.kind)).is_some();
            let header = names(header);
            (is_foreign, columns.iter().filter_map(|column| place(&header, column)).count())
        })?;
        if let Some(refusal) = systems::refusal(&sheet.header, Some(self.kind)) {
            return Err(unreadable(0, refusal));
        }
        self.header = names(&sheet.header);
        self.read_as = sheet.read_as.clone();
        self.qualifiers = Qualifiers::of(&self.header, &self.places(columns), self.kind.topics());
        self.consent = ConsentColumns::of(&self.header);
        if sheet.is_workbook() {
            self.decimal = Some(Decimal::Point);
        }
        let mut rows = sheet.rows(file)?;
        let has_phones = self.kind == ContentKind::Customers && self.has(customers::PHONE);
        let missing = columns[..required].iter().filter(|column| !self.has(column) && !has_phones);
        self.errors = missing
            .map(|column| error(rows.number, column[0], detail!("this required column is missing")))
            .collect();
        let mut places = BTreeMap::<String, usize>::new();
        let mut count = 0;
        let mut cells = 0;
        while self.errors.is_empty() && rows.advance()? {
            count += 1;
            cells += rows.record.len();
            if count > MAX_ROWS || cells > MAX_CELLS {
                let detail = format!("the file has more than {MAX_ROWS} rows or {MAX_CELLS} cells: split it");
                return Err(unreadable(rows.number, detail));
            }
            // A clone would keep the capacity of the longest row so far.
            let row = Row { line: rows.number, record: rows.record.iter().collect() };
            let key = match (self.kind, self.text(&row, columns[0])) {
                (ContentKind::Redirects, from) if !from.is_empty() && !from.contains('?') => {
                    redirect_key(from)
                }
                // The customers of several API clients can have one address.
                (ContentKind::Customers, _) if customers::id(self, &row).is_some() => {
                    self.text(&row, customers::ID).to_owned()
                }
                (ContentKind::Customers, "") => customers::number(self, &row).unwrap_or_default(),
                (ContentKind::Customers | ContentKind::Subscribers | ContentKind::Unsubscribed, typed) => {
                    normalize_email(typed).map_or_else(|_| typed.to_lowercase(), |email| ascii_email(&email))
                }
                (ContentKind::Collections | ContentKind::Menus, "") => {
                    let detail = detail!(
                        "this row has no handle, so its collection or menu would lose it: add the handle"
                    );
                    return Err(unreadable(row.line, detail));
                }
                (ContentKind::Collections, _) => {
                    self.slug(&row, HANDLE).map(|slug| slug.to_string()).unwrap_or_default()
                }
                (_, handle) => handle.to_lowercase(),
            };
            match places.get(&key).and_then(|at| self.items.get_mut(*at)).filter(|_| !key.is_empty()) {
                Some(item) => item.more.push(row),
                None => {
                    places.insert(key, self.items.len());
                    self.items.push(Item { first: row, more: Vec::new() });
                }
            }
        }
        Ok(())
    }

    /// Returns the number of items.
    pub fn count(&self) -> usize {
        self.items.len()
    }

    /// Returns whether only its time can show that the file is older than the shop's records.
    pub fn is_judged_by_age(&self) -> bool {
        match self.kind {
            ContentKind::Pages | ContentKind::Menus => true,
            ContentKind::Collections => !self.has(collections::STAMP),
            ContentKind::Customers => !self.has(customers::STAMP),
            _ => false,
        }
    }

    /// Returns the names of the columns that the import does not read.
    pub fn unused(&self) -> Vec<String> {
        let mut used = self.places(self.kind.columns().0);
        if self.kind == ContentKind::Customers || self.kind.is_mailing_list() {
            used.extend(self.consent.places());
        }
        let unused =
            self.header.iter().enumerate().filter(|(at, name)| !name.is_empty() && !used.contains(at));
        unused.map(|(_, name)| name.clone()).collect()
    }

    fn places(&self, columns: &[Column]) -> Vec<usize> {
        columns.iter().filter_map(|column| place(&self.header, column)).collect()
    }

    /// Returns whether the file is this shop's export of collections.
    pub(super) fn is_own(&self) -> bool {
        self.header.iter().any(|name| name.starts_with("Shopnode "))
    }

    /// Returns a row with the cells that any of an item's rows has in these columns.
    pub(super) fn shared(&self, item: &Item, columns: &[Column], notes: &mut Notes) -> Row {
        let main = item.rows().find(|row| !self.text(row, TITLE).is_empty()).unwrap_or(&item.first);
        let rows = Vec::from_iter(item.rows().map(|row| (row.line, &row.record)));
        let shared = SharedCells::of((main.line, &main.record), &rows, &self.places(columns));
        for (line, at, detail) in shared.conflicts {
            notes.fail(line, &self.header[at], detail);
        }
        Row { line: main.line, record: shared.record }
    }

    /// Returns a column in which a row has this answer to marketing emails.
    pub(super) fn says(&self, row: &Row, status: Status) -> Option<&str> {
        self.consent.find(&row.record, status)
    }

    /// Returns whether a row's command applies, and notes an error if not.
    pub(super) fn check_command(&self, row: &Row, exists: bool, notes: &mut Notes) -> bool {
        matrixify::check_existence(matrixify::must_exist(self.text(row, COMMAND)), exists, row.line, notes)
    }

    /// Returns whether the file has a column, with another text than `known`. Spreadsheets change line ends.
    pub(super) fn differs(&self, row: &Row, column: Column, known: &str) -> bool {
        self.has(column) && !self.text(row, column).trim().lines().eq(known.trim().lines())
    }

    pub(super) fn has(&self, column: Column) -> bool {
        place(&self.header, column).is_some()
    }

    /// Returns the file's name for a column.
    pub(super) fn name(&self, column: Column) -> &str {
        place(&self.header, column).map_or(column[0], |at| &self.header[at])
    }

    /// Returns a cell. It is empty if the file has no such column.
    pub(super) fn text<'a>(&self, row: &'a Row, column: Column) -> &'a str {
        unprotect(place(&self.header, column).and_then(|at| row.record.get(at)).unwrap_or_default().trim())
    }

    /// Returns a cell as one line, unless it is empty. Shopify writes an apostrophe before digits that are no number.
    pub(super) fn value(&self, row: &Row, column: Column) -> Option<String> {
        let text = self.text(row, column);
        let text = text
            .strip_prefix('\'')
            .filter(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
            .unwrap_or(text);
        Some(input::line(text)).filter(|text| !text.is_empty())
    }

    /// Returns a cell's phone number in E.164 form, if it is complete.
    pub(super) fn phone(&self, row: &Row, column: Column, country: Option<&str>) -> Option<String> {
        let typed = self.value(row, column).filter(|typed| !is_rounded(typed))?;
        shopnode_api_types::phone(&typed, country).number()
    }

    /// Sets a line of text from its cell, if the file has the column. An empty cell removes the value.
    pub(super) fn set(&self, value: &mut Option<String>, row: &Row, column: Column) {
        if self.differs(row, column, value.as_deref().unwrap_or_default()) {
            *value = Some(input::line(self.text(row, column))).filter(|text| !text.is_empty());
        }
    }

    /// Returns the slug for the handle in a cell, as the product import makes it.
    pub(super) fn slug(&self, row: &Row, column: Column) -> Option<Slug> {
        Handle::of(self.text(row, column))
            .map(|handle| if self.is_own() { handle.exact().slug } else { handle.slug })
    }

    /// Returns the rows in the order of the numbers in a column. Those without one come last.
    pub(super) fn sorted<'a>(&self, item: &'a Item, column: Column) -> Vec<&'a Row> {
        let mut rows: Vec<_> = item.rows().collect();
        rows.sort_by_cached_key(|row| crate::import::units(self.text(row, column), None).unwrap_or(i64::MAX));
        rows
    }

    /// Notes the errors that rows of any kind can have. Returns whether the item has none.
    pub(super) fn is_readable(&self, item: &Item, notes: &mut Notes) -> bool {
        let before = notes.error_count;
        let key = self.kind.columns().0[0];
        for row in item.rows() {
            let command = self.text(row, COMMAND);
            if row.record.iter().skip(self.header.len()).any(|cell| !cell.is_empty()) {
                notes.fail(
                    row.line,
                    "",
                    "the row has more fields than the header: check for an unquoted comma",
                );
            } else if self.text(row, key).is_empty() && self.kind != ContentKind::Customers {
                notes.fail(row.line, self.name(key), "this cell must not be empty");
            } else if !["", "MERGE", "NEW", "UPDATE", "REPLACE"].contains(&command.to_uppercase().as_str()) {
                notes.fail(
                    row.line,
                    self.name(COMMAND),
                    refused(command, "the import only creates and updates: remove the row"),
                );
            } else {
                self.qualifiers.check(&row.record, row.line, notes);
            }
        }
        notes.error_count == before
    }

    /// Notes each error at the column whose field its pointer begins with.
    pub(super) fn refuse(
        &self,
        row: &Row,
        rejection: Rejection,
        fields: &[(&str, Column)],
        notes: &mut Notes,
    ) {
        if rejection.errors.is_empty() {
            notes.fail(row.line, "", rejection.detail);
        }
        for at in rejection.errors {
            let field = fields.iter().find(|(pointer, _)| at.pointer.starts_with(pointer));
            notes.fail(row.line, field.map_or("", |(_, column)| self.name(column)), at.detail);
        }
    }
}
