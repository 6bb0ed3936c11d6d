//! Routes for all customers, for staff.

use axum::response::Response;
use serde_json::Value;
use shop::ids::CustomerId;
use shop::user::{Scope, customer};
use shopnode_api_types::CountedPage;
use shopnode_api_types::user::{CustomerPatch, CustomerView, CustomersQuery};
use shopnode_app::customer::export::{CustomerExport, ExportQuery, export_customer};
use shopnode_app::customer::{customer_not_found, erase_customer};
use shopnode_app::lists::list_customers;
use shopnode_gateway::{Call, Json, Policy, Problem, Query, Routes, expected_revision};
use utoipa_axum::routes;

use crate::names::Named;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::CustomersRead))
        .add(routes!(get), Policy::staff(Scope::CustomersRead))
        .add(routes!(export), Policy::staff(Scope::CustomersRead))
        .add(routes!(patch), Policy::staff(Scope::CustomersWrite).conditional())
        .add(routes!(erase), Policy::staff(Scope::CustomersWrite))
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
    let seen = call
        .read(move |view| {
            Ok(CustomerView::for_staff(id, &customer(view, id, None)?.ok_or_else(customer_not_found)?))
        })
        .await?;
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
    responses((status = 204, description = "The personal data was erased"))
)]
async fn erase(call: Call, Named(id): Named<CustomerId>) -> Result<Response, Problem> {
    // Staff may erase every client's customers, also if the staff member is itself a client.
    Ok(erase_customer(&call, id, None).await?.no_content())
}

/// Updates a customer's group, tax exemptions, details and internal details with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/admin/v1/customers/{id}", tag = "customers", operation_id = "patch_any_customer",
    params(Named<CustomerId>),
    request_body(content = CustomerPatch, content_type = "application/merge-patch+json"),
    responses((status = 204, description = "The customer was updated"))
)]
async fn patch(call: Call, Named(id): Named<CustomerId>, body: Json<Value>) -> Result<Response, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| customer(view, id, None)?.ok_or_else(customer_not_found)).await?;
    let mut command = CustomerPatch::command(id, &current.value, body.value)?;
    command.if_revision = expected.revision(command.if_revision);
    Ok(call.execute(command, body.fingerprint).await?.no_content())
}
