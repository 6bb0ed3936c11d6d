//! Reads a carrier's list of tracking numbers: a CSV file, a workbook, or pasted rows.

use std::io::Cursor;

use csv::StringRecord;
use shop::order::Tracking;
use shop::{Detail, detail};
use shopnode_api_types::order::MAX_BATCH;

use crate::import::Notes;
use crate::import::qualifiers::{Qualifiers, Topic, is_among};
use crate::spreadsheet::Spreadsheet;

/// The names of the columns of the order, the tracking number and the carrier, in lower case and with only their letters.
const NAMES: [&[&str]; 3] = [
    &[
        "order",
        "ordernumber",
        "orderno",
        "reference",
        "bestellung",
        "bestellnummer",
        "referenz",
        "sendungsreferenz",
    ],
    &["tracking", "trackingnumber", "trackingno", "trackingcode", "sendungsnummer", "paketnummer"],
    &["carrier", "trackingcompany", "versanddienst", "paketdienst"],
];

/// The statuses of a parcel that does not go to the buyer.
const NOT_SHIPPED: &str =
    "*void* *cancel* *return* *refund* *deleted error failed *storn* *retour* *gelöscht";

/// Returns each order's number and its tracking. A list without a header has the columns order, tracking number and,
/// optionally, carrier. `carrier` is for rows that name none.
///
/// # Errors
/// The first row that cannot be read, and why.
pub fn tracking_list(file: &[u8], carrier: &str) -> Result<Vec<(u64, Tracking)>, Detail> {
    read_rows(file, Some(carrier))
}

/// As [`tracking_list`], but the carrier of a row that names none is empty.
///
/// # Errors
/// The first row that cannot be read, and why.
pub fn tracking_list_as_written(file: &[u8]) -> Result<Vec<(u64, Tracking)>, Detail> {
    read_rows(file, None)
}

fn read_rows(file: &[u8], default_carrier: Option<&str>) -> Result<Vec<(u64, Tracking)>, Detail> {
    let mut file = Cursor::new(file);
    let rank = |row: &StringRecord| (columns(row).is_some(), is_data(row), row.len().min(2));
    let sheet = Spreadsheet::open(&mut file, None, None, rank).map_err(|error| error.to_string())?;
    let mut rows = sheet.rows(file).map_err(|error| error.to_string())?;
    let named = columns(&sheet.header);
    if named.is_none() && (!is_data(&sheet.header) || rows.number > 1) {
        return Err(
            "expected rows such as \"1001, JD0123, DHL\", or the columns \"Order\" and \"Tracking number\""
                .into(),
        );
    }
    let header = Vec::from_iter(sheet.header.iter().filter(|_| named.is_some()).map(shop::input::line));
    let read = Vec::from_iter(named.into_iter().flatten().flatten());
    let qualifiers = Qualifiers::of(&header, &read, &[Topic::Parcels]);
    let mut found = Vec::<(u64, Tracking)>::new();
    let mut is_on_data = named.is_none();
    while std::mem::take(&mut is_on_data) || rows.advance().map_err(|error| error.to_string())? {
        let row = rows.number;
        let cells = cells(&rows.record);
        let mut notes = Notes::default();
        qualifiers.check(&rows.record, row, &mut notes);
        for (name, cell) in header.iter().zip(&cells) {
            if is_among(name, "*status *type") && is_among(cell, NOT_SHIPPED) {
                notes.fail(row, name, detail!("this parcel does not go to the buyer: remove the row"));
            }
        }
        if let Some(error) = notes.errors.pop() {
            return Err(detail!(
                "row {row}, column {column}: {cause}",
                row,
                column = error.column,
                cause = error.detail
            ));
        }
        let [order, number, own] = named
            .unwrap_or([Some(0), Some(1), Some(2)])
            .map(|column| column.and_then(|at| cells.get(at).copied()).unwrap_or_default());
        let carrier = if own.is_empty() { default_carrier.unwrap_or_default() } else { own };
        let order = order_number(order)
            .ok_or_else(|| detail!("row {row}: {order:?} is not an order number", row, order))?;
        return Err(match () {
            () if named.is_none() && cells.len() > 3 => {
                detail!("row {row} has more than three columns: add a header", row)
            }
            () if number.is_empty() => detail!("row {row} has no tracking number", row),
            () if number.contains("E+") => {
                detail!(
                    "row {row} has a tracking number that a spreadsheet has rounded: format its column as text",
                    row
                )
            }
            () if carrier.is_empty() && default_carrier.is_some() => {
                detail!("row {row} has no carrier: enter one for the whole list", row)
            }
            () if found.iter().any(|(known, _)| *known == order) => {
                detail!("row {row} repeats an order: ship several parcels separately", row)
            }
            () if found.len() == MAX_BATCH => {
                detail!(
                    "row {row} is beyond the most orders that can be shipped at once: split the list",
                    row
                )
            }
            () => {
                found.push((
                    order,
                    Tracking { carrier: carrier.to_owned(), number: number.to_owned(), url: None },
                ));
                continue;
            }
        });
    }
    if found.is_empty() { Err("the list has no rows".into()) } else { Ok(found) }
}

/// Returns the positions of the columns, if the row is a header.
fn columns(row: &StringRecord) -> Option<[Option<usize>; 3]> {
    let plain = |cell: &str| cell.to_lowercase().replace(|c: char| !c.is_alphabetic(), "");
    let found = NAMES.map(|names| row.iter().position(|cell| names.contains(&plain(cell).as_str())));
    found[0].and(found[1]).map(|_| found)
}

/// A row without separators is split at its first space, because a tracking number may have spaces.
fn cells(row: &StringRecord) -> Vec<&str> {
    match row.len() {
        1 => row[0].trim().splitn(2, ' ').map(str::trim).collect(),
        _ => row.iter().map(str::trim).collect(),
    }
}

fn is_data(row: &StringRecord) -> bool {
    matches!(cells(row)[..], [first, _, ..] if order_number(first).is_some())
}

fn order_number(cell: &str) -> Option<u64> {
    cell.trim_start_matches('#').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::tracking_list;

    fn read(text: &str, carrier: &str) -> String {
        let show = |(order, tracking): (u64, shop::order::Tracking)| {
            format!("{order}={}:{}", tracking.carrier, tracking.number)
        };
        let rows = tracking_list(text.as_bytes(), carrier);
        rows.map_or_else(String::from, |rows| Vec::from_iter(rows.into_iter().map(show)).join(" "))
    }

    #[test]
    fn lists_are_read_with_and_without_a_header() {
        assert_eq!(read("1001\t0034\n\n#1002\t1Z 9\tUPS\n", "DHL"), "1001=DHL:0034 1002=UPS:1Z 9");
        assert_eq!(read("1001 0034 04\n1002 7", "DHL"), "1001=DHL:0034 04 1002=DHL:7");
        assert_eq!(read("Sendungsnummer;Name;Bestell-Nummer\n0034;Ada;1001\n", "DHL"), "1001=DHL:0034");
    }

    #[test]
    fn no_row_is_guessed_or_dropped() {
        for (text, carrier, fault) in [
            ("1001,A\n1001,B", "DHL", "row 2 repeats an order"),
            ("1001,A\nAda,B", "DHL", "row 2: \"Ada\" is not"),
            ("Ada,A\n1002,B", "DHL", "expected rows"),
            ("1001,3.40434E+17", "DHL", "row 1 has a tracking number that"),
            ("1001,A", "", "row 1 has no carrier"),
            ("1001,Ada,Berlin,A", "DHL", "row 1 has more than"),
            ("Order,Tracking,Status\n1,A,In transit\n2,B,Voided", "DHL", "row 3, column Status"),
            ("Order,Tracking,SKU,Quantity\n1,A,MUG,1", "DHL", "row 2, column SKU"),
            ("Order,Tracking\n", "DHL", "the list has no rows"),
        ] {
            assert!(read(text, carrier).starts_with(fault), "{text}: {}", read(text, carrier));
        }
    }
}
