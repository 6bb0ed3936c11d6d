//! Refuses areas that no address is in. A rule for one would silently never apply.

use storage::{Fault, ReadBytes};

use super::Area;
use crate::ctx::Ctx;
use crate::storefront::{Access, storefront};
use crate::version::REGION_NAMES_SINCE;
use crate::{Code, Detail, Halt, Rejection, detail};

impl Area {
    /// Returns why no address matches the area. Without the built-in storefront, a client decides which regions there are.
    pub fn why_unmatched(&self, read: &dyn ReadBytes) -> Result<Option<Detail>, Fault> {
        Ok(if self.is_impossible() {
            Some(detail!("{area} matches no address: check its postal code", area = self.to_string()))
        } else if self.has_unknown_region() && storefront(read)?.settings.access != Access::Off {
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

    use crate::pricing::place::Place;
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
    fn only_a_new_area_must_match() {
        let mut harness = Harness::new();
        harness.active_version = REGION_NAMES_SINCE;
        harness.ok(shipping(&["DE-BY"]));
        let open = StorefrontSettings { access: Access::Open, ..StorefrontSettings::default() };
        harness.ok(UpdateStorefront { if_revision: None, settings: Box::new(open), password: None });
        harness.ok(shipping(&["DE-BY", "JP-47"]));
        for area in ["JP-48", "CH-ZH", "DE/Sylt"] {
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
