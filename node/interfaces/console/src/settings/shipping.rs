//! Shipping methods with their zones, and carriers' tracking links.

use std::collections::BTreeMap;

use axum::response::Response;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::pricing::shipping::{Shipping, ShippingBasis, ShippingTable};
use shop::settings::WeightUnit;
use shop::storefront::storefront;
use shop::{Currency, Money, detail};
use shopnode_api_types::{Checks, from_value};
use shopnode_app::pricing::shipping_table::put_shipping_table;
use shopnode_base::language::Language;
use shopnode_files::import::{Decimal, grams, minor_units, units, weight_text};
use shopnode_gateway::{Call, Problem};
use shopnode_theme::format::decimal;
use storage::Read;

use super::{carrier_services, check_revision, is_saved};
use crate::kit::{Form, Page, Screen, done};

#[derive(Serialize, Deserialize)]
struct Carrier {
    name: String,
    url: String,
}

#[derive(Deserialize)]
struct Carriers {
    #[serde(default)]
    carriers: Vec<Carrier>,
}

/// How the reader writes numbers.
#[derive(Clone, Copy)]
struct Typing {
    sign: Decimal,
    unit: WeightUnit,
}

impl Typing {
    fn of(page: &Page) -> Self {
        let sign = if page.language == Language::GERMAN { Decimal::Comma } else { Decimal::Point };
        Self { sign, unit: page.settings.weight_unit.unwrap_or_default() }
    }
}

async fn stored(call: &Call) -> Result<ShippingTable, Problem> {
    Ok(call.read(|view| Ok(view.get::<Shipping>(&())?.unwrap_or_default())).await?.value)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let table = stored(&page.call).await?;
    let offered = page.call.app.read_now(|view| Ok(storefront(view)?.settings.currencies))?.value;
    let mut currencies = vec![page.settings.currency];
    for currency in offered.into_iter().chain(table.methods.iter().map(|method| method.price.currency)) {
        if !currencies.contains(&currency) {
            currencies.push(currency);
        }
    }
    let connected = page.call.app.connected();
    let live_rates = Vec::from_iter(connected.iter().filter_map(|it| {
        let on_failure = it.advice.filter(|advice| advice.has_offered_rates)?.on_failure;
        Some(json!({"name": it.name, "title": it.title, "offered": it.is_offered, "on_failure": on_failure}))
    }));
    let content = json!({
        "live_rates": live_rates,
        "table": record(&table, Typing::of(&page)), "currencies": currencies, "currency": currency(&page),
        "home": page.settings.country,
    });
    let services = carrier_services::content(&page.call, &table).await?;
    Ok(page.show("settings/shipping.html", content).and(services))
}

fn currency(page: &Page) -> Currency {
    page.parameter("currency").and_then(|code| code.parse().ok()).unwrap_or(page.settings.currency)
}

pub async fn save(page: Page, form: Form) -> Response {
    let typing = Typing::of(&page);
    let path = format!("{}?currency={}", form.call.path, currency(&page));
    let saved = async {
        if is_saved(&form).await? {
            return Ok(done(path, "saved"));
        }
        let current = stored(&form.call).await?;
        check_revision(&form, current.revision.unwrap_or(0))?;
        let table = table(form.changed(&record(&current, typing))?, typing)?;
        let table = ShippingTable { revision: Some(current.revision.unwrap_or(0)), ..table };
        put_shipping_table(&form.call, table, form.fingerprint).await?;
        Ok(done(path, "saved"))
    };
    form.submit(saved, show(page)).await
}

/// Returns the table as the form shows it.
fn record(table: &ShippingTable, Typing { sign, unit }: Typing) -> Value {
    let mut record = json!(table);
    for (at, method) in table.methods.iter().enumerate() {
        if let Some(service) = &method.service {
            record["methods"][at]["service"] = carrier_services::write(service).into();
        }
        for (step, tier) in method.tiers.iter().enumerate() {
            let amount = decimal(Money::new(tier.from, method.price.currency));
            record["methods"][at]["tiers"][step]["from"] = match (method.basis, sign) {
                (ShippingBasis::Weight, _) => {
                    weight_text(tier.from.try_into().unwrap_or(u32::MAX), unit, sign).into()
                }
                (ShippingBasis::Subtotal, Decimal::Comma) => amount.replace('.', ",").into(),
                (ShippingBasis::Subtotal, _) => amount.into(),
                _ => tier.from.to_string().into(),
            };
        }
    }
    let carrier = |(name, url): (&String, &String)| json!(Carrier { name: name.clone(), url: url.clone() });
    record["carriers"] = table.carriers.iter().map(carrier).collect();
    record
}

/// The reverse of [`record`]. A new method gets the name of another with its title, or else one made of the title.
fn table(mut record: Value, typing: Typing) -> Result<ShippingTable, Problem> {
    let mut checks = Checks::new();
    let mut carriers = BTreeMap::new();
    let all = record["methods"].as_array().cloned().unwrap_or_default();
    let methods = record.get_mut("methods").and_then(Value::as_array_mut);
    for (at, method) in methods.into_iter().flatten().enumerate() {
        if method["zone"][0].is_null() == method["pickup_at"].is_null() {
            checks.fail(
                format!("/methods/{at}/zone"),
                detail!("choose either where you deliver, or a place for pickup"),
            );
        }
        if method["name"].is_null() {
            let twin =
                all.iter().find(|other| other["title"] == method["title"] && other["name"].is_string());
            match method["title"].as_str().and_then(Slug::derive) {
                Some(name) => method["name"] = twin.map_or_else(|| json!(name), |twin| twin["name"].clone()),
                // Without a title, the storefront names it in the shopper's language.
                None if all.len() == 1 && method["title"].is_null() => method["name"] = json!("standard"),
                None => checks.fail(format!("/methods/{at}/title"), detail!("fill in this field")),
            }
        }
        if let Some(service) = method["service"].as_str().map(carrier_services::read) {
            method["service"] = service;
        }
        read_steps(method, &format!("/methods/{at}"), typing, &mut checks);
    }
    for (at, Carrier { name, url }) in
        from_value::<Carriers>(record.clone())?.carriers.into_iter().enumerate()
    {
        if carriers.insert(name, url).is_some() {
            checks.fail(format!("/carriers/{at}/name"), detail!("this carrier is listed twice"));
        }
    }
    checks.finish()?;
    record["carriers"] = json!(carriers);
    Ok(from_value(record)?)
}

/// Reads where each price step starts. It is typed as text, because the same form may change whether it is an amount or a count.
fn read_steps(method: &mut Value, pointer: &str, Typing { sign, unit }: Typing, checks: &mut Checks) {
    let is_weight = method["basis"] == "weight";
    let currency = method["price"]["currency"].as_str().and_then(|code| code.parse::<Currency>().ok());
    let currency = currency.filter(|_| method["basis"] == "subtotal");
    for (at, tier) in method.get_mut("tiers").and_then(Value::as_array_mut).into_iter().flatten().enumerate()
    {
        let Some(typed) = tier["from"].as_str() else { continue };
        let read = match currency {
            Some(currency) => minor_units(typed, currency, Some(sign)),
            None if is_weight => grams(typed, unit, sign).map(i64::from),
            None => units(typed, Some(sign)),
        };
        match read {
            Ok(from) => tier["from"] = from.into(),
            Err(detail) => checks.fail(format!("{pointer}/tiers/{at}/from"), detail),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::settings::WeightUnit;
    use shopnode_files::import::Decimal;

    use super::{Typing, record, table};

    #[test]
    fn a_table_is_read_as_typed_and_shown_as_it_reads_back() {
        let price = json!({"amount": 490, "currency": "EUR"});
        let read = |zone: &[&str], basis: &str| {
            let tiers = [json!({"from": "50", "price": price})];
            let method =
                json!({"title": "Next day", "zone": zone, "price": price, "basis": basis, "tiers": tiers});
            table(json!({"methods": [method]}), Typing { sign: Decimal::Point, unit: WeightUnit::Oz })
        };
        for (basis, from) in [("weight", 1_417), ("subtotal", 5_000)] {
            let read = read(&["CH", "US-CA", "ES/35"], basis).unwrap();
            let method = &read.methods[0];
            let areas: Vec<_> = method.zone.iter().map(ToString::to_string).collect();
            assert_eq!((method.name.as_str(), method.tiers[0].from), ("next-day", from));
            assert_eq!(areas, ["CH", "US-CA", "ES/35"]);
            for (sign, unit) in [(Decimal::Point, WeightUnit::G), (Decimal::Comma, WeightUnit::Kg)] {
                let typing = Typing { sign, unit };
                assert_eq!(table(record(&read, typing), typing).unwrap(), read);
            }
        }
        assert_eq!(read(&["Atlantis"], "weight").unwrap_err().errors()[0].pointer, "/methods/0/zone/0");
    }
}
