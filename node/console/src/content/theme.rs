//! The storefront's look and home page, and the themes that developers have pushed.

use axum::response::Response;
use serde_json::{Value, json};
use shop::storefront::{Storefront, StorefrontSettings};
use shop::user::Scope;
use shopnode_app::themes;
use shopnode_gateway::{Call, PathId, Problem};
use shopnode_pages::see_other;

use super::menus::targets;
use super::positions::{arranged, numbered};
use super::{read_storefront, save_storefront};
use crate::kit::{Form, Page, Screen, done};

fn record(storefront: &Storefront) -> Value {
    let StorefrontSettings { identity, image_ratio, image_fit, announcement, home, .. } =
        &storefront.settings;
    numbered(json!({
        "identity": {"accent": identity.accent, "font": identity.font, "icon": identity.icon},
        "image_ratio": image_ratio, "image_fit": image_fit, "announcement": announcement, "home": home,
    }))
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    page.call.require(Scope::SettingsWrite)?;
    let (storefront, targets) = (read_storefront(&page.call).await?, targets(&page).await?);
    let themes =
        if page.may(Scope::ThemesWrite) { themes::list(&page.call).await?.value } else { Vec::new() };
    let content = json!({"record": record(&storefront), "revision": storefront.revision, "themes": themes});
    Ok(page.show("content/theme.html", content).and(targets))
}

pub async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let current = read_storefront(&form.call).await?;
        let record = record(&current);
        let mut patch = form.patch(&record)?;
        // A section with only a new image is not in the patch yet.
        patch["home"] = form.changed(&record)?["home"].take();
        for section in patch["home"].as_array_mut().into_iter().flatten() {
            let row = section["row"].as_str().map_or_else(|| section["row"].to_string(), str::to_owned);
            if let Some(url) = form.image(&format!("image{row}")).await? {
                section["image"] = url.into();
            }
        }
        if let Some(url) = form.image("icon").await? {
            patch["identity"]["icon"] = url.into();
        }
        save_storefront(&form, arranged(&current, patch)?).await
    };
    form.submit(saved, show(page.clone())).await
}

pub async fn preview(call: Call, PathId(number): PathId<u32>) -> Result<Response, Problem> {
    Ok(see_other(&themes::preview(&call, number).await?.value.url))
}

pub async fn publish(page: Page, PathId(number): PathId<u32>, form: Form) -> Response {
    let published = async {
        themes::publish(&form.call, number).await?;
        Ok(done("/console/theme", "published"))
    };
    form.submit(published, show(page)).await
}
