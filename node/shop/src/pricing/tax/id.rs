//! The tax IDs of the countries in `system.rs`: their forms and their check digits.

use crate::{Detail, detail};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TaxIdKind {
    /// The Australian Business Number.
    Abn,
    /// Canada's business number with a GST/HST account.
    GstHst,
    /// Quebec's registration number.
    Qst,
    /// New Zealand's IRD number, which is also the GST number.
    Ird,
    /// The Swiss enterprise identification number.
    Uid,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaxId {
    pub kind: TaxIdKind,
    /// As its country writes it.
    pub written: String,
}

impl TaxIdKind {
    /// Returns the name of its label in the section `[invoice]` of the languages.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Abn => "id_abn",
            Self::GstHst => "id_gst_hst",
            Self::Qst => "id_qst",
            Self::Ird => "id_ird",
            Self::Uid => "id_uid",
        }
    }

    /// Every ID of the kind has its digits and letters where the example has them.
    pub const fn example(self) -> &'static str {
        match self {
            Self::Abn => "51 824 753 556",
            Self::GstHst => "123456782 RT0001",
            Self::Qst => "1234567890 TQ0001",
            Self::Ird => "123-456-785",
            Self::Uid => "CHE-123.456.788",
        }
    }

    pub fn refusal(self) -> Detail {
        detail!(
            "this number is not valid: check its digits, and write it like {example}",
            example = self.example()
        )
    }

    /// Reads an ID with any punctuation.
    pub fn read(self, typed: &str) -> Option<TaxId> {
        let mut bare = typed
            .replace(|c: char| c.is_ascii_punctuation() || " \u{a0}".contains(c), "")
            .to_ascii_uppercase();
        for word in self.affixes() {
            if let Some(rest) = bare.strip_prefix(word).or_else(|| bare.strip_suffix(word)) {
                bare = rest.to_owned();
            }
        }
        if self == Self::Ird && bare.len() == 8 {
            bare.insert(0, '0');
        }
        let mut rest = bare.chars();
        let fill = |model: char| match model {
            '0'..='9' => rest.next().filter(char::is_ascii_digit),
            'A'..='Z' => rest.next().filter(|letter| *letter == model),
            sign => Some(sign),
        };
        let written = self.example().chars().map(fill).collect::<Option<String>>()?;
        let digits = Vec::from_iter(written.chars().filter_map(|c| c.to_digit(10)));
        let is_valid =
            rest.next().is_none() && digits.iter().any(|digit| *digit > 0) && self.passes_check(&digits);
        is_valid.then_some(TaxId { kind: self, written })
    }

    /// Returns the words that people write before or after the ID.
    fn affixes(self) -> &'static [&'static str] {
        match self {
            Self::Abn => &["AU", "ABN"],
            Self::GstHst | Self::Qst => &["CA"],
            Self::Ird => &["NZ", "GST"],
            Self::Uid => &["VAT", "IVA", "TVA", "MWST"],
        }
    }

    fn passes_check(self, digits: &[u32]) -> bool {
        let products =
            |weights: &'static [u32]| digits.iter().zip(weights).map(|(digit, weight)| digit * weight);
        let sum = |weights: &'static [u32]| products(weights).sum::<u32>();
        match self {
            Self::Abn => sum(&[10, 1, 3, 5, 7, 9, 11, 13, 15, 17, 19]) % 89 == 10,
            Self::GstHst => {
                let luhn = products(&[1, 2, 1, 2, 1, 2, 1, 2, 1]).map(|product| product / 10 + product % 10);
                luhn.sum::<u32>().is_multiple_of(10)
            }
            // Only its form is checked.
            Self::Qst => true,
            // Other weights apply where the check digit would be 10.
            Self::Ird if sum(&[3, 2, 7, 6, 5, 4, 3, 2]) % 11 == 1 => {
                sum(&[7, 4, 3, 2, 5, 2, 7, 6, 1]).is_multiple_of(11)
            }
            Self::Ird => sum(&[3, 2, 7, 6, 5, 4, 3, 2, 1]).is_multiple_of(11),
            Self::Uid => sum(&[5, 4, 3, 2, 7, 6, 5, 4, 1]).is_multiple_of(11),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::TaxIdKind::{Abn, GstHst, Ird, Qst, Uid};

    #[test]
    fn an_id_is_read_as_people_type_it() {
        for (kind, typed, written, wrong) in [
            (Abn, "ABN: 83914571673", "83 914 571 673", "83 914 571 637"),
            (GstHst, "12302 6635 rt 0001", "123026635 RT0001", "123026636RT0001"),
            (GstHst, "CA123026635RT0002", "123026635 RT0002", "123026635RP0001"),
            (Qst, "1234567890tq0001", "1234567890 TQ0001", "1234567890"),
            (Ird, "49-091-850", "049-091-850", "000000000"),
            (Ird, "NZ136410132", "136-410-132", "136410133"),
            (Uid, "che107787577 MWST", "CHE-107.787.577", "CHE-107.787.578"),
        ] {
            assert_eq!(kind.read(typed).expect(typed).written, written);
            assert_eq!(kind.read(wrong), None);
            assert_eq!(kind.read(kind.example()).unwrap().written, kind.example());
        }
    }
}
