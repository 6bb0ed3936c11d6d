//! Corrections that a shop's rates need. The table is the merchant's own copy, so they are offered and never applied unasked.
//!
//! Sources: the Portuguese VAT Code, article 18; the Austrian VAT Act, section 10 (4); the Greek VAT Code, article 26, and
//! circular E.2113/2025. Former rates: the European Commission's Taxes in Europe Database, the Swiss Federal Tax Administration's
//! list of rates, and the Canada Revenue Agency's GST/HST Notice 342.

use super::{TaxProvider, TaxRate, TaxTable, defaults};
use crate::pricing::{Area, Percent};
use crate::time::Timestamp;

/// Standard rates that no longer apply, each with its end. A release that changes a rate in `defaults.rs` adds the old one here.
const FORMER_RATES: [(&str, &str, &str); 8] = [
    ("CA-NS", "15", "2025-04-01T00:00:00-03:00"),
    ("CH", "7.7", "2024-01-01T00:00:00+01:00"),
    ("EE", "20", "2024-01-01T00:00:00+02:00"),
    ("EE", "22", "2025-07-01T00:00:00+03:00"),
    ("FI", "24", "2024-09-01T00:00:00+03:00"),
    ("LU", "16", "2024-01-01T00:00:00+01:00"),
    ("RO", "19", "2025-08-01T00:00:00+03:00"),
    ("SK", "20", "2025-01-01T00:00:00+01:00"),
];

/// A part of a country with lower rates.
struct Region {
    country: &'static str,
    prefixes: &'static str,
    /// Each national rate with the region's.
    rates: &'static [(&'static str, &'static str)],
    /// Whether only sellers that are established there may charge them.
    is_for_locals: bool,
}

const REGIONS: [Region; 4] = [
    // Madeira.
    Region {
        country: "PT",
        prefixes: "9",
        rates: &[("23", "22"), ("13", "12"), ("6", "4")],
        is_for_locals: false,
    },
    // The Azores.
    Region {
        country: "PT",
        prefixes: "95 96 97 98 99",
        rates: &[("23", "16"), ("13", "9"), ("6", "4")],
        is_for_locals: false,
    },
    // Jungholz and Mittelberg.
    Region { country: "AT", prefixes: "6691 6991 6992 6993", rates: &[("20", "19")], is_for_locals: true },
    // Samothrace, the North Aegean, and the Dodecanese without Rhodes.
    Region {
        country: "GR",
        prefixes: "68002 81 82 83 850 85110 85111 852 853 854 855 856 857 858 859",
        rates: &[("24", "17"), ("13", "9"), ("6", "4"), ("4", "3")],
        is_for_locals: true,
    },
];

/// A change of the table's rates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Correction {
    Add(TaxRate),
    Remove(TaxRate),
}

impl Correction {
    pub fn rate(&self) -> &TaxRate {
        let (Self::Add(rate) | Self::Remove(rate)) = self;
        rate
    }
}

impl TaxTable {
    /// Returns the corrections for the rates.
    pub fn corrections(&self) -> Vec<Correction> {
        [self.regional_corrections(), self.replacements()].concat()
    }

    pub(super) fn regional_corrections(&self) -> Vec<Correction> {
        REGIONS.iter().flat_map(|region| region.corrections(self)).collect()
    }

    /// Replaces former standard rates, also where a category has a copy of one.
    fn replacements(&self) -> Vec<Correction> {
        let built_in = defaults::rates();
        let mut corrections = Vec::new();
        for (area, percent, end) in FORMER_RATES {
            let Some(current) =
                built_in.iter().find(|rate| area.parse::<Area>().is_ok_and(|area| area == rate.area))
            else {
                continue;
            };
            let end = end.parse::<Timestamp>().ok();
            // A rate that begins after the end is the merchant's decision.
            let is_former = |rate: &&TaxRate| {
                rate.area == current.area && percent.parse() == Ok(rate.percent) && rate.from < end
            };
            for rate in self.rates.iter().filter(is_former).filter(|rate| !self.has_successor(rate)) {
                corrections.push(Correction::Remove(rate.clone()));
                corrections.push(Correction::Add(TaxRate { percent: current.percent, ..rate.clone() }));
            }
        }
        corrections
    }

    fn has_successor(&self, rate: &TaxRate) -> bool {
        self.rates.iter().any(|other| {
            other.area == rate.area
                && other.category == rate.category
                && other.name == rate.name
                && other.from > rate.from
        })
    }

    /// Returns the corrections for countries in which the shop charges tax by its own rates.
    pub fn urgent_corrections(&self) -> Vec<Correction> {
        if self.provider == TaxProvider::Outside {
            return Vec::new();
        }
        let mut corrections = self.regional_corrections();
        corrections.retain(|correction| {
            self.one_stop_shop || self.taxes_in_country(correction.rate().area.country())
        });
        corrections
            .extend(self.replacements().into_iter().filter(|correction| self.charges(correction.rate())));
        corrections
    }

    pub fn correct(&mut self) {
        for correction in self.corrections() {
            match correction {
                Correction::Add(rate) => self.rates.push(rate),
                Correction::Remove(rate) => self.rates.retain(|other| *other != rate),
            }
        }
    }
}

impl Region {
    fn corrections(&self, table: &TaxTable) -> Vec<Correction> {
        let areas = self.prefixes.split(' ').map(|prefix| Area::place(self.country, None, Some(prefix)));
        let areas: Vec<Area> = areas.collect();
        let mut seats = table.registrations.iter().map(|at| &at.area).chain([&table.home]);
        if self.is_for_locals && !seats.any(|seat| areas.iter().any(|area| area.contains(seat))) {
            // New tables of earlier releases had 19 % for Jungholz and Mittelberg. Other entries are the merchant's.
            let is_default = |rate: &&TaxRate| {
                self.country == "AT" && areas.contains(&rate.area) && Ok(rate.percent) == "19".parse()
            };
            return table.rates.iter().filter(is_default).cloned().map(Correction::Remove).collect();
        }
        let country = Area::place(self.country, None, None);
        let mut corrections = Vec::new();
        for national in table.rates.iter().filter(|rate| rate.area == country) {
            let Some(percent) = self.instead_of(national.percent) else { continue };
            let lacks = |area: &&Area| {
                !table.rates.iter().any(|rate| rate.area == **area && rate.category == national.category)
            };
            let add =
                |area: &Area| Correction::Add(TaxRate { area: area.clone(), percent, ..national.clone() });
            corrections.extend(areas.iter().filter(lacks).map(add));
        }
        corrections
    }

    fn instead_of(&self, national: Percent) -> Option<Percent> {
        self.rates.iter().find(|(from, _)| from.parse() == Ok(national))?.1.parse().ok()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::{Correction, FORMER_RATES, TaxTable};

    /// Returns the corrections for a new table with these further rates, and checks that none remain after them.
    fn corrections(home: &str, further: &[(&str, Option<&str>, &str)]) -> Vec<String> {
        let mut table: TaxTable = from_value(json!({"home": home, "prices_include_tax": true})).unwrap();
        for (area, category, percent) in further {
            let rate = json!({"area": area, "category": category, "name": "VAT", "percent": percent});
            table.rates.push(from_value(rate).unwrap());
        }
        let told = table.corrections().into_iter().map(|correction| match correction {
            Correction::Add(rate) => format!("+{} {}", rate.area, rate.percent),
            Correction::Remove(rate) => format!("-{} {}", rate.area, rate.percent),
        });
        let told = told.collect();
        table.correct();
        assert_eq!(table.corrections(), []);
        told
    }

    #[test]
    fn a_former_standard_rate_is_replaced_unless_it_has_a_successor() {
        let table = |home: &str, rates: serde_json::Value| -> TaxTable {
            from_value(json!({"home": home, "prices_include_tax": true, "rates": rates})).unwrap()
        };
        for (area, percent, end) in FORMER_RATES {
            let former = json!({"area": area, "name": "VAT", "percent": percent});
            let next = json!({"area": area, "name": "VAT", "percent": percent, "from": end});
            assert_eq!(table(area, json!([former, next])).corrections(), [], "{area}");
            assert_eq!(table("DE", json!([former])).urgent_corrections(), [], "{area}");
            let mut outdated = table(area, json!([former]));
            assert_eq!(outdated.urgent_corrections().len(), 2, "{area}");
            outdated.correct();
            assert_eq!((outdated.rates.len(), outdated.corrections().len()), (1, 0), "{area}");
        }
        assert_eq!(corrections("DE", &[("RO", Some("toys"), "19")]), ["-RO 19", "+RO 21"]);
    }

    #[test]
    fn rates_for_locals_follow_the_shop_s_home() {
        assert_eq!(corrections("DE", &[]), [""; 0]);
        assert_eq!(corrections("DE", &[("AT/6691", None, "19"), ("GR/81", None, "17")]), ["-AT/6691 19"]);
        assert_eq!(
            corrections("AT/6991", &[("AT/6691", None, "19")]),
            ["+AT/6991 19", "+AT/6992 19", "+AT/6993 19"]
        );
        assert!(corrections("GR/85300", &[]).contains(&"+GR/81 17".to_owned()));
        assert_eq!(corrections("GR/85100", &[]), [""; 0]);
    }

    #[test]
    fn reduced_rates_get_their_island_rates_unless_the_merchant_has_set_them() {
        assert_eq!(
            corrections("DE", &[("PT", Some("wine"), "13"), ("PT/99", Some("wine"), "10")]),
            ["+PT/9 12", "+PT/95 9", "+PT/96 9", "+PT/97 9", "+PT/98 9"]
        );
    }
}
