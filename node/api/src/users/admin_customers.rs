//! Routes for all customers and guests, for staff.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::ids::CustomerId;
use shop::user::Scope;
use shopnode_api_types::user::{
    CustomerPatch, CustomerView, CustomersQuery, Erasure, GuestView, GuestsQuery, PrivacyRequest,
};
use shopnode_api_types::{CountedPage, Page};
use shopnode_app::customer::buyers::{add_customer, find_customer, list_guests, update_customer};
use shopnode_app::customer::erase_customer;
use shopnode_app::customer::export::{CustomerExport, ExportQuery, export_customer};
use shopnode_app::customer::privacy::{PrivacyExport, erase_person, export_person};
use shopnode_app::lists::list_customers;
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, json, routes};

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::CustomersRead))
        .add(routes!(get), Policy::staff(Scope::CustomersRead))
        .add(routes!(export), Policy::staff(Scope::CustomersRead))
        .add(routes!(patch), Policy::staff(Scope::CustomersWrite).conditional())
        .add(routes!(erase), Policy::staff(Scope::CustomersWrite))
        .add(routes!(create), Policy::staff(Scope::CustomersWrite))
        .add(routes!(guests), Policy::staff(Scope::CustomersRead))
        .add(routes!(export_by_email), Policy::staff(Scope::CustomersRead))
        .add(routes!(erase_by_email), Policy::staff(Scope::CustomersWrite))
}

/// Lists or searches customers.
#[utoipa::path(
    get, path = "/admin/v1/customers", tag = "customers", operation_id = "list_customers",
    params(CustomersQuery),
    responses((status = 200, description = "Customers", body = CountedPage<CustomerView>))
)]
async fn list(call: Call, Query(query): Query<CustomersQuery>) -> Result<Response, Problem> {
    list_customers(&call, query).await?.answer()
}

/// Returns a customer.
#[utoipa::path(
    get, path = "/admin/v1/customers/{id}", tag = "customers", operation_id = "get_any_customer",
    params(Named<CustomerId>),
    responses((status = 200, description = "The customer", body = CustomerView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, Named(id): Named<CustomerId>) -> Result<Response, Problem> {
    let seen = find_customer(&call, id).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Exports all data that the shop stores about a customer, for a data subject access request.
///
/// The export includes the internal details of the customer and the orders. Also requires the scope `orders:read`.
#[utoipa::path(
    get, path = "/admin/v1/customers/{id}/export", tag = "customers", operation_id = "export_customer",
    params(Named<CustomerId>, ExportQuery),
    responses((status = 200, description = "The customer and one page of their orders", body = CustomerExport))
)]
async fn export(
    call: Call,
    Named(id): Named<CustomerId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Problem> {
    export_customer(&call, id, query).await?.answer()
}

/// Erases the personal data of a customer, including in their orders.
#[utoipa::path(
    post, path = "/admin/v1/customers/{id}/erase", tag = "customers", operation_id = "erase_customer",
    params(Named<CustomerId>),
    responses((status = 204, description = "The personal data was erased", headers(("Shopnode-Invoices-Kept-Until" = Option<String>, description = "The last day on which invoices keep the name and address, if there are any"))))
)]
async fn erase(call: Call, Named(id): Named<CustomerId>) -> Result<Response, Problem> {
    // Staff may erase every client's customers, also if the staff member is itself a client.
    Ok(crate::invoices::erased(&erase_customer(&call, id, None).await?))
}

/// Updates a customer with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/customers/{id}", tag = "customers", operation_id = "patch_any_customer",
    params(Named<CustomerId>),
    request_body(content = CustomerPatch, content_type = "application/merge-patch+json"),
    responses((status = 204, description = "The customer was updated"))
)]
async fn patch(call: Call, Named(id): Named<CustomerId>, body: Json<Value>) -> Result<Response, Problem> {
    Ok(update_customer(&call, id, body.value, body.fingerprint).await?.no_content())
}

/// Creates a customer who can sign in to the shop.
#[utoipa::path(
    post, path = "/admin/v1/customers", tag = "customers", operation_id = "add_customer",
    request_body = CustomerPatch,
    responses((status = 201, description = "The customer", body = CustomerView))
)]
async fn create(call: Call, body: Json<CustomerPatch>) -> Result<Response, Problem> {
    let (done, view) = add_customer(&call, body.value, body.fingerprint).await?;
    done.created(&format!("/admin/v1/customers/{}", view.id), &view)
}

/// Lists or searches buyers without an account.
///
/// Returns up to 20 guests of the latest 500 orders that match. Also requires the scope `orders:read`.
#[utoipa::path(
    get, path = "/admin/v1/guests", tag = "customers", operation_id = "list_guests",
    params(GuestsQuery),
    responses((status = 200, description = "Guests, in one page", body = Page<GuestView>))
)]
async fn guests(call: Call, Query(query): Query<GuestsQuery>) -> Result<Response, Problem> {
    list_guests(&call, query).await?.answer()
}

/// Exports all data under an email address: customers, their orders, orders placed as a guest, and drafts.
///
/// Also requires the scope `orders:read`.
#[utoipa::path(
    get, path = "/admin/v1/privacy/export", tag = "customers", operation_id = "export_person",
    params(PrivacyRequest),
    responses((status = 200, description = "The data", body = PrivacyExport))
)]
async fn export_by_email(call: Call, Query(request): Query<PrivacyRequest>) -> Result<Response, Problem> {
    let exported = export_person(&call, request).await.map_err(|problem| match problem.code() {
        shop::Code::InvalidValue => {
            Problem::new(shop::Code::InvalidParameter, format!("email: {}", problem.detail()))
        }
        _ => problem,
    });
    exported?.answer()
}

/// Erases all personal data under an email address: customers, their orders, orders placed as a guest, and drafts.
///
/// The orders are retained without it. The request is safe to repeat, and then counts only what was left.
#[utoipa::path(
    post, path = "/admin/v1/privacy/erase", tag = "customers", operation_id = "erase_person",
    request_body = PrivacyRequest,
    responses((status = 200, description = "What was erased", body = Erasure))
)]
async fn erase_by_email(call: Call, body: Json<PrivacyRequest>) -> Result<Response, Problem> {
    json(StatusCode::OK, &erase_person(&call, body.value).await?, None)
}
