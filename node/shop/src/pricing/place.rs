//! Decides which areas contain a place, and which part of an address is missing to decide that.

use std::cmp::Reverse;

use super::territories::{self, Territory, Vat};
use super::{Area, postal, regions};
use crate::version::{REGION_NAMES_SINCE, STRUCTURED_ADDRESSES_SINCE};

/// Where goods go, where a buyer lives, or where the shop is.
#[derive(Debug, Clone, Copy)]
pub(super) struct Place<'a> {
    /// As it was given.
    area: &'a Area,
    /// For a territory, the country whose postal codes it uses.
    country: &'a str,
    region: &'a str,
    /// See [`regions::names`].
    region_names: Option<&'a str>,
    /// Whether the region has no name that we know, so that it may be any.
    has_unknown_region: bool,
    /// See [`Area::us_territory`].
    us_territory: Option<&'a str>,
    postal_code: &'a str,
    territory: Option<&'static Territory>,
    /// Whether the area that is just `country` contains it. `GB` contains `XI`, and not `JE`.
    is_in_country: bool,
    has_complete_code: bool,
    is_structured: bool,
}

/// Orders the areas that contain one place: the most specific is the greatest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fit {
    postal_codes: Reverse<u128>,
    has_region: bool,
    has_country: bool,
    /// Decides between `PR` and `US-PR`.
    is_as_addressed: bool,
}

/// A part of an address that is missing or incomplete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Missing {
    Region,
    PostalCode,
}

impl<'a> Place<'a> {
    pub fn new(area: &'a Area, active_version: u32) -> Self {
        let mut place = Self::of(area, active_version >= STRUCTURED_ADDRESSES_SINCE);
        if active_version >= REGION_NAMES_SINCE {
            place.region_names = regions::names(place.country, place.region);
            place.has_unknown_region = area.has_unknown_region();
            place.us_territory = area.us_territory();
            if let Some(code) = place.postal_code.strip_prefix('〒') {
                place.postal_code = code;
                place.has_complete_code = postal::is_complete(place.country, code);
            }
        }
        place
    }

    /// Counts the region as known if one of these areas spells it in the same way.
    pub fn among<'b>(self, mut areas: impl Iterator<Item = &'b Area>) -> Self {
        let has_unknown_region = self.has_unknown_region
            && !areas.any(|area| area.has_country(self.area.country()) && area.region() == self.region);
        Self { has_unknown_region, ..self }
    }

    /// Returns whether the place and the area are in the same US territory.
    pub fn shares_us_territory(&self, area: &Area) -> bool {
        self.us_territory.is_some() && self.us_territory == area.us_territory()
    }

    fn of(area: &'a Area, is_structured: bool) -> Self {
        let country = area.country();
        let mut place = Self {
            area,
            country,
            region: area.region(),
            region_names: None,
            has_unknown_region: false,
            us_territory: None,
            postal_code: postal::bare(country, area.postal_code()),
            territory: None,
            is_in_country: true,
            has_complete_code: false,
            is_structured,
        };
        if !is_structured {
            return place;
        }
        let is_here = |territory: &&Territory| {
            area.has_country(territory.code)
                || (area.has_country(territory.country) && territory.has(place.postal_code))
        };
        place.territory = territories::ALL.iter().find(is_here);
        if let Some(territory) = place.named_territory() {
            place.country = territory.country;
            place.is_in_country = territory.is_part_of_country();
            place.postal_code = postal::bare(territory.country, place.postal_code);
            if !territory.has(place.postal_code) {
                place.postal_code = territory.prefix();
            }
        }
        place.has_complete_code = postal::is_complete(place.country, place.postal_code);
        place
    }

    /// Returns the place as VAT sees it: the Isle of Man is in `GB`. Büsingen is in Switzerland for a shop that charges
    /// Swiss VAT.
    pub fn for_tax(self, charges_swiss_vat: impl FnOnce() -> bool) -> Self {
        match self.territory.map(|territory| territory.vat) {
            Some(Vat::Inside) => Self { is_in_country: true, ..self },
            Some(Vat::Swiss) if charges_swiss_vat() => {
                Self { country: "CH", postal_code: "8238", territory: None, ..self }
            }
            _ => self,
        }
    }

    pub fn country(&self) -> &'a str {
        self.country
    }

    pub fn region(&self) -> &'a str {
        self.region
    }

    /// Returns whether this is a name of the place's region.
    pub fn has_region(&self, name: &str) -> bool {
        name == self.region
            || self.region_names.is_some_and(|names| regions::names(self.country, name) == Some(names))
    }

    pub fn is_structured(&self) -> bool {
        self.is_structured
    }

    /// Returns the place's territory, if that is outside the VAT area of its country.
    pub fn outside_territory(&self, is_goods: bool) -> Option<&'static Territory> {
        self.territory.filter(|territory| match territory.vat {
            Vat::Inside => false,
            Vat::Outside | Vat::Swiss => true,
            Vat::OutsideForGoods => is_goods,
        })
    }

    pub fn is_in(&self, areas: &[Area]) -> bool {
        areas.iter().any(|area| self.fit(area).is_some())
    }

    /// Returns how closely an area fits the place, if it contains the place.
    pub fn fit(&self, area: &Area) -> Option<Fit> {
        let postal_codes = if self.is_structured {
            self.postal_codes_of(area)?
        } else {
            area.contains(self.area).then(|| u128::MAX - area.postal_code().len() as u128)?
        };
        let is_alias = self.is_alias(area);
        Some(Fit {
            postal_codes: Reverse(postal_codes),
            // An alias is as close as the name in the address, where `US-PR` has a region and `PR` has none.
            has_region: if is_alias { self.country == "US" } else { !area.region().is_empty() },
            has_country: !area.is_everywhere(),
            is_as_addressed: !is_alias,
        })
    }

    /// Returns whether an area has the other name of the place's US territory.
    fn is_alias(&self, area: &Area) -> bool {
        self.shares_us_territory(area)
            && !area.has_country(self.country)
            && (area.has_country("US") || area.region().is_empty())
    }

    /// Returns the size of an area that contains the place.
    fn postal_codes_of(&self, area: &Area) -> Option<u128> {
        let territory = self.territory.filter(|territory| area.has_country(territory.code));
        let is_alias = self.is_alias(area);
        if !is_alias && territory.is_none() && !area.has_country(self.country) {
            return area.is_everywhere().then_some(u128::MAX);
        }
        if !is_alias && !area.region().is_empty() && !self.has_region(area.region()) {
            return None;
        }
        match territory {
            _ if !area.postal_code().is_empty() => {
                postal::width(self.country, area.postal_code(), area.extent(), self.postal_code)
            }
            Some(territory) => Some(postal::block(territory.prefix().len())),
            None => self.is_in_country.then_some(u128::MAX),
        }
    }

    /// Returns the part that the address needs before it is certain whether an area contains it.
    pub fn missing_for(&self, area: &Area) -> Option<Missing> {
        if !self.is_structured {
            return None;
        }
        if !area.region().is_empty() && !self.has_region(area.region()) {
            let may_be_meant = self.has_unknown_region && !area.has_unknown_region();
            let is_open = (self.region.is_empty() || may_be_meant) && area.has_country(self.area.country());
            return is_open.then_some(Missing::Region);
        }
        if self.has_complete_code {
            return None;
        }
        let part = Place::of(area, true);
        let may_be_in = part.country == self.country && !part.postal_code.is_empty();
        let is_open = self.named_territory().is_none()
            || (part.territory == self.territory && self.fit(area).is_none());
        (may_be_in && is_open).then_some(Missing::PostalCode)
    }

    /// Returns how closely the areas fit the place, whatever its missing parts are.
    pub fn certain_fit(&self, areas: &[Area]) -> Option<Fit> {
        areas.iter().filter(|area| self.missing_for(area).is_none()).filter_map(|area| self.fit(area)).max()
    }

    /// Returns whether any area can make [`Place::missing_for`] ask for something.
    pub fn may_lack_a_part(&self) -> bool {
        self.is_structured && (!self.has_complete_code || self.region.is_empty() || self.has_unknown_region)
    }

    /// Returns where the address may turn out to be, among these areas and the territories, and the part that decides it.
    pub fn alternatives(
        self,
        areas: impl Iterator<Item = &'a Area>,
    ) -> impl Iterator<Item = (Missing, Place<'a>)> {
        let of_areas = areas.filter_map(move |area| {
            let missing = self.missing_for(area)?;
            let region = if area.region().is_empty() { self.region } else { area.region() };
            Some((missing, Place { region, region_names: self.region_names, ..Place::of(area, true) }))
        });
        let is_open = self.is_structured && !self.has_complete_code && self.named_territory().is_none();
        // `3500` begins like the Canary Islands, and may be `03500` on the mainland.
        let mainland = is_open.then_some(Place { postal_code: "", territory: None, ..self });
        let territories = territories::ALL
            .iter()
            .filter(move |territory| is_open && territory.country == self.country)
            .map(move |territory| Place {
                postal_code: territory.prefix(),
                territory: Some(territory),
                ..self
            });
        of_areas.chain(territories.chain(mainland).map(|place| (Missing::PostalCode, place)))
    }

    /// Returns the territory whose own code the address has as its country.
    fn named_territory(&self) -> Option<&'static Territory> {
        self.territory.filter(|territory| self.area.has_country(territory.code))
    }
}
