//! Refuses areas that no address is in. A rule for one would silently never apply.

use storage::{Fault, ReadBytes};

use super::Area;
use super::postal::Extent;
use crate::ctx::Ctx;
use crate::storefront::{Access, storefront};
use crate::version::REGION_NAMES_SINCE;
use crate::{Code, Detail, Halt, Rejection, detail};

/// The characters that a state's postal codes start with, from the checkout's `postal_codes.txt`. Apply reads this list and
/// the next, so a change needs a new active version.
const INITIALS: &str = "\
    AU-ACT:02 AU-JBT:2 AU-NSW:1234 AU-NT:04 AU-QLD:249 AU-SA:05 AU-TAS:7 AU-VIC:38 AU-WA:06 CA-AB:T \
    CA-BC:V CA-MB:R CA-NB:E CA-NL:A CA-NS:B CA-NT:X CA-NU:X CA-ON:KLMNP CA-PE:C CA-QC:GHJK CA-SK:RS \
    CA-YT:Y US-AA:3 US-AE:0 US-AK:9 US-AL:3 US-AP:9 US-AR:67 US-AS:9 US-AZ:8 US-CA:89 US-CO:68 US-CT:01 \
    US-DC:258 US-DE:1 US-FL:3 US-FM:9 US-GA:3 US-GU:9 US-HI:9 US-IA:5 US-ID:589 US-IL:6 US-IN:4 US-KS:6 \
    US-KY:4 US-LA:7 US-MA:0 US-MD:12 US-ME:0 US-MH:9 US-MI:45 US-MN:5 US-MO:67 US-MP:9 US-MS:37 US-MT:5 \
    US-NC:23 US-ND:5 US-NE:568 US-NH:0 US-NJ:01 US-NM:78 US-NV:8 US-NY:01 US-OH:4 US-OK:7 US-OR:89 \
    US-PA:1 US-PR:0 US-PW:9 US-RI:0 US-SC:2 US-SD:568 US-TN:347 US-TX:78 US-UT:8 US-VA:2 US-VI:0 US-VT:0 \
    US-WA:89 US-WI:5 US-WV:2 US-WY:58";
/// The countries for which the checkout asks for no postal code.
const WITHOUT_POSTAL_CODES: &str = "\
    AE AG AO AW BF BI BJ BO BQ BS BW BZ CD CF CG CI CK CM CW DJ DM ER FJ GA GD GH GM GQ GY HK JM KI KM \
    KN LC LY ML MO MR MS MW NR NU PA PS QA RW SB SC SL SR SS ST SX SY TD TG TK TL TO TT TV UG VU WS YE \
    ZW";

impl Area {
    /// Returns whether no postal code of the area's state or country starts as its own does.
    fn has_wrong_initial(&self) -> bool {
        let Some(first) = self.bare_postal_code().chars().next() else { return false };
        let last = match self.extent() {
            Extent::Through(last) => last.chars().next().unwrap_or(first),
            Extent::Prefix | Extent::Sector => first,
        };
        // Without a region, this selects all states of the country.
        let key = format!("{}-{}", self.country(), self.standard_region());
        let states = INITIALS.split(' ').filter_map(|entry| entry.split_once(':'));
        let initials: String =
            states.filter(|(state, _)| state.starts_with(&key)).map(|(_, initials)| initials).collect();
        !initials.is_empty() && !initials.chars().any(|initial| (first..=last).contains(&initial))
    }

    /// Returns why no address matches the area. Without the built-in storefront, a client decides which regions there are.
    pub fn why_unmatched(&self, read: &dyn ReadBytes) -> Result<Option<Detail>, Fault> {
        let has_checkout = || storefront(read).map(|storefront| storefront.settings.access != Access::Off);
        let has_unasked_code = !self.postal_code().is_empty()
            && WITHOUT_POSTAL_CODES.split(' ').any(|code| self.has_country(code));
        Ok(if self.is_impossible() || self.has_wrong_initial() || (has_unasked_code && has_checkout()?) {
            Some(detail!("{area} matches no address: check its postal code", area = self.to_string()))
        } else if self.has_unknown_region() && has_checkout()? {
            Some(detail!(
                "{area} matches no address, because the checkout offers no such region: check its name, or use postal codes",
                area = self.to_string()
            ))
        } else {
            None
        })
    }
}

/// Checks the areas that are not `stored` yet, so that a record from an earlier release stays editable.
pub(crate) fn check_areas<'a>(
    ctx: &Ctx<'_, '_>,
    pointer: impl std::fmt::Display,
    areas: impl IntoIterator<Item = &'a Area>,
    stored: &(impl Iterator<Item = &'a Area> + Clone),
) -> Result<(), Halt> {
    if ctx.active_version < REGION_NAMES_SINCE {
        return Ok(());
    }
    for area in areas {
        if let Some(detail) = area.why_unmatched(&*ctx.tx)?
            && stored.clone().all(|known| known != area)
        {
            return Err(Rejection::at(Code::InvalidValue, pointer.to_string(), detail).into());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use crate::pricing::place::{Missing, Place};
    use crate::pricing::{Area, PutPromotion, SetShipping, SetTax};
    use crate::storefront::{Access, StorefrontSettings, UpdateStorefront};
    use crate::testing::Harness;
    use crate::version::REGION_NAMES_SINCE;

    fn shipping(zone: &[&str]) -> SetShipping {
        let method = json!({"name": "post", "zone": zone, "price": {"amount": 1, "currency": "EUR"}});
        SetShipping { table: from_value(json!({"methods": [method]})).unwrap() }
    }

    #[test]
    fn a_region_matches_under_each_of_its_names() {
        let matches = |area: &str, region, version| {
            let address = Area::place(&area[..2], Some(region), None);
            Place::new(&address, version).is_in(&[area.parse().unwrap()])
        };
        for (area, region) in [
            ("JP-47", "Okinawa"),
            ("JP-Okinawa", "沖縄県"),
            ("JP-Okinawa", "JP-47"),
            ("JP-47", "沖縄"),
            ("JP-47", "Okinawa-ken"),
            ("JP-26", "京都"),
            ("AU-NSW", "New South Wales"),
            ("BR-SP", "Sao Paulo"),
            ("MX-YUC", "Yucatán"),
        ] {
            assert!(matches(area, region, REGION_NAMES_SINCE), "{area}");
            assert!(!matches(area, region, REGION_NAMES_SINCE - 1), "{area}");
        }
        assert!(!matches("JP-47", "Tokyo", REGION_NAMES_SINCE));
    }

    #[test]
    fn a_carrier_s_service_is_chosen_by_the_same_names() {
        let mut table = shipping(&["JP-47"]).table;
        table.methods[0].service = from_value(json!({"connection": "post", "code": "air"})).unwrap();
        let name = &table.methods[0].name;
        let address = "JP-Okinawa".parse().unwrap();
        assert!(table.service_for(name, &address, REGION_NAMES_SINCE).is_some());
        assert!(table.service_for(name, &address, REGION_NAMES_SINCE - 1).is_none());
    }

    #[test]
    fn an_unknown_region_is_missing_unless_a_rule_has_it() {
        let [address, zone] = ["JP-Ryukyu", "JP-47"].map(|text| text.parse::<Area>().unwrap());
        let place = Place::new(&address, REGION_NAMES_SINCE);
        assert_eq!(place.missing_for(&zone), Some(Missing::Region));
        assert_eq!(place.among([&zone, &address].into_iter()).missing_for(&zone), None);
        assert_eq!(Place::new(&address, REGION_NAMES_SINCE - 1).missing_for(&zone), None);
    }

    #[test]
    fn a_us_territory_matches_under_both_names() {
        for names in [["PR", "US-PR", "*"], ["US-GU", "GU", "US"]] {
            let [own, alias, wider] = names.map(|text| text.parse::<Area>().unwrap());
            let place = Place::new(&own, REGION_NAMES_SINCE);
            assert!(place.fit(&own) > place.fit(&alias), "{own}");
            assert!(place.fit(&alias) > place.fit(&wider), "{own}");
            assert_eq!(Place::new(&own, REGION_NAMES_SINCE - 1).fit(&alias), None);
        }
    }

    #[test]
    fn japan_s_postal_mark_is_no_part_of_the_code() {
        let address = Area::place("JP", None, Some("〒900-0006"));
        assert!(Place::new(&address, REGION_NAMES_SINCE).certain_fit(&["JP/900".parse().unwrap()]).is_some());
    }

    #[test]
    fn only_a_new_area_must_match() {
        let mut harness = Harness::new();
        harness.active_version = REGION_NAMES_SINCE;
        harness.ok(shipping(&["DE-BY"]));
        let open = StorefrontSettings { access: Access::Open, ..StorefrontSettings::default() };
        harness.ok(UpdateStorefront { if_revision: None, settings: Box::new(open), password: None });
        harness.ok(shipping(&["DE-BY", "JP-47", "CA/V", "CA-QC/H3Z", "AU-TAS/6000-7999"]));
        for area in ["JP-48", "CH-ZH", "DE/Sylt", "CA/123", "CA-QC/V", "AU-TAS/2000", "HK/99"] {
            assert_eq!(harness.refused(shipping(&[area])).errors[0].pointer, "/methods/0/zone");
            let tax = json!({"home": "DE", "prices_include_tax": true, "registrations": [{"area": area}]});
            let table = from_value(tax).unwrap();
            assert_eq!(harness.refused(SetTax { table }).errors[0].pointer, "/registrations/0/area");
            let promotion =
                from_value(json!({"name": "free", "kind": "free_shipping", "areas": [area]})).unwrap();
            assert_eq!(harness.refused(PutPromotion { promotion }).errors[0].pointer, "/areas");
        }
    }
}
