//! Routes for customers, for the client that created them. For every other client, the customer does not exist.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::ids::CustomerId;
use shop::user::{Outcome, Scope, customer};
use shopnode_api_types::user::{CustomerInput, CustomerView, patch_customer};
use shopnode_app::customer::{create_customer, customer_not_found, erase_customer};
use shopnode_gateway::{
    Call, ClientAddress, Json, PathId, Policy, Problem, ReadResult, Routes, Tagged, routes, unexpected,
};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(create), Policy::guest_or(Scope::CustomersWrite))
        .add(routes!(get), Policy::only(Scope::CustomersRead))
        .add(routes!(patch), Policy::only(Scope::CustomersWrite))
        .add(routes!(erase), Policy::only(Scope::CustomersWrite))
}

/// Creates a customer.
///
/// From active version 9 on, a shopper gets the same response if an account with this email address already exists.
/// That account is not changed.
#[utoipa::path(
    post, path = "/store/v1/customers", tag = "store", operation_id = "create_customer",
    request_body = CustomerInput,
    responses((status = 201, description = "The customer", body = CustomerView))
)]
async fn create(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<CustomerInput>,
) -> Result<Response, Problem> {
    let (done, view) = create_customer(&call, address, body.value, body.fingerprint).await?;
    done.created(&format!("/store/v1/customers/{}", view.id), &view)
}

/// Returns a customer.
#[utoipa::path(
    get, path = "/store/v1/customers/{id}", tag = "store", operation_id = "get_customer",
    params(("id" = CustomerId, Path)),
    responses((status = 200, description = "The customer", body = CustomerView), (status = 304, description = "Not modified"))
)]
async fn get(call: Call, PathId(id): PathId<CustomerId>) -> Result<Response, Problem> {
    let seen = find(&call, id).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates a customer with a JSON merge patch (RFC 7396).
#[utoipa::path(
    patch, path = "/store/v1/customers/{id}", tag = "store", operation_id = "patch_customer",
    params(("id" = CustomerId, Path)),
    request_body(content = CustomerInput, content_type = "application/merge-patch+json", description = "The fields to update; null removes a field"),
    responses((status = 200, description = "The updated customer", body = CustomerView))
)]
async fn patch(call: Call, PathId(id): PathId<CustomerId>, body: Json<Value>) -> Result<Response, Problem> {
    let client = call.principal.client();
    let current =
        call.read(move |view| customer(view, id, client)?.ok_or_else(customer_not_found)).await?.value;
    let command = patch_customer(id, &current, client, body.value)?;
    let personal = Some(command.personal.clone());
    let done = call.execute(command, body.fingerprint).await?;
    match &done.outcome {
        shop::Outcome::User(Outcome::Customer { revision, .. }) => {
            let changed =
                shop::user::Customer { revision: *revision, updated_at: done.at, personal, ..current };
            done.answer(StatusCode::OK, &CustomerView::of(id, &changed))?.tagged(*revision)
        }
        other => Err(unexpected(other)),
    }
}

/// Erases the personal data of a customer, including in their orders.
#[utoipa::path(
    delete, path = "/store/v1/customers/{id}", tag = "store", operation_id = "erase_own_customer",
    params(("id" = CustomerId, Path)),
    responses((status = 204, description = "The personal data was erased", headers(("Shopnode-Invoices-Kept-Until" = Option<String>, description = "The last day on which invoices keep the name and address, if there are any"))))
)]
async fn erase(call: Call, PathId(id): PathId<CustomerId>) -> Result<Response, Problem> {
    let client = call.principal.client();
    Ok(crate::invoices::erased(&erase_customer(&call, id, client).await?))
}

async fn find(call: &Call, id: CustomerId) -> Result<ReadResult<CustomerView>, Problem> {
    let client = call.principal.client();
    call.read(move |view| {
        Ok(CustomerView::of(id, &customer(view, id, client)?.ok_or_else(customer_not_found)?))
    })
    .await
}
