//! Corrects the addresses and the fields of an order.

use serde_json::Value;
use shop::Code;
use shop::ids::OrderId;
use shop::order::queries;
use shop::user::Scope;
use shopnode_api_types::line_field::FieldCorrection;
use shopnode_api_types::order::ContactPatch;
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision, recent_staff};

use super::order_not_found;

/// Corrects an order's addresses, email address or phone number with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `invalid_value`, `precondition_failed`, `conflict` if the amounts would differ, `forbidden` or
/// `recent_sign_in_needed` for the email address of an order with gift cards, and as [`Call::execute`].
pub async fn correct_contact(
    call: &Call,
    id: OrderId,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| queries::get(view, id)?.ok_or_else(order_not_found)).await?;
    let mut command = ContactPatch::command(id, &current.value, patch)?;
    let email = current.value.personal.as_ref().map(|personal| &personal.reveal().email);
    if current.value.has_gift_cards() && email != Some(&command.contact.reveal().email) {
        authorize_card_address(call)?;
    }
    command.if_revision = expected.revision(command.if_revision);
    call.execute(command, fingerprint).await
}

/// Corrects what the buyer has entered into fields. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `invalid_value`, `precondition_failed`, `conflict` if the amounts would differ, and as [`Call::execute`].
pub async fn correct_fields(
    call: &Call,
    id: OrderId,
    correction: FieldCorrection,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| queries::get(view, id)?.ok_or_else(order_not_found)).await?;
    call.execute(correction.command(id, Some(expected.revision(current.value.revision))), fingerprint).await
}

/// The new address gets the cards, so this requires what resending a card does.
fn authorize_card_address(call: &Call) -> Result<(), Problem> {
    if !call.principal.has(Scope::PaymentsWrite) {
        let detail = "changing the email address of an order with gift cards requires the scope payments:write: ask a manager";
        return Err(Problem::at(Code::Forbidden, "/email", detail));
    }
    recent_staff(&call.principal, call.app.clock.now())
}
