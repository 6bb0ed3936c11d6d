//! Joins the pages of PDFs from other systems, such as shipping labels, into one PDF.
//!
//! The files are not trusted. Only what draws a page is copied, so their scripts, links and attachments are left behind.
//! Sections are those of ISO 32000-1.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::iter::successors;

use lopdf::xref::XrefType;
use lopdf::{Dictionary, Document, LoadOptions, Object, ObjectId, dictionary};

use crate::Error;

const MAX_PAGES: usize = 20;
/// A stream's length can refer to another stream, and the parser follows such a chain recursively.
const MAX_STREAMS: usize = 500;
const STACK_BYTES: usize = 64 << 20;
/// For one object stream or cross-reference stream. Other streams are copied without being decoded.
const MAX_DECOMPRESSED_BYTES: usize = 256 << 10;
/// For all objects of one file.
const MAX_PARSED_BYTES: usize = 16 << 20;
const MAX_TREE_DEPTH: usize = 32;
/// A page can inherit some of these (7.7.3.4).
const PAGE_KEYS: [&str; 7] = ["Contents", "Resources", "MediaBox", "CropBox", "Rotate", "UserUnit", "Group"];

/// Why a file was not added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NotJoined {
    /// It is not a PDF, a part of it is damaged, or it exceeds a limit for one file.
    Unreadable,
    /// The joined file has no room for it.
    Full,
}

pub struct Joined {
    document: Document,
    tree: ObjectId,
    pages: Vec<Object>,
    room_bytes: usize,
}

impl Joined {
    /// Starts a file whose objects take at most `room_bytes` of memory.
    pub fn new(room_bytes: usize) -> Joined {
        let mut document = Document::with_version("1.7");
        document.reference_table.cross_reference_type = XrefType::CrossReferenceTable;
        Joined { tree: document.new_object_id(), document, pages: Vec::new(), room_bytes }
    }

    /// Appends all pages of a file, or none. Blocks while it computes.
    pub fn add(&mut self, file: &[u8]) -> Result<(), NotJoined> {
        let mut source = load(file).ok_or(NotJoined::Unreadable)?;
        let pages = pages(&source).ok_or(NotJoined::Unreadable)?;
        let count = pages.len();
        let objects = gather(&mut source, pages, self.document.max_id + 1).ok_or(NotJoined::Unreadable)?;
        self.room_bytes =
            self.room_bytes.checked_sub(objects.iter().map(size).sum()).ok_or(NotJoined::Full)?;
        for (position, object) in objects.into_iter().enumerate() {
            match object {
                Object::Dictionary(mut page) if position < count => {
                    page.set("Parent", self.tree);
                    self.pages.push(self.document.add_object(page).into());
                }
                other => _ = self.document.add_object(other),
            }
        }
        Ok(())
    }

    pub fn finish(self) -> Result<Vec<u8>, Error> {
        let Joined { mut document, tree, pages, .. } = self;
        let count = pages.len() as i64;
        document.set_object(tree, dictionary! {"Type" => "Pages", "Count" => count, "Kids" => pages});
        // A barcode that is scaled to fit the paper may not scan.
        let preferences = dictionary! {"PrintScaling" => "None"};
        let catalog = dictionary! {"Type" => "Catalog", "Pages" => tree, "ViewerPreferences" => preferences};
        let catalog = document.add_object(catalog);
        document.trailer.set("Root", catalog);
        let mut file = Vec::new();
        document.save_to(&mut file).map_err(|error| Error::Pdf(error.to_string()))?;
        Ok(file)
    }
}

/// Parses on a thread of its own, which has a known stack and contains a panic of the parser.
fn load(file: &[u8]) -> Option<Document> {
    thread_local!(static PARSED_BYTES: Cell<usize> = const { Cell::new(0) });
    fn within_limit(id: ObjectId, object: &mut Object) -> Option<(ObjectId, Object)> {
        let is_container = object.as_stream().is_ok_and(|stream| stream.dict.has_type(b"ObjStm"));
        let bytes = size(object) + if is_container { MAX_DECOMPRESSED_BYTES } else { 0 };
        PARSED_BYTES.set(PARSED_BYTES.get() + bytes);
        if PARSED_BYTES.get() > MAX_PARSED_BYTES {
            // The parser has no other way to stop. Unlike a panic, this is not logged.
            std::panic::resume_unwind(Box::new(()));
        }
        Some((id, object.clone()))
    }
    // The word begins and ends each stream.
    if memchr::memmem::find_iter(file, b"stream").count() > 2 * MAX_STREAMS {
        return None;
    }
    let limited = LoadOptions::with_max_decompressed_size(MAX_DECOMPRESSED_BYTES);
    let options = LoadOptions { filter: Some(within_limit), ..limited };
    let parse = || Document::load_mem_with_options(file, options).ok();
    let parsed = std::thread::scope(|scope| {
        std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, parse).ok()?.join().ok()?
    });
    parsed.filter(|document| !document.is_encrypted())
}

/// Returns about how much memory an object takes.
fn size(object: &Object) -> usize {
    let entries = |all: &Dictionary| all.iter().map(|(key, value)| key.len() + size(value)).sum::<usize>();
    let content = match object {
        Object::Name(bytes) | Object::String(bytes, _) => bytes.len(),
        Object::Array(items) => items.iter().map(size).sum(),
        Object::Dictionary(all) => entries(all),
        Object::Stream(stream) => entries(&stream.dict) + stream.content.len(),
        _ => 0,
    };
    size_of::<Object>() + content
}

fn pages(source: &Document) -> Option<Vec<Object>> {
    let mut pages = Vec::new();
    for id in source.page_iter().take(MAX_PAGES) {
        let original = source.get_dictionary(id).ok()?;
        let mut page = dictionary! {"Type" => "Page", "Annots" => appearances(source, original)?};
        for key in PAGE_KEYS {
            let ancestors = successors(Some(original), |node| source.get_dict_in_dict(node, b"Parent").ok());
            if let Some(value) = ancestors.take(MAX_TREE_DEPTH).find_map(|node| node.get(key.as_bytes()).ok())
            {
                page.set(key, value.clone());
            }
        }
        pages.push(page.into());
    }
    // The iterator skips a page that it cannot read.
    let tree = source.get_dict_in_dict(source.catalog().ok()?, b"Pages").ok()?;
    let count = tree.get_deref(b"Count", source).and_then(Object::as_i64).ok()?;
    (count > 0 && count == pages.len() as i64).then_some(pages)
}

/// Returns a page's annotations as stamps, which look the same and do nothing (12.5.5). A label can be a filled-in form.
fn appearances(source: &Document, page: &Dictionary) -> Option<Vec<Object>> {
    let mut stamps = Vec::new();
    let mut room_bytes = MAX_PARSED_BYTES / MAX_PAGES;
    if !page.has(b"Annots") {
        return Some(stamps);
    }
    for annotation in page.get_deref(b"Annots", source).ok()?.as_array().into_iter().flatten() {
        let annotation = source.dereference(annotation).ok()?.1.as_dict().ok()?;
        if annotation.has(b"AP") {
            let mut stamp = dictionary! {"Subtype" => "Stamp"};
            for key in ["AP", "AS", "F", "Rect"] {
                if let Ok(value) = annotation.get(key.as_bytes()) {
                    room_bytes = room_bytes.checked_sub(size(value))?;
                    stamp.set(key, value.clone());
                }
            }
            stamps.push(stamp.into());
        } else if annotation.get_deref(b"V", source).and_then(Object::as_str).is_ok_and(|it| !it.is_empty()) {
            // Only a viewer could draw this field's text.
            return None;
        }
    }
    Some(stamps)
}

/// Appends everything that `objects` refer to. References are renumbered by position, starting at `first`.
fn gather(source: &mut Document, mut objects: Vec<Object>, first: u32) -> Option<Vec<Object>> {
    let mut numbers = BTreeMap::new();
    let mut next = 0;
    while let Some(place) = objects.get_mut(next) {
        let mut object = std::mem::replace(place, Object::Null);
        let mut parts = vec![&mut object];
        while let Some(part) = parts.pop() {
            match part {
                Object::Array(items) => parts.extend(items),
                // A stream whose data the parser could not find.
                Object::Dictionary(all) if all.has(b"Length") => return None,
                Object::Stream(stream) if stream.start_position.is_some() && stream.content.is_empty() => {
                    return None;
                }
                // Its data would come from another file (7.3.8.2).
                Object::Stream(stream) if stream.dict.has(b"F") => return None,
                Object::Dictionary(all) => parts.extend(all.iter_mut().map(|(_, value)| value)),
                Object::Stream(stream) => parts.extend(stream.dict.iter_mut().map(|(_, value)| value)),
                Object::Reference(id) => {
                    let unused = first + objects.len() as u32;
                    let number = *numbers.entry(*id).or_insert(unused);
                    if number == unused {
                        // The parser skips a damaged object, and it could be the barcode.
                        objects.push(source.objects.remove(id)?);
                    }
                    *id = (number, 0);
                }
                _ => {}
            }
        }
        objects[next] = object;
        next += 1;
    }
    Some(objects)
}
