//! Tax: a few questions that set it up, and the rates that follow from them.

use std::collections::BTreeSet;

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::pricing::tax::{Preset, Registration, ShippingTax, Tax, TaxRate, TaxSystem, TaxTable, list_areas};
use shop::pricing::{Area, SetTax};
use shop::settings::SetupStep;
use shop::storefront::storefront;
use shop::{Code, Detail, detail};
use shopnode_api_types::country::Country;
use shopnode_api_types::from_value;
use shopnode_api_types::pricing::{Bound, ShopZone};
use shopnode_app::pricing::tax_categories::used_tax_categories;
use shopnode_app::pricing::tax_table::put_tax_table;
use shopnode_gateway::{Call, Problem};
use storage::Read;

use super::{check_revision, is_saved};
use crate::invoices::country::{check_tax_id, tax_rules};
use crate::kit::{Form, Page, Screen, done};

/// The most rates in the form. A table by postal code has thousands.
const MAX_SHOWN: usize = 300;

async fn stored(call: &Call) -> Result<Option<TaxTable>, Problem> {
    Ok(call.read(|view| Ok(view.get::<Tax>(&())?)).await?.value)
}

/// Returns the categories whose missing rates the form can fill. It always offers those that have a preset.
async fn offered_categories(call: &Call, table: Option<&TaxTable>) -> Result<BTreeSet<Slug>, Problem> {
    let mut categories = used_tax_categories(&call.app).await?;
    categories.retain(|category| !matches!(category.as_str(), "zero" | "exempt"));
    categories.extend(table.into_iter().flat_map(TaxTable::categories));
    categories.extend(["books", "food"].into_iter().filter_map(|name| name.parse::<Slug>().ok()));
    Ok(categories)
}

async fn missing_rates(call: &Call, table: Option<&TaxTable>) -> Result<Vec<Value>, Problem> {
    let used = used_tax_categories(&call.app).await?;
    let gaps = table.map(|table| table.gaps(&used, call.app.clock.now())).unwrap_or_default();
    let row = |category: Slug| json!({"category": category, "areas": gaps.get(&category).map(list_areas)});
    Ok(offered_categories(call, table).await?.into_iter().map(row).collect())
}

/// Adds the rates that the merchant has chosen for each category.
async fn fill(form: &Form, table: &mut TaxTable, current: Option<&TaxTable>) -> Result<(), Problem> {
    let offered = offered_categories(&form.call, current).await?;
    for category in &offered | &table.categories() {
        let field =
            if offered.contains(&category) { format!("_fill-{category}") } else { "_fill".to_owned() };
        if let Ok(preset) = form.text(&field).parse::<Preset>() {
            table.fill(&category, preset, form.call.app.clock.now());
        }
    }
    Ok(())
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let table = stored(&page.call).await?;
    let missing = missing_rates(&page.call, table.as_ref()).await?;
    let Some(table) = table else {
        let identity = page.call.app.read_now(|view| Ok(storefront(view)?.settings.identity))?.value;
        let home = identity.address.as_ref().map(Area::of).filter(|home| !home.is_everywhere());
        let region = home.as_ref().filter(|home| matches!(home.country(), "US" | "CA")).map(Area::region);
        let country = home.as_ref().map(Area::country).or(page.settings.country.as_deref());
        let known = country.and_then(|code| Country::read(code).ok());
        let content = json!({
            "missing": missing,
            "sells_without_tax": page.settings.skipped_setup_steps.contains(&SetupStep::Tax),
            "table": null, "country": country, "region": region, "vat_id": identity.vat_id,
            "has_tax_id": known.is_none_or(Country::expects_invoices), "tax_rules": tax_rules(&page, country),
            "has_vat": known.is_none_or(Country::prices_include_tax), "has_eu_rules": known.is_none_or(|it| it.is_in_eea),
        });
        return Ok(page.show("settings/tax.html", content));
    };
    let (mut charged, mut others): (Vec<_>, Vec<_>) =
        table.rates.iter().enumerate().partition(|(_, rate)| table.charges(rate));
    charged.sort_by_key(|(_, rate)| (rate.area.country() != table.home.country(), rate.area.clone()));
    charged.truncate(MAX_SHOWN);
    others.truncate(MAX_SHOWN - charged.len());
    let content = json!({
        "table": table, "country": table.home.country(), "region": table.home.region(), "vat_id": null,
        "has_vat": true, "has_tax_id": true, "tax_rules": tax_rules(&page, Some(table.home.country())),
        "has_eu_rules": table.one_stop_shop || table.is_in_eu(&table.home, true),
        "lacks_vies": table.is_in_eu(&table.home, true) && !page.call.app.tax.has_vies(),
        "missing": missing,
        "sends_parcels_to_britain": table.sends_parcels_to_britain(),
        "charged": charged, "others": others, "left_out": table.rates.len().saturating_sub(MAX_SHOWN),
    });
    Ok(page.show("settings/tax.html", content))
}

pub async fn save(page: Page, form: Form) -> Response {
    let zone = ShopZone::from(page.zone.clone());
    let saved = async {
        if is_saved(&form).await? {
            return Ok(done(&form.call.path, "saved"));
        }
        let current = stored(&form.call).await?;
        check_revision(&form, current.as_ref().and_then(|table| table.revision).unwrap_or(0))?;
        if form.action() == "delete" {
            form.call.execute(SetTax { table: None }, form.fingerprint).await?;
            return Ok(done(&form.call.path, "deleted"));
        }
        let mut table = match &current {
            Some(current) => changed(&form, current)?,
            None => first(&form)?,
        };
        if let Some(current) = &current {
            table.rates.extend(scheduled(&form, current, &zone)?);
        }
        fill(&form, &mut table, current.as_ref()).await?;
        if table.vat_id != current.and_then(|current| current.vat_id) {
            check_tax_id(&form, "vat_id", table.home.country())?;
        }
        let stored = put_tax_table(&form.call, table, form.fingerprint).await;
        stored.map_err(|problem| problem.renamed("/home", "/_country"))?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show(page)).await
}

/// Returns the successor of a rate, if the form asks for one. It is a copy, because a rate with another name would be charged as well.
fn scheduled(form: &Form, current: &TaxTable, zone: &ShopZone) -> Result<Option<TaxRate>, Problem> {
    if ["_replaced", "_next_percent", "_first_day"].into_iter().all(|field| form.text(field).is_empty()) {
        return Ok(None);
    }
    let missing = |pointer: &str| Problem::at(Code::InvalidValue, pointer, detail!("fill in this field"));
    let position = form.text("_replaced").parse::<usize>().ok();
    let replaced = position.and_then(|at| current.rates.get(at)).ok_or_else(|| missing("/_replaced"))?;
    let percent = form
        .text("_next_percent")
        .parse()
        .map_err(|detail: Detail| Problem::at(Code::InvalidValue, "/_next_percent", detail))?;
    let first_day = form.text("_first_day").parse().map_err(|_| missing("/_first_day"))?;
    Ok(Some(TaxRate { percent, from: Some(zone.bound_of(first_day, Bound::Start)), ..replaced.clone() }))
}

fn home(form: &Form) -> Result<Area, Problem> {
    let country = form.parse::<Area>("_country")?;
    let region = form.text("_region");
    if !country.lacks_region() && region.is_empty() {
        return Ok(country);
    }
    let home =
        format!("{country}-{region}").parse().ok().filter(|_| country.lacks_region() && !region.is_empty());
    let detail = detail!("enter the state or province for the USA and Canada, and leave it empty elsewhere");
    home.ok_or_else(|| Problem::at(Code::InvalidValue, "/_region", detail))
}

fn changed(form: &Form, current: &TaxTable) -> Result<TaxTable, Problem> {
    let table: TaxTable = from_value(form.changed(current)?)?;
    // The stored place may have a postal code, which the form lacks.
    let is_same =
        (form.text("_country"), form.text("_region")) == (current.home.country(), current.home.region());
    Ok(if is_same { table } else { TaxTable { home: home(form)?, ..table } })
}

/// Returns the table for the first answers. It has the standard rates that the shop knows.
fn first(form: &Form) -> Result<TaxTable, Problem> {
    if form.text("_country").is_empty() {
        return Err(Problem::at(Code::InvalidValue, "/_country", detail!("fill in this field")));
    }
    let mut answers = form.json()?;
    let area = home(form)?;
    answers["home"] = json!(area);
    answers["revision"] = json!(0);
    let mut table: TaxTable = from_value(answers)?;
    table.correct();
    if let Some(system) = TaxSystem::of(area.country()) {
        add_national(form, &mut table, system)?;
    }
    let typed = form.text("_percent").trim_end_matches('%').trim().replace(',', ".");
    let refused = |detail: &str| Problem::at(Code::InvalidValue, "/_percent", detail);
    if typed.is_empty() {
        let is_known = table.has_standard_rate(&area, form.call.app.health.active_version());
        return if is_known {
            Ok(table)
        } else {
            Err(refused(detail!("enter the standard rate of this place")))
        };
    }
    let percent =
        typed.parse().map_err(|detail: Detail| Problem::at(Code::InvalidValue, "/_percent", detail))?;
    let mut own: Vec<_> =
        table.rates.iter_mut().filter(|rate| rate.area == area && rate.category.is_none()).collect();
    match own.as_mut_slice() {
        [] => {
            let is_exempt = !form.text("_exempts_shipping").is_empty();
            let shipping = if is_exempt { ShippingTax::Exempt } else { ShippingTax::default() };
            table.rates.push(TaxRate {
                area,
                category: None,
                name: "Tax".to_owned(),
                percent,
                from: None,
                shipping,
                regional: false,
            });
        }
        [rate] => rate.percent = percent,
        _ => {
            return Err(refused(detail!(
                "this place has several taxes: leave the rate empty, and change them afterwards"
            )));
        }
    }
    Ok(table)
}

/// Adds the country's reduced rate, and the registration for a region's own tax.
fn add_national(form: &Form, table: &mut TaxTable, system: &TaxSystem) -> Result<(), Problem> {
    if let Some(percent) = system.reduced_rate {
        let rate =
            json!({"area": system.country, "category": "reduced", "name": system.tax, "percent": percent});
        table.rates.push(from_value(rate)?);
    }
    let typed = form.text("_regional_id");
    if let Some((region, kind)) = system.regional_id
        && (table.home.region() == region || !typed.is_empty())
    {
        let number = kind.read(typed).map(|id| id.written);
        if number.is_none() && !typed.is_empty() {
            return Err(Problem::at(Code::InvalidValue, "/_regional_id", kind.refusal()));
        }
        // Without a number, the checklist and each invoice's warning ask for it.
        table.registrations.push(Registration {
            area: Area::place(system.country, Some(region), None),
            number,
            from: None,
        });
    }
    Ok(())
}
