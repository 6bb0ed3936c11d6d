//! The shop's name, address, logo and region, and who can see its storefront. One form changes two records.

use axum::response::Response;
use http::header::{HeaderValue, IF_MATCH};
use jiff::tz::TimeZoneDatabase;
use serde_json::{Map, Value, json};
use shop::settings::{Settings, settings};
use shop::storefront::storefront;
use shopnode_api_types::etag;
use shopnode_api_types::settings::patch_settings;
use shopnode_api_types::storefront::StorefrontView;
use shopnode_app::storefront::update_storefront;
use shopnode_gateway::{Call, Problem};

use super::{check_revision, unknown_action};
use crate::kit::{Form, Page, Screen, done};

/// The fields that belong to the settings. All others belong to the storefront.
const OF_SETTINGS: [&str; 3] = ["store_name", "currency", "time_zone"];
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
        record["store_name"] = json!(self.settings.store_name);
        record["currency"] = json!(self.settings.currency);
        record["time_zone"] = json!(self.settings.time_zone);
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
    let content = json!({
        "shop": records.joined(), "revision": records.revision(), "zones": zones,
        "is_built_in": page.call.app.storefront.is_none(), "shop_url": page.call.app.public_base,
    });
    Ok(page.show("settings/shop.html", content))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let records = Records::read(&form.call).await?;
        check_revision(&form, records.revision())?;
        let Value::Object(mut patch) = form.patch(&records.joined())? else { return Err(unknown_action()) };
        let own: Map<_, _> = OF_SETTINGS.iter().filter_map(|name| patch.remove_entry(*name)).collect();
        // The form's own fingerprint covers the password, and the log keeps it.
        let (has_own, own) = (!own.is_empty(), Value::Object(own));
        let fingerprint = form.call.fingerprint(own.to_string().as_bytes());
        // Both patches are checked before either is stored.
        let command = patch_settings(&records.settings, own)?;
        if let Some(url) = form.image("logo").await? {
            patch.entry("identity").or_insert(Value::Null)["logo"] = url.into();
        }
        if !patch.is_empty() {
            let expected =
                HeaderValue::try_from(etag(records.storefront.revision)).map_err(|_| unknown_action())?;
            let call = form.step("storefront")?.with_header(IF_MATCH, expected);
            update_storefront(&call, patch.into(), form.fingerprint).await?;
            form.mark_partly_saved();
        }
        if has_own {
            form.step("settings")?.execute(command, fingerprint).await?;
            shopnode_app::invoices::settings::follow_time_zone(&form.call).await?;
        }
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show(page)).await
}
