//! Parcels from abroad to Great Britain. The seller charges VAT on one that is worth up to 135 GBP without tax and shipping.
//! Above that, whoever imports it pays VAT at the border.
//!
//! Source: HMRC, "VAT and overseas goods sold directly to customers in the UK".

use super::{Importer, TaxProvider, TaxReason, TaxTable, charge};
use crate::calendar::UtcOffsets;
use crate::invoice::ExchangeRate;
use crate::money::Money;
use crate::pricing::shipping::ShippingMethod;
use crate::pricing::{Area, Basket, Priced, Rules};
use crate::time::Timestamp;
use crate::version::VERSIONS;
use crate::{Code, Rejection, detail};

const LIMIT_POUNDS: i64 = 135;
/// The currencies whose unit can be worth more than a pound.
const DEARER: [&str; 4] = ["BHD", "JOD", "KWD", "OMR"];

impl TaxTable {
    /// Returns whether the shop is abroad, and charges VAT in Great Britain by its own rates.
    pub fn sends_parcels_to_britain(&self) -> bool {
        self.provider == TaxProvider::Own
            && self.registrations.iter().any(|at| self.is_in_britain(&at.area))
            && !self.is_in_uk(&self.home)
    }

    /// Returns whether the tax of the basket's goods depends on their value.
    fn has_parcel_limit(&self, basket: &Basket<'_>) -> bool {
        let is_taxed = |area: &Area| {
            self.reason(basket, &self.locate(area, basket.active_version), true) == TaxReason::Destination
        };
        let area = basket.destination.or(basket.residence);
        area.is_some_and(|area| self.limits_parcels_to(area) && is_taxed(area))
    }

    pub(in crate::pricing) fn limits_parcels_to(&self, area: &Area) -> bool {
        self.uk_importer == Some(Importer::Buyer)
            && self.sends_parcels_to_britain()
            && self.is_in_britain(area)
    }

    fn is_in_uk(&self, area: &Area) -> bool {
        let place = self.locate(area, VERSIONS.most);
        place.country() == "GB" && !self.is_outside(&place, true)
    }

    /// Northern Ireland follows the EU's rules for goods.
    fn is_in_britain(&self, area: &Area) -> bool {
        self.is_in_uk(area) && !self.is_in_eu(area, true)
    }
}

/// Adds tax to a cart, and leaves it off a parcel that the buyer imports.
pub(in crate::pricing) fn apply(
    rules: &Rules,
    table: &TaxTable,
    basket: &Basket<'_>,
    method: Option<&ShippingMethod>,
    priced: &mut Priced,
) {
    let is_pickup = method.is_some_and(|method| method.pickup_at.is_some());
    if is_pickup || !table.has_parcel_limit(basket) {
        return charge(table, basket, method, false, priced);
    }
    if let Some(is_imported) = rules.is_imported {
        return charge(table, basket, method, is_imported, priced);
    }
    let untaxed = priced.clone();
    charge(table, basket, method, false, priced);
    let lines = basket.items.iter().zip(&priced.breakdown.lines);
    let goods = lines.filter(|(item, _)| item.details.needs_shipping && !item.is_gift_card);
    let value = Money::new(goods.map(|(_, line)| line.total - line.tax).sum(), basket.currency);
    match is_above_limit(value, &rules.exchange_rates, basket.now) {
        Ok(false) => {}
        Ok(true) => {
            *priced = untaxed;
            charge(table, basket, method, true, priced);
        }
        // Without VAT, such as on books, the value changes nothing.
        Err(_) if priced.breakdown.taxes.iter().all(|tax| tax.amount == 0) => {}
        Err(unknown) => priced.obstacles.push(unknown),
    }
}

/// Compares the value of a parcel with the limit. It rejects a value that only a missing exchange rate could decide.
pub(in crate::pricing) fn is_above_limit(
    value: Money,
    rates: &[ExchangeRate],
    now: Timestamp,
) -> Result<bool, Rejection> {
    let today = UtcOffsets::default().date(now).to_string();
    let rate = rates
        .iter()
        .filter(|rate| rate.currency == value.currency && rate.tax_currency.as_str() == "GBP")
        .filter(|rate| rate.valid_from <= today)
        .max_by(|a, b| a.valid_from.cmp(&b.valid_from));
    let value = rate.and_then(|rate| rate.convert(value.amount)).unwrap_or(value);
    let is_above = value.amount > LIMIT_POUNDS * 10_i64.pow(value.currency.exponent());
    let code = value.currency.as_str();
    if code == "GBP" || !(is_above || DEARER.contains(&code)) {
        return Ok(is_above);
    }
    let detail = detail!(
        "VAT on this parcel depends on its value in GBP: the shop needs an exchange rate from {currency} to GBP in its invoice settings",
        currency = value.currency
    );
    Err(Rejection::new(Code::Conflict, detail))
}
