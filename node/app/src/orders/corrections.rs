//! Corrects the addresses of an order.

use serde_json::Value;
use shop::ids::OrderId;
use shop::order::queries;
use shopnode_api_types::order::ContactPatch;
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision};

use super::order_not_found;

/// Corrects an order's addresses, email address or phone number with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `invalid_value`, `precondition_failed`, `conflict` if the amounts would differ, and as [`Call::execute`].
pub async fn correct_contact(
    call: &Call,
    id: OrderId,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| queries::get(view, id)?.ok_or_else(order_not_found)).await?;
    let mut command = ContactPatch::command(id, &current.value, patch)?;
    command.if_revision = expected.revision(command.if_revision);
    call.execute(command, fingerprint).await
}
