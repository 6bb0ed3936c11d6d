//! Adjusts text to the shop's limits, so that a long or malformed cell does not fail its product. Each change
//! is a warning.

use shop::catalog::{MAX_DESCRIPTION_BYTES, MAX_TAGS};
use shop::{Detail, detail};
use shopnode_api_types::catalog::{clean_description, is_too_tangled};

use super::columns::{Column, Columns};
use super::notes::Notes;

/// The place of a text in the file.
pub(super) struct Cell<'a> {
    notes: &'a mut Notes,
    line: u32,
    column: &'static str,
}

impl<'a> Cell<'a> {
    pub(super) fn at(notes: &'a mut Notes, columns: &Columns, line: u32, column: Column) -> Self {
        Self { notes, line, column: columns.name(column) }
    }

    pub(super) fn line(&mut self, text: &str, max_chars: usize) -> String {
        let mut text = self.without(text, char::is_control);
        if let Some((end, _)) = text.char_indices().nth(max_chars) {
            text.truncate(text[..end].trim_end().len());
            self.warn(detail!("the text is truncated to {max_chars} characters", max_chars));
        }
        text
    }

    pub(super) fn list(&mut self, mut items: Vec<String>, max_items: usize) -> Vec<String> {
        if items.len() > max_items {
            items.truncate(max_items);
            self.warn(detail!("only the first {max_items} are imported", max_items));
        }
        items
    }

    pub(super) fn tags(&mut self, text: &str) -> Vec<String> {
        let mut tags = Vec::new();
        for tag in text.split(',') {
            let tag = self.line(tag.trim(), 255);
            if !tag.is_empty() && tags.len() <= MAX_TAGS && !tags.contains(&tag) {
                tags.push(tag);
            }
        }
        self.list(tags, MAX_TAGS)
    }

    pub(super) fn description(&mut self, html: &str) -> String {
        let mut html = self.without(html, |c| c.is_control() && !matches!(c, '\n' | '\r' | '\t'));
        if html.len() > MAX_DESCRIPTION_BYTES && html.contains(EMBEDDED) {
            html = without_embedded_files(&html);
            self.warn("embedded images are removed: upload them, and link to them");
        }
        let mut kept = html.as_str();
        // Cleaning closes the tags that a cut leaves open, so the text may grow again.
        let cleaned = loop {
            let cleaned = clean_description(kept.to_owned());
            if cleaned.len() <= MAX_DESCRIPTION_BYTES && !is_too_tangled(&cleaned) {
                break cleaned;
            }
            kept = cut(kept, kept.len().min(MAX_DESCRIPTION_BYTES) * 15 / 16);
        };
        if kept.len() < html.len() {
            let kept = kept.len();
            let all = html.len();
            let most = MAX_DESCRIPTION_BYTES / 1024;
            self.warn(detail!("the description exceeds {most} KiB or has too many HTML tags: {kept} of {all} bytes are imported", most, kept, all));
        }
        cleaned
    }

    fn without(&mut self, text: &str, is_unwanted: impl Fn(char) -> bool + Copy) -> String {
        if !text.contains(is_unwanted) {
            return text.to_owned();
        }
        self.warn("control characters are replaced by a space");
        text.split(is_unwanted)
            .filter(|part| !part.is_empty())
            .collect::<Vec<_>>()
            .join(" ")
            .trim()
            .to_owned()
    }

    fn warn(&mut self, detail: impl Into<Detail>) {
        self.notes.warn(self.line, self.column, detail);
    }
}

/// The beginning of a file that a text editor has pasted into an attribute. The cleaner allows none.
const EMBEDDED: &str = "=\"data:";

fn without_embedded_files(html: &str) -> String {
    let mut parts = html.split(EMBEDDED);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |html, part| html + "=\"\"" + part.split_once('"').map_or("", |(_, rest)| rest))
}

/// Returns at most `bytes` of the text, without a part of a character or of a tag.
fn cut(html: &str, bytes: usize) -> &str {
    let end = (0..=bytes).rev().find(|end| html.is_char_boundary(*end)).unwrap_or(0);
    let start = &html[..end];
    start.rsplit_once('<').filter(|(_, tag)| !tag.contains('>')).map_or(start, |(before, _)| before)
}
