//! The columns of Matrixify's product sheet that Shopify's own export lacks.

use shop::catalog::Content;
use shop::input::refused;
use shop::{Detail, detail};

use super::Found;
use super::amount::{Decimal, parts};
use super::columns::{Column, Row};
use super::notes::Notes;
use super::weight::grams_per;

/// What a product's rows ask for besides their values
/// (<https://matrixify.app/documentation/list-of-commands-across-matrixify-sheets/>).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Commands {
    must_exist: Option<bool>,
    /// Whether the variants that the file omits stay.
    pub keeps_variants: bool,
    keeps_images: bool,
    keeps_tags: bool,
}

impl Commands {
    pub fn read(&mut self, row: &Row<'_>, notes: &mut Notes) {
        for column in [Column::Command, Column::VariantCommand, Column::ImageCommand, Column::TagsCommand] {
            let command = row.text(column);
            match (column, command.to_uppercase().as_str()) {
                (_, "" | "REPLACE") | (Column::Command, "MERGE") => {}
                (Column::Command, "NEW" | "UPDATE") => self.must_exist = must_exist(command),
                (Column::VariantCommand, "MERGE") => self.keeps_variants = true,
                (Column::VariantCommand, "UPDATE") => notes.fail(
                    row.line,
                    row.columns.name(column),
                    refused(command, "expected MERGE or REPLACE"),
                ),
                (Column::ImageCommand, "MERGE") => self.keeps_images = true,
                (Column::TagsCommand, "MERGE") => self.keeps_tags = true,
                _ => {
                    let detail = refused(command, "the import only creates and updates: remove this row");
                    notes.fail(row.line, row.columns.name(column), detail);
                }
            }
        }
    }

    /// Adds the file's images and tags to the shop's, where it says so.
    pub fn merge(self, said: &mut Content, known: &Content) {
        if self.keeps_images {
            said.images = super::details::joined(&known.images, std::mem::take(&mut said.images));
        }
        if self.keeps_tags {
            said.tags = super::details::joined(&known.tags, std::mem::take(&mut said.tags));
        }
    }
}

/// `NEW` only creates, and `UPDATE` only updates.
pub(super) fn must_exist(command: &str) -> Option<bool> {
    match command.to_uppercase().as_str() {
        "NEW" => Some(false),
        "UPDATE" => Some(true),
        _ => None,
    }
}

/// Fails a row whose command does not apply to its record. Returns whether it applies.
pub(super) fn check_existence(must_exist: Option<bool>, exists: bool, line: u32, notes: &mut Notes) -> bool {
    let detail = match (must_exist, exists) {
        (Some(false), true) => {
            detail!("the command is NEW, but the shop has this record: use MERGE to update it")
        }
        (Some(true), false) => {
            detail!("the command is UPDATE, but the shop lacks this record: use MERGE to create it")
        }
        _ => return true,
    };
    notes.fail(line, "Command", detail);
    false
}

impl Found {
    /// Returns whether the product's command applies, and notes an error if not.
    pub fn check_command(&self, exists: bool, notes: &mut Notes) -> bool {
        check_existence(self.origin.commands.must_exist, exists, self.places.line, notes)
    }

    /// Returns whether the product keeps variants, images or tags besides the file's. Its bounds must then be checked again.
    pub fn is_partial(&self) -> bool {
        let Commands { keeps_images, keeps_tags, .. } = self.origin.commands;
        self.keeps_variants() || keeps_images || keeps_tags
    }

    pub(super) fn keeps_variants(&self) -> bool {
        self.places.columns.lacks_options() || self.origin.commands.keeps_variants
    }
}

/// Returns a weight with a unit as a cell of the column for grams.
pub(super) fn grams(row: &Row<'_>, decimal: Option<Decimal>) -> Result<Option<String>, (Column, Detail)> {
    let weight = row.text(Column::Weight);
    let unit = row.text(Column::WeightUnit);
    if weight.is_empty() || !row.text(Column::Grams).is_empty() {
        return Ok(None);
    }
    let factor =
        grams_per(unit).ok_or_else(|| (Column::WeightUnit, refused(unit, "expected g, kg, oz or lb")))?;
    let (whole, part) = parts(weight, 3, decimal).map_err(|cause| (Column::Weight, cause))?;
    Ok(format!("{whole}.{part}").parse::<f64>().ok().map(|units| (units * factor).round().to_string()))
}
