//! Privacy requests: what the shop has under an email address, as a download, and its erasure.

use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use serde_json::{Value, json};
use shop::ids::CustomerId;
use shop::user::{Scope, normalize_email};
use shop::{Code, Private, detail};
use shopnode_api_types::user::{CustomersQuery, PrivacyRequest};
use shopnode_app::customer::erase_customer;
use shopnode_app::customer::privacy::{erase_person, export_person, export_without_email, overview};
use shopnode_app::lists::list_customers;
use shopnode_gateway::{PathId, Problem};

use super::LIST;
use super::record::find_guest;
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page) -> Result<Screen, Problem> {
    screen(&page, page.parameter("email").unwrap_or_default()).await
}

pub async fn look_up(page: Page, form: Form) -> Result<Screen, Problem> {
    Ok(screen(&page, form.text("email")).await?.with_form(&form, None))
}

async fn screen(page: &Page, typed: &str) -> Result<Screen, Problem> {
    let found = match normalize_email(typed) {
        Ok(email) => found(page, email).await?,
        Err(_) => Value::Null,
    };
    let kept_until = page.parameter("kept_until").and_then(|day| day.parse::<jiff::civil::Date>().ok());
    let kept_until = kept_until.map(|day| day.to_string());
    Ok(page.show("customers/privacy.html", json!({"kept_until": kept_until, "typed": typed, "found": found})))
}

async fn found(page: &Page, email: String) -> Result<Value, Problem> {
    let sees_orders = page.may(Scope::OrdersView);
    let query = CustomersQuery {
        email: Some(Private(email.clone())),
        purchases: Some(sees_orders),
        ..CustomersQuery::default()
    };
    let customers = list_customers(&page.call, query).await?.value.data;
    let mut guest = None;
    let mut drafts = 0;
    let request = PrivacyRequest { email: Private(email.clone()) };
    let rest = overview(&page.call, request).await?;
    if sees_orders {
        if rest.has_orders {
            guest = find_guest(page, &email).await?;
        }
        let ids = Vec::from_iter(customers.iter().map(|customer| customer.id));
        let email = email.clone();
        let own = page.call.read(move |view| Ok(shop::order::drafts::of_person(view, &ids, Some(&email))?));
        drafts = own.await?.value.len();
    }
    let has_others = sees_orders && (rest.has_mentions || (rest.has_orders && guest.is_none()));
    Ok(json!({
        "email": email, "customers": customers, "guest": guest, "drafts": drafts, "has_others": has_others,
        "has_used_forms": rest.has_used_forms,
        "has_previews": rest.has_previews, "kept_until": rest.kept_until.map(|day| day.to_string()),
    }))
}

pub async fn export(page: Page) -> Result<Response, Problem> {
    let data = export_person(&page.call, page.query(&[])?).await?.value;
    download(serde_json::to_string_pretty(&data))
}

/// Exports a customer who has no email address to look up.
pub async fn export_by_id(page: Page, PathId(id): PathId<CustomerId>) -> Result<Response, Problem> {
    download(serde_json::to_string_pretty(&export_without_email(&page.call, id).await?))
}

fn download(text: serde_json::Result<String>) -> Result<Response, Problem> {
    let text = text.map_err(|_| Problem::new(Code::Internal, "the data has no JSON form"))?;
    let headers = [
        (CONTENT_TYPE, "application/json"),
        (CONTENT_DISPOSITION, "attachment; filename=\"personal-data.json\""),
        (CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, text).into_response())
}

pub async fn erase(page: Page, form: Form) -> Response {
    let erased = async {
        // The box names the address whose records the page showed.
        let email = normalize_email(form.text("email")).ok().filter(|email| email == form.text("confirmed"));
        let unconfirmed =
            || Problem::new(Code::InvalidValue, detail!("confirm that this address's data should be erased"));
        let erasure =
            erase_person(&form.call, PrivacyRequest { email: Private(email.ok_or_else(unconfirmed)?) })
                .await?;
        let notice = erasure.invoices_kept_until.map(|day| format!("{LIST}/privacy?kept_until={day}"));
        Ok(done(notice.as_deref().unwrap_or(LIST), "erased"))
    };
    form.submit(erased, screen(&page, form.text("email"))).await
}

/// Erases a customer who has no email address to look up.
pub async fn erase_by_id(page: Page, PathId(id): PathId<CustomerId>, form: Form) -> Response {
    let erased = async {
        let kept_until = erase_customer(&form.call, id, None).await?.invoices_kept_until;
        let notice = kept_until.map(|day| format!("{LIST}/privacy?kept_until={day}"));
        Ok(done(notice.as_deref().unwrap_or(LIST), "erased"))
    };
    form.submit(erased, super::record::show(page, PathId(id))).await
}
