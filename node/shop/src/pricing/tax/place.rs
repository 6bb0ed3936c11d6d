//! Decides whose tax is due, and at which rates.

use super::{TaxRate, TaxReason, TaxTable, VatResult};
use crate::catalog::Slug;
use crate::pricing::place::{Missing, Place};
use crate::pricing::{Area, Basket};
use crate::time::Timestamp;
use crate::version::VERSIONS;

impl TaxTable {
    /// Returns whether a standard rate covers the area.
    pub fn has_standard_rate(&self, area: &Area, active_version: u32) -> bool {
        let place = self.locate(area, active_version);
        self.rates.iter().any(|rate| rate.category.is_none() && place.fit(&rate.area).is_some())
    }

    /// Returns the areas of the rates and the registrations.
    pub fn areas(&self) -> impl Iterator<Item = &Area> + Clone {
        self.rates.iter().map(|rate| &rate.area).chain(self.registrations.iter().map(|at| &at.area))
    }

    /// Returns the standard rates at the shop's own place.
    pub fn home_rates(&self, now: Timestamp) -> Vec<&TaxRate> {
        self.rates(now, VERSIONS.most, &self.locate(&self.home, VERSIONS.most), None, true)
    }

    /// Returns whether the shop is registered for a rate's tax.
    pub fn charges(&self, rate: &TaxRate) -> bool {
        let place = self.locate(&rate.area, VERSIONS.most);
        let covers = |seat: &Area, is_nationwide: bool| {
            let seat = self.locate(seat, VERSIONS.most);
            let overlaps = is_nationwide || seat.region().is_empty() || place.region().is_empty();
            seat.country() == place.country()
                && (seat.has_region(place.region()) || (overlaps && !rate.regional))
        };
        let has_one_stop_shop = self.one_stop_shop && self.is_in_eu(&self.home, true);
        let members = self.eu.members.iter().chain(&self.eu.for_goods).filter(|_| has_one_stop_shop);
        rate.area.is_everywhere()
            || covers(&self.home, self.home.country() != "US")
            || self.registrations.iter().map(|at| &at.area).chain(members).any(|area| covers(area, false))
    }

    /// Returns a place as VAT sees it.
    pub(in crate::pricing) fn locate<'a>(&self, area: &'a Area, active_version: u32) -> Place<'a> {
        Place::new(area, active_version).for_tax(|| self.charges_swiss_vat())
    }

    /// Returns how goods, or services and downloads, are taxed that go to a place.
    pub(super) fn reason(&self, basket: &Basket<'_>, place: &Place<'_>, is_goods: bool) -> TaxReason {
        let now = basket.now;
        let locate = |area| self.locate(area, basket.active_version);
        if basket
            .exemptions
            .iter()
            .any(|right| place.fit(&right.area).is_some() && right.until.is_none_or(|until| now < until))
        {
            return TaxReason::ExemptCustomer;
        }
        let home = locate(&self.home);
        let is_abroad = vat_country(place.country()) != vat_country(home.country());
        let is_outside = self.is_outside(place, is_goods);
        let home_territory = home.outside_territory(is_goods);
        let is_home = !is_abroad
            && is_outside == self.is_outside(&home, is_goods)
            && home_territory
                .zip(place.outside_territory(is_goods))
                .is_none_or(|(ours, theirs)| ours.is_taxed_with(theirs))
            && (place.country() != "US" || place.region() == home.region());
        if is_home || place.shares_us_territory(&self.home) {
            return TaxReason::Destination;
        }
        // A registration in Spain is not for the Canary Islands.
        let is_registered = self.registrations.iter().any(|at| {
            place.fit(&at.area).is_some()
                && self.is_outside(&locate(&at.area), is_goods) == is_outside
                && at.from.is_none_or(|from| from <= now)
        });
        let is_within_eu = self.has_eu_vat(&home, is_goods) && self.has_eu_vat(place, is_goods);
        let is_business = basket.checkout.vat_check.as_ref().is_some_and(|check| {
            check.result == VatResult::Valid && check.country != vat_country(home.country())
        });
        if is_within_eu && is_business {
            if is_goods { TaxReason::IntraCommunitySupply } else { TaxReason::ReverseCharge }
        } else if is_registered || (is_within_eu && self.one_stop_shop) {
            TaxReason::Destination
        } else if is_within_eu {
            TaxReason::Origin
        } else if is_abroad || is_outside || home_territory.is_some() {
            TaxReason::Export
        } else {
            TaxReason::NotRegistered
        }
    }

    /// Returns the part that an address lacks, if its tax would differ by that part.
    pub(super) fn missing(
        &self,
        basket: &Basket<'_>,
        area: &Area,
        category: Option<&Slug>,
        is_goods: bool,
    ) -> Option<Missing> {
        let exempt = basket.exemptions.iter().map(|right| &right.area);
        let named = self.areas().chain(&self.eu.except).chain(exempt.clone());
        let place = self.locate(area, basket.active_version).among(named);
        if !place.may_lack_a_part() {
            return None;
        }
        let reason = |place: &Place<'_>| match self.reason(basket, place, is_goods) {
            TaxReason::NotRegistered => TaxReason::Export,
            other => other,
        };
        let here = reason(&place);
        let registered = self.registrations.iter().map(|at| &at.area);
        let areas = self.eu.except.iter().chain(&self.eu.for_goods).chain(registered).chain(exempt);
        let by_reason = place
            .alternatives(areas)
            .find(|(_, other)| reason(&other.for_tax(|| self.charges_swiss_vat())) != here);
        by_reason.map(|(missing, _)| missing).or_else(|| {
            let rates = self.rates.iter().take_while(|_| here == TaxReason::Destination);
            rates
                .filter(|rate| rate.category.is_none() || rate.category.as_ref() == category)
                .find_map(|rate| place.missing_for(&rate.area))
        })
    }

    pub fn is_in_eu(&self, place: &Area, is_goods: bool) -> bool {
        self.has_eu_vat(&self.locate(place, VERSIONS.most), is_goods)
    }

    fn has_eu_vat(&self, place: &Place<'_>, is_goods: bool) -> bool {
        (place.is_in(&self.eu.members) && !self.is_outside(place, is_goods))
            || (is_goods && place.is_in(&self.eu.for_goods))
    }

    /// Returns whether a place is outside the VAT area of its country.
    pub(super) fn is_outside(&self, place: &Place<'_>, is_goods: bool) -> bool {
        place.outside_territory(is_goods).is_some() || place.is_in(&self.eu.except)
    }

    /// Returns whether the shop charges tax somewhere in a country.
    pub(super) fn taxes_in_country(&self, country: &str) -> bool {
        self.registrations.iter().map(|at| &at.area).chain([&self.home]).any(|area| area.country() == country)
    }

    fn charges_swiss_vat(&self) -> bool {
        self.taxes_in_country("CH") || self.taxes_in_country("LI")
    }

    /// Returns the rates of a category at a place, or else the standard rates: see `gaps.rs`.
    pub(super) fn rates(
        &self,
        now: Timestamp,
        active_version: u32,
        place: &Place<'_>,
        category: Option<&Slug>,
        is_goods: bool,
    ) -> Vec<&TaxRate> {
        let counts =
            |rate: &&TaxRate| place.fit(&rate.area).is_some() && rate.from.is_none_or(|from| from <= now);
        let mut rates: Vec<&TaxRate> = self.rates.iter().filter(counts).collect();
        // Where the Canary Islands have a standard rate of their own, Spain's reduced rates do not count there.
        if place.is_structured() && self.is_outside(place, is_goods) {
            let is_own =
                |rate: &&TaxRate| self.is_outside(&self.locate(&rate.area, active_version), is_goods);
            if rates.iter().any(|rate| rate.category.is_none() && is_own(rate)) {
                rates.retain(is_own);
            }
        }
        let category = category.filter(|_| rates.iter().any(|rate| rate.category.as_ref() == category));
        rates.retain(|rate| rate.category.as_ref() == category);
        let closest = rates.iter().filter_map(|rate| place.fit(&rate.area)).max();
        rates.retain(|rate| place.fit(&rate.area) == closest);
        let registered =
            self.registrations.iter().filter(|at| at.from.is_none_or(|from| from <= now)).map(|at| &at.area);
        let is_here = |area: &Area| {
            let at = self.locate(area, active_version);
            at.country() == place.country() && place.has_region(at.region())
        };
        rates.retain(|rate| !rate.regional || registered.clone().chain([&self.home]).any(is_here));
        rates.sort_by(|a, b| a.name.cmp(&b.name).then(b.from.cmp(&a.from)));
        rates.dedup_by(|older, newer| older.name == newer.name);
        rates
    }
}

/// Monaco counts as France (Directive 2006/112/EC, article 7). From active version 9 on, `Place` knows that itself.
pub fn vat_country(country: &str) -> &str {
    if country == "MC" { "FR" } else { country }
}
