//! The columns of Matrixify's product sheet that Shopify's own export lacks.

use shop::Detail;
use shop::input::refused;

use super::amount::{Decimal, parts};
use super::columns::{Column, Row};
use super::notes::Notes;
use super::weight::grams_per;

/// Fails a row that is not meant to be saved.
pub(super) fn check_commands(row: &Row<'_>, notes: &mut Notes) {
    for column in [Column::Command, Column::VariantCommand] {
        let command = row.text(column);
        if ["DELETE", "IGNORE"].iter().any(|word| word.eq_ignore_ascii_case(command)) {
            let detail = refused(command, "the import only creates and updates: remove this row");
            notes.fail(row.line, row.columns.name(column), detail);
        }
    }
}

/// Returns a weight with a unit as a cell of the column for grams.
pub(super) fn grams(row: &Row<'_>, decimal: Option<Decimal>) -> Result<Option<String>, (Column, Detail)> {
    let (weight, unit) = (row.text(Column::Weight), row.text(Column::WeightUnit));
    if weight.is_empty() || !row.text(Column::Grams).is_empty() {
        return Ok(None);
    }
    let factor =
        grams_per(unit).ok_or_else(|| (Column::WeightUnit, refused(unit, "expected g, kg, oz or lb")))?;
    let (whole, part) = parts(weight, 3, decimal).map_err(|cause| (Column::Weight, cause))?;
    Ok(format!("{whole}.{part}").parse::<f64>().ok().map(|units| (units * factor).round().to_string()))
}
