//! Checks and loads the merchant's fonts.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use shop::invoice::{Font, MAX_ACTIVE_FONT_BYTES};
use shop::{Detail, detail};
use skrifa::raw::TableProvider;
use skrifa::string::StringId;
use skrifa::{FontRef, MetadataProvider, Tag};
use storage::BlobHash;

use crate::shaping::Typeface;
use crate::{Error, font, krilla_writer};

/// Returns a piece of a font, and may block. `NotFound` means that no node has it.
pub type ReadPiece = dyn Fn(BlobHash) -> io::Result<Vec<u8>> + Send + Sync;

/// How many characters of a new font are embedded as a trial.
const TRIED_CHARACTERS: usize = 200;
const MAX_NAME_CHARACTERS: usize = 100;

/// The oldest first. A shop that sells in Japanese needs a font of many megabytes for every document.
static LOADED: Mutex<VecDeque<(Font, Arc<Typeface>)>> = Mutex::new(VecDeque::new());

pub fn load(font: &Font, read: &ReadPiece) -> Result<Arc<Typeface>, Error> {
    let loaded = || LOADED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, known)) = loaded().iter().find(|(other, _)| other.hash == font.hash) {
        return Ok(Arc::clone(known));
    }
    let mut file = Vec::with_capacity(font.bytes as usize);
    for piece in &font.pieces {
        file.extend(read(BlobHash(*piece)).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => Error::FontLost(font.name.clone()),
            _ => Error::FontUnavailable(font.name.clone(), error),
        })?);
    }
    let typeface = Arc::new(Typeface::new(file).ok_or_else(font::unreadable)?);
    let mut loaded = loaded();
    loaded.retain(|(other, _)| other.hash != font.hash);
    loaded.push_back((font.clone(), Arc::clone(&typeface)));
    while loaded.iter().map(|(font, _)| font.bytes).sum::<u64>() > MAX_ACTIVE_FONT_BYTES {
        loaded.pop_front();
    }
    Ok(typeface)
}

/// Returns a font's name, or why documents cannot use it. Of a collection, they use the first font.
pub fn check_font(file: &[u8]) -> Result<String, Detail> {
    let font = FontRef::from_index(file, 0).map_err(|_| match file.first_chunk::<4>() {
        Some(b"wOFF" | b"wOF2") => detail!("this is a web font (WOFF): upload its .ttf or .otf file"),
        Some(b"PK\x03\x04") => {
            detail!("this is a ZIP archive: unpack it, and upload a .ttf or .otf file from it")
        }
        _ => detail!("this file is not a font: upload a .ttf, .otf or .ttc file"),
    })?;
    let damaged = || Detail::from(detail!("this font is incomplete or damaged: download it again"));
    let ends =
        font.table_directory.table_records().iter().map(|it| it.offset() as usize + it.length() as usize);
    if ends.max().is_none_or(|end| end > file.len()) {
        return Err(damaged());
    }
    if [b"COLR", b"CBDT", b"sbix", b"SVG "].iter().any(|tag| font.table_data(Tag::new(tag)).is_some()) {
        return Err(detail!("invoices cannot use color fonts: upload a font in one color").into());
    }
    // `fsType` in the OpenType specification: restricted licence, no subsetting, or bitmaps only.
    if font.os2().is_ok_and(|table| table.fs_type() & 0xf == 2 || table.fs_type() & 0x300 != 0) {
        return Err(
            detail!("this font's license restricts embedding it in documents: choose another font").into()
        );
    }
    let characters = font.charmap().mappings().filter(|(_, glyph)| glyph.to_u32() != 0);
    let characters = characters.filter_map(|(code, _)| char::from_u32(code)).filter(|c| !c.is_control());
    let new: String = characters.filter(|c| !font::has(&c.to_string())).take(TRIED_CHARACTERS).collect();
    if new.is_empty() {
        return Err(detail!("invoices can show all characters of this font already").into());
    }
    if !Typeface::new(file.to_vec()).is_some_and(|typeface| krilla_writer::can_embed(&typeface, &new)) {
        return Err(damaged());
    }
    // The full name of a variable font is that of its default weight, which is often the thinnest.
    let preferred =
        if font.axes().is_empty() { StringId::FULL_NAME } else { StringId::TYPOGRAPHIC_FAMILY_NAME };
    let name = [preferred, StringId::FAMILY_NAME]
        .into_iter()
        .find_map(|id| font.localized_strings(id).english_or_first());
    Ok(name.ok_or_else(damaged)?.chars().filter(|c| !c.is_control()).take(MAX_NAME_CHARACTERS).collect())
}
