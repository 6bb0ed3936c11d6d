//! The rules of the setting `offline_methods`.

use shop::input;
use shop::payment::offline::{DEFAULT_DAYS, OfflineKind, OfflineMethod};

use super::bank_account::read_account;
use crate::Checks;
use crate::country::Country;

const MAX_METHODS: usize = 20;

/// Checks the methods, and brings what was typed into its stored form.
pub(crate) fn read_offline_methods(
    methods: &mut [OfflineMethod],
    home: Option<Country>,
    checks: &mut Checks,
) {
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
                    "a prepayment requires an account with `holder`, and `iban` or `account_number`",
                );
            }
            (Some(_), OfflineKind::CashOnDelivery) => {
                checks.fail(format!("{at}/account"), "cash on delivery has no account: remove it");
            }
            (Some(account), _) => read_account(account, home, &format!("{at}/account"), checks),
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
