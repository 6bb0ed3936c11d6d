//! Checks the tax table and the shipping table.

use std::collections::BTreeSet;

use shop::detail;
use shop::input::{line, refused};
use shop::pricing::shipping::{ShippingBasis, ShippingMethod, ShippingTable};
use shop::pricing::tax::{TaxProvider, TaxRate, TaxTable};
use shop::pricing::{Area, SetShipping, SetTax};
use shop::rejection::Rejection;

use super::prices::MAX_AREAS;
use crate::user::read_vat_id;
use crate::{Checks, item, member};

const MAX_RATES: usize = 5_000;
const MAX_METHODS: usize = 1_000;
/// The maximum number of registrations, of carriers, and of tiers in a method.
const MAX_LIST: usize = 300;

pub fn set_tax(mut table: TaxTable, active_version: u32) -> Result<SetTax, Rejection> {
    let mut checks = Checks::new();
    read_tax_table(&mut table, &mut checks, "", active_version);
    checks.finish()?;
    Ok(SetTax { table: Some(table) })
}

pub(super) fn read_tax_table(table: &mut TaxTable, checks: &mut Checks, pointer: &str, active_version: u32) {
    let at = |name| member(pointer, name);
    read_own_id(table, checks, &at("vat_id"));
    if table.home.is_everywhere() || table.home.lacks_region() {
        checks.fail(
            at("home"),
            "expected a country like DE; in the USA and Canada with its region, like US-TX",
        );
    }
    checks.length(&at("rates"), table.rates.len(), 0..=MAX_RATES, "rates");
    checks.length(&at("registrations"), table.registrations.len(), 0..=MAX_LIST, "registrations");
    checks.length(&at("net_currencies"), table.net_currencies.len(), 0..=MAX_LIST, "currencies");
    checks.length(
        &at("eu"),
        table.eu.members.len() + table.eu.except.len() + table.eu.for_goods.len(),
        0..=MAX_LIST,
        "areas",
    );
    if !checks.is_clean() {
        return;
    }
    let mut seen = BTreeSet::new();
    for (position, rate) in table.rates.iter_mut().enumerate() {
        let pointer = item(&at("rates"), position);
        read_tax_rate(rate, checks, &pointer);
        if !seen.insert((&rate.area, &rate.category, &rate.name, rate.from)) {
            checks.fail(pointer, format!("{} has this rate twice: set `from` on the later rate", rate.area));
        }
    }
    check_has_rate(table, checks, at("home"), &table.home, active_version);
    for (position, registration) in table.registrations.iter().enumerate() {
        let pointer = item(&at("registrations"), position);
        checks.optional_line(&member(&pointer, "number"), registration.number.as_deref(), 1..=64);
        check_has_rate(table, checks, member(&pointer, "area"), &registration.area, active_version);
    }
    for state in table.eu.members.iter().filter(|_| table.one_stop_shop) {
        check_has_rate(table, checks, at("one_stop_shop"), state, active_version);
    }
}

/// Only VIES needs a country's prefix, so a shop outside the EU keeps any other number as it was typed.
fn read_own_id(table: &mut TaxTable, checks: &mut Checks, pointer: &str) {
    let Some(typed) = table.vat_id.take().filter(|typed| !typed.trim().is_empty()) else { return };
    let is_in_eu = table.is_in_eu(&table.home, true);
    let mut as_vat_id = Checks::new();
    let id = read_vat_id(&mut as_vat_id, pointer, Some(&typed));
    table.vat_id =
        id.filter(|id| as_vat_id.is_clean() && id.bytes().take(2).all(|byte| byte.is_ascii_alphabetic()));
    if table.vat_id.is_none() && is_in_eu {
        checks
            .fail(pointer, refused(&typed, "expected a VAT id with its country's prefix, like DE123456789"));
    } else if table.vat_id.is_none() {
        checks.line(pointer, table.vat_id.insert(line(&typed)), 1..=32);
    }
}

/// Rejects a table with which the shop would owe tax and charge none.
fn check_has_rate(table: &TaxTable, checks: &mut Checks, pointer: String, area: &Area, active_version: u32) {
    if !table.has_standard_rate(area, active_version) && table.provider != TaxProvider::Outside {
        checks.fail(pointer, format!("{area} needs a standard rate in `rates`"));
    }
}

pub fn read_tax_rate(rate: &mut TaxRate, checks: &mut Checks, pointer: &str) {
    checks.line(&member(pointer, "name"), &rate.name, 1..=40);
    rate.category.take_if(|category| category.as_str() == "standard");
    if rate.category.as_ref().is_some_and(|category| matches!(category.as_str(), "zero" | "exempt")) {
        checks.fail(member(pointer, "category"), "`zero` and `exempt` are never taxed, and need no rate");
    }
}

pub fn set_shipping(table: ShippingTable) -> Result<SetShipping, Rejection> {
    let mut checks = Checks::new();
    check_shipping_table(&table, &mut checks, "");
    checks.finish()?;
    Ok(SetShipping { table })
}

pub(super) fn check_shipping_table(table: &ShippingTable, checks: &mut Checks, pointer: &str) {
    let methods = member(pointer, "methods");
    let carriers = member(pointer, "carriers");
    checks.length(&methods, table.methods.len(), 0..=MAX_METHODS, "methods");
    for (at, method) in table.methods.iter().enumerate().take(MAX_METHODS) {
        check_shipping_method(method, checks, &item(&methods, at));
        let is_other_kind =
            |other: &ShippingMethod| other.name == method.name && other.pickup_at != method.pickup_at;
        if table.methods[..at].iter().any(is_other_kind) {
            checks.fail(format!("{methods}/{at}/name"), "each pickup location needs a unique method name");
        }
        let is_mixed =
            |other: &ShippingMethod| other.name == method.name && other.needs_point() != method.needs_point();
        if checks.is_clean() && table.methods[..at].iter().any(is_mixed) {
            let detail = detail!(
                "one method cannot mix pickup points and home delivery: add a method with another name"
            );
            checks.fail(format!("{methods}/{at}/name"), detail);
        }
    }
    checks.length(&carriers, table.carriers.len(), 0..=MAX_LIST, "carriers");
    for (name, link) in table.carriers.iter().take(MAX_LIST) {
        checks.line(&carriers, name, 1..=64);
        let is_link = link.starts_with("https://")
            && link.len() <= 300
            && link.bytes().all(|byte| byte.is_ascii_graphic());
        if !is_link || !link.contains("{number}") {
            checks
                .fail(member(&carriers, name), "expected a link like https://carrier.example/track/{number}");
        }
    }
}

pub fn check_shipping_method(method: &ShippingMethod, checks: &mut Checks, pointer: &str) {
    let at = |name| member(pointer, name);
    checks.optional_line(&at("title"), method.title.as_deref(), 1..=100);
    checks.optional_line(&at("pickup_address"), method.pickup_address.as_deref(), 1..=200);
    if let Some(service) = &method.service {
        checks.line(&member(&at("service"), "code"), &service.code, 1..=200);
    }
    checks.length(&at("zone"), method.zone.len(), 0..=MAX_AREAS, "areas");
    checks.length(&at("tiers"), method.tiers.len(), 0..=MAX_LIST, "tiers");
    let tiers = method
        .tiers
        .iter()
        .enumerate()
        .map(|(position, tier)| (format!("{pointer}/tiers/{position}/price"), tier.price));
    for (pointer, money) in tiers
        .chain([(at("price"), method.price)])
        .chain(method.free_from.map(|least| (at("free_from"), least)))
    {
        checks.money(&pointer, money);
        if money.currency != method.price.currency {
            checks.fail(pointer, format!("the method's currency is {}", method.price.currency));
        }
    }
    let is_vague = |place: &Area| place.is_everywhere() || place.lacks_region();
    for (name, is_wrong, detail) in [
        (
            "zone",
            method.zone.is_empty() == method.pickup_at.is_none(),
            "a shipping method must have either `zone` or `pickup_at`, not both",
        ),
        (
            "pickup_at",
            method.pickup_at.as_ref().is_some_and(is_vague),
            "expected a place like DE or US-TX/78701",
        ),
        (
            "pickup_address",
            method.pickup_address.is_some() && method.pickup_at.is_none(),
            detail!("only a pickup method has an address: set its pickup location, or remove the address"),
        ),
        (
            "service",
            method.service.is_some() && method.pickup_at.is_some(),
            detail!("no carrier delivers a pickup at your own location: remove the service"),
        ),
        (
            "basis",
            method.basis == ShippingBasis::Flat && !method.tiers.is_empty(),
            detail!("`tiers` requires `basis` to be weight, subtotal or units"),
        ),
        (
            "tiers",
            !method.tiers.is_sorted_by(|a, b| a.from < b.from),
            detail!("tiers must be in ascending order of `from`"),
        ),
        (
            "max_grams",
            method.max_grams.is_some() && method.max_grams < method.min_grams,
            detail!("`max_grams` must not be less than `min_grams`"),
        ),
        (
            "max_days",
            method.max_days.is_some() && method.max_days < method.min_days,
            detail!("`max_days` must not be less than `min_days`"),
        ),
    ] {
        if is_wrong {
            checks.fail(at(name), detail);
        }
    }
}
