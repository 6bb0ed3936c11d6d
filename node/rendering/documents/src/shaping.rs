//! Sets lines that need the merchant's fonts: it orders them by Unicode's bidirectional algorithm (UAX #9), chooses a font for
//! each grapheme (UAX #29), and lets HarfRust join and place the glyphs.

use std::sync::Arc;

use harfrust::{Direction, ShapeOptions, ShaperData, ShaperInstance, UnicodeBuffer};
use krilla::text::{Font, GlyphId, KrillaGlyph, Tag};
use skrifa::{FontRef, MetadataProvider};
use unicode_bidi::ParagraphBidiInfo;
use unicode_segmentation::UnicodeSegmentation;

/// Of regular and of bold text.
const WEIGHTS: [f32; 2] = [400.0, 600.0];

/// A font file that is ready for shaping. The arrays are for regular and bold text, and differ in a variable font.
pub struct Typeface {
    file: Arc<Vec<u8>>,
    data: ShaperData,
    instances: [ShaperInstance; 2],
    embedded: [Font; 2],
    /// `None` if it is variable.
    weight: Option<f32>,
}

/// Text in one font and one direction.
pub struct Segment<'a> {
    pub font: &'a Font,
    pub text: &'a str,
    /// From left to right, for a font size of 1.
    pub glyphs: Vec<KrillaGlyph>,
}

impl Segment<'_> {
    pub fn width(&self) -> f32 {
        self.glyphs.iter().map(|glyph| glyph.x_advance).sum()
    }
}

impl Typeface {
    pub fn new(file: Vec<u8>) -> Option<Self> {
        let file = Arc::new(file);
        let font = FontRef::from_index(&file, 0).ok()?;
        let is_variable = font.axes().get_by_tag(skrifa::Tag::new(b"wght")).is_some();
        let [regular, bold] = WEIGHTS.map(|weight| {
            let axis = is_variable.then_some((Tag::new(b"wght"), weight));
            Font::new_variable(Arc::clone(&file).into(), 0, axis.as_slice())
        });
        Some(Self {
            embedded: [regular?, bold?],
            data: ShaperData::new(&font),
            instances: WEIGHTS.map(|weight| ShaperInstance::from_variations(&font, [("wght", weight)])),
            weight: (!is_variable).then(|| font.attributes().weight.value()),
            file: Arc::clone(&file),
        })
    }

    fn has(&self, grapheme: &str) -> bool {
        let Ok(map) = FontRef::from_index(&self.file, 0).map(|font| font.charmap()) else { return false };
        grapheme.chars().all(|c| is_invisible(c) || map.map(c).is_some_and(|glyph| glyph.to_u32() != 0))
    }

    pub fn shape<'a>(&'a self, text: &'a str, is_bold: bool, is_rtl: bool) -> Option<Segment<'a>> {
        let font = FontRef::from_index(&self.file, 0).ok()?;
        let style = usize::from(is_bold);
        let shaper = self.data.shaper(&font).instance(Some(&self.instances[style])).build();
        let mut buffer = UnicodeBuffer::new();
        buffer.push_str(text);
        buffer.set_direction(if is_rtl { Direction::RightToLeft } else { Direction::LeftToRight });
        buffer.guess_segment_properties();
        let shaped = shaper.shape(buffer, ShapeOptions::new());

        let mut starts = Vec::from_iter(shaped.glyph_infos().iter().map(|glyph| glyph.cluster as usize));
        starts.sort_unstable();
        let scaled = |length: i32| length as f32 / shaper.units_per_em().max(1) as f32;
        let glyphs = shaped.glyph_infos().iter().zip(shaped.glyph_positions()).map(|(glyph, at)| {
            // The characters of a glyph let readers search and copy the text.
            let start = glyph.cluster as usize;
            let end =
                starts.get(starts.partition_point(|other| *other <= start)).map_or(text.len(), |end| *end);
            let [advance, x, y] = [at.x_advance, at.x_offset, at.y_offset].map(scaled);
            KrillaGlyph::new(GlyphId::new(glyph.glyph_id), advance, x, y, 0.0, start..end, None)
        });
        Some(Segment { font: &self.embedded[style], text, glyphs: glyphs.collect() })
    }
}

/// The fonts of one document.
pub struct Shaper {
    /// Regular and bold.
    pub built_in: [Typeface; 2],
    pub fallbacks: Vec<Arc<Typeface>>,
}

impl Shaper {
    /// Returns the built-in font if it has the grapheme, and otherwise the first of those with the nearest weight.
    pub fn font_for(&self, grapheme: &str, is_bold: bool) -> Option<&Typeface> {
        if grapheme.contains(is_control) {
            return None;
        }
        let style = usize::from(is_bold);
        let distance = |font: &&Typeface| font.weight.map_or(0, |own| (own - WEIGHTS[style]).abs() as u32);
        let others = self.fallbacks.iter().map(Arc::as_ref).filter(|font| font.has(grapheme));
        Some(&self.built_in[style]).filter(|font| font.has(grapheme)).or_else(|| others.min_by_key(distance))
    }

    /// Returns the parts of a line from left to right.
    pub fn shape<'a>(&'a self, line: &'a str, is_bold: bool) -> Vec<Segment<'a>> {
        let (levels, runs) = ParagraphBidiInfo::new(line, None).visual_runs(0..line.len());
        let mut segments = Vec::new();
        for run in runs {
            let is_rtl = levels[run.start].is_rtl();
            let mut rest = &line[run];
            let first = segments.len();
            let built_in = &self.built_in[usize::from(is_bold)];
            let chosen =
                rest.graphemes(true).map(|it| (self.font_for(it, is_bold).unwrap_or(built_in), it.len()));
            for same in Vec::from_iter(chosen).chunk_by(|a, b| std::ptr::eq(a.0, b.0)) {
                let (text, later) = rest.split_at(same.iter().map(|(_, length)| length).sum());
                segments.extend(same[0].0.shape(text, is_bold, is_rtl));
                rest = later;
            }
            if is_rtl {
                segments[first..].reverse();
            }
        }
        segments
    }
}

/// Joiners, marks of direction and variation selectors are part of spelling, and need no glyph.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}')
}

/// These could reverse the figures behind a name, so they stay codes even if a font has them.
fn is_control(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}
