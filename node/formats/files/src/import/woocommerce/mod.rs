//! Converts WooCommerce's product export into rows of Shopify's layout, which the rest of the import reads.
//!
//! A variation may stand anywhere in the file, so the conversion keeps the file in memory. Formats:
//! <https://woocommerce.com/document/product-csv-importer-exporter/>, and the class `WC_Product_CSV_Exporter`.

mod attributes;
mod categories;
mod family;
mod layout;
mod line;
mod losses;
mod names;
mod product;
mod sale;
mod source;
mod sparse_row;
mod stock;
#[cfg(test)]
mod tests;
mod text;
mod variants;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::Arc;

use shop::catalog::{FieldDefinition, Slug};
use shop::job::JobError;
use shop::{Detail, detail};
use shopnode_api_types::pricing::ShopZone;

use self::layout::Field;
pub(super) use self::layout::Layout;
use self::line::Line;
use self::losses::Losses;
pub(super) use self::sale::SALE_LIST;
use self::sale::Sale;
pub(super) use self::source::Source;
use self::sparse_row::SparseRow;
pub(super) use self::text::escape;
use super::columns::{Column, Columns};
use super::qualifiers::Qualifiers;
use super::{FieldSupport, MAX_KEPT_ITEMS, MAX_ROWS, Notes};
use crate::rule_sheet::{DateOrder, Dates};
use crate::spreadsheet::{Rows, unreadable};

/// The cells of a file, with their separators.
const MAX_BYTES: usize = 64 << 20;
/// The memory for the result. A product becomes several rows, and each has its handle.
const MAX_CONVERTED_BYTES: usize = 4 * MAX_BYTES;

type Cells = Vec<(Column, String)>;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Converted {
    /// Each with the line of the file that it comes from.
    pub rows: Vec<(u32, SparseRow)>,
    pub notes: Notes,
    /// The custom fields for its attributes.
    pub fields: Vec<FieldDefinition>,
    support: FieldSupport,
    qualifiers: Qualifiers,
    /// By the line of the product.
    sources: BTreeMap<u32, Arc<Source>>,
    /// By the line of the variant.
    sales: BTreeMap<u32, Sale>,
    /// The category path that has taken each slug.
    paths: BTreeMap<Slug, String>,
    losses: Losses,
    bytes: usize,
}

impl Converted {
    /// Keeps more errors than [`Notes::fail`], because these are the errors of the whole file.
    fn fail(&mut self, row: u32, column: &str, detail: impl Into<Detail>) {
        self.notes.error_count = self.notes.error_count.saturating_add(1);
        if self.notes.error_count <= MAX_KEPT_ITEMS {
            self.notes.errors.push(JobError { row, column: column.to_owned(), detail: detail.into() });
        }
    }

    fn warn(&mut self, line: &Line<'_>, field: Field, detail: &'static str) {
        self.losses.add(line, field.name(), detail);
    }
}

impl Layout {
    pub(super) fn convert(
        &self,
        mut rows: Rows<impl Read>,
        date_order: Option<DateOrder>,
        support: FieldSupport,
    ) -> io::Result<(Converted, Columns)> {
        let mut lines = Vec::new();
        let mut converted = Converted::default();
        let mut bytes = 0;
        converted.support = support;
        converted.qualifiers = self.qualifiers();
        if !self.assumed.is_empty() {
            let detail = detail!(
                "unknown columns are read by their position: {columns}",
                columns = self.assumed.join(", ")
            );
            converted.notes.warn(rows.number, "", detail);
        }
        let mut filled = BTreeSet::new();
        while rows.advance()? {
            bytes += rows.record.as_slice().len() + rows.record.len();
            check_size(rows.number, lines.len() > MAX_ROWS as usize || bytes > MAX_BYTES)?;
            if rows.record.iter().skip(self.header.len()).any(|cell| !cell.is_empty()) {
                converted.fail(
                    rows.number,
                    "",
                    "the row has more fields than the header: check for an unquoted comma",
                );
                continue;
            }
            filled.extend(
                rows.record.iter().enumerate().filter(|(_, cell)| !cell.is_empty()).map(|(at, _)| at),
            );
            let line = Line {
                number: rows.number,
                index: lines.len(),
                layout: self,
                cells: SparseRow::of(rows.record.iter()),
            };
            lines.push(line);
        }
        let cells = lines.iter().flat_map(|line| [line.text(Field::SaleStarts), line.text(Field::SaleEnds)]);
        let dates = Dates::of(date_order, ShopZone::default(), cells);
        let mut handles = BTreeMap::new();
        for family in converted.families(&lines) {
            converted.add_product(&family, &handle(&family.name, &mut handles), &dates);
            check_size(family.product.number, converted.bytes > MAX_CONVERTED_BYTES)?;
        }
        std::mem::take(&mut converted.losses).report(&mut converted.notes);
        converted.notes.errors.sort_by_key(|error| error.row);
        Ok((converted, self.columns(filled)))
    }
}

fn check_size(line: u32, is_too_large: bool) -> io::Result<()> {
    match is_too_large {
        true => Err(unreadable(line, "the file is too large: export it category by category")),
        false => Ok(()),
    }
}

/// The export has no slugs. WordPress derives them from names, and numbers the repeated ones. `taken` has the last number
/// of each.
fn handle(name: &str, taken: &mut BTreeMap<String, u32>) -> String {
    let plain = Slug::derive(name).map_or(name.to_lowercase(), |slug| slug.to_string());
    let mut handle = plain.clone();
    while taken.contains_key(&handle) {
        let number = taken.entry(plain.clone()).or_default();
        *number += 1;
        handle = format!("{plain}-{number}");
    }
    taken.insert(handle.clone(), 1);
    handle
}
