//! The storefront's third-party services.

use axum::response::Response;
use serde_json::json;
use shopnode_api_types::storefront::ServiceInput;
use shopnode_app::services::{list_services, set_services};
use shopnode_gateway::Problem;

use crate::kit::{Form, Page, Screen, done};

pub const PATH: &str = "/console/settings/services";

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let pages = page.call.read_records(|view| {
        Ok("privacy-policy"
            .parse()
            .ok()
            .map(|slug| shop::storefront::page(view, &slug))
            .transpose()?
            .flatten())
    });
    let has_policy = pages.await?.value.is_some_and(|policy| !policy.content.hidden);
    Ok(page
        .show("settings/services.html", list_services(&page.call).await?.value)
        .and(json!({"has_policy": has_policy})))
}

/// Adds a service, or replaces or removes the one in the field `_name`.
pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let mut list = list_services(&form.call).await?.value.services;
        let place = list.iter().position(|service| service.name == form.text("_name"));
        let before = place.map(|place| list.remove(place));
        if form.action() != "remove" {
            let mut input: ServiceInput = form.read()?;
            input.kind =
                serde_json::from_value(form.text("_kind").into()).map_err(|_| super::unknown_action())?;
            // The form of Google or Meta has only the ID.
            if let Some(before) = before.filter(|service| service.id.is_some()) {
                input.hosts = before.hosts;
            }
            let service = input.read(&list)?;
            list.insert(place.unwrap_or(list.len()), service);
        }
        set_services(&form.call, list, form.fingerprint).await?;
        Ok(done(PATH, "saved"))
    };
    form.submit(saved, show(page)).await
}
