//! A signed-in customer's addresses.

use shop::private::Private;
use shop::user::{Address, Customer, MAX_ADDRESSES, UpdateCustomer, customer};
use shop::{Code, Rejection};
use shopnode_api_types::Checks;
use shopnode_api_types::user::read_address;
use shopnode_gateway::{Call, CommandResult, Problem};

use super::account::update_if_match;
use super::{current_customer, customer_not_found, load_customer};

/// Adds an address at the end of the customer's list.
///
/// # Errors
/// `invalid_value` with the invalid fields, `limit_reached`, and as [`Call::execute_if_match`].
pub async fn add(call: &Call, input: &Address, fingerprint: [u8; 32]) -> Result<ChangedAddresses, Problem> {
    let address = checked(input)?;
    change_addresses(call, fingerprint, None, |addresses| {
        if addresses.len() >= MAX_ADDRESSES {
            let detail = format!("a customer can have at most {MAX_ADDRESSES} addresses: remove one first");
            return Err(Problem::new(Code::LimitReached, detail));
        }
        addresses.push(address);
        Ok(())
    })
    .await
}

/// Replaces the address at a position of the customer's list. `revision` is that of the list that the customer has seen, if the
/// request has no `If-Match`.
///
/// # Errors
/// `invalid_value` with the invalid fields, `not_found`, `precondition_failed`, and as [`Call::execute_if_match`].
pub async fn replace(
    call: &Call,
    position: u8,
    input: &Address,
    fingerprint: [u8; 32],
    revision: Option<u64>,
) -> Result<ChangedAddresses, Problem> {
    let address = checked(input)?;
    change_addresses(call, fingerprint, revision, |addresses| {
        *addresses.get_mut(usize::from(position)).ok_or_else(no_address)? = address;
        Ok(())
    })
    .await
}

/// Removes the address at a position of the customer's list. `revision` is as in [`replace`].
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute_if_match`].
pub async fn remove(
    call: &Call,
    position: u8,
    fingerprint: [u8; 32],
    revision: Option<u64>,
) -> Result<ChangedAddresses, Problem> {
    let position = usize::from(position);
    change_addresses(call, fingerprint, revision, |addresses| {
        if position >= addresses.len() {
            return Err(no_address());
        }
        addresses.remove(position);
        Ok(())
    })
    .await
}

fn no_address() -> Problem {
    Problem::new(Code::NotFound, "no address exists at this position")
}

fn checked(input: &Address) -> Result<Address, Rejection> {
    let mut checks = Checks::new();
    let address = read_address(&mut checks, "", input);
    checks.finish()?;
    Ok(address)
}

/// The result of a change of a customer's addresses, and the customer after it.
pub struct ChangedAddresses {
    pub done: CommandResult,
    pub customer: Customer,
}

async fn change_addresses(
    call: &Call,
    fingerprint: [u8; 32],
    revision: Option<u64>,
    change: impl FnOnce(&mut Vec<Address>) -> Result<(), Problem>,
) -> Result<ChangedAddresses, Problem> {
    let id = current_customer(call)?;
    let (current, mut personal) = load_customer(call, id).await?;
    if revision.is_some_and(|seen| seen != current.revision) {
        return Err(Problem::new(
            Code::PreconditionFailed,
            "the customer's data has changed since it was read",
        ));
    }
    change(&mut personal.addresses)?;
    let command =
        UpdateCustomer { id, client: None, if_revision: current.revision, personal: Private(personal) };
    let done = update_if_match(call, command, fingerprint).await?;
    let seen = call
        .read_after(done.index, move |view| customer(view, id, None)?.ok_or_else(customer_not_found))
        .await?;
    Ok(ChangedAddresses { done, customer: seen.value })
}
