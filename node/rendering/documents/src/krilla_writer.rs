//! Writes pages as PDF/A-3b with krilla, for `Rendering::First` and for documents with fallback fonts.
//! Its dates and its id come from the record.

use krilla::color::rgb;
use krilla::configure::{Archival, ConfigurationBuilder};
use krilla::embed::{AssociationKind, EmbeddedFile, MimeType};
use krilla::geom::{PathBuilder, Point, Rect};
use krilla::metadata::{DateTime, Metadata};
use krilla::page::PageSettings;
use krilla::paint::Fill;
use krilla::surface::Surface;
use krilla::text::{Font, GlyphId, KrillaGlyph};
use krilla::{Document, SerializeSettings};
use shop::Timestamp;

use crate::cii::allowed_in_xml;
use crate::flow::Mark;
use crate::font::Fonts;
use crate::layout::Layout;
use crate::shaping::Typeface;
use crate::wording::Wording;
use crate::{Document as Record, Error, xmp};

pub fn write(record: &Record, fonts: &Fonts, layout: &Layout, xml: Option<String>) -> Result<Vec<u8>, Error> {
    let invoice = &record.invoice;
    let failed = |what: &str| Error::Pdf(what.to_owned());
    let configuration = ConfigurationBuilder::new().with_archival_validator(Archival::A3_B).finish();
    let configuration = configuration.map_err(|_| failed("PDF/A-3 is not available"))?;
    let mut document =
        Document::new_with(SerializeSettings { configuration, enable_tagging: false, ..Default::default() });

    let wording = Wording::of(record);
    let issued = date_time(invoice.issued_at).ok_or_else(|| failed("its time is invalid"))?;
    // No version: an upgrade alone must not change the bytes.
    let metadata = Metadata::new()
        .title(allowed_in_xml(&wording.title()))
        .authors(vec![allowed_in_xml(&invoice.seller.trading_name)])
        .creator("shopnode".into())
        .language(wording.texts.language.tag().into())
        .document_id(format!("{} {}", invoice.order, invoice.number))
        .creation_date(issued);
    document.set_metadata(metadata);

    let [Some(regular), Some(bold)] = fonts.faces.each_ref().map(|face| Font::new(face.file.into(), 0))
    else {
        return Err(failed("a font is unreadable"));
    };
    let settings =
        PageSettings::from_wh(layout.size.0, layout.size.1).ok_or_else(|| failed("its pages are empty"))?;
    for marks in &layout.pages {
        let mut page = document.start_page_with(settings.clone());
        let mut surface = page.surface();
        marks.iter().for_each(|mark| draw(&mut surface, fonts, [&regular, &bold], mark));
    }

    let has_xml = xml.is_some();
    if let Some(xml) = xml {
        let file = EmbeddedFile {
            path: xmp::FILE_NAME.into(),
            mime_type: MimeType::new("text/xml"),
            description: Some("Factur-X".into()),
            // Factur-X allows others too, but Germany only this one.
            association_kind: AssociationKind::Alternative,
            data: xml.into_bytes().into(),
            modification_date: Some(issued),
            compress: Some(true),
            location: None,
        };
        document.embed_file(file).ok_or_else(|| failed("its XML could not be embedded"))?;
    }
    let pdf = document.finish().map_err(|error| Error::Pdf(format!("{error:?}")))?;
    if has_xml {
        xmp::declare_factur_x(&pdf).ok_or_else(|| failed("its metadata was not found"))
    } else {
        Ok(pdf)
    }
}

fn draw(surface: &mut Surface<'_>, fonts: &Fonts, embedded: [&Font; 2], mark: &Mark) {
    let fill = |[red, green, blue]: [u8; 3]| {
        Some(Fill { paint: rgb::Color::new(red, green, blue).into(), ..Fill::default() })
    };
    match mark {
        Mark::Text { x, y, run } => {
            surface.set_fill(fill(run.style.color));
            if let Some(segments) = fonts.shaped(&run.text, run.style) {
                let mut start = Point::from_xy(*x, *y);
                let size = run.style.size;
                for segment in segments {
                    surface.draw_glyphs(
                        start,
                        &segment.glyphs,
                        segment.font.clone(),
                        segment.text,
                        size,
                        false,
                    );
                    start.x += segment.width() * size;
                }
                return;
            }
            let glyphs = fonts.face(run.style).glyphs(&run.text).zip(run.text.char_indices());
            let glyphs = glyphs.map(|(glyph, (at, c))| {
                let id = GlyphId::new(glyph.id.into());
                KrillaGlyph::new(id, glyph.advance, 0.0, 0.0, 0.0, at..at + c.len_utf8(), None)
            });
            let font = embedded[usize::from(run.style.is_bold)].clone();
            let start = Point::from_xy(*x, *y);
            let glyphs = Vec::from_iter(glyphs);
            surface.draw_glyphs(start, &glyphs, font, &run.text, run.style.size, false);
        }
        Mark::Area { x, y, width, height, color } => {
            let mut outline = PathBuilder::new();
            if let Some(rect) = Rect::from_xywh(*x, *y, *width, *height) {
                outline.push_rect(rect);
            }
            if let Some(path) = outline.finish() {
                surface.set_fill(fill(*color));
                surface.draw_path(&path);
            }
        }
    }
}

/// Returns whether a PDF can be written with these characters of a font.
pub fn can_embed(typeface: &Typeface, text: &str) -> bool {
    let Some(segment) = typeface.shape(text, false, false) else { return false };
    let mut document = Document::new();
    let start = Point::from_xy(0.0, 0.0);
    document.start_page().surface().draw_glyphs(
        start,
        &segment.glyphs,
        segment.font.clone(),
        text,
        9.0,
        false,
    );
    document.finish().is_ok()
}

fn date_time(at: Timestamp) -> Option<DateTime> {
    let text = at.to_string();
    let part = |start: usize| text.get(start..start + 2)?.parse::<u8>().ok();
    let day = DateTime::new(text.get(..4)?.parse().ok()?).month(part(5)?).day(part(8)?);
    Some(day.hour(part(11)?).minute(part(14)?).second(part(17)?).utc_offset_hour(0))
}
