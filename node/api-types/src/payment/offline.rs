//! The rules of the setting `offline_methods`.

use shop::input;
use shop::payment::offline::{BankAccount, DEFAULT_DAYS, OfflineKind, OfflineMethod};

use crate::Checks;

const MAX_METHODS: usize = 20;

/// Checks the methods, and brings what was typed into its stored form.
pub(crate) fn read_offline_methods(methods: &mut [OfflineMethod], checks: &mut Checks) {
    checks.length("/offline_methods", methods.len(), 0..=MAX_METHODS, "methods");
    let mut ids = Vec::new();
    for (position, method) in methods.iter_mut().enumerate().take(MAX_METHODS) {
        let at = format!("/offline_methods/{position}");
        if ids.contains(&method.id) {
            checks.fail(format!("{at}/id"), "another method has this id: give each its own");
        }
        ids.push(method.id.clone());
        method.title = input::line(&method.title);
        checks.line(&format!("{at}/title"), &method.title, 1..=100);
        let instructions = method.instructions.as_deref().unwrap_or_default().trim();
        checks.prose(&format!("{at}/instructions"), instructions, 2_000);
        method.instructions = (!instructions.is_empty()).then(|| instructions.to_owned());
        match (&mut method.account, method.kind) {
            (None, OfflineKind::Prepayment) => {
                checks.fail(
                    format!("{at}/account"),
                    "a prepayment requires an account with `holder` and `iban`",
                );
            }
            (Some(_), OfflineKind::CashOnDelivery) => {
                checks.fail(format!("{at}/account"), "cash on delivery has no account: remove it");
            }
            (Some(account), _) => read_account(account, &format!("{at}/account"), checks),
            (None, _) => {}
        }
        checks.length(&format!("{at}/countries"), method.countries.len(), 0..=250, "countries");
        for (position, country) in method.countries.iter_mut().enumerate().take(250) {
            match input::country(country) {
                Some(code) => *country = code.to_owned(),
                None => {
                    checks.fail(format!("{at}/countries/{position}"), "expected a country code, such as `DE`")
                }
            }
        }
        if let Some(most) = method.max_total {
            checks.money(&format!("{at}/max_total"), most);
        }
        check_days(method, &at, checks);
    }
}

fn check_days(method: &OfflineMethod, at: &str, checks: &mut Checks) {
    if method.kind == OfflineKind::CashOnDelivery {
        for (name, days) in [("days", method.days), ("remind_after_days", method.remind_after_days)] {
            if days.is_some() {
                let detail = "cash on delivery has no deadline and no reminder: remove this field";
                checks.fail(format!("{at}/{name}"), detail);
            }
        }
        return;
    }
    let days = method.days.unwrap_or(DEFAULT_DAYS);
    checks.length(&format!("{at}/days"), days as usize, 1..=365, "days");
    if method.kind == OfflineKind::Invoice {
        let reminder = method.remind_after_days.unwrap_or(0);
        checks.length(&format!("{at}/remind_after_days"), reminder as usize, 0..=365, "days");
    } else if method.remind_after_days.is_some_and(|reminder| reminder >= days) {
        let detail =
            format!("the order is canceled after {days} days: remind earlier, or use 0 for no reminder");
        checks.fail(format!("{at}/remind_after_days"), detail);
    }
}

fn read_account(account: &mut BankAccount, at: &str, checks: &mut Checks) {
    let compact = |typed: &str| input::code(typed).replace([' ', '-'], "").to_ascii_uppercase();
    account.holder = input::line(&account.holder);
    // The limit of a SEPA credit transfer.
    checks.line(&format!("{at}/holder"), &account.holder, 1..=70);
    account.iban = compact(&account.iban).trim_start_matches("IBAN").trim_start_matches(':').to_owned();
    if let Some(fault) = iban_fault(account.iban.as_bytes()) {
        checks.fail(format!("{at}/iban"), fault);
    }
    account.bic = account.bic.as_deref().map(compact).filter(|bic| !bic.is_empty());
    if account.bic.as_ref().is_some_and(|bic| !is_bic(bic.as_bytes())) {
        checks.fail(format!("{at}/bic"), "expected a BIC of 8 or 11 characters, such as `BYLADEM1001`");
    }
}

/// Checks the form and the check digits of ISO 13616.
fn iban_fault(iban: &[u8]) -> Option<&'static str> {
    let has_form = (15..=34).contains(&iban.len())
        && iban[..2].iter().all(u8::is_ascii_uppercase)
        && iban[2..4].iter().all(u8::is_ascii_digit)
        && iban.iter().all(u8::is_ascii_alphanumeric);
    if !has_form {
        return Some("expected an IBAN, such as `DE02 1203 0000 0000 2020 51`");
    }
    let digits = iban[4..].iter().chain(&iban[..4]).filter_map(|byte| char::from(*byte).to_digit(36));
    let rest = digits.fold(0, |rest, digit| (rest * if digit < 10 { 10 } else { 100 } + digit) % 97);
    (rest != 1).then_some("the check digits do not match the rest of the IBAN: look for a typing error")
}

/// Checks the form of ISO 9362, whose fifth and sixth characters are a country.
fn is_bic(bic: &[u8]) -> bool {
    matches!(bic.len(), 8 | 11)
        && bic.iter().all(u8::is_ascii_alphanumeric)
        && bic[4..6].iter().all(u8::is_ascii_uppercase)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use shop::settings::Settings;

    use crate::merge_patch;
    use crate::settings::patch_settings;

    fn transfer(changes: Value) -> Value {
        let account = json!({"holder": "Tea House", "iban": "de02 1203 0000 0000 2020 51"});
        merge_patch(
            json!({"id": "transfer", "kind": "prepayment", "title": "Transfer", "account": account}),
            changes,
        )
    }

    #[test]
    fn a_method_is_read_as_it_is_typed_and_an_error_names_its_field() {
        let set = |methods: Value| patch_settings(&Settings::default(), json!({"offline_methods": methods}));
        let typed = transfer(json!({"countries": ["de"], "account": {"bic": "byla de m1 001"}}));
        let method = set(json!([typed])).unwrap().settings.offline_methods.remove(0);
        let account = method.account.unwrap();
        assert_eq!(
            (account.iban.as_str(), account.bic.as_deref()),
            ("DE02120300000000202051", Some("BYLADEM1001"))
        );
        assert_eq!(method.countries, ["DE"]);
        assert!(
            set(json!([transfer(json!({"account": {"iban": "FR14 2004 1010 0505 0001 3M02 606"}}))])).is_ok()
        );

        for (changes, field) in [
            (json!({"account": {"iban": "DE02 1203 0000 0000 2020 15"}}), "account/iban"),
            (json!({"account": {"iban": "Dé"}}), "account/iban"),
            (json!({"account": {"bic": "12"}}), "account/bic"),
            (json!({"account": null}), "account"),
            (json!({"kind": "cash_on_delivery"}), "account"),
            (json!({"kind": "cash_on_delivery", "account": null, "days": 14}), "days"),
            (json!({"kind": "invoice", "remind_after_days": 366}), "remind_after_days"),
            (json!({"days": 0}), "days"),
            (json!({"remind_after_days": 7}), "remind_after_days"),
            (json!({"countries": ["DE", "Atlantis"]}), "countries/1"),
            (json!({"title": ""}), "title"),
        ] {
            let errors = set(json!([transfer(changes)])).unwrap_err().errors;
            assert_eq!(errors[0].pointer, format!("/offline_methods/0/{field}"));
        }
        let twice = set(json!([transfer(json!({})), transfer(json!({}))])).unwrap_err();
        assert_eq!(twice.errors[0].pointer, "/offline_methods/1/id");
    }
}
