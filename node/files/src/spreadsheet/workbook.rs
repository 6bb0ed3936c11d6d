//! Turns the first visible worksheet of an `.xlsx` workbook (ECMA-376) into CSV, with a row for each of its rows.

use std::fmt::Display;
use std::io::{self, Read, Seek};

use calamine::{DataRef, Reader, SheetType, SheetVisible, Xlsx};
use zip::ZipArchive;

use super::unreadable;

const ZIP: &[u8] = b"PK\x03\x04";
/// The container of `.xls` files and of workbooks with a password (MS-CFB, section 2.2).
const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0";
/// A workbook is read in memory. These limit its file, its unpacked parts together, its styles, and the CSV.
const MAX_FILE_BYTES: u64 = 32 << 20;
const MAX_UNPACKED_BYTES: u64 = 256 << 20;
const MAX_STYLES_BYTES: u64 = 4 << 20;
const MAX_CSV_BYTES: usize = 64 << 20;
/// The size of a worksheet in Excel.
const MAX_ROWS: u32 = 1 << 20;
const MAX_COLUMNS: u32 = 1 << 14;

/// Returns whether a file with these first four bytes is a workbook of some kind, and no text.
pub(super) fn is_one(first: &[u8]) -> bool {
    first == ZIP || first == COMPOUND_FILE
}

/// Returns the CSV, and a note about which worksheet was read.
pub(super) fn to_csv(file: &mut impl Read) -> io::Result<(Vec<u8>, String)> {
    let mut bytes = Vec::new();
    file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.starts_with(COMPOUND_FILE) {
        let detail =
            "the file is an .xls or password-protected workbook: save it as .xlsx without a password";
        return Err(unreadable(0, detail));
    }
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(too_large());
    }
    check_size(io::Cursor::new(&bytes), MAX_UNPACKED_BYTES)?;
    let mut workbook = Xlsx::new(io::Cursor::new(&bytes)).map_err(no_workbook)?;
    let sheets = workbook.sheets_metadata().iter();
    let mut shown =
        sheets.filter(|sheet| sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible);
    let name = shown.next().ok_or_else(|| no_workbook("it has no worksheet"))?.name.clone();
    let others = if shown.next().is_some() { " only" } else { "" };
    let csv = worksheet(&mut workbook, &name)?;
    let name: String = name.chars().take(40).collect();
    Ok((csv, format!("read from the worksheet {name:?}{others}")))
}

/// Unpacks all parts without keeping them, because the sizes that an archive states may be wrong.
fn check_size(file: impl Read + Seek, mut left: u64) -> io::Result<()> {
    let mut archive = ZipArchive::new(file).map_err(no_workbook)?;
    for at in 0..archive.len() {
        let mut part = archive.by_index(at).map_err(no_workbook)?;
        let size = if part.name_raw().to_ascii_lowercase().ends_with(b"styles.xml") {
            let mut styles = Vec::new();
            part.by_ref().take(MAX_STYLES_BYTES + 1).read_to_end(&mut styles).map_err(no_workbook)?;
            // The parser copies a font and a number format into each style that uses them.
            let tags = styles.split(|byte| *byte == b'<');
            let copies = tags.clone().count() as u64 * tags.map(<[u8]>::len).max().unwrap_or(0) as u64;
            if styles.len() as u64 > MAX_STYLES_BYTES { u64::MAX } else { copies }
        } else {
            io::copy(&mut part.take(left + 1), &mut io::sink()).map_err(no_workbook)?
        };
        left = left.checked_sub(size).ok_or_else(too_large)?;
    }
    Ok(())
}

fn worksheet(workbook: &mut Xlsx<impl Read + Seek>, name: &str) -> io::Result<Vec<u8>> {
    let mut cells = workbook.worksheet_cells_reader(name).map_err(no_workbook)?;
    // Each row begins with an empty field, because the reader of CSV skips empty lines.
    let (mut csv, mut at) = (b"\"\"".to_vec(), (0, 0));
    let mut last = None;
    while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(no_workbook)? {
        let (row, column) = cell.get_position();
        if row >= MAX_ROWS || column >= MAX_COLUMNS || last.replace((row, column)) >= Some((row, column)) {
            return Err(no_workbook("its cells are out of order"));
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

fn too_large() -> io::Error {
    unreadable(0, "the workbook is too large to unpack: save it as \"CSV UTF-8\"")
}

fn no_workbook(cause: impl Display) -> io::Error {
    let cause: String = cause.to_string().chars().take(200).collect();
    unreadable(
        0,
        format!("the file is not a readable .xlsx workbook ({cause}): unpack it, or save it as .xlsx or CSV"),
    )
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::{check_size, number, to_csv};

    fn archive(name: &str, content: &str) -> Cursor<Vec<u8>> {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        zip.start_file(name, SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
        Cursor::new(zip.finish().unwrap().into_inner())
    }

    #[test]
    fn what_a_workbook_unpacks_to_is_limited() {
        let sheet = archive("xl/worksheets/sheet1.xml", &" ".repeat(10_000));
        assert!(check_size(sheet.clone(), 10_000).is_ok());
        assert!(check_size(sheet, 9_999).unwrap_err().to_string().contains("too large"));
        let styles = format!("<name val=\"{}\"/>{}", "x".repeat(500), "<xf/>".repeat(100));
        assert!(check_size(archive("xl/styles.xml", &styles), 10_000).is_err());
    }

    #[test]
    fn other_containers_are_refused_with_the_way_out() {
        let refusal = |mut bytes: &[u8]| to_csv(&mut bytes).unwrap_err().to_string();
        assert!(refusal(b"\xd0\xcf\x11\xe0\xa1\xb1").contains(".xls or password-protected workbook"));
        assert!(refusal(archive("products.csv", "Handle,Title").get_ref()).contains("unpack it"));
    }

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
