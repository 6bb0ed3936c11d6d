//! The demo's settings, tax, shipping, promotion, collections, pages and SQL queries, as `shop.toml` has them.

use std::collections::BTreeMap;

use anyhow::{Context, Result, anyhow};
use futures::future::try_join_all;
use serde::Deserialize;
use serde_json::{Value, json};
use shop::calendar::UtcOffsets;
use shop::pricing::tax::TaxTable;
use shop::{Command, Rejection, Timestamp, VERSIONS};
use shopnode_api_types::invoice::patch_invoice_settings;
use shopnode_api_types::pricing::{set_shipping, set_tax};
use shopnode_api_types::settings::patch_settings;
use shopnode_api_types::storefront::patch_storefront;
use storage::View;

use super::goods::{FAVOURITES, goods, item};
use crate::subcommands::dev::api::{Api, text};

/// The collection whose products are picked by hand.
const PICKED: &str = "favourites";
const RATE_MONTHS: usize = 16;

/// The bodies of the requests.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Bodies {
    settings: Value,
    tax: Value,
    /// Rates in addition to the standard ones.
    tax_rates: Vec<Value>,
    shipping: Value,
    promotion: Value,
    storefront: Value,
    invoices: Value,
    collections: Vec<Value>,
    pages: BTreeMap<String, Value>,
    queries: BTreeMap<String, Value>,
}

fn bodies() -> Result<Bodies> {
    let mut bodies: Bodies = toml::from_str(include_str!("shop.toml")).context("shop.toml")?;
    let standard = serde_json::from_value::<TaxTable>(bodies.tax.clone())?.rates;
    bodies.tax["rates"] = standard.iter().map(|rate| json!(rate)).chain(bodies.tax_rates.clone()).collect();
    Ok(bodies)
}

/// Returns the commands that the first order needs, in their order. They are checked as the API would check them.
pub(super) fn before_first_order(view: &View<'_>) -> Result<Vec<Command>> {
    let Bodies { settings, tax, shipping, storefront, mut invoices, .. } = bodies()?;
    invoices["exchange_rates"] = exchange_rates(shop::settings::settings(view)?.updated_at);
    let seller = json!({"identity": storefront["identity"]});
    let commands: [Result<Command, Rejection>; 5] = [
        patch_settings(&shop::settings::settings(view)?, settings).map(Into::into),
        set_tax(serde_json::from_value(tax)?, VERSIONS.most).map(Into::into),
        set_shipping(serde_json::from_value(shipping)?).map(Into::into),
        // The patch has no password to hash.
        patch_storefront(&shop::storefront::storefront(view)?, seller, |_| [0; 32]).map(Into::into),
        patch_invoice_settings(&shop::invoice::invoicing(view)?, invoices).map(Into::into),
    ];
    commands.into_iter().map(|command| command.map_err(|wrong| anyhow!("shop.toml: {wrong:?}"))).collect()
}

/// An invoice in pounds needs the rate of its month. These cover the demo's history and about a year after it.
fn exchange_rates(founded: Timestamp) -> Value {
    let first = UtcOffsets::default().date(founded);
    let months = (u16::from(first.month) - 1..).take(RATE_MONTHS);
    let rates = months.map(|month| {
        let day = format!("{}-{:02}-01", first.year + month / 12, month % 12 + 1);
        json!({"currency": "GBP", "tax_currency": "EUR", "rate": "1.15", "valid_from": day})
    });
    rates.collect()
}

/// Sends the other requests. It can be repeated after a failure.
pub async fn set_up(api: &Api) -> Result<()> {
    let Bodies { promotion, storefront, collections, pages, queries, .. } = bodies()?;
    let promotion_path = format!("/admin/v1/promotions/{}", text(&promotion, "/name")?);
    let page = |(slug, page)| async move {
        let path = format!("/admin/v1/pages/{slug}");
        if api.find(&path).await?.is_none() {
            api.put(&path, page).await?;
        }
        anyhow::Ok(())
    };
    let query = |(name, query)| async move { api.put(&format!("/admin/v1/views/sql/{name}"), query).await };
    tokio::try_join!(
        api.put(&promotion_path, &promotion),
        try_join_all(pages.iter().map(page)),
        try_join_all(queries.iter().map(query)),
        add_collections(api, collections),
        super::specials::complete(api),
    )?;
    api.patch("/admin/v1/storefront", &storefront).await?;
    Ok(())
}

async fn add_collections(api: &Api, collections: Vec<Value>) -> Result<()> {
    let id = |favourite| async move {
        anyhow::Ok(api.get(&format!("/store/v1/products/{}", item(favourite)?.slug()?)).await?["id"].take())
    };
    let add = |mut collection: Value| async move {
        if collection["slug"] == PICKED {
            collection["details"]["products"] = try_join_all(FAVOURITES.map(id)).await?.into();
        }
        if api.find(&format!("/admin/v1/categories/{}", text(&collection, "/slug")?)).await?.is_none() {
            api.post("/admin/v1/categories", &collection).await?;
        }
        anyhow::Ok(())
    };
    try_join_all(collections.into_iter().map(add)).await?;
    try_join_all(goods()?.iter().enumerate().map(|(position, goods)| async move {
        let german = json!({"title": goods.title[1], "description": goods.about[1]});
        let details = json!({
            "parent": goods.parent, "position": position, "description": goods.about[0], "translations": {"de": german},
        });
        api.patch(&format!("/admin/v1/categories/{}", goods.slug), &json!({"details": details})).await
    }))
    .await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;
    use shop::storefront::{PageContent, StorefrontSettings};

    use super::bodies;

    #[test]
    fn the_storefront_and_its_pages_are_translated() {
        let bodies = bodies().unwrap();
        let StorefrontSettings { home, menus, translations, .. } = from_value(bodies.storefront).unwrap();
        let sections = home
            .into_iter()
            .flat_map(|section| [section.title, section.text, section.link.map(|link| link.title)]);
        let links = menus
            .main
            .into_iter()
            .chain(menus.footer)
            .flat_map(|item| item.links.into_iter().map(|link| link.title).chain([item.title]));
        for text in sections.flatten().chain(links) {
            assert!(translations["de"].contains_key(&text), "{text}");
        }
        for page in bodies.pages.into_values() {
            assert!(from_value::<PageContent>(page).unwrap().translations["de"].description.is_some());
        }
    }
}
