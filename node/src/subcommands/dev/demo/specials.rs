//! One product for each special way of selling: a limited release, a pre-order, an engraving, trade packs and a download.

use std::sync::LazyLock;

use anyhow::{Context, Result, anyhow};
use serde::Deserialize;
use serde_json::{Value, json};
use shop::Timestamp;
use shop::calendar::UtcOffsets;
use shop::catalog::{Content, Status};
use shopnode_api_types::catalog::ProductInput;

use crate::subcommands::dev::api::{Api, text};

/// Long enough to see the page before the release, and short enough to wait for it.
const RELEASE_AFTER_MINUTES: u64 = 10;
const PRE_ORDER_DAYS: u64 = 45;
const GUIDE: &str = "Brewing guide

For one cup of 250 ml:

Green tea   3 g    70 C   2 minutes
White tea   3 g    80 C   4 minutes
Oolong      4 g    90 C   3 minutes
Black tea   3 g   100 C   4 minutes
Rooibos     3 g   100 C   7 minutes
";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Special {
    pub stock: Option<i64>,
    product: Value,
}

pub fn specials() -> Result<&'static [Special]> {
    #[derive(Deserialize)]
    struct File {
        specials: Vec<Special>,
    }
    static FILE: LazyLock<Result<File, toml::de::Error>> =
        LazyLock::new(|| toml::from_str(include_str!("specials.toml")));
    Ok(&FILE.as_ref().map_err(|error| anyhow!("specials.toml: {error}"))?.specials)
}

impl Special {
    pub fn content(&self) -> Result<Content> {
        let input: ProductInput = serde_json::from_value(self.product.clone())?;
        let content = input.content().map_err(|wrong| anyhow!("specials.toml: {wrong:?}"))?;
        Ok(Content { status: Status::Published, tags: vec!["special".to_owned()], ..content })
    }
}

/// Adds the dates and the file. It can be repeated.
pub(super) async fn complete(api: &Api) -> Result<()> {
    let path = async |slug: &str| {
        let product = api.get(&format!("/store/v1/products/{slug}")).await?;
        anyhow::Ok(format!("/admin/v1/products/{}", text(&product, "/id")?))
    };
    let file = api.put_text("/admin/v1/files/brewing-guide?name=Brewing-guide.txt", GUIDE).await?;
    let guide = path("brewing-guide").await?;
    let variant = api.get(&guide).await?["variants"][0].take();
    let mut variant =
        json!({"sku": variant["sku"], "prices": variant["prices"], "details": variant["details"]});
    variant["details"]["downloads"] = json!([file["key"]]);
    let saved = api.patch(&guide, &json!({"variants": [variant]})).await?;

    let now: Timestamp = text(&saved, "/updated_at")?.parse().context("the shop's time")?;
    let after = |minutes: u64| Timestamp::from_millis((now.millis() / 60_000 + minutes) * 60_000);
    let release = json!({"details": {"available_from": after(RELEASE_AFTER_MINUTES)}});
    api.patch(&path("anniversary-tea-bowl").await?, &release).await?;
    let pre_order =
        json!({"details": {"ships_from": UtcOffsets::default().date(after(PRE_ORDER_DAYS * 24 * 60))}});
    api.patch(&path("new-harvest-sencha").await?, &pre_order).await.map(drop)
}
