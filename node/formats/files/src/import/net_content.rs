//! Reads the net content of a variant from Shopify's columns `Unit Price Total Measure` and `… Unit`.

use shop::catalog::{NetContent, Unit};
use shop::input::{code, refused};
use shop::{Detail, detail};

use super::amount::{Decimal, parts};
use super::columns::{Column, Row};

/// For each unit of a file: the units that can store it, the largest first, with the decimal places that each one adds.
const UNITS: [(&str, &[(Unit, usize)]); 13] = [
    ("mg", &[(Unit::Mg, 0)]),
    ("g", &[(Unit::G, 0), (Unit::Mg, 3)]),
    ("kg", &[(Unit::Kg, 0), (Unit::G, 3), (Unit::Mg, 6)]),
    ("ml", &[(Unit::Ml, 0)]),
    ("cl", &[(Unit::Ml, 1)]),
    ("l", &[(Unit::L, 0), (Unit::Ml, 3)]),
    ("m3", &[(Unit::L, 3), (Unit::Ml, 6)]),
    ("mm", &[(Unit::Mm, 0)]),
    ("cm", &[(Unit::Cm, 0), (Unit::Mm, 1)]),
    ("m", &[(Unit::M, 0), (Unit::Cm, 2), (Unit::Mm, 3)]),
    ("cm2", &[(Unit::Cm2, 0)]),
    ("m2", &[(Unit::M2, 0), (Unit::Cm2, 4)]),
    ("item", &[(Unit::Item, 0)]),
];

/// Returns a row's net content, or the column and the cause of its error. It is never rounded, because the unit price is
/// a legal statement.
pub(super) fn read(row: &Row<'_>, sign: Option<Decimal>) -> Result<Option<NetContent>, (Column, Detail)> {
    let measure = code(row.text(Column::Measure));
    let unit = row.text(Column::MeasureUnit);
    if measure.is_empty() {
        return Ok(None);
    }
    let (whole, decimals) = parts(&measure, 0, sign).map_err(|detail| (Column::Measure, detail))?;
    let decimals = decimals.trim_end_matches('0');
    if decimals.is_empty() && whole.bytes().all(|digit| digit == b'0') {
        return Ok(None);
    }
    let name = unit.to_lowercase().replace('²', "2").replace('³', "3");
    let Some((_, units)) = UNITS.iter().find(|(known, _)| *known == name) else {
        let units = UNITS.map(|(name, _)| name).join(", ");
        return Err((
            Column::MeasureUnit,
            detail!(
                "the unit {unit:?} is not supported: convert it to one of {units}",
                unit = super::amount::clipped(unit),
                units
            ),
        ));
    };
    let exact = units.iter().find(|(_, places)| decimals.len() <= *places).and_then(|&(unit, places)| {
        Some(NetContent { quantity: format!("{whole}{decimals:0<places$}").parse().ok()?, unit })
    });
    let inexact = || (Column::Measure, refused(&measure, "the number has too many digits: round it"));
    exact.map(Some).ok_or_else(inexact)
}
