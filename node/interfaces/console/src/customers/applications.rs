//! Applications for a business account: their list, and the decision on one.

use axum::response::Response;
use serde_json::json;
use shop::ids::CustomerId;
use shop::user::application::{ApplicationStatus, applicants};
use shopnode_app::customer::{applications, load_customer};
use shopnode_gateway::{PathId, Problem};

use crate::kit::{Form, Page, Screen, done};

pub const LIST: &str = "/console/applications";

pub async fn any_pending(page: &Page) -> Result<bool, Problem> {
    let found = page.call.read(|view| Ok(applicants(view, ApplicationStatus::Pending, None, 1)?)).await?;
    Ok(!found.value.items.is_empty())
}

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = applications::list(&page.call, page.query(&[])?).await?.value;
    Ok(page.show("customers/applications.html", json!({"applications": found})))
}

pub async fn show(page: Page, PathId(id): PathId<CustomerId>) -> Result<Screen, Problem> {
    let application = applications::find(&page.call, id).await?.value;
    let (_, customer) = load_customer(&page.call, id).await?;
    let groups = page.call.app.read_now(|view| Ok(shop::settings::settings(view)?.wholesale_groups))?.value;
    let content = json!({
        "application": application, "current_group": customer.terms.group, "groups": groups,
        "can_email": page.call.app.customers_sign_in(),
    });
    Ok(page.show("customers/application.html", content))
}

pub async fn approve(page: Page, PathId(id): PathId<CustomerId>, form: Form) -> Response {
    let approved = async {
        applications::approve(&form.call, id, form.read()?, form.fingerprint).await?;
        Ok(done(LIST, "approved"))
    };
    form.submit(approved, show(page, PathId(id))).await
}

pub async fn decline(page: Page, PathId(id): PathId<CustomerId>, form: Form) -> Response {
    let declined = async {
        applications::decline(&form.call, id, form.read()?, form.fingerprint).await?;
        Ok(done(LIST, "declined"))
    };
    form.submit(declined, show(page, PathId(id))).await
}
