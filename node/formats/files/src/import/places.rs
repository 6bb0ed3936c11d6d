//! Maps a product's fields to rows and columns of the file.

use std::sync::Arc;

use shop::rejection::Rejection;

use super::columns::{Column, Columns};
use super::sale_rules;

/// The row and the column of a cell.
pub type Place = (u32, &'static str);

/// The lines of a product's rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Places {
    /// The line of the first row.
    pub line: u32,
    /// The line of each variant, in the product's order.
    pub(super) variants: Vec<u32>,
    /// The names of the columns in this file.
    pub(super) columns: Arc<Columns>,
}

impl Places {
    /// Returns the row and the column of an error in the product, or in a command with this product alone.
    pub fn of(&self, rejection: &Rejection) -> (u32, &'static str) {
        let Some(first) = rejection.errors.first() else { return (self.line, "") };
        let pointer = first.pointer.trim_prefix("/products/0");
        self.at(pointer)
    }

    /// Returns the row and the column of a variant's SKU.
    pub fn of_sku(&self, variant: usize) -> (u32, &'static str) {
        (self.line_of(Some(variant)), self.columns.name(Column::VariantSku))
    }

    /// Returns the row and the column of a variant's price.
    pub fn of_price(&self, variant: usize) -> (u32, &'static str) {
        (self.line_of(Some(variant)), self.columns.name(Column::VariantPrice))
    }

    /// Returns the row and the column of a variant's units on hand.
    pub fn of_units(&self, variant: usize) -> (u32, &'static str) {
        let column = if self.columns.is_inventory { Column::OnHand } else { Column::VariantInventoryQty };
        (self.line_of(Some(variant)), self.columns.name(column))
    }

    /// Returns the row and the column of a product field.
    pub(super) fn at(&self, pointer: &str) -> (u32, &'static str) {
        let mut parts = pointer.split('/').skip(1);
        let (line, column) = match parts.next() {
            Some("title") => (self.line, Column::Title),
            Some("description") => (self.line, Column::Body),
            Some("category") => (self.line, Column::Type),
            Some("vendor") => (self.line, Column::Vendor),
            Some("tags") => (self.line, Column::Tags),
            Some("options") => (self.line, Column::Option1Name),
            Some("images") => (self.line, Column::ImageSrc),
            Some("variants") => self.at_variant(parts.next(), &Vec::from_iter(parts)),
            Some("details") => (self.line, self.detail_column(&Vec::from_iter(parts))),
            _ => (self.line, Column::Handle),
        };
        (line, self.columns.name(column))
    }

    fn at_variant(&self, number: Option<&str>, path: &[&str]) -> (u32, Column) {
        let column = match path {
            ["sku", ..] => Column::VariantSku,
            ["prices", ..] => Column::VariantPrice,
            ["options", ..] => Column::Option1Value,
            ["details", path @ ..] => self.detail_column(path),
            _ => Column::Handle,
        };
        (self.line_of(number.and_then(|number| number.parse().ok())), column)
    }

    fn line_of(&self, variant: Option<usize>) -> u32 {
        variant.and_then(|variant| self.variants.get(variant)).copied().unwrap_or(self.line)
    }

    /// The rules for groups are checked when their cell is read, so a later error is one of the general rule.
    fn detail_column(&self, path: &[&str]) -> Column {
        let is_known = |column: &Column| {
            self.columns.is_own || self.columns.has(*column) || sale_rules::OF_PRODUCT.contains(column)
        };
        sale_rules::column(path, true).filter(is_known).unwrap_or(Column::Handle)
    }
}
