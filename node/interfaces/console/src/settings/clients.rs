//! API clients and their keys.

use axum::response::Response;
use serde_json::json;
use shopnode_app::clients::{create_api_key, create_client, list_clients, revoke_api_key, revoke_client};
use shopnode_gateway::Problem;

use super::{sign_in, unknown_action, with_secret};
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let clients = list_clients(&page.call, page.query(&[])?).await?.value;
    let shown = json!({"clients": clients, "shown_at": page.call.app.health.shop_time()});
    Ok(page.show("settings/clients.html", shown).and(sign_in(&page)))
}

pub async fn change(page: Page, form: Form) -> Result<Response, Problem> {
    let call = &form.call;
    let fingerprint = form.fingerprint;
    if matches!(form.action(), "client" | "key") {
        let made = async {
            if form.action() == "client" {
                let (_, client) = create_client(call, form.read()?, fingerprint).await?;
                return Ok(json!({"new_client": client}));
            }
            let (_, key) = create_api_key(call, form.parse("_id")?, form.read()?, fingerprint).await?;
            Ok(json!({"new_key": key}))
        };
        let made = made.await;
        return Ok(with_secret(show(page).await?, &form, made));
    }
    let revoked = async {
        match form.action() {
            "revoke_client" => revoke_client(call, form.parse("_id")?).await?,
            "revoke_key" => revoke_api_key(call, form.parse("_id")?).await?,
            _ => return Err(unknown_action()),
        };
        Ok(done(&call.path, "revoked"))
    };
    Ok(form.submit(revoked, show(page)).await)
}
