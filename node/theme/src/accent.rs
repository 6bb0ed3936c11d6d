//! Derives readable colours from the merchant's accent colour. Contrast is that of WCAG 2.2, section 1.4.3.

use std::fmt;

const WHITE: Accent = Accent([0xff; 3]);
const BLACK: Accent = Accent([0; 3]);
/// The backgrounds with the least contrast, as in `assets/shop.css`.
const LIGHT_TILE: Accent = Accent([0xf3, 0xf0, 0xea]);
const DARK_TILE: Accent = Accent([0x22, 0x20, 0x1e]);

/// A colour in sRGB.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Accent([u8; 3]);

impl Default for Accent {
    fn default() -> Self {
        Self([0x24, 0x48, 0x3a])
    }
}

impl fmt::Display for Accent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

impl Accent {
    /// Reads six hexadecimal digits, with or without `#`.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.strip_prefix('#').unwrap_or(text);
        let is_colour = digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        let [_, red, green, blue] = u32::from_str_radix(digits, 16).ok().filter(|_| is_colour)?.to_be_bytes();
        Some(Self([red, green, blue]))
    }

    /// Returns the colour of a label on this colour.
    pub fn label(self) -> Self {
        if self.contrast(WHITE) >= 4.5 { WHITE } else { BLACK }
    }

    /// Returns the rules that follow the style sheet.
    pub(crate) fn rules(self) -> String {
        let (text, dark) =
            (self.readable_on(LIGHT_TILE, BLACK, 4.5), self.brightened().readable_on(DARK_TILE, WHITE, 8.0));
        format!(
            ":root{{--accent:light-dark({self},{dark});--on-accent:light-dark({},{});--accent-text:light-dark({text},{dark})}}\n",
            self.label(),
            dark.label()
        )
    }

    /// Keeps the hue and the saturation, which white alone would wash out.
    fn brightened(self) -> Self {
        let brightest = u16::from(self.0.into_iter().max().unwrap_or(0).max(1));
        Self(self.0.map(|channel| (u16::from(channel) * brightest.max(176) / brightest) as u8))
    }

    /// Mixes in as little of `toward` as the contrast needs.
    fn readable_on(self, background: Self, toward: Self, contrast: f64) -> Self {
        let mixed = |percent: u16| {
            let channel =
                |at: usize| u16::from(self.0[at]) * (100 - percent) + u16::from(toward.0[at]) * percent;
            Self(std::array::from_fn(|at| (channel(at) / 100) as u8))
        };
        (0..100).map(mixed).find(|colour| colour.contrast(background) >= contrast).unwrap_or(toward)
    }

    fn contrast(self, other: Self) -> f64 {
        let (one, other) = (self.luminance() + 0.05, other.luminance() + 0.05);
        one.max(other) / one.min(other)
    }

    fn luminance(self) -> f64 {
        let [red, green, blue] = self.0.map(|channel| match f64::from(channel) / 255.0 {
            value if value <= 0.04045 => value / 12.92,
            value => ((value + 0.055) / 1.055).powf(2.4),
        });
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }
}

#[cfg(test)]
mod tests {
    use super::{Accent, BLACK, LIGHT_TILE, WHITE};

    #[test]
    fn every_accent_has_a_readable_label_and_readable_links() {
        assert!((WHITE.contrast(BLACK) - 21.0).abs() < 1e-9);
        for colour in (0..0x100_0000).step_by(40_009) {
            let accent = Accent::parse(&format!("#{colour:06x}")).unwrap();
            assert!(accent.contrast(accent.label()) >= 4.5, "{accent}");
            assert!(accent.readable_on(LIGHT_TILE, BLACK, 4.5).contrast(LIGHT_TILE) >= 4.5, "{accent}");
        }
        assert_eq!([Accent::parse("#+12345"), Accent::parse("red")], [None, None]);
    }
}
