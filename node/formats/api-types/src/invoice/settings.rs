//! Checks the settings of invoices, and looks up the offsets from which invoices get their dates.

use std::collections::BTreeSet;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::calendar::UtcOffsets;
use shop::input::refused;
use shop::invoice::{
    Company, ExchangeRate, InvoiceSettings, Invoicing, IssueOn, Kind, Series, UpdateInvoiceSettings,
    next_number,
};
use shop::{Rejection, Timestamp, detail};
use storage::{Fault, ReadBytes};
use utoipa::ToSchema;

use super::InvoiceSellerView;
use crate::{Checks, from_value, merge_patch};

const MAX_NEXT_NUMBER: u64 = 999_999_999;
const MAX_EXCHANGE_RATES: usize = 60;
/// Two changes in each of 30 years.
const MAX_OFFSETS: usize = 60;

/// The settings of invoices. The seller's name, address and VAT id are those of `identity` in the storefront's settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvoiceSettingsView {
    #[schema(required = false)]
    pub issue_on: IssueOn,
    /// The start of each invoice's number: letters, digits and `-_/.`. `{year}` stands for the year, and makes the
    /// numbers start at 1 each year.
    #[schema(required = false, example = "INV-{year}-", max_length = 24)]
    pub invoice_prefix: String,
    /// As `invoice_prefix`. If both are the same, invoices and credit notes share one series.
    #[schema(required = false, example = "CN-{year}-", max_length = 24)]
    pub credit_note_prefix: String,
    /// The count in the next invoice's number. It can be set until its series has an invoice.
    #[schema(required = false, minimum = 1, maximum = 999999999)]
    pub next_invoice_number: u64,
    #[schema(required = false, minimum = 1, maximum = 999999999)]
    pub next_credit_note_number: u64,
    /// Whether test orders get numbers that start with `TEST-`, and stay out of the books.
    #[schema(required = false)]
    pub separate_test_orders: bool,
    /// The seller's national tax number. Required if the shop has no VAT id.
    #[schema(max_length = 40)]
    pub tax_number: Option<String>,
    /// Text for the bottom of each page, below `company`. At most 4 lines.
    #[schema(max_length = 500)]
    pub footer: Option<String>,
    /// Why no tax is charged on exempt goods, or by a shop that charges none, such as a small business.
    #[schema(max_length = 300)]
    pub exemption_note: Option<String>,
    /// For how many years after the end of its year an invoice keeps the name and address of an erased customer.
    #[schema(required = false, minimum = 1, maximum = 30)]
    pub retention_years: u8,
    /// The rates at which invoices state their tax in the currency of the country that levies it. At most 60.
    #[serde(default)]
    pub exchange_rates: Vec<ExchangeRate>,
    #[serde(default)]
    pub company: Company,
    #[schema(read_only)]
    pub next: NextInvoiceNumbers,
    /// Null while the seller has no address, or neither a VAT id nor a tax number.
    #[schema(read_only)]
    pub seller: Option<InvoiceSellerView>,
    #[schema(read_only)]
    pub revision: u64,
}

/// The numbers that the next documents get.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NextInvoiceNumbers {
    #[schema(example = "INV-2026-000124")]
    pub invoice: String,
    pub credit_note: String,
}

impl InvoiceSettingsView {
    pub fn read(read: &dyn ReadBytes, now: Timestamp) -> Result<Self, Fault> {
        let Invoicing { settings, revision, .. } = shop::invoice::invoicing(read)?;
        let today = UtcOffsets::read(read)?.date(now);
        let [invoices, credit_notes] =
            [Kind::Invoice, Kind::CreditNote].map(|kind| Series::of(&settings, kind, today, false));
        Ok(Self {
            next_invoice_number: invoices.counter(read)?.next,
            next_credit_note_number: credit_notes.counter(read)?.next,
            next: NextInvoiceNumbers {
                invoice: next_number(read, &invoices)?,
                credit_note: next_number(read, &credit_notes)?,
            },
            seller: shop::invoice::seller(read, &settings)?.ok().map(|(seller, _)| (&seller).into()),
            issue_on: settings.issue_on,
            invoice_prefix: settings.invoice_prefix,
            credit_note_prefix: settings.credit_note_prefix,
            separate_test_orders: settings.separate_test_orders,
            tax_number: settings.tax_number,
            footer: settings.footer,
            exemption_note: settings.exemption_note,
            retention_years: settings.retention_years,
            exchange_rates: settings.exchange_rates,
            company: settings.company,
            revision,
        })
    }
}

/// Returns the command for a merge patch (RFC 7396) of the settings, as they were read at this revision.
pub fn patch_invoice_settings(
    current: &Invoicing,
    mut patch: Value,
) -> Result<UpdateInvoiceSettings, Rejection> {
    let mut checks = Checks::new();
    let [next_invoice_number, next_credit_note_number] = ["next_invoice_number", "next_credit_note_number"]
        .map(|name| {
            let given = patch.as_object_mut()?.remove(name).filter(|given| !given.is_null())?;
            let next = given.as_u64().filter(|next| (1..=MAX_NEXT_NUMBER).contains(next));
            if next.is_none() {
                checks.fail(format!("/{name}"), detail!("expected a whole number from 1 to 999999999"));
            }
            next
        });
    let mut settings: InvoiceSettings = from_value(merge_patch(json!(current.settings), patch))?;
    read_prefix(&mut checks, "/invoice_prefix", &mut settings.invoice_prefix);
    read_prefix(&mut checks, "/credit_note_prefix", &mut settings.credit_note_prefix);
    checks.optional_line("/tax_number", trimmed(&mut settings.tax_number), 1..=40);
    checks.optional_line("/exemption_note", trimmed(&mut settings.exemption_note), 1..=300);
    let footer = trimmed(&mut settings.footer).unwrap_or_default();
    checks.length("/footer", footer.lines().count(), 0..=4, "lines");
    checks.line("/footer", &footer.replace('\n', " "), 0..=500);
    checks.length("/retention_years", settings.retention_years.into(), 1..=30, "years");
    check_exchange_rates(&mut checks, &settings.exchange_rates);
    read_company(&mut checks, &mut settings.company);
    let is_shared = settings.invoice_prefix == settings.credit_note_prefix;
    if is_shared && next_invoice_number.zip(next_credit_note_number).is_some_and(|(one, other)| one != other)
    {
        checks.fail(
            "/next_credit_note_number",
            detail!("with the same prefix, both have the same next number"),
        );
    }
    checks.finish()?;
    let if_revision = Some(current.revision);
    Ok(UpdateInvoiceSettings { if_revision, settings, next_invoice_number, next_credit_note_number })
}

/// The command checks the form of the number, which depends on the seller's country.
fn read_company(checks: &mut Checks, company: &mut Company) {
    let Company { number, register, legal_form, share_capital, registered_office, directors } = company;
    for (name, text, most) in [
        ("number", number, 40),
        ("register", register, 160),
        ("legal_form", legal_form, 60),
        ("share_capital", share_capital, 60),
        ("registered_office", registered_office, 160),
        ("directors", directors, 160),
    ] {
        checks.optional_line(&format!("/company/{name}"), trimmed(text), 1..=most);
    }
}

fn check_exchange_rates(checks: &mut Checks, rates: &[ExchangeRate]) {
    checks.length("/exchange_rates", rates.len(), 0..=MAX_EXCHANGE_RATES, "rates");
    let mut seen = BTreeSet::new();
    for (at, rate) in rates.iter().enumerate().take(MAX_EXCHANGE_RATES) {
        let mut fail =
            |field: &str, detail: &str| checks.fail(format!("/exchange_rates/{at}/{field}"), detail);
        if rate.currency == rate.tax_currency {
            fail("tax_currency", detail!("the two currencies must differ"));
        }
        if rate.convert(0).is_none() {
            fail(
                "rate",
                detail!("expected a rate above 0 and below a million with up to 8 decimals, like 0.8534"),
            );
        }
        // The shop compares days as texts, so only one spelling will do.
        let day = rate.valid_from.parse::<jiff::civil::Date>().ok().map(|day| day.to_string());
        if day.as_ref() != Some(&rate.valid_from) {
            fail("valid_from", detail!("expected the first day of the rate, like 2026-12-01"));
        } else if !seen.insert((rate.currency, rate.tax_currency, day)) {
            fail("valid_from", detail!("these currencies already have a rate from this day"));
        }
    }
}

fn read_prefix(checks: &mut Checks, pointer: &str, prefix: &mut String) {
    *prefix = prefix.trim().to_owned();
    checks.length(pointer, prefix.chars().count(), 0..=24, "characters");
    let rest = prefix.replace("{year}", "0");
    if !rest.chars().all(|c| c.is_ascii_alphanumeric() || "-_/.".contains(c)) {
        checks.fail(pointer, refused(prefix, "use the letters A to Z, digits, - _ / . and {year}"));
    } else if rest.starts_with(|c: char| !c.is_ascii_alphanumeric()) {
        checks.fail(pointer, refused(prefix, "start with a letter, a digit or {year}"));
    }
}

fn trimmed(text: &mut Option<String>) -> Option<&str> {
    *text = text.take().map(|text| text.trim().replace("\r\n", "\n")).filter(|text| !text.is_empty());
    text.as_deref()
}

/// Returns the offsets to commit, if the stored ones do not follow the shop's zone from `now` on.
pub fn renewed_offsets(read: &dyn ReadBytes, now: Timestamp) -> Result<Option<UtcOffsets>, Fault> {
    let zone = shop::settings::settings(read)?.time_zone;
    let stored = UtcOffsets::read(read)?;
    if zone.is_none() && stored.0.is_empty() {
        return Ok(None);
    }
    let offsets = stored.continued(now, utc_offsets(&crate::settings::time_zone(zone.as_deref()), now));
    Ok((offsets != stored).then_some(offsets))
}

/// Returns a zone's offsets for about 30 years. The result stays the same until the zone's next change.
pub fn utc_offsets(zone: &TimeZone, now: Timestamp) -> UtcOffsets {
    let now = jiff::Timestamp::from_millisecond(now.millis().cast_signed()).unwrap_or_default();
    let changes = zone.following(now).take(MAX_OFFSETS).map(|change| {
        let millis = u64::try_from(change.timestamp().as_millisecond()).unwrap_or_default();
        (Timestamp::from_millis(millis), change.offset().seconds())
    });
    let current = (Timestamp::from_millis(0), zone.to_offset(now).seconds());
    UtcOffsets(std::iter::once(current).chain(changes).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::Timestamp;
    use shop::invoice::Invoicing;

    use super::{patch_invoice_settings, utc_offsets};
    use crate::settings::time_zone;

    #[test]
    fn each_wrong_setting_is_refused() {
        let patch = |patch| patch_invoice_settings(&Invoicing::default(), patch);
        let good = patch(json!({"invoice_prefix": " RE/{year}/", "next_invoice_number": 7, "footer": " "}));
        let good = good.unwrap();
        assert_eq!((&*good.settings.invoice_prefix, good.next_invoice_number), ("RE/{year}/", Some(7)));
        assert_eq!(good.settings.footer, None);
        let rates = |to: &str, rate: &str, day: &str, count: usize| {
            let rate = json!({"currency": "EUR", "tax_currency": to, "rate": rate, "valid_from": day});
            json!({"exchange_rates": vec![rate; count]})
        };
        assert!(patch(rates("GBP", "0.85", "2026-12-01", 1)).is_ok());
        for wrong in [
            rates("EUR", "1", "2026-12-01", 1),
            rates("GBP", "0", "2026-12-01", 1),
            rates("GBP", "-1", "2026-12-01", 1),
            rates("GBP", "0.85", "20261201", 1),
            rates("GBP", "0.85", "2026-12-01", 2),
            json!({"invoice_prefix": "RE-{month}-"}),
            json!({"invoice_prefix": "RE 1"}),
            json!({"credit_note_prefix": "../"}),
            json!({"credit_note_prefix": "A".repeat(25)}),
            json!({"next_invoice_number": 0}),
            json!({"next_invoice_number": "7"}),
            json!({"retention_years": 31}),
            json!({"company": {"register": "RCS\nLyon"}}),
            json!({"company": {"siret": "1"}}),
            json!({"footer": "1\n2\n3\n4\n5"}),
            json!({"credit_note_prefix": "INV-{year}-", "next_invoice_number": 7, "next_credit_note_number": 8}),
        ] {
            assert!(patch(wrong.clone()).is_err(), "{wrong}");
        }
    }

    #[test]
    fn days_follow_summer_time_for_decades() {
        let time = |text: &str| serde_json::from_value::<Timestamp>(json!(text)).unwrap();
        let offsets = utc_offsets(&time_zone(Some("Europe/Berlin")), time("2026-11-01T00:00:00Z"));
        let day = |text| offsets.date(time(text)).to_string();
        assert_eq!(day("2026-12-31T22:30:00Z"), "2026-12-31");
        assert_eq!(day("2026-12-31T23:30:00Z"), "2027-01-01");
        assert_eq!(day("2055-06-30T22:30:00Z"), "2055-07-01");
    }

    #[test]
    fn past_days_survive_a_save_and_a_change_of_zone() {
        let time = |text: &str| text.parse::<Timestamp>().unwrap();
        let of = |zone, now| utc_offsets(&time_zone(Some(zone)), now);
        let [summer, winter, spring] =
            ["2026-07-01T22:30:00Z", "2026-12-01T22:30:00Z", "2027-04-01T16:00:00Z"].map(time);
        let saved = of("Europe/Berlin", summer).continued(winter, of("Europe/Berlin", winter));
        let later = winter.plus_millis(1);
        assert_eq!(saved.continued(later, of("Europe/Berlin", later)), saved, "nothing is left to commit");

        let moved = saved.continued(spring, of("Asia/Tokyo", spring));
        let days = [summer, winter, spring.minus_millis(1), spring].map(|at| moved.date(at).to_string());
        assert_eq!(days, ["2026-07-02", "2026-12-01", "2027-04-01", "2027-04-02"]);
    }
}
