//! Refuses a workbook that would take too much memory, before the parser sees it.
//!
//! The parser keeps a record for each element of some kinds, however short, and copies some values into each record that
//! refers to them. So bytes alone are no measure. Every part is measured, because a workbook chooses the names of its parts.

use std::io::{self, BufReader, Read};

use quick_xml::Reader;
use quick_xml::events::Event;

use super::archive::{Archive, damaged};
use super::unreadable;

const MAX_UNPACKED_BYTES: u64 = 256 << 20;
/// A workbook may unpack to this many times its size, or to [`SMALL_BYTES`].
const MAX_RATIO: u64 = 100;
const SMALL_BYTES: u64 = 8 << 20;
/// The limits of one part. A token is a tag, a text or a comment.
const MAX_TOKEN_BYTES: u64 = 16 << 20;
const MAX_TEXT_BYTES: u64 = 64 << 20;
const MAX_COPIED_BYTES: u64 = 64 << 20;
const MAX_STRINGS: u64 = 2_000_000;
const MAX_RECORDS: u64 = 200_000;
const MAX_SHEETS: u64 = 2_000;
const MAX_DEPTH: u64 = 10_000;
/// Each sheet gets a copy of its relationship's path, and a number format is read for each cell.
const MAX_RELATIONSHIP_BYTES: u64 = 16 << 10;
const MAX_FORMAT_BYTES: u64 = 2 << 10;

pub(super) fn too_large() -> io::Error {
    unreadable(0, "the workbook is too large to unpack: save it as \"CSV UTF-8\"")
}

pub(super) fn check(archive: &mut Archive<'_>, file_bytes: u64) -> io::Result<()> {
    let mut left = (file_bytes * MAX_RATIO).clamp(SMALL_BYTES, MAX_UNPACKED_BYTES);
    for at in 0..archive.len() {
        let part = archive.by_index(at).map_err(damaged)?;
        if part.size() > left {
            return Err(too_large());
        }
        // The size that an archive states may be wrong.
        let mut part = part.take(left + 1);
        check_part(&mut part)?;
        io::copy(&mut part, &mut io::sink()).map_err(damaged)?;
        left = part.limit().checked_sub(1).ok_or_else(too_large)?;
    }
    Ok(())
}

/// Reads a part for as long as it is XML. The parser has the same settings, so it gets no further.
fn check_part(part: &mut dyn Read) -> io::Result<()> {
    let mut xml = Reader::from_reader(BufReader::new(part).take(0));
    xml.config_mut().check_end_names = false;
    xml.config_mut().expand_empty_elements = true;
    let mut buffer = Vec::new();
    let mut counts = Counts::default();
    loop {
        buffer.clear();
        xml.get_mut().set_limit(MAX_TOKEN_BYTES);
        let event = xml.read_event_into(&mut buffer);
        let bytes = MAX_TOKEN_BYTES - xml.get_ref().limit();
        match event {
            _ if bytes == MAX_TOKEN_BYTES => return Err(too_large()),
            Err(quick_xml::Error::Io(cause)) => return Err(damaged(cause)),
            Ok(Event::Eof) | Err(_) => return Ok(()),
            Ok(Event::Start(tag)) => counts.add(tag.local_name().as_ref(), bytes)?,
            Ok(Event::End(_)) => counts.depth = counts.depth.saturating_sub(1),
            Ok(_) => counts.text_bytes += bytes,
        }
        if !counts.fit() {
            return Err(too_large());
        }
    }
}

#[derive(Default)]
struct Counts {
    depth: u64,
    text_bytes: u64,
    strings: u64,
    sheets: u64,
    styles: u64,
    other_records: u64,
    /// A style gets a copy of its font and its number format, which may be this long.
    longest_tag: u64,
}

impl Counts {
    fn add(&mut self, element: &str, bytes: u64) -> io::Result<()> {
        self.depth += 1;
        match element {
            // It is long because of its namespaces, and is never copied.
            "styleSheet" => return Ok(()),
            "Relationship" if bytes > MAX_RELATIONSHIP_BYTES => return Err(too_large()),
            "numFmt" if bytes > MAX_FORMAT_BYTES => return Err(too_large()),
            "si" => self.strings += 1,
            "sheet" => self.sheets += 1,
            "xf" => self.styles += 1,
            "font" | "fill" | "border" | "numFmt" | "definedName" | "Relationship" => self.other_records += 1,
            _ => {}
        }
        self.longest_tag = self.longest_tag.max(bytes);
        Ok(())
    }

    fn fit(&self) -> bool {
        self.depth <= MAX_DEPTH
            && self.text_bytes <= MAX_TEXT_BYTES
            && self.strings <= MAX_STRINGS
            && self.sheets <= MAX_SHEETS
            && self.styles + self.other_records <= MAX_RECORDS
            && self.styles * self.longest_tag <= MAX_COPIED_BYTES
    }
}

#[cfg(test)]
mod tests {
    use super::{Counts, MAX_RECORDS, MAX_STRINGS, check_part};

    #[test]
    fn a_small_part_that_takes_much_memory_is_refused() {
        for part in [
            "<a>".repeat(10_001),
            "<x:sheet/>".repeat(2_001),
            format!("<Relationship Target=\"{}\"/>", "x".repeat(20_000)),
            format!("<numFmt formatCode=\"{}\"/>", "0".repeat(3_000)),
            format!("<name val=\"{}\"/>{}", "<>".repeat(50_000), "<xf/>".repeat(1_000)),
        ] {
            let refusal = check_part(&mut part.as_bytes()).unwrap_err().to_string();
            assert!(refusal.contains("too large"), "{}", &part[..20]);
        }
    }

    #[test]
    fn empty_records_count() {
        for element in ["si", "xf", "font", "fill", "border", "numFmt", "definedName", "Relationship"] {
            let mut counts = Counts { strings: MAX_STRINGS, other_records: MAX_RECORDS, ..Counts::default() };
            assert!(counts.fit());
            counts.add(element, 5).unwrap();
            assert!(!counts.fit(), "{element}");
        }
    }

    #[test]
    fn many_cells_and_images_pass() {
        check_part(&mut "<c/>".repeat(10_001).as_bytes()).unwrap();
        check_part(&mut &b"\x89PNG\r\n\x1a\n<!\xff"[..]).unwrap();
    }
}
