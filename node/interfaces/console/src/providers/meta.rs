//! The token for Meta's Conversions API.

use axum::response::Response;
use serde_json::json;
use shopnode_app::providers::meta::{find_meta, set_meta_token};
use shopnode_gateway::Problem;

use super::{META, secrets};
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let meta = find_meta(&page.call).await?.value;
    Ok(page.show("providers/meta.html", json!({"meta": meta})).and(secrets(&page)))
}

pub async fn set_token(page: Page, form: Form) -> Response {
    let saved = async {
        let removes = form.text("_form") == "remove";
        let input = if removes { None } else { Some(form.read()?) };
        set_meta_token(&form.call, input, form.fingerprint).await?;
        Ok(done(META, if removes { "deleted" } else { "saved" }))
    };
    form.submit(saved, show(page)).await
}
