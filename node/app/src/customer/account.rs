//! A signed-in customer updates or erases their own data.

use serde_json::Value;
use shop::Code;
use shop::order::queries::list_of_owner;
use shop::pagination::each;
use shop::user::UpdateCustomer;
use shopnode_api_types::user::patch_customer;
use shopnode_gateway::{Call, CommandResult, Problem, optional_revision};

use super::email::require_recent_sign_in;
use super::privacy::{awaits_shipment, erase_other_roles};
use super::{current_customer, erase_customer, load_customer};
use crate::invoices::retention::Erased;

/// Changes the customer's own data by a merge patch.
///
/// # Errors
/// `invalid_value` with the invalid fields, and as [`Call::execute_if_match`].
pub async fn update_details(
    call: &Call,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let id = current_customer(call)?;
    let (current, personal) = load_customer(call, id).await?;
    let command = patch_customer(id, &current, None, patch)?;
    if command.personal.reveal().email != personal.email {
        return Err(Problem::at(
            Code::InvalidValue,
            "/email",
            "use PUT /store/v1/me/email to change the email address",
        ));
    }
    update_if_match(call, command, fingerprint).await
}

/// Erases the customer's personal data, and ends all sessions.
///
/// # Errors
/// `recent_sign_in_needed`, `conflict` while an order is still to be shipped, and as [`Call::submit`].
pub async fn erase_account(call: &Call) -> Result<Erased, Problem> {
    require_recent_sign_in(call)?;
    let id = current_customer(call)?;
    let is_waiting = call.read(move |view| {
        for entry in each(|after, limit| list_of_owner(view, None, Some(id), true, after, limit)) {
            if awaits_shipment(&entry?.1) {
                return Ok(true);
            }
        }
        Ok(false)
    });
    if is_waiting.await?.value {
        let detail = "an order has not been shipped yet, and would lose its address: cancel it, or wait until it is shipped";
        return Err(Problem::new(Code::Conflict, detail));
    }
    // The account goes last, so that the customer can repeat a request that stops half-way.
    let invoices_kept_until = erase_other_roles(call, id).await?;
    Ok(Erased { invoices_kept_until, ..erase_customer(call, id, None).await? })
}

/// Executes a change of the customer. The record must still have the revision in `If-Match`, or without that field the revision
/// that was read.
pub(crate) async fn update_if_match(
    call: &Call,
    command: UpdateCustomer,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = optional_revision(&call.headers)?;
    let with = |command: &mut UpdateCustomer, revision: Option<u64>| {
        command.if_revision = revision.unwrap_or(command.if_revision);
    };
    call.execute_if_match(expected, command, fingerprint, with).await
}
