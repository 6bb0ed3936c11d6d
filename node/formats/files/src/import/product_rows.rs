//! Collects the rows of a product, and reads them independently of their order in the file.

use std::sync::Arc;

use csv::StringRecord;
use shop::detail;

use super::columns::{Column, Columns, Row};
use super::group::{Group, Numbers};
use super::handle::Handle;
use super::notes::Notes;
use super::shared_cells::SharedCells;
use crate::rule_sheet::Dates;

/// The memory limit for the rows of one product.
const MAX_BYTES: usize = 32 << 20;
/// An export fills these cells in the first row of every product.
const ALWAYS_FILLED: [Column; 3] = [Column::Status, Column::Published, Column::GiftCard];

#[derive(Debug)]
pub(super) struct ProductRows {
    handle: Handle,
    /// The line of the first row.
    line: u32,
    rows: Vec<(u32, StringRecord)>,
    /// An estimate of the memory that the rows take.
    pub bytes: usize,
    /// As [`Survey::items`](super::Survey::items) counts them.
    pub items: u32,
    notes: Notes,
}

impl ProductRows {
    pub fn new(handle: Handle, line: u32) -> Self {
        Self { handle, line, rows: Vec::new(), bytes: 0, items: 1, notes: Notes::default() }
    }

    pub fn add(&mut self, row: &Row<'_>) {
        self.items += u32::from(!row.text(Column::VariantInventoryQty).is_empty());
        if row.is_too_long() {
            self.notes.fail(
                row.line,
                "",
                "the row has more fields than the header: check for an unquoted comma",
            );
        } else if self.bytes > MAX_BYTES {
            self.give_up("", "this handle has too many rows: split the product");
        } else if self.notes.error_count == 0 {
            // A clone would keep the capacity of the longest row so far.
            let mut record = StringRecord::with_capacity(row.record.as_slice().len(), row.record.len());
            record.extend(row.record);
            self.bytes += record.as_slice().len() + 8 * record.len() + 150;
            self.rows.push((row.line, record));
        }
    }

    /// Leaves the product out, and frees its rows.
    pub fn give_up(&mut self, column: &str, detail: &str) {
        if self.notes.error_count == 0 {
            self.notes.fail(self.line, column, detail);
        }
        self.rows = Vec::new();
        self.bytes = 0;
    }

    /// Reads the rows, unless they do not make up one product.
    pub fn read(self, columns: &Arc<Columns>, numbers: Numbers, dates: &mut Dates) -> Result<Group, Notes> {
        let mut notes = self.notes;
        if notes.error_count > 0 {
            return Err(notes);
        }
        let rows = Vec::from_iter(self.rows.iter().map(|(line, record)| Row::of(columns, record, *line)));
        let Some(main) = rows.iter().find(|row| columns.is_inventory || !row.text(Column::Title).is_empty())
        else {
            let detail = detail!(
                "no row of this product has a title: if you deleted its first row, enter the title and the option names in another"
            );
            notes.fail(self.line, columns.name(Column::Title), detail);
            return Err(notes);
        };
        let line = main.line;
        let record = product_cells(main, &rows, &mut notes);
        let stated =
            stated_columns(&Row::of(columns, &record, line)).map_or_else(|| Arc::clone(columns), Arc::new);
        let head = Row::of(&stated, &record, line);
        let mut group = Group::begin(self.handle, Arc::clone(&stated), numbers, dates, &head, notes);
        for row in in_order(&rows, Column::VariantPosition) {
            group.add(row);
        }
        for row in in_order(&rows, Column::ImagePosition) {
            group.add_image(row);
        }
        Ok(group)
    }
}

/// Returns the main row with the product's cells of all rows. Shopify ignores those of later rows, so in its files a
/// contradiction is only a warning.
fn product_cells(main: &Row<'_>, rows: &[Row<'_>], notes: &mut Notes) -> StringRecord {
    let named = main.columns.of_product();
    let places = Vec::from_iter(named.iter().map(|(at, _)| *at));
    let rows = Vec::from_iter(rows.iter().map(|row| (row.line, row.record)));
    let shared = SharedCells::of((main.line, main.record), &rows, &places);
    for (line, at, detail) in shared.conflicts {
        let name = named.iter().find(|(place, _)| *place == at).map_or("", |(_, name)| *name);
        if main.columns.is_own {
            notes.fail(line, name, detail);
        } else {
            notes.warn(line, name, detail);
        }
    }
    shared.record
}

/// If a product's first row was deleted, its empty cells do not mean "remove this". Returns the columns without them.
fn stated_columns(head: &Row<'_>) -> Option<Columns> {
    let is_blank = |column| head.columns.has(column) && head.text(column).is_empty();
    let has_status = !head.text(Column::Status).is_empty() || !head.text(Column::Published).is_empty();
    let blank = ALWAYS_FILLED.into_iter().find(|column| is_blank(*column))?;
    (head.columns.is_own || !has_status).then(|| head.columns.without_empty_cells(head, blank))
}

/// Sorts rows by the numbers in a column. A row without one has its place among the rows.
fn in_order<'a, 'b>(rows: &'a [Row<'b>], column: Column) -> impl Iterator<Item = &'a Row<'b>> {
    let position = |(place, row): (i64, &'a Row<'b>)| match row.text(column) {
        "" => (place, row),
        text => (super::units(text, None).unwrap_or(place), row),
    };
    let mut numbered = Vec::from_iter((1..).zip(rows).map(position));
    numbered.sort_by_key(|(position, _)| *position);
    numbered.into_iter().map(|(_, row)| row)
}
