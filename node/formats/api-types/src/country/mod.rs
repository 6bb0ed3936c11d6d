//! The defaults of a shop in each country.
//!
//! `generate` derives `defaults.txt` from the Unicode CLDR 48 and from `zone.tab` of the IANA time zone database 2025b.

use std::str::FromStr;

use shop::pricing::tax::TaxSystem;
use shop::settings::{Settings, SetupStep, WeightUnit};
use shop::storefront::{GuaranteeNotice, StorefrontSettings, WithdrawalFunction};
use shop::{Currency, Detail, detail, input};

const DEFAULTS: &str = include_str!("defaults.txt");

/// The other states of the EEA, and the parts of the EU that have codes of their own (Article 355 TFEU).
const WITH_EU_LAW: [&str; 10] = ["IS", "LI", "NO", "AX", "GF", "GP", "MF", "MQ", "RE", "YT"];
/// Where shops add sales tax at the checkout.
const WITH_SALES_TAX: [&str; 7] = ["US", "CA", "AS", "GU", "MP", "PR", "VI"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Country {
    pub code: &'static str,
    pub currency: Currency,
    /// The most widely spoken official language that the shop comes with, or else English.
    pub language: &'static str,
    pub time_zone: &'static str,
    /// Whether `time_zone` is only that of the largest city.
    pub has_several_time_zones: bool,
    /// Whether the EU's consumer law applies.
    pub is_in_eea: bool,
    weight_unit: Option<WeightUnit>,
}

impl Country {
    /// Reads a code as people type it.
    pub fn read(typed: &str) -> Result<Self, Detail> {
        let line =
            input::country(typed).and_then(|code| DEFAULTS.lines().find(|line| line.starts_with(code)));
        line.and_then(Self::of_line)
            .ok_or_else(|| detail!("expected the ISO 3166-1 code of a country, such as US").into())
    }

    pub fn of(settings: &Settings) -> Option<Self> {
        Self::read(settings.country.as_deref()?).ok()
    }

    fn of_line(line: &'static str) -> Option<Self> {
        let mut words = line.split(' ');
        let code = words.next()?;
        let currency = words.next()?;
        let language = words.next()?;
        let time_zone = words.next()?;
        let has = |mark: &str| words.clone().any(|word| word == mark);
        Some(Self {
            code,
            currency: currency.parse().ok()?,
            language,
            time_zone,
            has_several_time_zones: has("zones"),
            is_in_eea: has("eu") || WITH_EU_LAW.contains(&code),
            weight_unit: has("lb").then_some(WeightUnit::Lb),
        })
    }

    pub fn prices_include_tax(self) -> bool {
        !WITH_SALES_TAX.contains(&self.code)
    }

    /// A business needs an invoice to reclaim VAT or GST. For sales tax, a receipt is enough.
    pub fn expects_invoices(self) -> bool {
        self.prices_include_tax() || TaxSystem::of(self.code).is_some()
    }

    /// Moves the shop to this country. A setting gets the country's default unless the merchant has changed it, so a wrong
    /// country can be corrected.
    pub fn apply(self, settings: &mut Settings, storefront: &mut StorefrontSettings) {
        let old = Country::of(settings).map_or_else(Defaults::initial, Defaults::of);
        let new = Defaults::of(self);
        if settings.country.replace(self.code.to_owned()).as_deref() == Some(self.code) {
            return;
        }
        replace(&mut settings.currency, old.currency, new.currency);
        replace(&mut settings.time_zone, old.time_zone, new.time_zone);
        replace(&mut settings.weight_unit, old.weight_unit, new.weight_unit);
        replace(&mut storefront.languages, old.languages, new.languages);
        replace(&mut storefront.withdrawal_function, old.withdrawal_function, new.withdrawal_function);
        replace(&mut storefront.guarantee_notice, old.guarantee_notice, new.guarantee_notice);
        let skipped = &mut settings.skipped_setup_steps;
        skipped.retain(|step| !matches!(step, SetupStep::TimeZone | SetupStep::Invoices));
        skipped.extend((!self.expects_invoices()).then_some(SetupStep::Invoices));
    }
}

impl FromStr for Country {
    type Err = String;

    fn from_str(typed: &str) -> Result<Self, String> {
        Self::read(typed).map_err(|detail| detail.to_string())
    }
}

struct Defaults {
    currency: Currency,
    time_zone: Option<String>,
    weight_unit: Option<WeightUnit>,
    languages: Vec<String>,
    withdrawal_function: WithdrawalFunction,
    guarantee_notice: GuaranteeNotice,
}

impl Defaults {
    /// Those of a shop without a country.
    fn initial() -> Self {
        let Settings { currency, time_zone, weight_unit, .. } = Settings::default();
        let StorefrontSettings { languages, withdrawal_function, guarantee_notice, .. } =
            StorefrontSettings::default();
        Self { currency, time_zone, weight_unit, languages, withdrawal_function, guarantee_notice }
    }

    fn of(country: Country) -> Self {
        // The notice speaks of goods that are sold in the European Union.
        let is_in_eu = country.is_in_eea && !["IS", "LI", "NO"].contains(&country.code);
        Self {
            currency: country.currency,
            time_zone: Some(country.time_zone.to_owned()),
            weight_unit: country.weight_unit,
            languages: vec![country.language.to_owned()],
            withdrawal_function: if country.is_in_eea {
                WithdrawalFunction::On
            } else {
                WithdrawalFunction::Off
            },
            guarantee_notice: if is_in_eu { GuaranteeNotice::On } else { GuaranteeNotice::Off },
        }
    }
}

fn replace<T: PartialEq>(setting: &mut T, old: T, new: T) {
    if *setting == old {
        *setting = new;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::settings::Settings;
    use shop::storefront::{Storefront, StorefrontSettings};

    use super::{Country, DEFAULTS};
    use crate::settings::patch_settings;
    use crate::storefront::patch_storefront;

    fn moved(settings: &mut Settings, storefront: &mut StorefrontSettings, country: &str) -> String {
        Country::read(country).unwrap().apply(settings, storefront);
        let Settings { currency, time_zone, weight_unit, skipped_setup_steps, .. } = &*settings;
        let zone = time_zone.as_deref().unwrap();
        let unit = weight_unit.unwrap_or_default();
        let language = &storefront.languages[0];
        let withdrawal = storefront.withdrawal_function;
        format!("{currency} {zone} {unit:?} {language} {withdrawal:?} {skipped_setup_steps:?}")
    }

    #[test]
    fn a_country_sets_the_defaults() {
        for (country, expected) in [
            ("DE", "EUR Europe/Berlin G de On []"),
            ("usa", "USD America/New_York Lb en-US Off [Invoices]"),
            ("FR", "EUR Europe/Paris G fr On []"),
            ("UK", "GBP Europe/London G en-GB Off []"),
            ("CH", "CHF Europe/Zurich G de-CH Off []"),
            ("NO", "NOK Europe/Oslo G en On []"),
            ("CA", "CAD America/Toronto G en-CA Off []"),
            ("AU", "AUD Australia/Sydney G en-AU Off []"),
        ] {
            assert_eq!(
                moved(&mut Settings::default(), &mut StorefrontSettings::default(), country),
                expected
            );
        }
        assert!(["", "ZZ", "Germany", "XI"].iter().all(|typed| Country::read(typed).is_err()));
    }

    #[test]
    fn only_the_eu_has_the_guarantee_notice() {
        let mut settings = Settings::default();
        let mut storefront = StorefrontSettings::default();
        for (country, notice) in [("FR", "on"), ("NO", "off"), ("RE", "on"), ("GB", "off")] {
            moved(&mut settings, &mut storefront, country);
            assert_eq!(json!(storefront.guarantee_notice), notice, "{country}");
        }
    }

    #[test]
    fn another_country_keeps_what_the_merchant_has_changed() {
        let mut settings = Settings::default();
        let mut storefront = StorefrontSettings::default();
        moved(&mut settings, &mut storefront, "US");
        settings.time_zone = Some("America/Denver".into());
        assert_eq!(moved(&mut settings, &mut storefront, "FR"), "EUR America/Denver G fr On []");
    }

    #[test]
    fn the_defaults_of_every_country_are_valid_settings() {
        assert_eq!(DEFAULTS.lines().count(), 250, "ISO 3166-1, and Kosovo");
        for line in DEFAULTS.lines() {
            let mut settings = Settings::default();
            let mut storefront = Storefront::default();
            Country::read(&line[..2]).expect(line).apply(&mut settings, &mut storefront.settings);
            assert_eq!(patch_settings(&settings, json!({})).expect(line).settings, settings);
            let read = patch_storefront(&storefront, json!({}), |_| [0; 32]).expect(line);
            assert_eq!(*read.settings, storefront.settings);
        }
    }
}
