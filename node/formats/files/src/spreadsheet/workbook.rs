//! Turns the first visible worksheet of an `.xlsx` workbook (ECMA-376) into CSV, with a row for each of its rows.

use std::io::{self, Read, Seek};

use calamine::{DataRef, Reader, SheetType, SheetVisible, Xlsx};

use super::archive::{MAX_CSV_BYTES, damaged};
use super::unreadable;
use super::workbook_size::too_large;

/// The size of a worksheet in Excel.
const MAX_ROWS: u32 = 1 << 20;
const MAX_COLUMNS: u32 = 1 << 14;

/// Returns the CSV, and a note about which worksheet was read.
pub(super) fn to_csv(bytes: &[u8]) -> io::Result<(Vec<u8>, String)> {
    let mut workbook = Xlsx::new(io::Cursor::new(bytes)).map_err(damaged)?;
    let sheets = workbook.sheets_metadata().iter();
    let mut shown =
        sheets.filter(|sheet| sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible);
    let name = shown.next().ok_or_else(|| damaged("it has no worksheet"))?.name.clone();
    let others = if shown.next().is_some() { " only" } else { "" };
    let csv = worksheet(&mut workbook, &name)?;
    let name: String = name.chars().take(40).collect();
    Ok((csv, format!("read from the worksheet {name:?}{others}")))
}

fn worksheet(workbook: &mut Xlsx<impl Read + Seek>, name: &str) -> io::Result<Vec<u8>> {
    let mut cells = workbook.worksheet_cells_reader(name).map_err(damaged)?;
    // Each row begins with an empty field, because the reader of CSV skips empty lines.
    let mut csv = b"\"\"".to_vec();
    let mut at = (0, 0);
    let mut last = None;
    while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(damaged)? {
        let (row, column) = cell.get_position();
        if row >= MAX_ROWS || column >= MAX_COLUMNS || last.replace((row, column)) >= Some((row, column)) {
            return Err(damaged("its cells are out of order"));
        }
        let format = cells.styles().get(style).and_then(|style| style.number_format.as_ref());
        let text = text(cell.get_value(), format.map_or("", |format| format.format_code.as_str()))
            .map_err(|detail| unreadable(row + 1, detail))?;
        if text.is_empty() {
            continue;
        }
        for _ in at.0..row {
            csv.extend_from_slice(b"\n\"\"");
            at.1 = 0;
        }
        if column == 0 {
            csv.truncate(csv.len() - 2);
        }
        csv.extend((at.1..column).map(|_| b','));
        csv.extend_from_slice(format!("\"{}\"", text.replace('"', "\"\"")).as_bytes());
        at = (row, column);
        if csv.len() > MAX_CSV_BYTES {
            return Err(too_large());
        }
    }
    Ok(csv)
}

/// Returns a cell's value as text that can be read in one way only.
fn text(value: &DataRef<'_>, format: &str) -> Result<String, String> {
    Ok(match value {
        DataRef::Empty => String::new(),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => text.clone(),
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::Bool(truth) => if *truth { "TRUE" } else { "FALSE" }.to_owned(),
        DataRef::Int(whole) => whole.to_string(),
        DataRef::Float(value) => number(*value, format),
        // The last day of Excel's calendar is 9999-12-31.
        DataRef::DateTime(time) if !(0.0..2_958_466.0).contains(&time.as_f64()) => number(time.as_f64(), ""),
        DataRef::DateTime(time) => match time.to_ymd_hms_milli() {
            (year, month, day, 0, 0, 0, _) => format!("{year:04}-{month:02}-{day:02}"),
            (year, month, day, hour, minute, second, _) => {
                format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}")
            }
        },
        DataRef::Error(error) => {
            let error: String = error.to_string().chars().take(20).collect();
            return Err(format!("a formula in this row has the error {error}: fix it, or clear the cell"));
        }
    })
}

/// Returns a number with the 15 digits that spreadsheets keep, as its format means it.
fn number(value: f64, format: &str) -> String {
    let rounded = |value: f64| format!("{value:.14e}").parse().unwrap_or(value);
    // A quoted or escaped `%` is only a label.
    let is_percent = format.split('"').step_by(2).any(|code| code.replace("\\%", "").contains('%'));
    if is_percent {
        format!("{}%", rounded(value * 100.0))
    } else if value.abs() >= 1e15 {
        format!("{value:E}").replace('E', "E+")
    } else if (2..=64).contains(&format.len()) && format.bytes().all(|byte| byte == b'0') {
        format!("{:0digits$}", rounded(value), digits = format.len())
    } else {
        rounded(value).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::number;

    #[test]
    fn a_number_is_what_its_cell_shows() {
        for (value, format, expect) in [
            (1.1 * 3.0, "General", "3.3"),
            (0.07, "0.00%", "7%"),
            (7.0, "0\" %\"", "7"),
            (42.0, "00000", "00042"),
            (4_012_345_678_901.0, "General", "4012345678901"),
            (1.25e18, "0", "1.25E+18"),
        ] {
            assert_eq!(number(value, format), expect);
        }
    }
}
