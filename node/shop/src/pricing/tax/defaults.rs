//! What a new tax table begins with. The node copies it into the command, so a later release changes no shop's rates.
//!
//! The territory follows articles 6 and 7 of Directive 2006/112/EC. Each country has reduced rates for other goods, so
//! `presets.rs` only offers some. `corrections.rs` has the rates that only local sellers may charge.

use super::{ShippingTax, TaxRate, VatTerritory};
use crate::pricing::Area;

const MEMBERS: &str = "AT=20 BE=21 BG=20 CY=19 CZ=21 DE=19 DK=25 EE=24 ES=21 FI=25.5 FR=20 GR=24 HR=25 HU=27 \
    IE=23 IT=22 LT=21 LU=17 LV=21 MC=20 MT=18 NL=21 PL=23 PT=23 RO=21 SE=25 SI=22 SK=23";

const RATES: [(&str, &str); 9] = [
    ("VAT", MEMBERS),
    // Madeira and the Azores.
    ("VAT", "PT/9=22 PT/95=16 PT/96=16 PT/97=16 PT/98=16 PT/99=16"),
    ("VAT", "GB=20 CH=8.1"),
    ("Consumption tax", "JP=10"),
    // Norfolk Island, Christmas Island and the Cocos Islands have Australian postcodes, and no GST (GST Act, section 195-1).
    ("GST", "AU=10 AU/2899=0 AU/6798=0 AU/6799=0 NZ=15"),
    ("GST", "CA=5 CA-BC=5 CA-MB=5 CA-QC=5 CA-SK=5"),
    ("HST", "CA-NB=15 CA-NL=15 CA-NS=14 CA-ON=13 CA-PE=15"),
    ("PST", "CA-BC=7 CA-MB=7 CA-SK=6"),
    ("QST", "CA-QC=9.975"),
];

/// Heligoland, Büsingen, the Canary Islands, Ceuta, Melilla, Åland, overseas France, Mount Athos, Campione, Livigno.
const OUTSIDE: &str = "DE/27498 DE/78266 ES/35 ES/38 ES/51 ES/52 FI/22 FR/97 FR/984 FR/986 FR/987 FR/988 GR/63086 \
    IT/22061 IT/23041";

pub(super) fn rates() -> Vec<TaxRate> {
    let rate = |name: &str, entry: &str| {
        let (area, percent) = entry.split_once('=')?;
        let area = area.parse().ok()?;
        let percent = percent.parse().ok()?;
        Some(TaxRate {
            area,
            category: None,
            name: name.to_owned(),
            percent,
            from: None,
            shipping: ShippingTax::AsGoods,
            regional: matches!(name, "PST" | "QST"),
        })
    };
    RATES.iter().flat_map(|(name, list)| list.split(' ').filter_map(move |entry| rate(name, entry))).collect()
}

/// Apply reads this for customs, so a change needs a new active version.
pub(super) fn eu() -> VatTerritory {
    VatTerritory { members: areas(MEMBERS), except: areas(OUTSIDE), for_goods: areas("GB/BT") }
}

fn areas(list: &str) -> Vec<Area> {
    list.split(' ').filter_map(|entry| entry.split('=').next()?.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::{OUTSIDE, RATES, eu, rates};
    use crate::pricing::tax::TaxTable;

    #[test]
    fn a_province_s_own_tax_is_charged_only_with_a_seat_there() {
        let table =
            json!({"home": "CA-QC", "prices_include_tax": false, "registrations": [{"area": "CA-SK"}]});
        let table: TaxTable = from_value(table).unwrap();
        let charged = table.rates.iter().filter(|rate| table.charges(rate) && rate.name != "GST");
        let areas = Vec::from_iter(charged.map(|rate| rate.area.region()));
        assert_eq!(areas, ["NB", "NL", "NS", "ON", "PE", "SK", "QC"]);
    }

    #[test]
    fn every_entry_is_read() {
        assert_eq!(rates().len(), RATES.iter().map(|(_, list)| list.split(' ').count()).sum::<usize>());
        assert_eq!((eu().members.len(), eu().except.len()), (28, OUTSIDE.split(' ').count()));
    }
}
