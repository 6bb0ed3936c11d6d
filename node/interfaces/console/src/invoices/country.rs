//! What the shop knows about tax and invoices in the seller's country. `invoices/country.html` shows it.

use serde_json::{Value, json};
use shop::pricing::tax::{TaxIdKind, TaxSystem, TaxTable};
use shop::{Code, VERSIONS};
use shopnode_gateway::Problem;
use shopnode_languages::Texts;

use crate::kit::{Form, Page};

/// Returns null without a country.
pub fn tax_rules(page: &Page, country: Option<&str>) -> Value {
    let Ok(new) = serde_json::from_value::<TaxTable>(json!({"home": country, "prices_include_tax": true}))
    else {
        return Value::Null;
    };
    let system = country.and_then(TaxSystem::of);
    let texts = Texts::built_in(page.call.staff_language());
    let field =
        |kind: TaxIdKind| json!({"label": texts.get("invoice", kind.label()), "example": kind.example()});
    let is_european = new.is_in_eu(&new.home, true) || country == Some("GB");
    json!({
        "country": country,
        "knows_rates": new.has_standard_rate(&new.home, VERSIONS.most),
        "knows_invoices": is_european || system.is_some(),
        "id": system.map(|system| field(system.id)),
        "regional_id": system.and_then(|system| system.regional_id).map(|(_, kind)| field(kind)),
    })
}

/// Refuses a mistyped tax ID of the seller. The API accepts it, but a person can correct it at once.
pub fn check_tax_id(form: &Form, field: &str, country: &str) -> Result<(), Problem> {
    let typed = form.text(field);
    match TaxSystem::of(country) {
        Some(system) if !typed.is_empty() && system.id.read(typed).is_none() => {
            Err(Problem::at(Code::InvalidValue, format!("/{field}"), system.id.refusal()))
        }
        _ => Ok(()),
    }
}
