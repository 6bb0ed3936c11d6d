//! Reads a list of SKUs with prices, weights or stock, such as a supplier's file or this shop's stock export. Each row stands alone.
//! It changes what it names, and never adds or removes a variant.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use shop::catalog::{self, Content, Sku, Slug, VariantContent};
use shop::input::{self, code};
use shop::inventory::{Levels, LocationBook, Stock, StockRow, queries};
use shop::money::{Currency, Money};
use shop::{Detail, detail};
use storage::{Fault, Read, ReadBytes};

use super::amount::{ROUNDED, minor_units, units};
use super::columns::{Column, Columns, Row};
use super::details::{merge_amounts, weight_grams};
use super::group::Numbers;
use super::own::{cost, parse};
use super::qualifiers::is_among;
use super::rows::hashed;
use super::stock::count;
use super::{Counted, Notes, Part, Place, Places, Survey};

/// The columns that only tell a person which variant a row is about.
const DESCRIPTIVE: &str =
    "id title name product item option* description barcode ean gtin upc vendor brand note notes bezeichnung";

/// One row. `None` stands for an empty cell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    line: u32,
    sku: Sku,
    currency: Currency,
    price: Option<Money>,
    compare_at: Option<Money>,
    cost: Option<Money>,
    grams: Option<u32>,
    on_hand: Option<i64>,
    exported: Option<i64>,
    location: Option<String>,
    /// Only in this shop's stock export.
    safety: Option<i64>,
    low_at: Option<i64>,
    is_available_edited: bool,
}

/// What some rows change in the shop.
#[derive(Debug, Default)]
pub struct Edits {
    /// The products that get other prices or weights.
    pub products: Vec<(Content, Places)>,
    /// The lines that change a price or a weight, each with its product.
    pub repriced: Vec<(u32, Slug)>,
    pub stock: Vec<(Place, Counted)>,
    /// The number of rows without an error.
    pub accepted: u32,
    pub notes: Notes,
}

/// Returns the hash of what a row is about. Two rows with the same hash contradict or repeat each other.
pub(super) fn key(row: &Row<'_>) -> u64 {
    // A price holds at every location, and stock in every currency.
    let location = if row.columns.has_amounts() { "" } else { row.text(Column::Location) };
    let currency = if row.columns.has(row.columns.units()) { "" } else { row.text(row.columns.currency()) };
    hashed(&format!("{}\n{}", row.sku(), [location, currency].join("\n").to_lowercase()))
}

/// Warns of each column that may have been meant to change something.
pub(super) fn ignored_columns(columns: &Columns) -> Notes {
    let mut notes = Notes::default();
    for name in columns.unused() {
        if !is_among(name, DESCRIPTIVE) && !columns.qualifiers.has(name) {
            notes.warn(
                0,
                name,
                detail!(
                    "this column is ignored: a list of SKUs sets only the stock, the prices for everyone, and the weight in Variant Grams"
                ),
            );
        }
    }
    notes
}

/// Returns whether `Available` in this shop's stock export differs from what the row's other figures gave.
fn is_available_edited(row: &Row<'_>, numbers: Numbers) -> Option<bool> {
    let number =
        |column| row.columns.has(column).then(|| units(row.text(column), numbers.decimal).ok()).flatten();
    let levels = Levels::new(number(Column::ExportedQty)?, number(Column::Held)?, number(Column::Committed)?);
    let exported = StockRow { levels, safety: number(Column::Safety)?, ..StockRow::default() };
    Some(number(Column::Available)? != exported.available())
}

/// Reads a row. `repeated` has the [keys](key) that the file has more than once.
pub(super) fn read(row: &Row<'_>, numbers: Numbers, repeated: &BTreeSet<u64>) -> Part {
    let columns = row.columns;
    let mut notes = Notes::default();
    let sku = match row.sku() {
        _ if row.is_too_long() => {
            Err("the row has more fields than the header: check for an unquoted comma".into())
        }
        "" => Err("each row needs a SKU".into()),
        _ if row.is_rounded(Column::VariantSku) => Err(ROUNDED.into()),
        sku if repeated.contains(&key(row)) => {
            Err(input::refused(sku, "several rows have this SKU, so none of them is imported: keep one"))
        }
        sku => parse::<Sku>(sku),
    };
    let sku =
        sku.map_err(|detail: Detail| notes.fail(row.line, columns.name(Column::VariantSku), detail)).ok();
    columns.qualifiers.check(row.record, row.line, &mut notes);
    if !columns.has(columns.units()) && !row.text(Column::Location).is_empty() {
        let detail = detail!("a price applies at every location: delete this column");
        notes.fail(row.line, columns.name(Column::Location), detail);
    }
    let currency = row.read(columns.currency(), &mut notes, parse).unwrap_or(numbers.currency);
    let numbers = Numbers { currency, ..numbers };
    let amount = |text: &str| {
        minor_units(&code(text), currency, numbers.decimal).map(|amount| Money::new(amount, currency))
    };
    let cost_column = if columns.has(Column::Cost) { Column::Cost } else { Column::ListCost };
    let listed = sku.map(|sku| Listed {
        line: row.line,
        sku,
        currency,
        price: row.read(Column::VariantPrice, &mut notes, amount),
        compare_at: row.read(compare_at_column(columns), &mut notes, amount),
        cost: row.read(cost_column, &mut notes, |text| cost(text, numbers)),
        grams: read_weight(row, numbers, &mut notes),
        on_hand: row.read(columns.units(), &mut notes, |text| count(text, numbers.decimal)),
        exported: row.read(Column::ExportedQty, &mut notes, |text| count(text, numbers.decimal)),
        location: row.read(Column::Location, &mut notes, parse),
        is_available_edited: is_available_edited(row, numbers) == Some(true),
        safety: row.read(Column::Safety, &mut notes, |text| count(text, numbers.decimal)),
        low_at: row.read(Column::LowAt, &mut notes, |text| count(text, numbers.decimal)),
    });
    Part { listed: listed.filter(|_| notes.error_count == 0), notes, items: 1, ..Part::default() }
}

fn read_weight(row: &Row<'_>, numbers: Numbers, notes: &mut Notes) -> Option<u32> {
    if row.columns.has(Column::Grams) {
        return row.read(Column::Grams, notes, |text| weight_grams(text, numbers));
    }
    row.read(Column::ListWeight, notes, |text| {
        if text != "0" && !text.ends_with(char::is_alphabetic) {
            return Err(Detail::from(detail!(
                "this number has no unit: write it like 250 g, or name the column Variant Grams"
            )));
        }
        weight_grams(text, numbers)
    })
}

fn compare_at_column(columns: &Columns) -> Column {
    if columns.has(Column::CompareAt) { Column::CompareAt } else { Column::ListCompareAt }
}

impl Listed {
    /// As in a product file, an empty cell ends a compare-at price. It keeps a price, a cost and a weight.
    fn reprice(&self, variant: &mut VariantContent, columns: &Columns) {
        let details = &mut variant.details;
        let price = self.price.as_slice();
        let compare_at = self.compare_at.as_slice();
        let lacks_compare_at = !columns.has(compare_at_column(columns));
        variant.prices = merge_amounts(price, &variant.prices, |of| of != self.currency || price.is_empty());
        details.compare_at =
            merge_amounts(compare_at, &details.compare_at, |of| of != self.currency || lacks_compare_at);
        details.cost = self.cost.or(details.cost);
        details.weight_grams = self.grams.or(details.weight_grams);
    }

    /// Warns of edits to the figures that are not imported.
    fn compare_figures(
        &self,
        read: &dyn ReadBytes,
        book: &LocationBook,
        notes: &mut Notes,
    ) -> Result<(), Fault> {
        let counted = self.safety.or(self.low_at).and_then(|_| self.counted(0, book).ok());
        let Some(location) = counted.and_then(|it| it.location.or(book.default_location())) else {
            return Ok(());
        };
        let stock = read.get::<Stock>(&(self.sku.clone(), location))?.unwrap_or_default();
        if self.is_available_edited && self.safety == Some(stock.safety) {
            let detail = detail!(
                "this figure does not match the row's others, and is not imported: edit On hand instead"
            );
            notes.warn(self.line, Column::Available.names()[0], detail);
        }
        for (column, said, known) in
            [(Column::Safety, self.safety, stock.safety), (Column::LowAt, self.low_at, stock.low_at)]
        {
            if said.is_some_and(|said| said != known) {
                let detail = detail!(
                    "this column is not imported, so the shop keeps {known}: change it on the stock page",
                    known
                );
                notes.warn(self.line, column.names()[0], detail);
            }
        }
        Ok(())
    }

    fn counted(&self, on_hand: i64, book: &LocationBook) -> Result<Counted, Detail> {
        let find = |name: &String| {
            let exact = book
                .locations
                .iter()
                .find(|known| known.name.trim() == name || known.id.to_string() == *name);
            let alike =
                || book.locations.iter().find(|known| known.name.to_lowercase() == name.to_lowercase());
            let unknown = || input::refused(name, "the shop has no such location: create it first");
            exact.or_else(alike).map(|known| known.id).ok_or_else(unknown)
        };
        let location = self.location.as_ref().map(find).transpose()?;
        Ok(Counted { variant: 0, sku: self.sku.clone(), location, on_hand, exported: self.exported })
    }
}

impl Survey {
    /// Compares rows of a list with the shop.
    pub fn edits(&self, read: &dyn ReadBytes, rows: &[Listed]) -> Result<Edits, Fault> {
        let columns = &self.columns;
        let book = queries::locations(read)?;
        let mut edits = Edits::default();
        let mut products = BTreeMap::new();
        for row in rows {
            let record = catalog::sku(read, &row.sku)?;
            // The stock of a variant that was removed can still be counted.
            if record.is_none()
                && (columns.changes_variants() || queries::stock_of(read, &row.sku)?.is_empty())
            {
                let advice = input::sku(read, &row.sku)?
                    .map_or("import its product first".to_owned(), |meant| format!("did you mean {meant}?"));
                let detail = format!("the shop has no SKU {}: {advice}", row.sku);
                edits.notes.fail(row.line, columns.name(Column::VariantSku), detail);
                continue;
            }
            match row.on_hand.map(|on_hand| row.counted(on_hand, &book)) {
                Some(Ok(counted)) => edits.stock.push(((row.line, columns.name(columns.units())), counted)),
                Some(Err(detail)) => {
                    edits.notes.fail(row.line, columns.name(Column::Location), detail);
                    continue;
                }
                None => {}
            }
            row.compare_figures(read, &book, &mut edits.notes)?;
            edits.accepted += 1;
            let Some(record) = record.filter(|_| columns.changes_variants()) else { continue };
            let content = match products.entry(record.product) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => match catalog::indexed_product(read, record.product)? {
                    Some(product) => entry.insert(product.content()),
                    None => continue,
                },
            };
            let Some(variant) = content.variants.iter_mut().find(|variant| variant.sku == row.sku) else {
                continue;
            };
            let before = variant.clone();
            row.reprice(variant, columns);
            if *variant != before {
                edits.repriced.push((row.line, content.slug.clone()));
            }
        }
        for content in products.into_values() {
            if let Some(&(line, _)) = edits.repriced.iter().find(|(_, slug)| *slug == content.slug) {
                edits
                    .products
                    .push((content, Places { line, variants: Vec::new(), columns: Arc::clone(columns) }));
            }
        }
        Ok(edits)
    }
}
