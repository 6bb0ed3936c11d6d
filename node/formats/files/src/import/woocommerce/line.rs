//! The cells of one row.

use super::layout::{Field, Layout};
use super::sparse_row::SparseRow;
use super::text::{plain, split};
use crate::export::unprotect;
use crate::import::truth;

pub(super) struct Line<'a> {
    /// The line on which the row begins.
    pub number: u32,
    /// The number of rows before it.
    pub index: usize,
    pub layout: &'a Layout,
    pub cells: SparseRow,
}

pub(super) struct Attribute<'a> {
    pub name: String,
    /// The values as they are written.
    pub cell: &'a str,
    pub is_visible: bool,
}

impl Attribute<'_> {
    pub fn is(&self, name: &str) -> bool {
        self.name.to_lowercase() == name.to_lowercase()
    }

    /// Returns the one value that a variation has. It is empty for "any".
    pub fn value(&self) -> String {
        plain(&self.cell.replace("\\,", ","))
    }
}

/// Removes the zero decimals that pandas and spreadsheets add to a whole number. Three zeros could mean thousands.
pub(super) fn whole(text: &str) -> &str {
    match text.split_once(['.', ',']) {
        Some((number, "0" | "00")) if number.trim_start_matches("id:").parse::<i64>().is_ok() => number,
        _ => text,
    }
}

impl Line<'_> {
    fn cell(&self, at: usize) -> &str {
        unprotect(self.cells.get(at).trim())
    }

    /// Returns a cell. It is empty if the file has no such column.
    pub fn text(&self, field: Field) -> &str {
        let text = self.layout.place(field).map_or("", |at| self.cell(at));
        match field {
            Field::Id
            | Field::Published
            | Field::InStock
            | Field::Backorders
            | Field::Stock
            | Field::Single => whole(text),
            _ => text,
        }
    }

    pub fn has(&self, field: Field) -> bool {
        !self.text(field).is_empty()
    }

    pub fn plain(&self, field: Field) -> String {
        plain(self.text(field))
    }

    pub fn list(&self, field: Field) -> Vec<String> {
        split(self.text(field))
    }

    /// WooCommerce writes 0.5 as `.5`.
    pub fn amount(&self, field: Field) -> String {
        let text = self.text(field);
        if text.starts_with(['.', ',']) { format!("0{text}") } else { text.to_owned() }
    }

    /// WooCommerce writes either decimal sign, and does not group thousands.
    pub fn float(&self, field: Field) -> Option<f64> {
        self.text(field).replace(',', ".").parse().ok()
    }

    /// Returns whether the column `Type` has this word.
    pub fn is(&self, kind: &str) -> bool {
        self.text(Field::Type).split(',').any(|word| word.trim().eq_ignore_ascii_case(kind))
    }

    pub fn attributes(&self) -> Vec<Attribute<'_>> {
        let named = self.layout.attributes.iter().filter(|places| !self.cell(places.name).is_empty());
        named
            .map(|places| Attribute {
                name: plain(self.cell(places.name)),
                cell: self.cell(places.values),
                is_visible: places.visible.is_none_or(|at| truth(whole(self.cell(at))) != Some(false)),
            })
            .collect()
    }

    /// Returns the weight in grams, or the cell as it is if it has no number.
    pub fn grams(&self) -> String {
        match self.float(Field::Weight) {
            Some(units) => (units * self.layout.grams_per_unit).round().to_string(),
            None => self.text(Field::Weight).to_owned(),
        }
    }
}
