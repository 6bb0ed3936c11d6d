//! The rates that a merchant can choose for a category. They are copied into the table, so a later release changes none.
//!
//! Source: the European Commission's Taxes in Europe Database (TEDB), as of 26 August 2025. Where it has several rates for food,
//! this is the one for most foods, and where it reduces only a few foods, the standard rate. Spain's rate for books is from the
//! Council of Europe's Compendium of Cultural Policies, and the UK's rates are from HMRC's "VAT rates on different goods and
//! services". Later changes: Finland's 13.5 % and Lithuania's 5 % for books (Law XV-287) from 2026, and Sweden's 6 % for food from
//! April 2026 to the end of 2027.

use std::str::FromStr;

use super::{Correction, ShippingTax, TaxRate, TaxTable};
use crate::catalog::Slug;
use crate::time::Timestamp;

const BOOKS: &str = "AT=10 BE=6 BG=9 CY=3 CZ=0 DE=7 DK=25 EE=9 ES=4 FI=13.5 FR=5.5 GB=0 GR=6 HR=5 HU=5 IE=0 IT=4 \
    LT=5 LU=3 LV=5 MT=5 NL=9 PL=5 PT=6 RO=11 SE=6 SI=5 SK=5";
const FOOD: &str = "AT=10 BE=6 BG=20 CY=5 CZ=12 DE=7 DK=25 EE=24 ES=10 FI=13.5 FR=5.5 GB=0 GR=13 HR=25 HU=27 IE=0 \
    IT=10 LT=21 LU=3 LV=21 MT=0 NL=9 PL=5 PT=6 RO=11 SE=6 SE=12=2028-01-01T00:00:00+01:00 SI=9.5 SK=19";

/// Where the missing rates of a category come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Preset {
    /// The rates of the EU and the UK for printed books.
    Books,
    /// The rates of the EU and the UK for most foods.
    Food,
    /// The table's standard rates, wherever the shop charges them.
    Standard,
}

impl FromStr for Preset {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "books" => Ok(Self::Books),
            "food" => Ok(Self::Food),
            "standard" => Ok(Self::Standard),
            _ => Err("expected books, food or standard"),
        }
    }
}

impl TaxTable {
    /// Adds the rates that a category lacks. It keeps those that it has.
    pub fn fill(&mut self, category: &Slug, preset: Preset, now: Timestamp) {
        let added = match preset {
            Preset::Books => self.listed_rates(category, BOOKS),
            Preset::Food => self.listed_rates(category, FOOD),
            Preset::Standard => self.standard_rates(category, now),
        };
        self.rates.extend(added);
        // Madeira and the Azores have reduced rates of their own.
        for correction in self.regional_corrections() {
            if let Correction::Add(rate) = correction
                && rate.category.as_ref() == Some(category)
            {
                self.rates.push(rate);
            }
        }
    }

    /// An entry of `list` is `AREA=PERCENT`, or `AREA=PERCENT=FROM`.
    fn listed_rates(&self, category: &Slug, list: &str) -> Vec<TaxRate> {
        let rate = |entry: &str| {
            let mut parts = entry.split('=');
            let area = parts.next()?.parse().ok()?;
            let percent = parts.next()?.parse().ok()?;
            let from = parts.next().map(str::parse).transpose().ok()?;
            let standard = self.rates.iter().find(|rate| rate.category.is_none() && rate.area == area);
            let name = standard.map_or("VAT", |rate| rate.name.as_str()).to_owned();
            let category = Some(category.clone());
            Some(TaxRate {
                area,
                category,
                name,
                percent,
                from,
                shipping: ShippingTax::AsGoods,
                regional: false,
            })
        };
        let is_new = |new: &TaxRate| {
            !self.rates.iter().any(|rate| rate.area == new.area && rate.category == new.category)
        };
        list.split(' ').filter_map(rate).filter(is_new).collect()
    }

    fn standard_rates(&self, category: &Slug, now: Timestamp) -> Vec<TaxRate> {
        let areas = self.gaps(&[category.clone()].into(), now).remove(category).unwrap_or_default();
        let standard = self.rates.iter().filter(|rate| rate.category.is_none() && areas.contains(&rate.area));
        standard.map(|rate| TaxRate { category: Some(category.clone()), ..rate.clone() }).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::{Value, from_value, json};

    use super::{BOOKS, FOOD, Preset, Slug, TaxTable, Timestamp};
    use crate::pricing::tax::list_areas;

    const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);

    fn table(registrations: Value) -> TaxTable {
        let table = json!({
            "home": "DE", "prices_include_tax": true, "one_stop_shop": true, "registrations": registrations,
        });
        from_value(table).unwrap()
    }

    #[test]
    fn a_preset_leaves_no_gap_in_the_one_stop_shop() {
        let category: Slug = "reduced".parse().unwrap();
        for (preset, list) in [(Preset::Books, BOOKS), (Preset::Food, FOOD)] {
            let mut table = table(json!([]));
            assert_eq!(table.listed_rates(&category, list).len(), list.split(' ').count());
            table.fill(&category, preset, NOW);
            assert!(table.gaps(&table.categories(), NOW).is_empty());
            assert_eq!(table.corrections(), []);
        }
    }

    #[test]
    fn the_standard_rate_fills_only_what_is_missing() {
        let books: Slug = "books".parse().unwrap();
        let used = BTreeSet::from([books.clone()]);
        let mut table = table(json!([{"area": "CH"}]));
        table.fill(&books, Preset::Books, NOW);
        assert_eq!(list_areas(&table.gaps(&used, NOW)[&books]), "CH");
        let count = table.rates.len();
        table.fill(&books, Preset::Standard, NOW);
        let added = table.rates[count..].iter().map(|rate| format!("{} {}", rate.area, rate.percent));
        assert_eq!(Vec::from_iter(added), ["CH 8.1"]);
    }
}
