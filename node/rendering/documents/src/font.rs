//! Measures and wraps text. In the built-in fonts, each character is one glyph. `shaping.rs` sets lines with other characters.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use skrifa::instance::{LocationRef, Size};
use skrifa::raw::TableProvider;
use skrifa::raw::tables::kern::SubtableKind;
use skrifa::{FontRef, MetadataProvider};
use unicode_normalization::{UnicodeNormalization, is_nfc};
use unicode_segmentation::UnicodeSegmentation;

use crate::Error;
use crate::shaping::{Segment, Shaper, Typeface};

const REGULAR: &[u8] = include_bytes!("../fonts/Inter-Regular.otf");
const BOLD: &[u8] = include_bytes!("../fonts/Inter-SemiBold.otf");

static FACES: LazyLock<Option<[Face; 2]>> = LazyLock::new(|| Some([Face::load(REGULAR)?, Face::load(BOLD)?]));

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Style {
    /// In points, as all lengths.
    pub size: f32,
    pub is_bold: bool,
    pub color: [u8; 3],
}

/// A line of text that has only characters of the fonts.
#[derive(Debug, Clone)]
pub struct Run {
    /// Shared, because the layout copies a run several times.
    pub text: Rc<str>,
    pub style: Style,
    pub width: f32,
}

/// A font's tables, unpacked once. Lengths are in its own units.
pub struct Face {
    pub file: &'static [u8],
    pub units_per_em: f32,
    /// The glyph of each code point, or 0.
    ids: Vec<u16>,
    /// By glyph.
    widths: Vec<f32>,
    /// For each glyph, the glyphs before which its width changes, in ascending order.
    kerning: Vec<Vec<(u16, i16)>>,
    /// The same by pair of ASCII characters, which saves most searches.
    ascii_kerning: Vec<Vec<i16>>,
}

/// A character in a text.
pub struct Glyph {
    pub id: u16,
    pub kerning: i16,
    /// With the kerning, for a font size of 1.
    pub advance: f32,
}

impl Face {
    fn load(file: &'static [u8]) -> Option<Self> {
        let font = FontRef::new(file).ok()?;
        let metrics = font.glyph_metrics(Size::unscaled(), LocationRef::default());
        let widths = (0..metrics.glyph_count()).map(|id| metrics.advance_width(id.into()));
        let widths = widths.collect::<Option<Vec<_>>>()?;
        let mut ids = Vec::new();
        for (code, id) in font.charmap().mappings() {
            ids.resize(ids.len().max(code as usize + 1), 0);
            ids[code as usize] = id.to_u32() as u16;
        }
        let SubtableKind::Format0(table) = font.kern().ok()?.subtables().next()?.ok()?.kind().ok()? else {
            return None;
        };
        let mut kerning = vec![Vec::new(); widths.len()];
        for pair in table.pairs() {
            kerning.get_mut(usize::from(pair.left().to_u16()))?.push((pair.right().to_u16(), pair.value()));
        }
        let units_per_em = f32::from(font.head().ok()?.units_per_em());
        let mut face = Self { file, units_per_em, ids, widths, kerning, ascii_kerning: Vec::new() };
        let ascii = || (0..128_u8).map(char::from);
        let rows: Vec<Vec<i16>> =
            ascii().map(|left| ascii().map(|right| face.kern(left, right)).collect()).collect();
        face.ascii_kerning = rows;
        Some(face)
    }

    fn kern(&self, left: char, right: char) -> i16 {
        if let Some(known) = self.ascii_kerning.get(left as usize).and_then(|row| row.get(right as usize)) {
            return *known;
        }
        let pairs = &self.kerning[usize::from(self.id(left))];
        pairs.binary_search_by_key(&self.id(right), |pair| pair.0).map_or(0, |at| pairs[at].1)
    }

    /// Returns 0 if the font lacks the character.
    pub fn id(&self, c: char) -> u16 {
        self.ids.get(c as usize).copied().unwrap_or(0)
    }

    pub fn width(&self, id: u16) -> f32 {
        self.widths[usize::from(id)]
    }

    /// Converts a length to whole thousandths of the font's size, the unit of PDF.
    pub fn thousandths(&self, length: f32) -> f32 {
        (length * 1000.0 / self.units_per_em).round()
    }

    pub fn glyphs(&self, text: &str) -> impl Iterator<Item = Glyph> {
        let mut characters = text.chars().peekable();
        std::iter::from_fn(move || {
            let c = characters.next()?;
            let id = self.id(c);
            let kerning = characters.peek().map_or(0, |next| self.kern(c, *next));
            Some(Glyph { id, kerning, advance: (self.width(id) + f32::from(kerning)) / self.units_per_em })
        })
    }
}

/// The fonts of one document.
pub struct Fonts {
    /// Regular and bold.
    pub faces: &'static [Face; 2],
    shaper: Option<Shaper>,
    missing: RefCell<BTreeSet<char>>,
}

impl Fonts {
    pub fn load() -> Result<Self, Error> {
        Ok(Self { faces: FACES.as_ref().ok_or_else(unreadable)?, shaper: None, missing: RefCell::default() })
    }

    pub fn with_fallbacks(fallbacks: Vec<Arc<Typeface>>) -> Result<Self, Error> {
        let [regular, bold] = [REGULAR, BOLD].map(|file| Typeface::new(file.to_vec()).ok_or_else(unreadable));
        Ok(Self { shaper: Some(Shaper { built_in: [regular?, bold?], fallbacks }), ..Self::load()? })
    }

    /// Returns `None` for a line that needs no fallback font.
    pub fn shaped<'a>(&'a self, line: &'a str, style: Style) -> Option<Vec<Segment<'a>>> {
        self.shaper.as_ref().filter(|_| !has(line)).map(|shaper| shaper.shape(line, style.is_bold))
    }

    pub fn face(&self, style: Style) -> &Face {
        &self.faces[usize::from(style.is_bold)]
    }

    /// Returns the characters that were replaced with codes so far.
    pub fn missing(&self) -> Vec<char> {
        self.missing.borrow().iter().copied().collect()
    }

    /// Breaks a text into lines: at line feeds, at spaces, and inside a word that is longer than a line.
    pub fn wrap(&self, text: &str, style: Style, width: f32) -> Vec<Run> {
        let mut lines = Vec::new();
        let space = self.width(" ", style);
        for paragraph in text.lines() {
            let mut line = String::with_capacity(paragraph.len());
            let mut used = 0.0;
            for word in paragraph.split([' ', '\t']).filter(|word| !word.is_empty()) {
                let mut add = |piece: &str, needed: f32, starts_word: bool| {
                    let is_spaced = starts_word && !line.is_empty();
                    if !line.is_empty() && used + needed + if is_spaced { space } else { 0.0 } > width {
                        lines.push(std::mem::take(&mut line));
                        used = 0.0;
                    } else if is_spaced {
                        line.push(' ');
                        used += space;
                    }
                    line.push_str(piece);
                    used += needed;
                };
                let whole = self.shown_text(word, style);
                let needed = self.width(&whole, style);
                if needed <= width {
                    add(&whole, needed, true);
                } else {
                    for (at, letter) in self.letters(word, style).into_iter().enumerate() {
                        add(&letter, self.width(&letter, style), at == 0);
                    }
                }
            }
            lines.push(line);
        }
        lines
            .into_iter()
            .map(|text| Run { width: self.width(&text, style), text: text.into(), style })
            .collect()
    }

    /// Sets a figure on one line, and smaller if it is wider than `width`.
    pub fn fit(&self, text: &str, style: Style, width: f32) -> Run {
        let text = Rc::<str>::from(self.shown_text(text, style));
        let natural = self.width(&text, style);
        let size = if natural > width { style.size * width / natural } else { style.size };
        Run { text, style: Style { size, ..style }, width: natural.min(width) }
    }

    fn shown_text<'t>(&self, text: &'t str, style: Style) -> Cow<'t, str> {
        if text.chars().all(|c| self.face(style).id(c) != 0) && (text.is_ascii() || is_nfc(text)) {
            return text.into();
        }
        self.letters(text, style).concat().into()
    }

    /// Returns the smallest parts between which a line may break, as they are shown.
    fn letters(&self, text: &str, style: Style) -> Vec<String> {
        // Composing turns a letter and its combining marks into the character that the font has.
        let composed = String::from_iter(text.nfc());
        let mut letters = Vec::new();
        for grapheme in composed.graphemes(true) {
            match self.shaper.as_ref().and_then(|shaper| shaper.font_for(grapheme, style.is_bold)) {
                Some(_) => letters.push(grapheme.to_owned()),
                None => letters.extend(grapheme.chars().map(|c| self.shown(c, style))),
            }
        }
        letters
    }

    fn shown(&self, c: char, style: Style) -> String {
        if self.face(style).id(c) != 0 {
            return c.into();
        }
        self.missing.borrow_mut().insert(c);
        code(c)
    }

    fn width(&self, text: &str, style: Style) -> f32 {
        let width: f32 = match self.shaped(text, style) {
            Some(segments) => segments.iter().map(Segment::width).sum(),
            None => self.face(style).glyphs(text).map(|glyph| glyph.advance).sum(),
        };
        width * style.size
    }
}

pub fn unreadable() -> Error {
    Error::Pdf("a font is unreadable".into())
}

/// Returns whether both built-in fonts have every character of a text.
pub fn has(text: &str) -> bool {
    FACES.iter().flatten().all(|face| text.chars().all(|c| face.id(c) != 0))
}

/// Returns what stands for a character that cannot be shown.
pub fn code(c: char) -> String {
    format!("[U+{:04X}]", u32::from(c))
}
