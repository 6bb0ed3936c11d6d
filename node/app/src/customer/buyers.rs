//! Customers and guests, for staff: creating and changing customers, finding guests, and what each has bought.

use serde_json::Value;
use shop::Code;
use shop::ids::CustomerId;
use shop::user::{Customer, Outcome, Scope, customer, normalize_email};
use shopnode_api_types::Page;
use shopnode_api_types::user::{CustomerPatch, CustomerView, GuestView, GuestsQuery};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, expected_revision, unexpected};
use shopnode_sql::{Lane, lists};

use super::customer_not_found;

/// Returns any customer, with the internal details.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_customer(call: &Call, id: CustomerId) -> Result<ReadResult<CustomerView>, Problem> {
    call.read_records(|view| {
        Ok(CustomerView::for_staff(id, &customer(view, id, None)?.ok_or_else(customer_not_found)?))
    })
    .await
}

/// Creates a customer of the shop itself.
///
/// # Errors
/// `invalid_value`, `already_exists`, and as [`Call::execute`].
pub async fn add_customer(
    call: &Call,
    input: CustomerPatch,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, CustomerView), Problem> {
    let command = input.create()?;
    let personal = Some(command.personal.clone());
    let done = call.execute(command, fingerprint).await?;
    let shop::Outcome::User(Outcome::Customer { id, revision }) = done.outcome else {
        return Err(unexpected(&done.outcome));
    };
    // An outcome has no personal data.
    let created = Customer {
        owner: None,
        created_at: done.at,
        updated_at: done.at,
        erased_at: None,
        revision,
        personal,
    };
    Ok((done, CustomerView::for_staff(id, &created)))
}

/// Changes any customer with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`add_customer`].
pub async fn update_customer(
    call: &Call,
    id: CustomerId,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| customer(view, id, None)?.ok_or_else(customer_not_found)).await?;
    let mut command = CustomerPatch::command(id, &current.value, patch)?;
    command.if_revision = expected.revision(command.if_revision);
    call.execute(command, fingerprint).await
}

/// Adds what each customer has bought.
///
/// # Errors
/// `forbidden` without the scope `orders:view`, and as [`Call::query`].
pub async fn add_purchases(call: &Call, customers: &mut [CustomerView]) -> Result<(), Problem> {
    call.require(Scope::OrdersView)?;
    let ids = Vec::from_iter(customers.iter().map(|customer| customer.id));
    let sums = call.query(Lane::Quick, move |db| {
        ids.into_iter().map(|id| lists::purchases(db, id)).collect::<Result<Vec<_>, _>>()
    });
    for (customer, purchases) in customers.iter_mut().zip(sums.await?.value) {
        customer.purchases = Some(purchases);
    }
    Ok(())
}

/// Returns the guests of the latest orders that match, in one page.
///
/// # Errors
/// `invalid_parameter`, and as [`add_purchases`].
pub async fn list_guests(call: &Call, query: GuestsQuery) -> Result<ReadResult<Page<GuestView>>, Problem> {
    call.require(Scope::OrdersView)?;
    let GuestsQuery { q, email } = query;
    if q.is_some() && email.is_some() {
        return Err(Problem::new(Code::InvalidParameter, "q: use either q or email"));
    }
    let email = email.map(|typed| normalize_email(typed.reveal())).transpose();
    let email = email.map_err(|error| Problem::new(Code::InvalidParameter, format!("email: {error}")))?;
    call.query(Lane::Quick, move |db| {
        let data = match &email {
            Some(email) => Vec::from_iter(lists::guest(db, email)?),
            None => lists::guests(db, q.as_ref().map(|q| q.reveal().as_str()))?,
        };
        Ok(Page { data, next_cursor: None })
    })
    .await
}
