//! Erases a person's carts, in as many commands as they need.

use shop::cart::EraseCarts;
use shop::cart::queries::{MAX_ERASED, of_person};
use shop::ids::{CartId, CustomerId};
use shop::user::Customer;
use shopnode_gateway::{Call, Problem};

/// Deletes the carts whose checkout has this email address.
pub(super) async fn erase_of_address(call: &Call, email: String) -> Result<(), Problem> {
    let carts = call.read(move |view| Ok(of_person(view, &[], Some(&email))?)).await?.value;
    erase(call, &carts).await
}

/// Deletes a customer's carts if they are more than the customer's erasure takes with it. After that, nothing leads to them.
pub(super) async fn erase_if_many(call: &Call, id: CustomerId, customer: Customer) -> Result<(), Problem> {
    // An API client can give its customers any address, which must not reach the carts of others.
    let personal = customer.personal.as_ref().filter(|_| customer.owner.is_none());
    let email = personal.and_then(|personal| personal.reveal().email_address().cloned());
    let carts = call.read(move |view| Ok(of_person(view, &[id], email.as_deref())?)).await?.value;
    if carts.len() > MAX_ERASED { erase(call, &carts).await } else { Ok(()) }
}

async fn erase(call: &Call, carts: &[CartId]) -> Result<(), Problem> {
    for some in carts.chunks(MAX_ERASED) {
        call.execute_further(EraseCarts { carts: some.to_vec() }).await?;
    }
    Ok(())
}
