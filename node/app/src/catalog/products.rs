//! Saves products, and decides which of their fields a caller sees.

use serde_json::Value;
use shop::Code;
use shop::catalog::{Product, product};
use shop::ids::ProductId;
use shop::user::Scope;
use shopnode_api_types::catalog::{ProductInput, ProductView, patch_product};
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision};

use super::images::confirm_images;

pub fn product_not_found() -> Problem {
    Problem::new(Code::NotFound, "product not found")
}

/// Creates a product, once a majority of the voters stores its images.
///
/// # Errors
/// `invalid_value`, `no_quorum`, and as [`Call::execute`].
pub async fn create_product(
    call: &Call,
    input: ProductInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = input.command()?;
    confirm_images(call, &command.content).await?;
    call.execute(command, fingerprint).await
}

/// Updates a product with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`create_product`].
pub async fn update_product(
    call: &Call,
    id: ProductId,
    input: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read(move |view| product(view, id)?.ok_or_else(product_not_found)).await?;
    let mut command = patch_product(id, &current.value, input)?;
    confirm_images(call, &command.content).await?;
    // The state machine compares the revision. A repeated request therefore gets its first response, whatever the
    // revision is now.
    command.if_revision = expected.revision(command.if_revision);
    call.execute(command, fingerprint).await
}

/// Returns how the caller sees products. A client that only reads the catalogue learns no costs.
pub fn shown_to(call: &Call) -> impl Fn(ProductId, &Product) -> ProductView + use<> {
    let (sees_all, now) =
        (call.principal.is_staff() || call.principal.has(Scope::CatalogWrite), call.app.clock.now());
    move |id, product| {
        let view = ProductView::of(id, product);
        if sees_all { view } else { view.without_secrets(now) }
    }
}
