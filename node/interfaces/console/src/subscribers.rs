//! Subscribers, what visitors have sent with the storefront's forms, and the switches of those forms.

use axum::response::Response;
use serde_json::json;
use shop::ids::SubscriberId;
use shop::storefront::storefront;
use shop::user::Scope;
use shopnode_api_types::storefront::StorefrontView;
use shopnode_api_types::subscriber::{NoticeKind, NoticesQuery};
use shopnode_app::storefront::update_storefront;
use shopnode_app::subscribers::{self, forms};
use shopnode_gateway::{Call, PathId, Problem, Routes};
use shopnode_operations::{self as op, Operation};

use crate::exports::csv;
use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/subscribers", list, op::ListSubscribers)
        .get("/console/subscribers/{id}", show, op::GetSubscriber)
        .post("/console/subscribers/{id}", unsubscribe, op::Unsubscribe)
        .get("/console/exports/subscribers", export, op::ExportSubscribers.rights().download())
        .get("/console/notices", notices, op::ListNotices)
        .get("/console/settings/forms", settings, op::PatchStorefront)
        .post("/console/settings/forms", save, op::PatchStorefront)
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let content =
        async { Ok(json!({"subscribers": subscribers::list(&page.call, page.query(&[])?).await?.value})) };
    page.list("subscribers/list.html", content.await)
}

async fn show(page: Page, PathId(id): PathId<SubscriberId>) -> Result<Screen, Problem> {
    page.call.require(Scope::CustomersRead)?;
    let found = subscribers::find(&page.call, id).await?.value;
    Ok(page.show("subscribers/subscriber.html", json!({"subscriber": found})))
}

async fn unsubscribe(page: Page, PathId(id): PathId<SubscriberId>, form: Form) -> Response {
    let ended = async {
        let email = subscribers::find(&form.call, id).await?.value.email;
        subscribers::unsubscribe(&form.call, &email, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(ended, show(page, PathId(id))).await
}

async fn export(page: Page) -> Result<Response, Problem> {
    subscribers::export(&page.call, page.query(&[])?).await.map(csv)
}

async fn notices(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let mut query: NoticesQuery = page.query(&[])?;
        query.kind.get_or_insert(NoticeKind::ContactMessage);
        Ok(json!({"notices": subscribers::list_notices(&page.call, query).await?.value}))
    };
    page.list("subscribers/notices.html", content.await)
}

async fn stored(call: &Call) -> Result<StorefrontView, Problem> {
    Ok(call.read_records(|view| Ok(storefront(view)?)).await?.value.into())
}

async fn settings(page: Page) -> Result<Screen, Problem> {
    let storefront = stored(&page.call).await?;
    let offered = forms::offered(&page.call, None).await?.value;
    let can_email = page.call.app.customers_sign_in();
    Ok(page.show(
        "subscribers/settings.html",
        json!({"storefront": storefront, "offered": offered, "can_email": can_email}),
    ))
}

async fn save(page: Page, form: Form) -> Response {
    let saved = async {
        let patch = form.patch(&stored(&form.call).await?)?;
        update_storefront(&form.call, patch, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, settings(page)).await
}
