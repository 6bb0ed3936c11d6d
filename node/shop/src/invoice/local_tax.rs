//! What the country that levies a tax asks of a document: the seller's number there, and the tax in its currency.
//!
//! A German shop with a UK registration charges 20.00 EUR of UK VAT. At a rate of 0.85, its invoice has the UK number
//! and states 17.00 GBP.
//!
//! Sources: Articles 219a, 226 (3) and 230 of Directive 2006/112/EC, and regulation 14 of the UK's VAT Regulations 1995.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::calendar::Date;
use crate::invoice::{Invoice, Kind, MissingRate};
use crate::money::{Currency, Money};
use crate::pricing::Area;
use crate::pricing::tax::{Registration, TaxTable, vat_country};

/// An exchange rate for stating tax in the currency of the country that levies it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExchangeRate {
    /// The currency of the order.
    pub currency: Currency,
    pub tax_currency: Currency,
    /// What one unit of `currency` is worth in `tax_currency`, with up to 6 digits before the point and 8 after it.
    #[schema(example = "0.8534")]
    pub rate: String,
    /// The first day on which it applies.
    #[schema(format = Date)]
    pub valid_from: String,
}

impl ExchangeRate {
    /// Converts minor units, and rounds half away from zero. `None`: the rate is invalid, or the result too large.
    pub fn convert(&self, amount: i64) -> Option<Money> {
        let (whole, part) = self.rate.split_once('.').unwrap_or((&self.rate, ""));
        let digits = format!("{whole}{part:0<8}");
        if !(1..=6).contains(&whole.len())
            || part.len() > 8
            || !digits.bytes().all(|byte| byte.is_ascii_digit())
        {
            return None;
        }
        let rate = digits.parse::<i128>().ok().filter(|rate| *rate > 0)?;
        let product = i128::from(amount).abs() * rate * 10_i128.pow(self.tax_currency.exponent());
        let divisor = 10_i128.pow(8 + self.currency.exponent());
        let converted = i64::try_from((product + divisor / 2) / divisor).ok()?;
        Some(Money::new(converted * amount.signum(), self.tax_currency))
    }
}

/// The number under which the seller is registered for tax in a place.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = InvoiceRegistration)]
pub struct LocalNumber {
    pub area: Area,
    pub number: String,
}

/// What an invoice from before active version 12 lacks. Complete the settings, then replace the invoice. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = InvoiceWarning)]
pub enum Warning {
    MissingRegistrationNumber,
    MissingExchangeRate,
    /// The rate is from an earlier month than the sale.
    StaleExchangeRate,
    /// The seller's country requires its company number on an invoice for a business.
    MissingCompanyNumber,
}

/// Adds the numbers and the exchange rate. `original` is the latest invoice that the document corrects or replaces.
/// Returns the rate that the document lacks.
pub fn add(
    invoice: &mut Invoice,
    original: Option<&Invoice>,
    table: Option<&TaxTable>,
    rates: &[ExchangeRate],
) -> Option<MissingRate> {
    if let Some(original) = original.filter(|_| invoice.kind == Kind::CreditNote) {
        invoice.seller.registrations.clone_from(&original.seller.registrations);
        invoice.exchange_rate.clone_from(&original.exchange_rate);
        return None;
    }
    invoice.seller.registrations.clear();
    let areas = Vec::from_iter(invoice.groups.iter().flat_map(|group| &group.taxes).map(|tax| &tax.area));
    let (table, first) = table.zip(areas.first())?;
    let country = state(if first.is_everywhere() { &table.home } else { first });
    if is_one_stop_shop(invoice, table, country) {
        return None;
    }
    for Registration { area, number, from } in &table.registrations {
        let is_here = area.region().is_empty() || areas.iter().any(|taxed| taxed.region() == area.region());
        if state(area) != country || !is_here || from.is_some_and(|from| from > invoice.issued_at) {
            continue;
        }
        match number {
            Some(number) => {
                invoice.seller.registrations.push(LocalNumber { area: area.clone(), number: number.clone() })
            }
            // Sales tax gives the buyer no credit that would depend on the number.
            None if country == "US" => {}
            None => invoice.warnings = vec![Warning::MissingRegistrationNumber],
        }
    }
    let at_home = invoice.tax_system().filter(|system| system.country == country);
    let required = at_home.map_or_else(|| tax_currency(country), |system| system.tax_currency);
    let currency = required.filter(|local| *local != invoice.currency.as_str() && invoice.tax() != 0)?;
    add_rate(invoice, original, currency, rates)
}

/// Tax becomes chargeable with the supply, or with an earlier invoice, and is converted at the rate of that day.
fn add_rate(
    invoice: &mut Invoice,
    original: Option<&Invoice>,
    currency: &str,
    rates: &[ExchangeRate],
) -> Option<MissingRate> {
    let invoiced_on =
        original.map_or(invoice.date, |it| it.replaces.last().map_or(it.date, |first| first.date));
    let date = invoice.supplied_on.map_or(invoiced_on, |supplied_on| supplied_on.min(invoiced_on));
    let [day, month] = [date, Date { day: 1, ..date }].map(|date| date.to_string());
    // The settings may no longer have the original's rate. If they have corrected it, theirs comes last and wins.
    let known = original.and_then(|original| original.exchange_rate.as_ref()).into_iter().chain(rates);
    let rate = known
        .filter(|rate| (rate.currency, rate.tax_currency.as_str()) == (invoice.currency, currency))
        .filter(|rate| rate.valid_from <= day)
        .max_by(|a, b| a.valid_from.cmp(&b.valid_from));
    let warning = match rate {
        None => Some(Warning::MissingExchangeRate),
        Some(rate) => (rate.valid_from < month).then_some(Warning::StaleExchangeRate),
    };
    invoice.warnings.extend(warning);
    invoice.exchange_rate = rate.cloned();
    let tax_currency = currency.parse().ok()?;
    warning.map(|_| MissingRate { currency: invoice.currency, tax_currency, date })
}

/// Such a sale is invoiced under the shop's own number, and its tax is converted at the end of the quarter.
fn is_one_stop_shop(invoice: &Invoice, table: &TaxTable, country: &str) -> bool {
    let is_member = |country: &str| table.eu.members.iter().any(|member| member.country() == country);
    let address = invoice.buyer.as_ref().and_then(|buyer| buyer.reveal().shipping_address.as_ref());
    let postal_code = address.and_then(|address| address.postal_code.as_deref()).unwrap_or_default();
    let is_northern_irish = country == "GB" && postal_code.starts_with("BT");
    table.one_stop_shop && country != state(&table.home) && (is_member(country) || is_northern_irish)
}

/// Returns the country whose VAT applies in an area.
fn state(area: &Area) -> &str {
    match area.country() {
        "IM" | "XI" => "GB",
        "LI" => "CH",
        other => vat_country(other),
    }
}

/// Returns the currency in which a country demands the tax. Apply reads this list, so a change needs a gate.
fn tax_currency(country: &str) -> Option<&'static str> {
    const EURO: &str = "AT BE BG CY DE EE ES FI FR GR HR IE IT LT LU LV MT NL PT SI SK";
    match country {
        "CZ" => Some("CZK"),
        "DK" => Some("DKK"),
        "GB" => Some("GBP"),
        "HU" => Some("HUF"),
        "PL" => Some("PLN"),
        "RO" => Some("RON"),
        "SE" => Some("SEK"),
        _ => EURO.split(' ').any(|member| member == country).then_some("EUR"),
    }
}
