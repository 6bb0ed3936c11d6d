//! One way to pay outside the shop. Each is an item of the setting `offline_methods`.

use axum::response::Response;
use serde_json::{Value, json};
use shop::Code;
use shop::catalog::Slug;
use shop::payment::offline::{BankAccount, OfflineKind};
use shopnode_api_types::country::Country;
use shopnode_api_types::settings::SettingsView;
use shopnode_app::settings::update_settings;
use shopnode_gateway::{PathId, Problem};

use super::PAYMENTS;
use super::payments::find_settings;
use crate::kit::{Form, Page, Screen, done};

const TEMPLATE: &str = "providers/offline_method.html";
/// Stands for the new method in the names of fields. No id looks like it.
const NEW: &str = "New";

fn position(settings: &SettingsView, id: &Slug) -> Result<usize, Problem> {
    let found = settings.offline_methods.iter().position(|method| method.id == *id);
    found.ok_or_else(|| Problem::new(Code::NotFound, "payment method not found"))
}

/// Returns the kind of the new method, and the start of its id.
fn new_kind(page: &Page) -> (OfflineKind, &'static str) {
    match page.parameter("kind") {
        Some("invoice") => (OfflineKind::Invoice, "invoice"),
        Some("cash_on_delivery") => (OfflineKind::CashOnDelivery, "cash"),
        _ => (OfflineKind::Prepayment, "transfer"),
    }
}

pub async fn show_new(page: Page) -> Result<Screen, Problem> {
    let settings = find_settings(&page.call).await?;
    let kind = json!(new_kind(&page).0);
    let texts = page.shop_texts()?;
    let title = texts.get("payment", kind.as_str().unwrap_or_default());
    let content = json!({"settings": settings, "kind": kind, "id": NEW, "usual_title": title});
    Ok(page.show(TEMPLATE, content).and(bank(&page, None)))
}

pub async fn show(page: Page, PathId(id): PathId<Slug>) -> Result<Screen, Problem> {
    let settings = find_settings(&page.call).await?;
    let method = &settings.offline_methods[position(&settings, &id)?];
    let content = json!({"settings": settings, "kind": method.kind, "id": id, "method": method});
    Ok(page.show(TEMPLATE, content).and(bank(&page, method.account.as_ref())))
}

/// Tells the template which numbers the account's country uses.
fn bank(page: &Page, account: Option<&BankAccount>) -> Value {
    let own = account.and_then(|account| Country::read(account.country.as_deref()?).ok());
    let country = own.or_else(|| Country::of(&page.settings));
    json!({"bank": {
        "country": country.map(|country| country.code),
        "code_name": BankAccount::code_name(country.map_or("", |country| country.code)),
        "prefers_iban": own.is_none() && country.is_none_or(|country| country.is_in_eea || country.code == "CH"),
    }})
}

pub async fn add(page: Page, form: Form) -> Response {
    let (kind, name) = new_kind(&page);
    let saved = async {
        let settings = find_settings(&form.call).await?;
        let taken = &settings.offline_methods;
        let mut ids =
            (1..=taken.len() + 1).map(|n| if n == 1 { name.to_owned() } else { format!("{name}-{n}") });
        let id = ids.find(|id| taken.iter().all(|method| method.id.as_str() != id));
        let account = (kind == OfflineKind::Prepayment).then(|| json!({"holder": "", "iban": ""}));
        let title = form.text(&format!("offline_methods/@{NEW}/title"));
        let mut methods = Vec::from_iter(taken.iter().map(|method| json!(method)));
        methods.push(json!({"id": NEW, "kind": kind, "title": title, "account": account}));
        let mut methods = changed_methods(&form, &json!(methods))?;
        methods.last_mut().into_iter().for_each(|method| method["id"] = json!(id));
        let mut patch = json!({"offline_methods": methods});
        if !settings.manual_payments && taken.is_empty() {
            // The first method switches them on, without letting anybody order who has not paid.
            patch["manual_payments"] = json!(true);
        }
        update_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(PAYMENTS, "saved"))
    };
    form.submit(saved, show_new(page)).await
}

pub async fn save(page: Page, PathId(id): PathId<Slug>, form: Form) -> Response {
    let saved = async {
        let mut settings = find_settings(&form.call).await?;
        let position = position(&settings, &id)?;
        let (methods, what) = if form.text("_form") == "delete" {
            settings.offline_methods.remove(position);
            (json!(settings.offline_methods), "deleted")
        } else {
            (json!(changed_methods(&form, &json!(settings.offline_methods))?), "saved")
        };
        update_settings(&form.call, json!({"offline_methods": methods}), form.fingerprint).await?;
        Ok(done(PAYMENTS, what))
    };
    form.submit(saved, show(page, PathId(id.clone()))).await
}

fn changed_methods(form: &Form, methods: &Value) -> Result<Vec<Value>, Problem> {
    Ok(form.changed(&json!({"offline_methods": methods}))?["offline_methods"]
        .as_array()
        .cloned()
        .unwrap_or_default())
}
