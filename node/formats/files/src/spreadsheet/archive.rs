//! Opens ZIP archives: workbooks, and zipped CSV files such as the exports that Shopify sends by email.

use std::fmt::Display;
use std::io::{self, Cursor, Read};

use shop::{Detail, detail};
use zip::ZipArchive;

use super::{unreadable, workbook, workbook_size};

const ZIP: &[u8] = b"PK\x03\x04";
/// The start of each entry in an archive's directory.
const ENTRY: &[u8] = b"PK\x01\x02";
/// The container of `.xls` files and of workbooks with a password (MS-CFB, section 2.2).
const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0";
/// An archive is read in memory. These limit its file, its directory, and the CSV.
const MAX_FILE_BYTES: u64 = 32 << 20;
const MAX_ENTRIES: usize = 20_000;
pub(super) const MAX_CSV_BYTES: usize = 64 << 20;

pub(super) type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

#[derive(Debug)]
pub(super) struct Unpacked {
    pub csv: Vec<u8>,
    pub is_workbook: bool,
    /// What was read, for people.
    pub read_as: Detail,
}

/// Returns whether a file with these first four bytes is a container of some kind, and no text.
pub(super) fn is_one(first: &[u8]) -> bool {
    first == ZIP || first == COMPOUND_FILE
}

pub(super) fn unpack(file: &mut dyn Read) -> io::Result<Unpacked> {
    let mut bytes = Vec::new();
    file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.starts_with(COMPOUND_FILE) {
        let detail =
            "the file is an .xls or password-protected workbook: save it as .xlsx without a password";
        return Err(unreadable(0, detail));
    }
    // Opening an archive loads its whole directory, so the entries are counted first.
    if bytes.len() as u64 > MAX_FILE_BYTES
        || bytes.windows(ENTRY.len()).filter(|start| *start == ENTRY).count() > MAX_ENTRIES
    {
        return Err(too_large());
    }
    let mut archive = ZipArchive::new(Cursor::new(&bytes[..])).map_err(damaged)?;
    let tables = csv_files(&archive);
    if tables.is_empty() {
        workbook_size::check(&mut archive, bytes.len() as u64)?;
        let (csv, read_as) = workbook::to_csv(&bytes)?;
        return Ok(Unpacked { csv, is_workbook: true, read_as: read_as.into() });
    }
    let mut csv = Vec::new();
    for at in &tables {
        let part = archive.by_index(*at).map_err(damaged)?;
        let start = csv.len();
        let left = MAX_CSV_BYTES.saturating_sub(start) as u64;
        // The size that an archive states may be wrong.
        if part.size() > left || part.take(left + 1).read_to_end(&mut csv).map_err(damaged)? as u64 > left {
            return Err(too_large());
        }
        if start > 0 {
            join(&mut csv, start)?;
        }
    }
    let read_as = match tables.len() {
        1 => detail!("read from the CSV file in the archive").into(),
        count => {
            detail!("read from {count} CSV files in the archive, whose rows are numbered as one file", count)
        }
    };
    Ok(Unpacked { csv, is_workbook: false, read_as })
}

/// Returns the positions of the CSV files, with `export_2.csv` before `export_10.csv`. A workbook has none.
fn csv_files(archive: &Archive<'_>) -> Vec<usize> {
    let mut found = Vec::new();
    for (at, path) in archive.file_names_raw().enumerate() {
        let path = String::from_utf8_lossy(path).to_lowercase();
        let name = path.rsplit(['/', '\\']).next().unwrap_or_default();
        if name == ".rels" {
            return Vec::new();
        }
        // macOS adds a hidden file with the attributes of each file.
        if name.ends_with(".csv") && !name.starts_with('.') {
            found.push((path.len(), path, at));
        }
    }
    found.sort();
    found.into_iter().map(|(_, _, at)| at).collect()
}

/// Removes the header of the file that begins at `start`. It must be that of the first file.
fn join(csv: &mut Vec<u8>, start: usize) -> io::Result<()> {
    let (before, added) = csv.split_at(start);
    let [first, again] =
        [before, added].map(|file| file.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default());
    // A line of UTF-16 does not end at this byte.
    if first.trim_ascii_end() != again.trim_ascii_end() || first.contains(&0) {
        let detail =
            detail!("the CSV files in the archive cannot be joined: unpack it, and import them one by one");
        return Err(unreadable(0, detail));
    }
    let end = start + again.len();
    let line_break = (!before.ends_with(b"\n")).then_some(b'\n');
    csv.splice(start..end, line_break);
    Ok(())
}

fn too_large() -> io::Error {
    unreadable(0, detail!("the file is too large to unpack: upload it as a plain CSV file"))
}

pub(super) fn damaged(cause: impl Display) -> io::Error {
    let cause: String = cause.to_string().chars().take(200).collect();
    unreadable(
        0,
        format!(
            "the file is not a readable .xlsx workbook or zipped CSV file ({cause}): unpack it, or save it as .xlsx or CSV"
        ),
    )
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::{ENTRY, MAX_ENTRIES, unpack};

    fn archive(files: &[(&str, &str)]) -> Vec<u8> {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in files {
            zip.start_file(*name, SimpleFileOptions::default()).unwrap();
            zip.write_all(content.as_bytes()).unwrap();
        }
        zip.finish().unwrap().into_inner()
    }

    #[test]
    fn the_parts_of_an_export_are_joined_in_their_order() {
        let file = archive(&[("a_10.csv", "A\n3\n"), ("a_1.CSV", "A\r\n1"), ("a_2.csv", "A\n2\n")]);
        assert_eq!(unpack(&mut &file[..]).unwrap().csv, b"A\r\n1\n2\n3\n");
    }

    #[test]
    fn other_containers_are_refused_with_the_way_out() {
        let refusal = |mut bytes: &[u8]| unpack(&mut bytes).unwrap_err().to_string();
        assert!(refusal(b"\xd0\xcf\x11\xe0\xa1\xb1").contains(".xls or password-protected workbook"));
        assert!(refusal(&archive(&[("products.pdf", "Tea")])).contains("unpack it"));
        assert!(refusal(&archive(&[("a.csv", "A\n1"), ("b.csv", "B\n1")])).contains("one by one"));
        assert!(refusal(&ENTRY.repeat(MAX_ENTRIES + 1)).contains("too large"));
    }
}
