//! The shop's name, address, logo and region, and who can see its storefront. One form changes two records.

use axum::response::Response;
use http::header::{HeaderValue, IF_MATCH};
use jiff::tz::TimeZoneDatabase;
use serde_json::{Map, Value, json};
use shop::settings::{Settings, settings};
use shop::storefront::storefront;
use shop::user::Address;
use shop::{Code, detail};
use shopnode_api_types::country::Country;
use shopnode_api_types::etag;
use shopnode_api_types::settings::{SettingsView, patch_settings};
use shopnode_api_types::storefront::StorefrontView;
use shopnode_app::settings::update_settings;
use shopnode_app::setup::missing_part;
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, Problem};

use super::prices::after_change;
use super::{check_revision, unknown_action};
use crate::invoices::country::{check_tax_id, tax_rules};
use crate::kit::{Form, Page, Screen, done};

/// The fields that belong to the settings. All others belong to the storefront.
const OF_SETTINGS: [&str; 7] = [
    "store_name",
    "country",
    "currency",
    "time_zone",
    "weight_unit",
    "anonymize_unpaid_after_days",
    "anonymize_all_after_days",
];
/// The database also has old names such as `US/Eastern` and `EST`.
const CONTINENTS: [&str; 9] = [
    "Africa/",
    "America/",
    "Antarctica/",
    "Asia/",
    "Atlantic/",
    "Australia/",
    "Europe/",
    "Indian/",
    "Pacific/",
];

struct Records {
    settings: Settings,
    storefront: StorefrontView,
}

impl Records {
    async fn read(call: &Call) -> Result<Records, Problem> {
        let read = call.read_records(|view| {
            Ok(Records { settings: settings(view)?, storefront: storefront(view)?.into() })
        });
        Ok(read.await?.value)
    }

    fn joined(&self) -> Value {
        let mut record = json!(self.storefront);
        let settings = json!(SettingsView::from(&self.settings));
        for name in OF_SETTINGS {
            record[name] = settings[name].clone();
        }
        record
    }

    /// Revisions only grow, so their sum changes with either record.
    fn revision(&self) -> u64 {
        self.settings.revision + self.storefront.revision
    }
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let records = Records::read(&page.call).await?;
    let mut zones: Vec<_> = TimeZoneDatabase::bundled().available().map(|name| name.to_string()).collect();
    zones.retain(|name| CONTINENTS.iter().any(|continent| name.starts_with(continent)));
    zones.sort_unstable();
    let of_address = records.storefront.identity.address.as_ref().map(|address| address.country.as_str());
    let content = json!({
        "shop": records.joined(), "revision": records.revision(), "zones": zones,
        "has_tax_id": Country::of(&records.settings).is_none_or(Country::expects_invoices),
        "tax_rules": tax_rules(&page, of_address.or(records.settings.country.as_deref())),
        "is_built_in": page.call.app.storefront.is_none(), "shop_url": page.call.app.public_base,
    });
    Ok(page.show("settings/shop.html", content))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let records = Records::read(&form.call).await?;
        check_revision(&form, records.revision())?;
        let Value::Object(mut patch) = form.patch(&records.joined())? else { return Err(unknown_action()) };
        if let Some(address) = patch.get_mut("identity").and_then(|identity| identity.get_mut("address")) {
            complete_address(&form, address)?;
        }
        if patch.get("identity").is_some_and(|identity| identity["vat_id"].is_string()) {
            check_tax_id(&form, "identity/vat_id", form.text("identity/address/country"))?;
        }
        let own: Map<_, _> = OF_SETTINGS.iter().filter_map(|name| patch.remove_entry(*name)).collect();
        // The form's own fingerprint covers the password, and the log keeps it.
        let has_own = !own.is_empty();
        let own = Value::Object(own);
        let fingerprint = form.call.fingerprint(own.to_string().as_bytes());
        // Both patches are checked before either is stored.
        patch_settings(&records.settings, own.clone())?;
        if let Some(url) = form.image("logo").await? {
            patch.entry("identity").or_insert(Value::Null)["logo"] = url.into();
        }
        for position in 0..records.storefront.languages.len().max(1) {
            if let Some(url) = form.image(&format!("guarantee{position}")).await? {
                let language = records.storefront.languages.get(position).map_or("en", String::as_str);
                patch.entry("guarantee_images").or_insert(Value::Null)[language] = url.into();
            }
        }
        if !patch.is_empty() {
            let call = step(&form, "storefront", records.storefront.revision)?;
            update_storefront(&call, patch.into(), form.fingerprint).await?;
            form.mark_partly_saved();
        }
        let mut next = None;
        if has_own {
            let call = step(&form, "settings", records.settings.revision)?;
            let (_, settings) = update_settings(&call, own, fingerprint).await?;
            next = after_change(&page, settings.currency).await;
        }
        Ok(done(next.unwrap_or(&form.call.path), "saved"))
    };
    form.submit(saved, show(page.clone())).await
}

fn step(form: &Form, name: &str, revision: u64) -> Result<Call, Problem> {
    let expected = HeaderValue::try_from(etag(revision)).map_err(|_| unknown_action())?;
    Ok(form.step(name)?.with_header(IF_MATCH, expected))
}

/// Adds the preselected country to the patch of an address, and checks the parts that this country requires.
fn complete_address(form: &Form, patch: &mut Value) -> Result<(), Problem> {
    let typed = |part: &str| form.text(&format!("identity/address/{part}")).to_owned();
    let country = typed("country");
    let Some(patch) = patch.as_object_mut().filter(|_| !country.is_empty()) else { return Ok(()) };
    patch.insert("country".to_owned(), json!(country));
    let region = Some(typed("region"));
    let postal_code = Some(typed("postal_code"));
    let Some(part) = missing_part(&Address { country, region, postal_code, ..Address::default() }) else {
        return Ok(());
    };
    let detail = match part {
        "region" => detail!("enter the state or province by its name or code, such as NY"),
        _ => detail!("fill in this field"),
    };
    Err(Problem::at(Code::InvalidValue, format!("/identity/address/{part}"), detail))
}
