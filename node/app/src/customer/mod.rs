//! Customers: creating and erasing them, and what a signed-in customer does with the account.

pub mod account;
pub mod addresses;
pub mod applications;
pub mod apps;
pub mod buyers;
mod carts;
pub mod email;
pub mod export;
pub mod identity_provider;
mod mentions;
pub mod orders;
mod own_data;
pub mod passkeys;
pub mod privacy;
pub mod sessions;
pub mod sign_in;

use shop::Code;
use shop::ids::{ClientId, CustomerId, SessionId};
use shop::user::{Customer, EraseCustomer, Outcome, Personal, customer};
use shopnode_api_types::user::{CustomerInput, CustomerView};
use shopnode_auth::Principal;
use shopnode_gateway::{Call, CommandResult, Problem, unexpected};

use crate::imports::erasure::erase_previews;
use crate::invoices::retention::{Erased, invoices_kept_until};
use crate::orders::undelivered::check_delivered;

/// The number of commands that one request sends at most. Each erases up to 100 orders. A repeated request begins
/// with the first order again, so this must be enough for any customer.
const ERASE_STEPS: usize = 10_000;

pub fn customer_not_found() -> Problem {
    Problem::new(Code::NotFound, "customer not found, or not accessible with these credentials")
}

/// Erases a customer and the customer's orders, a bounded number at a time. `client` limits it to that client's
/// customers. If it stops half-way, the client can repeat the request. It refuses while a paid order is still to be shipped.
pub async fn erase_customer(
    call: &Call,
    id: CustomerId,
    client: Option<ClientId>,
) -> Result<Erased, Problem> {
    // Another client must learn nothing about the customer's orders.
    let found = call.read(move |view| Ok(customer(view, id, client)?)).await?.value;
    if let Some(found) = found {
        check_delivered(call, vec![id], Vec::new()).await?;
        carts::erase_if_many(call, id, found).await?;
    }
    let invoices_kept_until = invoices_kept_until(call, vec![id], Vec::new()).await?;
    let command = |orders_after| EraseCustomer { id, client, orders_after };
    let first = call.execute(command(None), call.no_body()).await?;
    // Imports never create a client's customers.
    if client.is_none() {
        erase_previews(call).await?;
    }
    let mut outcome = first.outcome.clone();
    for _ in 0..ERASE_STEPS {
        match outcome {
            shop::Outcome::User(Outcome::Erased { next: Some(next) }) => {
                outcome = call.execute_further(command(Some(next))).await?.outcome;
            }
            _ => return Ok(Erased { done: first, invoices_kept_until }),
        }
    }
    let detail = "the customer has too many orders to erase in one request: retry with a new idempotency key to erase the rest";
    Err(Problem::new(Code::OutcomeUnknown, detail).retry_after(1))
}

/// Creates a customer of the calling client, or of no client for a shopper.
///
/// # Errors
/// `invalid_value`, `already_exists`, and as [`Call::execute`].
pub async fn create_customer(
    call: &Call,
    input: CustomerInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, CustomerView), Problem> {
    let command = input.command(call.principal.client())?;
    let personal = Some(command.personal.clone());
    let done = call.execute(command, fingerprint).await?;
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
            let view = CustomerView::of(*id, &customer);
            Ok((done, view))
        }
        other => Err(unexpected(other)),
    }
}

/// Returns the customer of the request, who is signed in here or in an app.
///
/// # Errors
/// `internal` on a route that admits other callers.
pub fn current_customer(call: &Call) -> Result<CustomerId, Problem> {
    let missing = || Problem::new(Code::Internal, "the route's policy admits callers that are not customers");
    call.principal.customer().ok_or_else(missing)
}

/// Returns the customer and the session of the request.
///
/// # Errors
/// `internal` on a route that admits other callers.
pub fn current_session(call: &Call) -> Result<(CustomerId, SessionId), Problem> {
    match call.principal {
        Principal::Customer { id, session } => Ok((id, session)),
        _ => Err(Problem::new(Code::Internal, "the route's policy admits callers that are not customers")),
    }
}

/// Returns the customer's record and personal data.
///
/// # Errors
/// `not_found` after the customer was erased, and as [`Call::read`].
pub async fn load_customer(call: &Call, id: CustomerId) -> Result<(Customer, Personal), Problem> {
    let current =
        call.read(move |view| customer(view, id, None)?.ok_or_else(customer_not_found)).await?.value;
    let personal =
        current.personal.as_ref().map(|personal| personal.reveal().clone()).ok_or_else(customer_not_found)?;
    Ok((current, personal))
}
