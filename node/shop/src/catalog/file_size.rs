//! The size of a file as people read it. Buyers, staff and `shopctl` all see the same figure.

use std::fmt;

/// A number of bytes. It displays in English, such as `2.4 MB`.
#[derive(Debug, Clone, Copy)]
pub struct FileSize(pub u64);

/// A decimal unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SizeUnit {
    Kilobytes,
    Megabytes,
    Gigabytes,
}

impl FileSize {
    /// Returns the rounded number and its unit.
    pub fn parts(self, decimal_point: &str) -> (String, SizeUnit) {
        let rounded = |step: u64| self.0.saturating_add(step / 2) / step;
        let (step, unit) = match self.0 {
            ..950_000 => return (self.0.div_ceil(1_000).to_string(), SizeUnit::Kilobytes),
            950_000..999_500_000 => (1_000_000, SizeUnit::Megabytes),
            _ => (1_000_000_000, SizeUnit::Gigabytes),
        };
        match rounded(step / 10) {
            tenths @ ..100 if tenths % 10 > 0 => {
                (format!("{}{decimal_point}{}", tenths / 10, tenths % 10), unit)
            }
            _ => (rounded(step).to_string(), unit),
        }
    }
}

impl fmt::Display for FileSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.parts(".") {
            (number, SizeUnit::Kilobytes) => write!(f, "{number} kB"),
            (number, SizeUnit::Megabytes) => write!(f, "{number} MB"),
            (number, SizeUnit::Gigabytes) => write!(f, "{number} GB"),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_size_has_a_decimal_only_where_it_matters() {
        let sizes = [1, 949_999, 950_000, 2_440_000, 12_460_000, 999_500_000, 1_500_000_000];
        assert_eq!(
            sizes.map(|bytes| super::FileSize(bytes).to_string()),
            ["1 kB", "950 kB", "1 MB", "2.4 MB", "12 MB", "1 GB", "1.5 GB"]
        );
    }
}
