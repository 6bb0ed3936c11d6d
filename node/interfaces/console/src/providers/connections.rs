//! All connected services, and what only extensions have: a URL, a manifest and a signing secret.

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::Slug;
use shopnode_api_types::IfMatch;
use shopnode_api_types::connections::{ConnectionPatch, ConnectionView};
use shopnode_app::providers::{connections, extensions};
use shopnode_gateway::{PathId, Problem};

use super::secrets;
use crate::kit::{Form, Page, Screen, done};
use crate::settings::{unknown_action, with_secret};

pub const LIST: &str = "/console/settings/connections";

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let all =
        Vec::from_iter(connections::list(&page.call).await?.value.data.iter().map(|it| shown(&page, it)));
    Ok(page.show("providers/connections.html", json!({"connections": all})).and(secrets(&page)))
}

pub async fn add(page: Page, form: Form) -> Result<Response, Problem> {
    let made = async { extensions::add(&form.call, form.read()?, form.fingerprint).await };
    Ok(match made.await {
        Ok((_, new)) => {
            with_secret(show(page, PathId(new.name)).await?, &form, Ok(json!({"secret": new.secret})))
        }
        Err(problem) => with_secret(list(page).await?, &form, Err(problem)),
    })
}

pub async fn show(page: Page, PathId(name): PathId<Slug>) -> Result<Screen, Problem> {
    let it = shown(&page, &connections::find(&page.call, name.as_str()).await?.value);
    Ok(page.show("providers/connection.html", json!({"it": it})).and(secrets(&page)))
}

fn shown(page: &Page, connection: &ConnectionView) -> Value {
    let mut it = json!(connection);
    let now = page.call.app.clock.now();
    it["is_failing"] = connection.failures.values().any(|failure| failure.is_open(now)).into();
    it["on_failure"] = json!(connection.advice.map(|advice| advice.on_failure));
    it
}

pub async fn change(page: Page, PathId(slug): PathId<Slug>, form: Form) -> Result<Response, Problem> {
    let call = &form.call;
    let name = slug.as_str();
    let fingerprint = form.fingerprint;
    if form.action() == "rotate" {
        let made = async {
            Ok(
                json!({"secret": extensions::rotate_secret(call, name, form.read()?, fingerprint).await?.1.secret}),
            )
        };
        let made = made.await;
        return Ok(with_secret(show(page, PathId(slug)).await?, &form, made));
    }
    let changed = async {
        let patch = match form.action() {
            "edit" => form.read()?,
            action @ ("on" | "off") => ConnectionPatch { offered: Some(action == "on"), ..form.read()? },
            "refresh" => {
                extensions::refresh(call, name, form.read()?, fingerprint).await?;
                return Ok(done(&call.path, "refreshed"));
            }
            "remove" => {
                connections::remove(call, slug.clone()).await?;
                return Ok(done(LIST, "deleted"));
            }
            _ => return Err(unknown_action()),
        };
        connections::update(call, name, IfMatch::OneOf(vec![form.parse("_revision")?]), patch, fingerprint)
            .await?;
        Ok(done(&call.path, "saved"))
    };
    Ok(form.submit(changed, show(page, PathId(slug.clone()))).await)
}
