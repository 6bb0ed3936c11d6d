//! Checks the tax table and the shipping table.

use std::collections::BTreeSet;

use super::prices::MAX_AREAS;
use crate::http::{Checks, item, member};
use crate::pricing::shipping::{ShippingBasis, ShippingMethod, ShippingTable};
use crate::pricing::tax::{TaxProvider, TaxRate, TaxTable};
use crate::pricing::{Area, SetShipping, SetTax};
use crate::rejection::Rejection;
use crate::user::http::read_vat_id;

const MAX_RATES: usize = 5_000;
const MAX_METHODS: usize = 1_000;
/// The maximum number of registrations, of carriers, and of tiers in a method.
const MAX_LIST: usize = 300;

impl TaxTable {
    pub fn command(mut self, active_version: u32) -> Result<SetTax, Rejection> {
        let mut checks = Checks::new();
        self.read(&mut checks, "", active_version);
        checks.finish()?;
        Ok(SetTax { table: Some(self) })
    }

    pub(super) fn read(&mut self, checks: &mut Checks, pointer: &str, active_version: u32) {
        let at = |name| member(pointer, name);
        self.vat_id = read_vat_id(checks, &at("vat_id"), self.vat_id.as_deref());
        if self.home.is_everywhere() || self.home.lacks_region() {
            checks.fail(
                at("home"),
                "expected a country like DE; in the USA and Canada with its region, like US-TX",
            );
        }
        checks.length(&at("rates"), self.rates.len(), 0..=MAX_RATES, "rates");
        checks.length(&at("registrations"), self.registrations.len(), 0..=MAX_LIST, "registrations");
        checks.length(&at("net_currencies"), self.net_currencies.len(), 0..=MAX_LIST, "currencies");
        checks.length(
            &at("eu"),
            self.eu.members.len() + self.eu.except.len() + self.eu.for_goods.len(),
            0..=MAX_LIST,
            "areas",
        );
        if !checks.is_clean() {
            return;
        }
        let mut seen = BTreeSet::new();
        for (position, rate) in self.rates.iter_mut().enumerate() {
            let pointer = item(&at("rates"), position);
            rate.read(checks, &pointer);
            if !seen.insert((&rate.area, &rate.category, &rate.name, rate.from)) {
                checks.fail(
                    pointer,
                    format!("{} has this rate twice: set `from` on the later rate", rate.area),
                );
            }
        }
        self.check_has_rate(checks, at("home"), &self.home, active_version);
        for (position, registration) in self.registrations.iter().enumerate() {
            let pointer = item(&at("registrations"), position);
            checks.optional_line(&member(&pointer, "number"), registration.number.as_deref(), 1..=64);
            self.check_has_rate(checks, member(&pointer, "area"), &registration.area, active_version);
        }
        for state in self.eu.members.iter().filter(|_| self.one_stop_shop) {
            self.check_has_rate(checks, at("one_stop_shop"), state, active_version);
        }
    }

    /// Rejects a table with which the shop would owe tax and charge none.
    fn check_has_rate(&self, checks: &mut Checks, pointer: String, area: &Area, active_version: u32) {
        let place = self.locate(area, active_version);
        let has_rate =
            self.rates.iter().any(|rate| rate.category.is_none() && place.fit(&rate.area).is_some());
        if !has_rate && self.provider != TaxProvider::Outside {
            checks.fail(pointer, format!("{area} needs a standard rate in `rates`"));
        }
    }
}

impl TaxRate {
    pub(super) fn read(&mut self, checks: &mut Checks, pointer: &str) {
        checks.line(&member(pointer, "name"), &self.name, 1..=40);
        self.category.take_if(|category| category.as_str() == "standard");
        if self.category.as_ref().is_some_and(|category| matches!(category.as_str(), "zero" | "exempt")) {
            checks.fail(member(pointer, "category"), "`zero` and `exempt` are never taxed, and need no rate");
        }
    }
}

impl ShippingTable {
    pub fn command(self) -> Result<SetShipping, Rejection> {
        let mut checks = Checks::new();
        self.check(&mut checks, "");
        checks.finish()?;
        Ok(SetShipping { table: self })
    }

    pub(super) fn check(&self, checks: &mut Checks, pointer: &str) {
        let (methods, carriers) = (member(pointer, "methods"), member(pointer, "carriers"));
        checks.length(&methods, self.methods.len(), 0..=MAX_METHODS, "methods");
        for (at, method) in self.methods.iter().enumerate().take(MAX_METHODS) {
            method.check(checks, &item(&methods, at));
            let is_other_kind =
                |other: &ShippingMethod| other.name == method.name && other.pickup_at != method.pickup_at;
            if self.methods[..at].iter().any(is_other_kind) {
                checks
                    .fail(format!("{methods}/{at}/name"), "each pickup location needs a unique method name");
            }
        }
        checks.length(&carriers, self.carriers.len(), 0..=MAX_LIST, "carriers");
        for (name, link) in self.carriers.iter().take(MAX_LIST) {
            checks.line(&carriers, name, 1..=64);
            let is_link = link.starts_with("https://")
                && link.len() <= 300
                && link.bytes().all(|byte| byte.is_ascii_graphic());
            if !is_link || !link.contains("{number}") {
                checks.fail(
                    member(&carriers, name),
                    "expected a link like https://carrier.example/track/{number}",
                );
            }
        }
    }
}

impl ShippingMethod {
    pub(super) fn check(&self, checks: &mut Checks, pointer: &str) {
        let at = |name| member(pointer, name);
        checks.optional_line(&at("title"), self.title.as_deref(), 1..=100);
        checks.length(&at("zone"), self.zone.len(), 0..=MAX_AREAS, "areas");
        checks.length(&at("tiers"), self.tiers.len(), 0..=MAX_LIST, "tiers");
        let tiers = self
            .tiers
            .iter()
            .enumerate()
            .map(|(position, tier)| (format!("{pointer}/tiers/{position}/price"), tier.price));
        for (pointer, money) in tiers
            .chain([(at("price"), self.price)])
            .chain(self.free_from.map(|least| (at("free_from"), least)))
        {
            checks.money(&pointer, money);
            if money.currency != self.price.currency {
                checks.fail(pointer, format!("the method's currency is {}", self.price.currency));
            }
        }
        let is_vague = |place: &Area| place.is_everywhere() || place.lacks_region();
        for (name, is_wrong, detail) in [
            (
                "zone",
                self.zone.is_empty() == self.pickup_at.is_none(),
                "a shipping method must have either `zone` or `pickup_at`, not both",
            ),
            (
                "pickup_at",
                self.pickup_at.as_ref().is_some_and(is_vague),
                "expected a place like DE or US-TX/78701",
            ),
            (
                "basis",
                self.basis == ShippingBasis::Flat && !self.tiers.is_empty(),
                "`tiers` requires `basis` to be weight, subtotal or units",
            ),
            (
                "tiers",
                !self.tiers.is_sorted_by(|a, b| a.from < b.from),
                "tiers must be in ascending order of `from`",
            ),
            (
                "max_grams",
                self.max_grams.is_some() && self.max_grams < self.min_grams,
                "`max_grams` must not be less than `min_grams`",
            ),
            (
                "max_days",
                self.max_days.is_some() && self.max_days < self.min_days,
                "`max_days` must not be less than `min_days`",
            ),
        ] {
            if is_wrong {
                checks.fail(at(name), detail);
            }
        }
    }
}
