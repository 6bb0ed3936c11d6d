//! Routes for customers, for the client that created them. For every other client, the customer does not exist.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::Code;
use shop::ids::{ClientId, CustomerId};
use shop::user::{EraseCustomer, Outcome, Scope, customer};
use shopnode_api_types::user::{CustomerInput, CustomerView, patch_customer};
use shopnode_gateway::{
    Call, ClientAddress, Json, PathId, Policy, Problem, ReadResult, Routes, Tagged, unexpected,
};
use utoipa_axum::routes;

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
    let command = body.value.command(call.principal.client())?;
    let personal = Some(command.personal.clone());
    let done = call.execute(command, body.fingerprint).await.map_err(|refused| {
        // A guest learns that a customer has this address, so it counts like failed credentials.
        let is_guess = refused.code() == Code::AlreadyExists && call.principal.client().is_none();
        let too_many = is_guess.then(|| call.app.rate_limits.charge_failure(address).err()).flatten();
        too_many.unwrap_or(refused)
    })?;
    match &done.outcome {
        // The state stores outcomes, and must not store personal data with them. The response therefore takes it from the
        // request.
        shop::Outcome::User(Outcome::Customer { id, revision }) => {
            let customer = shop::user::Customer {
                owner: call.principal.client(),
                created_at: done.at,
                updated_at: done.at,
                erased_at: None,
                revision: *revision,
                personal,
            };
            done.created(&format!("/store/v1/customers/{id}"), &CustomerView::of(*id, &customer))
        }
        other => Err(unexpected(other)),
    }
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
    let current = call.read(move |view| customer(view, id, client)?.ok_or_else(missing)).await?.value;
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
    responses((status = 204, description = "The personal data was erased"))
)]
async fn erase(call: Call, PathId(id): PathId<CustomerId>) -> Result<Response, Problem> {
    let client = call.principal.client();
    erase_whole(&call, id, client).await
}

pub(super) fn missing() -> Problem {
    Problem::new(Code::NotFound, "customer not found, or not accessible with these credentials")
}

async fn find(call: &Call, id: CustomerId) -> Result<ReadResult<CustomerView>, Problem> {
    let client = call.principal.client();
    call.read(move |view| Ok(CustomerView::of(id, &customer(view, id, client)?.ok_or_else(missing)?))).await
}

/// The number of commands that one request sends at most. Each erases up to 100 orders.
const ERASE_STEPS: usize = 64;

/// Erases a customer and the customer's orders, a bounded number at a time. `client` limits it to that client's
/// customers. If it stops half-way, the client can repeat the request.
pub(super) async fn erase_whole(
    call: &Call,
    id: CustomerId,
    client: Option<ClientId>,
) -> Result<Response, Problem> {
    let command = |orders_after| EraseCustomer { id, client, orders_after };
    let first = call.execute(command(None), call.no_body()).await?;
    let mut outcome = first.outcome.clone();
    for _ in 0..ERASE_STEPS {
        match outcome {
            shop::Outcome::User(Outcome::Erased { next: Some(next) }) => {
                outcome = call.carry_on(command(Some(next))).await?.outcome;
            }
            _ => return Ok(first.no_content()),
        }
    }
    let detail = "the customer has too many orders to erase in one request: retry with a new idempotency key to erase the rest";
    Err(Problem::new(Code::OutcomeUnknown, detail).retry_after(1))
}
