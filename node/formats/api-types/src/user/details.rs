//! Checks the details and terms of buyers.

use shop::input::{self, line};
use shop::pricing::tax::TaxSystem;
use shop::user::{BuyerDetails, CustomerTerms, InternalDetails};

use crate::{Checks, item};

/// Returns the details as they are stored.
pub(crate) fn read_buyer_details(mut details: BuyerDetails, checks: &mut Checks) -> BuyerDetails {
    // Forms send the fields that were left empty.
    for text in
        [&mut details.company, &mut details.vat_id, &mut details.language, &mut details.purchase_order]
    {
        *text = text.as_deref().map(line).filter(|text| !text.is_empty());
    }
    checks.optional_line("/details/company", details.company.as_deref(), 1..=200);
    checks.optional_line("/details/purchase_order", details.purchase_order.as_deref(), 1..=100);
    details.vat_id = read_vat_id(checks, "/details/vat_id", details.vat_id.as_deref());
    if let Some(tag) = &details.language {
        checks.language("/details/language", tag);
    }
    checks.prose("/details/note", details.note.as_deref().unwrap_or_default(), 5_000);
    check_tags(checks, "/details/tags", &details.tags);
    checks.metadata("/details/metadata", &details.metadata);
    details
}

pub(crate) fn check_internal_details(internal: &InternalDetails, checks: &mut Checks) {
    check_tags(checks, "/internal/tags", &internal.tags);
    checks.metadata("/internal/metadata", &internal.metadata);
    checks.prose("/internal/note", internal.note.as_deref().unwrap_or_default(), 5_000);
}

fn check_tags(checks: &mut Checks, pointer: &str, tags: &[String]) {
    checks.length(pointer, tags.len(), 0..=50, "tags");
    for (at, tag) in tags.iter().enumerate().take(50) {
        checks.line(&item(pointer, at), tag, 1..=100);
    }
}

pub(super) fn check_terms(terms: &CustomerTerms, checks: &mut Checks) {
    checks.length("/terms/tax_exemptions", terms.tax_exemptions.len(), 0..=60, "exemptions");
    for (at, exemption) in terms.tax_exemptions.iter().enumerate().take(60) {
        checks.optional_line(
            &format!("/terms/tax_exemptions/{at}/certificate"),
            exemption.certificate.as_deref(),
            1..=100,
        );
    }
}

/// Returns whether a tax ID starts with the code of a country, or with that of the EU's own scheme.
pub fn has_country_prefix(typed: &str) -> bool {
    let id = input::code(typed).to_ascii_uppercase();
    id.get(..2).is_some_and(|prefix| matches!(prefix, "EL" | "EU" | "XI") || input::country(prefix).is_some())
}

/// Returns a VAT id or a national tax ID in capitals, without the spaces and signs by which people group it. Any
/// country's is accepted: only one that VIES confirms changes the tax.
pub(crate) fn read_vat_id(checks: &mut Checks, pointer: &str, typed: Option<&str>) -> Option<String> {
    let typed = typed.filter(|typed| !typed.trim().is_empty())?;
    let id = input::code(typed).replace([' ', '.', '-', '/'], "").to_uppercase();
    // A Mexican RFC begins with letters of a name.
    let greek = id.strip_prefix("GR").filter(|number| number.bytes().all(|byte| byte.is_ascii_digit()));
    let id = greek.map_or(id.clone(), |number| format!("EL{number}"));
    let is_id = (4..=20).contains(&id.len())
        && id.bytes().any(|byte| byte.is_ascii_digit())
        && id.chars().all(|sign| sign.is_ascii_alphanumeric() || "+*&Ñ".contains(sign));
    if !is_id && (id.len() > 20 || !TaxSystem::knows_id(&id)) {
        let expected = "expected a VAT id like DE123456789, or another tax ID of 4 to 20 digits and letters";
        checks.fail(pointer, input::refused(typed, expected));
    }
    Some(id)
}
