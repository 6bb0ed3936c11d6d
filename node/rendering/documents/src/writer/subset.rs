//! Embeds some characters of a font as a composite font (ISO 32000-1, section 9.7).

use std::collections::BTreeSet;

use flate2::{Compression, Crc};
use pdf_writer::types::{CidFontType, FontFlags, SystemInfo, UnicodeCmap};
use pdf_writer::{Chunk, Filter, Name, Rect, Ref, Str};
use skrifa::instance::{LocationRef, Size};
use skrifa::{FontRef, MetadataProvider, Tag};
use subsetter::GlyphRemapper;

use super::{COMPACT, deflate};
use crate::font::Fonts;

const IDENTITY: SystemInfo<'_> =
    SystemInfo { registry: Str(b"Adobe"), ordering: Str(b"Identity"), supplement: 0 };

pub struct Subset {
    pub id: Ref,
    /// Its name among a page's resources.
    pub key: String,
    pub is_bold: bool,
    pub objects: Chunk,
    /// By glyph of the whole font.
    codes: Vec<Option<u16>>,
}

impl Subset {
    /// Numbers its objects from `next` on.
    pub fn new(fonts: &Fonts, is_bold: bool, characters: &BTreeSet<char>, next: &mut Ref) -> Option<Self> {
        let face = &fonts.faces[usize::from(is_bold)];
        let mut glyphs = GlyphRemapper::new();
        let mut codes = Vec::new();
        let mut unicode = UnicodeCmap::new(Name(b"Custom"), IDENTITY);
        for c in characters {
            let glyph = face.id(*c);
            codes.resize(codes.len().max(usize::from(glyph) + 1), None);
            let code = glyphs.remap(glyph);
            if codes[usize::from(glyph)].replace(code).is_none() {
                unicode.pair(code, *c);
            }
        }
        let file = subsetter::subset(face.file, 0, &glyphs).ok()?;
        let outlines = FontRef::new(&file).ok()?.table_data(Tag::new(b"CFF "))?.as_bytes();
        let (weight, stem) = if is_bold { ("SemiBold", 144.0) } else { ("Regular", 95.0) };
        let name = format!("{}+Inter-{weight}", tag(outlines));
        let metrics = FontRef::new(face.file).ok()?.metrics(Size::unscaled(), LocationRef::default());
        let bounds = metrics.bounds?;
        let scaled = |length| face.thousandths(length);

        let [id, descendant, descriptor, program, to_unicode] = [(); 5].map(|()| next.bump());
        let mut objects = Chunk::with_settings(COMPACT);
        objects
            .type0_font(id)
            .base_font(Name(format!("{name}-Identity-H").as_bytes()))
            .encoding_predefined(Name(b"Identity-H"))
            .descendant_font(descendant)
            .to_unicode(to_unicode);
        objects
            .cid_font(descendant)
            .subtype(CidFontType::Type0)
            .base_font(Name(name.as_bytes()))
            .system_info(IDENTITY)
            .font_descriptor(descriptor)
            .widths()
            .consecutive(0, glyphs.remapped_gids().map(|glyph| scaled(face.width(glyph))));
        objects
            .font_descriptor(descriptor)
            .name(Name(name.as_bytes()))
            .flags(FontFlags::SYMBOLIC)
            .bbox(Rect::new(
                scaled(bounds.x_min),
                scaled(bounds.y_min),
                scaled(bounds.x_max),
                scaled(bounds.y_max),
            ))
            .italic_angle(0.0)
            .ascent(scaled(metrics.ascent))
            .descent(scaled(metrics.descent))
            .cap_height(scaled(metrics.cap_height?))
            .stem_v(stem)
            .font_file3(program);
        objects
            .stream(program, &deflate(outlines, Compression::default())?)
            .filter(Filter::FlateDecode)
            .pair(Name(b"Subtype"), Name(b"CIDFontType0C"));
        objects
            .stream(to_unicode, &deflate(&unicode.finish(), Compression::default())?)
            .filter(Filter::FlateDecode);
        Some(Self { id, key: format!("F{}", id.get()), is_bold, objects, codes })
    }

    /// Returns the code that shows a glyph, if this subset has it.
    pub fn code(&self, glyph: u16) -> Option<u16> {
        *self.codes.get(usize::from(glyph))?
    }
}

/// Returns the six letters by which programs that merge documents tell subsets apart (section 9.6.4).
fn tag(outlines: &[u8]) -> String {
    let mut crc = Crc::new();
    crc.update(outlines);
    (0..6).map(|place| char::from(b'A' + (crc.sum() / 26_u32.pow(place) % 26) as u8)).collect()
}
