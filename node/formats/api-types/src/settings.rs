use jiff::tz::{TimeZone, TimeZoneDatabase};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::catalog::{LineField, Slug};
use shop::money::Currency;
use shop::payment::ManualPayers;
use shop::payment::offline::OfflineMethod;
use shop::rejection::Rejection;
use shop::settings::{Hidden, Settings, SetupStep, UpdateSettings, WeightUnit};
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::catalog::check_synonyms;
use crate::country::Country;
use crate::line_field::{Owner, read_definitions};
use crate::payment::read_offline_methods;
use crate::{Checks, from_value, merge_patch};

/// The settings that a merge patch may change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SettingsInput {
    #[schema(min_length = 1, max_length = 100)]
    pub store_name: String,
    /// The shop's country (ISO 3166-1). Setting it gives `currency`, `time_zone`, `weight_unit` and the storefront's
    /// `languages`, `withdrawal_function` and `guarantee_notice` that country's defaults, unless they were changed. A shop that has orders and is
    /// not behind a password keeps them all.
    #[serde(default)]
    #[schema(example = "US")]
    pub country: Option<String>,
    /// The unit in which the console shows weights. Null means grams. The API always uses grams.
    #[serde(default)]
    pub weight_unit: Option<WeightUnit>,
    /// The steps of the setup checklist that the shop does not need.
    #[serde(default)]
    #[schema(max_items = 50)]
    pub skipped_setup_steps: Vec<SetupStep>,
    /// What guests, and customers outside `wholesale_groups`, cannot see. Unless it is `nothing`, they cannot order.
    #[serde(default)]
    pub hidden_from_public: Hidden,
    /// The customer groups from which nothing is hidden.
    #[serde(default)]
    #[schema(max_items = 100)]
    pub wholesale_groups: Vec<Slug>,
    /// Changing it converts no prices: see `GET /admin/v1/prices/missing`.
    pub currency: Currency,
    /// How long stock is held for an unpaid order.
    #[schema(minimum = 1, maximum = 10080)]
    pub hold_minutes: u32,
    /// The share of a variant's unsold stock that guests' unpaid orders may hold together.
    #[serde(default)]
    #[schema(maximum = 100)]
    pub guest_hold_percent: Option<u32>,
    /// The units of a variant that guests' unpaid orders may hold together, if that is more than `guest_hold_percent`.
    /// If neither is set, there is no limit.
    #[serde(default)]
    #[schema(maximum = 1000000)]
    pub guest_hold_units: Option<u32>,
    /// An order that is paid online is exempt from the limit for guests if it has at most this many units of a variant.
    #[serde(default)]
    #[schema(maximum = 10000)]
    pub guest_hold_exempt_units: Option<u32>,
    /// How long a payment may wait for the customer before it is canceled.
    #[schema(minimum = 1, maximum = 10080)]
    pub payment_deadline_minutes: u32,
    pub automatic_capture: bool,
    /// Whether orders may be paid outside the shop, with the provider `manual`.
    pub manual_payments: bool,
    /// Who may use the provider `manual`. Null means everyone.
    #[serde(default)]
    pub manual_payments_for: Option<ManualPayers>,
    /// If `manual_payments_for` is `customers`, restricts manual payments to these customer groups. Empty
    /// means all customers.
    #[serde(default)]
    #[schema(max_items = 20)]
    pub manual_payment_groups: Vec<Slug>,
    /// The number of days after which a new order with the provider `manual` is canceled if it is neither
    /// paid nor shipped. Null means never.
    #[serde(default)]
    #[schema(minimum = 1, maximum = 365)]
    pub manual_payment_days: Option<u32>,
    #[schema(minimum = 1, maximum = 365)]
    pub cart_days: u32,
    #[schema(minimum = 1, maximum = 3650)]
    pub event_days: u32,
    /// The days after its last change at which the personal data of an order that ended unpaid is erased. Null means never.
    /// Setting or shortening it also requires the scope `customers:write`.
    #[serde(default)]
    #[schema(minimum = 30, maximum = 7300)]
    pub anonymize_unpaid_after_days: Option<u32>,
    /// The same for every finished order. Invoices keep their own retention period.
    #[serde(default)]
    #[schema(minimum = 180, maximum = 7300)]
    pub anonymize_all_after_days: Option<u32>,
    /// Plain-text instructions for manual payments, such as the shop's bank details. Emails and the account
    /// page show them while payment is due.
    #[schema(max_length = 2000)]
    #[serde(default)]
    pub payment_instructions: Option<String>,
    /// The shop's time zone, by its IANA name. It defines the days of reports, and the times without an offset in scheduled
    /// prices and promotions. Null means UTC.
    #[schema(max_length = 64, example = "Europe/Berlin")]
    #[serde(default)]
    pub time_zone: Option<String>,
    /// Synonyms for the catalogue search. `sofa, couch` makes each term find the other. `mac => macbook` makes the first term
    /// also find the second.
    #[schema(max_items = 1000)]
    #[serde(default)]
    pub search_synonyms: Vec<String>,
    /// What buyers fill in once for each order.
    #[schema(max_items = 10)]
    #[serde(default)]
    pub checkout_fields: Vec<LineField>,
    /// The named methods of the provider `manual`, in the order in which shoppers see them. They are offered while
    /// `manual_payments` is true.
    #[schema(max_items = 20)]
    #[serde(default)]
    pub offline_methods: Vec<OfflineMethod>,
}

impl SettingsInput {
    fn of(settings: &Settings) -> Self {
        Self {
            store_name: settings.store_name.clone(),
            currency: settings.currency,
            hold_minutes: settings.hold_minutes,
            guest_hold_percent: settings.guest_hold_percent,
            guest_hold_units: settings.guest_hold_units,
            guest_hold_exempt_units: settings.guest_hold_exempt_units,
            payment_deadline_minutes: settings.payment_deadline_minutes,
            automatic_capture: settings.automatic_capture,
            manual_payments: settings.manual_payments,
            manual_payments_for: settings.manual_payments_for,
            manual_payment_groups: settings.manual_payment_groups.clone(),
            manual_payment_days: settings.manual_payment_days,
            hidden_from_public: settings.hidden_from_public,
            wholesale_groups: settings.wholesale_groups.clone(),
            cart_days: settings.cart_days,
            event_days: settings.event_days,
            anonymize_unpaid_after_days: settings.anonymize_unpaid_after_days,
            anonymize_all_after_days: settings.anonymize_all_after_days,
            payment_instructions: settings.payment_instructions.clone(),
            time_zone: settings.time_zone.clone(),
            search_synonyms: settings.search_synonyms.clone(),
            checkout_fields: settings.checkout_fields.clone(),
            offline_methods: settings.offline_methods.clone(),
            country: settings.country.clone(),
            weight_unit: settings.weight_unit,
            skipped_setup_steps: settings.skipped_setup_steps.clone(),
        }
    }

    /// Returns the command that sets all of them.
    pub fn command(mut self, if_revision: Option<u64>) -> Result<UpdateSettings, Rejection> {
        let mut checks = Checks::new();
        checks.line("/store_name", &self.store_name, 1..=100);
        checks.length("/hold_minutes", self.hold_minutes as usize, 1..=10_080, "minutes");
        checks.length(
            "/payment_deadline_minutes",
            self.payment_deadline_minutes as usize,
            1..=10_080,
            "minutes",
        );
        for (pointer, value, most, unit) in [
            ("/guest_hold_percent", self.guest_hold_percent, 100, "percent"),
            ("/guest_hold_units", self.guest_hold_units, 1_000_000, "units"),
            ("/guest_hold_exempt_units", self.guest_hold_exempt_units, 10_000, "units"),
        ] {
            checks.length(pointer, value.unwrap_or(0) as usize, 0..=most, unit);
        }
        checks.length("/cart_days", self.cart_days as usize, 1..=365, "days");
        checks.length("/event_days", self.event_days as usize, 1..=3_650, "days");
        // The minimums leave time for late payments and chargebacks, and catch years that were typed as days.
        if let Some(days) = self.anonymize_unpaid_after_days {
            checks.length("/anonymize_unpaid_after_days", days as usize, 30..=7_300, "days");
        }
        if let Some(days) = self.anonymize_all_after_days {
            checks.length("/anonymize_all_after_days", days as usize, 180..=7_300, "days");
        }
        let instructions = self.payment_instructions.as_deref().unwrap_or_default().trim();
        checks.prose("/payment_instructions", instructions, 2_000);
        if let Some(days) = self.manual_payment_days {
            checks.length("/manual_payment_days", days as usize, 1..=365, "days");
        }
        checks.length("/manual_payment_groups", self.manual_payment_groups.len(), 0..=20, "groups");
        if !self.manual_payment_groups.is_empty() && self.manual_payments_for != Some(ManualPayers::Customers)
        {
            checks.fail(
                "/manual_payment_groups",
                "`manual_payment_groups` requires `manual_payments_for` to be `customers`",
            );
        }
        checks.length("/wholesale_groups", self.wholesale_groups.len(), 0..=100, "groups");
        if self.hidden_from_public != Hidden::Nothing && self.wholesale_groups.is_empty() {
            checks.fail(
                "/wholesale_groups",
                shop::detail!("name at least one customer group, or nobody can order"),
            );
        }
        let zone = self
            .time_zone
            .as_deref()
            .map(|name| zones().get(name.trim()).ok().filter(|zone| !zone.is_unknown()));
        if zone == Some(None) {
            checks.fail("/time_zone", "the time zone must be an IANA name, such as `Europe/Berlin`");
        }
        check_synonyms(&self.search_synonyms, &mut checks);
        read_definitions(&mut checks, "/checkout_fields", &mut self.checkout_fields, Owner::Checkout);
        let country = self.country.as_deref().map(Country::read).transpose();
        let country = country.map_err(|detail| checks.fail("/country", detail)).unwrap_or_default();
        checks.length("/skipped_setup_steps", self.skipped_setup_steps.len(), 0..=50, "items");
        read_offline_methods(&mut self.offline_methods, country, &mut checks);
        checks.finish()?;
        let settings = Settings {
            store_name: self.store_name,
            currency: self.currency,
            hold_minutes: self.hold_minutes,
            guest_hold_percent: self.guest_hold_percent,
            guest_hold_units: self.guest_hold_units,
            guest_hold_exempt_units: self.guest_hold_exempt_units,
            payment_deadline_minutes: self.payment_deadline_minutes,
            automatic_capture: self.automatic_capture,
            manual_payments: self.manual_payments,
            manual_payments_for: self.manual_payments_for,
            manual_payment_groups: self.manual_payment_groups,
            manual_payment_days: self.manual_payment_days,
            hidden_from_public: self.hidden_from_public,
            wholesale_groups: self.wholesale_groups,
            cart_days: self.cart_days,
            event_days: self.event_days,
            anonymize_unpaid_after_days: self.anonymize_unpaid_after_days,
            anonymize_all_after_days: self.anonymize_all_after_days,
            payment_instructions: (!instructions.is_empty()).then(|| instructions.to_owned()),
            time_zone: zone.flatten().and_then(|zone| zone.iana_name().map(str::to_owned)),
            search_synonyms: self.search_synonyms,
            checkout_fields: self.checkout_fields,
            offline_methods: self.offline_methods,
            country: country.map(|country| country.code.to_owned()),
            weight_unit: self.weight_unit.filter(|unit| *unit != WeightUnit::G),
            skipped_setup_steps: self.skipped_setup_steps,
            ..Settings::default()
        };
        Ok(UpdateSettings { if_revision, settings })
    }
}

/// The machines' own time zone files may differ, so every node uses those in the binary.
fn zones() -> TimeZoneDatabase {
    TimeZoneDatabase::bundled()
}

/// The shop's time zone.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
pub struct TimeZoneView {
    /// An IANA name. Null means UTC.
    #[schema(example = "Europe/Berlin")]
    pub time_zone: Option<String>,
}

/// Returns the time zone that the setting `time_zone` names.
pub fn time_zone(name: Option<&str>) -> TimeZone {
    name.and_then(|name| zones().get(name).ok()).unwrap_or(TimeZone::UTC)
}

/// Returns a time as the clocks of this zone show it, such as `2026-01-31T13:00:00 CET`.
pub fn local_time(at: shop::Timestamp, zone: Option<&str>) -> String {
    let at = jiff::Timestamp::from_millisecond(at.millis().cast_signed()).unwrap_or_default();
    at.to_zoned_datetime(time_zone(zone)).strftime("%Y-%m-%dT%H:%M:%S %Z").to_string()
}

/// Returns the command for a merge patch (RFC 7396) of the settings as they were read.
pub fn patch_settings(current: &Settings, patch: Value) -> Result<UpdateSettings, Rejection> {
    let target = serde_json::to_value(SettingsInput::of(current)).unwrap_or(Value::Null);
    let patched: SettingsInput = from_value(merge_patch(target, patch))?;
    patched.command(Some(current.revision))
}

/// The settings as the API shows them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SettingsView {
    pub store_name: String,
    pub currency: Currency,
    pub hold_minutes: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest_hold_percent: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest_hold_units: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest_hold_exempt_units: Option<u32>,
    pub payment_deadline_minutes: u32,
    pub automatic_capture: bool,
    pub manual_payments: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manual_payments_for: Option<ManualPayers>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub manual_payment_groups: Vec<Slug>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manual_payment_days: Option<u32>,
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub hidden_from_public: Hidden,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub wholesale_groups: Vec<Slug>,
    pub cart_days: u32,
    pub event_days: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anonymize_unpaid_after_days: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anonymize_all_after_days: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_instructions: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub search_synonyms: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checkout_fields: Vec<LineField>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offline_methods: Vec<OfflineMethod>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weight_unit: Option<WeightUnit>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped_setup_steps: Vec<SetupStep>,
    pub updated_at: Timestamp,
    pub revision: u64,
}

impl From<&Settings> for SettingsView {
    fn from(settings: &Settings) -> Self {
        Self {
            store_name: settings.store_name.clone(),
            currency: settings.currency,
            hold_minutes: settings.hold_minutes,
            guest_hold_percent: settings.guest_hold_percent,
            guest_hold_units: settings.guest_hold_units,
            guest_hold_exempt_units: settings.guest_hold_exempt_units,
            payment_deadline_minutes: settings.payment_deadline_minutes,
            automatic_capture: settings.automatic_capture,
            manual_payments: settings.manual_payments,
            manual_payments_for: settings.manual_payments_for,
            manual_payment_groups: settings.manual_payment_groups.clone(),
            manual_payment_days: settings.manual_payment_days,
            hidden_from_public: settings.hidden_from_public,
            wholesale_groups: settings.wholesale_groups.clone(),
            cart_days: settings.cart_days,
            event_days: settings.event_days,
            anonymize_unpaid_after_days: settings.anonymize_unpaid_after_days,
            anonymize_all_after_days: settings.anonymize_all_after_days,
            payment_instructions: settings.payment_instructions.clone(),
            time_zone: settings.time_zone.clone(),
            search_synonyms: settings.search_synonyms.clone(),
            checkout_fields: settings.checkout_fields.clone(),
            offline_methods: settings.offline_methods.clone(),
            country: settings.country.clone(),
            weight_unit: settings.weight_unit,
            skipped_setup_steps: settings.skipped_setup_steps.clone(),
            updated_at: settings.updated_at,
            revision: settings.revision,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::settings::Settings;

    use super::patch_settings;

    #[test]
    fn a_patch_changes_what_it_names() {
        let before = Settings { revision: 4, ..Settings::default() };
        let command = patch_settings(&before, json!({"hold_minutes": 45, "currency": "USD"})).unwrap();
        assert_eq!((command.if_revision, command.settings.hold_minutes), (Some(4), 45));
        assert_eq!(command.settings.currency.as_str(), "USD");
        for bad in [json!({"hold_minutes": 0}), json!({"revision": 5}), json!({"store_name": null}), json!(1)]
        {
            assert!(patch_settings(&before, bad.clone()).is_err(), "{bad}");
        }
    }
}
