//! Writes pages as PDF/A-3b (ISO 19005-3), for `Rendering::Second`. Its dates and its id come from the record.
//!
//! Subsetting and compressing fonts costs more than all the rest. So the usual characters are in subsets that are prepared
//! once, and a document gets subsets of its own only for its other characters.

mod content;
mod subset;

use std::collections::BTreeSet;
use std::io::Write;
use std::sync::OnceLock;

use flate2::Compression;
use flate2::write::ZlibEncoder;
use pdf_writer::types::{AssociationKind, OutputIntentSubtype};
use pdf_writer::{Date, Filter, Finish, Name, Pdf, Rect, Ref, Settings, Str, TextStr};

use self::subset::Subset;
use crate::cii::allowed_in_xml;
use crate::flow::Mark;
use crate::font::Fonts;
use crate::layout::Layout;
use crate::wording::Wording;
use crate::{Document, xmp};

const SRGB: &[u8] = include_bytes!("../icc/sRGB-v4.icc");
const COMPACT: Settings = Settings { pretty: false };
/// What the prepared subsets have besides ASCII.
const USUAL: &str = "\u{a0}£§·×ÄÖÜßäéöü–’€−";

/// The subsets of the usual characters, and the first object number after theirs.
static PREPARED: OnceLock<Option<([Subset; 2], Ref)>> = OnceLock::new();

pub fn write(document: &Document, fonts: &Fonts, layout: &Layout, xml: Option<&str>) -> Option<Vec<u8>> {
    let invoice = &document.invoice;
    let (usual, next) = PREPARED.get_or_init(|| prepare(fonts)).as_ref()?;
    let mut next = *next;
    let own = own_subsets(fonts, usual, layout, &mut next)?;
    let subsets = Vec::from_iter(usual.iter().chain(&own));
    let mut pdf = Pdf::with_settings_and_capacity(COMPACT, 32 * 1024);
    subsets.iter().for_each(|subset| pdf.extend(&subset.objects));

    let [root, tree, profile, metadata, info] = [(); 5].map(|()| next.bump());
    let pages = Vec::from_iter(layout.pages.iter().map(|_| next.bump()));
    for (id, marks) in pages.iter().zip(&layout.pages) {
        let contents = next.bump();
        let drawn = content::draw(fonts, &subsets, layout.size.1, marks)?;
        pdf.stream(contents, &deflate(&drawn, Compression::fast())?).filter(Filter::FlateDecode);
        let mut page = pdf.page(*id);
        page.parent(tree).media_box(Rect::new(0.0, 0.0, layout.size.0, layout.size.1)).contents(contents);
        page.resources().fonts().pairs(subsets.iter().map(|subset| (Name(subset.key.as_bytes()), subset.id)));
    }
    pdf.pages(tree).count(pages.len() as i32).kids(pages);
    pdf.icc_profile(profile, SRGB).n(3);

    let wording = Wording::of(document);
    let author = &invoice.seller.trading_name;
    let time = invoice.issued_at.to_string();
    let title = wording.title();
    let issued = date(&time)?;
    pdf.metadata(metadata, xmp::packet(&title, author, time.get(..19)?, xml.is_some())?.as_bytes());
    pdf.document_info(info)
        .title(TextStr(&allowed_in_xml(&title)))
        .author(TextStr(&allowed_in_xml(author)))
        .creator(TextStr("shopnode"))
        .creation_date(issued)
        .modified_date(issued);
    let id = format!("{} {}", invoice.order, invoice.number).into_bytes();
    pdf.set_file_id((id.clone(), id));

    let attached = match xml {
        Some(xml) => Some(attach(&mut pdf, xml, issued, &mut next)?),
        None => None,
    };
    let mut catalog = pdf.catalog(root);
    catalog.pages(tree).metadata(metadata).lang(TextStr(wording.texts.language.tag()));
    catalog
        .output_intents()
        .push()
        .subtype(OutputIntentSubtype::PDFA)
        .output_condition_identifier(TextStr("Custom"))
        .info(TextStr("sRGB"))
        .dest_output_profile(profile);
    if let Some(file) = attached {
        catalog.names().embedded_files().names().insert(Str(xmp::FILE_NAME.as_bytes()), file);
        catalog.insert(Name(b"AF")).array().item(file);
    }
    catalog.finish();
    Some(pdf.finish())
}

fn prepare(fonts: &Fonts) -> Option<([Subset; 2], Ref)> {
    let characters = (' '..='~').chain(USUAL.chars()).collect();
    let mut next = Ref::new(1);
    let mut subset = |is_bold| Subset::new(fonts, is_bold, &characters, &mut next);
    Some(([subset(false)?, subset(true)?], next))
}

/// Returns subsets of the characters that the usual ones lack.
fn own_subsets(fonts: &Fonts, usual: &[Subset], layout: &Layout, next: &mut Ref) -> Option<Vec<Subset>> {
    let mut subsets = Vec::new();
    for usual in usual {
        let mut characters = BTreeSet::new();
        for mark in layout.pages.iter().flatten() {
            if let Mark::Text { run, .. } = mark
                && run.style.is_bold == usual.is_bold
            {
                let face = fonts.face(run.style);
                characters.extend(run.text.chars().filter(|c| usual.code(face.id(*c)).is_none()));
            }
        }
        if !characters.is_empty() {
            subsets.push(Subset::new(fonts, usual.is_bold, &characters, next)?);
        }
    }
    Some(subsets)
}

/// Embeds the XML, and returns its file specification.
fn attach(pdf: &mut Pdf, xml: &str, issued: Date, next: &mut Ref) -> Option<Ref> {
    let stream = next.bump();
    let specification = next.bump();
    let deflated = deflate(xml.as_bytes(), Compression::fast())?;
    let mut file = pdf.embedded_file(stream, &deflated);
    file.subtype(Name(b"text/xml")).filter(Filter::FlateDecode);
    file.params().size(xml.len() as i32).modification_date(issued);
    file.finish();
    pdf.file_spec(specification)
        .path(Str(xmp::FILE_NAME.as_bytes()))
        .unic_file(TextStr(xmp::FILE_NAME))
        .embedded_file_with_unicode(stream)
        // Factur-X allows others too, but Germany only this one.
        .association_kind(AssociationKind::Alternative)
        .description(TextStr("Factur-X"));
    Some(specification)
}

fn deflate(bytes: &[u8], level: Compression) -> Option<Vec<u8>> {
    let mut encoder = ZlibEncoder::new(Vec::new(), level);
    encoder.write_all(bytes).ok()?;
    encoder.finish().ok()
}

fn date(rfc_3339: &str) -> Option<Date> {
    let part = |start: usize| rfc_3339.get(start..start + 2)?.parse::<u8>().ok();
    let day = Date::new(rfc_3339.get(..4)?.parse().ok()?).month(part(5)?).day(part(8)?);
    Some(day.hour(part(11)?).minute(part(14)?).second(part(17)?).utc_offset_hour(0))
}
