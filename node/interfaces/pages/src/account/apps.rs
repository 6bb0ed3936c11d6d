//! The apps that may use the customer's account.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::Timestamp;
use shop::ids::ClientId;
use shopnode_app::customer::apps::{granted_apps, revoke_app};
use shopnode_gateway::{get, post};

use super::{Call, Form, Policy, Problem, Routes, page, see_other};
use crate::apps::texts_of;

const LIST: &str = "/account/apps";

pub fn routes(routes: Routes) -> Routes {
    routes.page(LIST, &[], get(show), Policy::customer()).page(
        "/account/apps/end",
        &[],
        post(end_one),
        Policy::customer().form(),
    )
}

/// The content of `account/apps.html`.
#[derive(Serialize)]
struct List {
    apps: Vec<App>,
}

#[derive(Serialize)]
struct App {
    id: ClientId,
    name: String,
    /// The names of the texts that say what the app may do.
    scopes: Vec<&'static str>,
    signed_in_at: Timestamp,
}

async fn show(call: Call) -> Result<Response, Problem> {
    let found = granted_apps(&call).await?.value.data.into_iter();
    let apps = found.map(|app| App {
        id: app.client_id,
        name: app.name,
        scopes: texts_of(app.scopes),
        signed_in_at: app.signed_in_at,
    });
    page(&call, StatusCode::OK, "account/apps.html", &List { apps: apps.collect() })
}

/// Ends what the app in the field `app` may do.
async fn end_one(call: Call, form: Form) -> Result<Response, Problem> {
    revoke_app(&call, form.parse("app")?).await?;
    Ok(see_other(LIST))
}
