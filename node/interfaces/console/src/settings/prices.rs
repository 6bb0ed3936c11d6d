//! What has no price in a currency, with a form that converts it.

use axum::response::Response;
use serde_json::json;
use shop::Currency;
use shopnode_api_types::pricing::ConversionInput;
use shopnode_app::pricing::conversion::{convert_prices, find_missing_prices};
use shopnode_gateway::Problem;
use shopnode_theme::format::encoded;

use crate::kit::{Form, Page, Screen, done};

pub const PATH: &str = "/console/settings/shop/prices";

/// Returns this page's path if the shop has a new currency, in which something has no price. The change is saved by then, so
/// a failure must not refuse its form.
pub async fn after_change(page: &Page, currency: Currency) -> Option<&'static str> {
    if currency == page.settings.currency {
        return None;
    }
    let missing = find_missing_prices(&page.call.linearizable(), Some(currency)).await;
    missing.is_ok_and(|missing| !missing.value.is_empty()).then_some(PATH)
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let missing = find_missing_prices(&page.call, None).await?.value;
    Ok(page.show("settings/prices.html", json!({"is_complete": missing.is_empty(), "missing": missing})))
}

pub async fn convert(page: Page, form: Form) -> Response {
    let saved = async {
        let input: ConversionInput = form.read()?;
        Ok(match convert_prices(&form.call, &input).await?.next_cursor {
            None => done(PATH, "converted"),
            Some(next) => {
                format!(
                    "{PATH}?from={}&rate={}&next={}",
                    input.from,
                    encoded(&input.rate),
                    encoded(next.as_str())
                )
            }
        })
    };
    form.submit(saved, show(page)).await
}
