//! Derives readable colours from the merchant's accent colour. Contrast is that of WCAG 2.2, section 1.4.3.

use std::fmt;

const WHITE: Accent = Accent([0xff; 3]);
const BLACK: Accent = Accent([0; 3]);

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
        let digits = text.trim_prefix('#');
        let is_colour = digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        let [_, red, green, blue] = u32::from_str_radix(digits, 16).ok().filter(|_| is_colour)?.to_be_bytes();
        Some(Self([red, green, blue]))
    }

    /// Returns the colour of a label on this colour.
    pub fn label(self) -> Self {
        if self.contrast(WHITE) >= 4.5 { WHITE } else { BLACK }
    }

    /// Returns the rules that follow the style sheet, for pages with these backgrounds. `in_dark` takes this colour's place there.
    pub(crate) fn rules(self, light: &[Self], in_dark: Self, dark: &[Self]) -> String {
        let text = self.readable_on(light, 4.5);
        let dark = in_dark.brightened().readable_on(dark, 8.0);
        let [label, dark_label] = [self, dark].map(Self::label);
        // The first rule is for `without-light-dark.css`, which overrides it in the dark.
        format!(
            "html{{--accent:{self};--on-accent:{label};--accent-text:{text};--dark-accent:{dark};--dark-on-accent:{dark_label}}}\n\
             @supports (color: light-dark(#000, #fff)) {{:root{{--accent:light-dark({self},{dark});\
             --on-accent:light-dark({label},{dark_label});--accent-text:light-dark({text},{dark})}}}}\n"
        )
    }

    /// Keeps the hue and the saturation, which white alone would wash out.
    fn brightened(self) -> Self {
        let brightest = u16::from(self.0.into_iter().max().unwrap_or(0).max(1));
        Self(self.0.map(|channel| (u16::from(channel) * brightest.max(176) / brightest) as u8))
    }

    /// Returns near white for near black, which would otherwise turn grey in the dark.
    pub(crate) fn inverted_if_black(self) -> Self {
        let least = self.0.into_iter().min().unwrap_or(0);
        let most = self.0.into_iter().max().unwrap_or(0);
        if most < 80 && most - least < 16 { Self([0xff - least; 3]) } else { self }
    }

    /// Mixes in as little black or white as the contrast with every background needs.
    fn readable_on(self, backgrounds: &[Self], contrast: f64) -> Self {
        let least =
            |colour: Self| backgrounds.iter().map(|behind| colour.contrast(*behind)).fold(f64::MAX, f64::min);
        let toward = if least(BLACK) >= least(WHITE) { BLACK } else { WHITE };
        let mixed = |percent: u16| {
            let channel =
                |at: usize| u16::from(self.0[at]) * (100 - percent) + u16::from(toward.0[at]) * percent;
            Self(std::array::from_fn(|at| (channel(at) / 100) as u8))
        };
        (0..100).map(mixed).find(|colour| least(*colour) >= contrast).unwrap_or(toward)
    }

    pub(crate) fn contrast(self, other: Self) -> f64 {
        let one = self.luminance() + 0.05;
        let other = other.luminance() + 0.05;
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
    use super::{Accent, BLACK, WHITE};

    #[test]
    fn every_accent_has_a_readable_label_and_readable_links() {
        assert!((WHITE.contrast(BLACK) - 21.0).abs() < 1e-9);
        for colour in (0..0x100_0000).step_by(40_009) {
            let accent = Accent::parse(&format!("#{colour:06x}")).unwrap();
            assert!(accent.contrast(accent.label()) >= 4.5, "{accent}");
            for backgrounds in [["fdfcfa", "f3f0ea"], ["173f2a", "0f2f1e"], ["777777", "ffffff"]] {
                let backgrounds = backgrounds.map(|colour| Accent::parse(colour).unwrap());
                let link = accent.readable_on(&backgrounds, 4.5);
                assert!(backgrounds.iter().all(|behind| link.contrast(*behind) >= 4.5), "{accent}");
            }
        }
        assert_eq!([Accent::parse("#+12345"), Accent::parse("red")], [None, None]);
    }
}
