//! Saves categories, once the images and products that they name exist.

use serde_json::Value;
use shop::Code;
use shop::catalog::{CategoryDetails, Products, Slug, category};
use shop::ids::ProductId;
use shopnode_api_types::catalog::{CategoryInput, patch_category};
use shopnode_api_types::{Checks, IfMatch, item};
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision};
use storage::Read;

use super::images::confirm_urls;

pub fn category_not_found() -> Problem {
    Problem::new(Code::NotFound, "category not found")
}

/// Creates a category.
///
/// # Errors
/// `invalid_value`, `no_quorum`, and as [`Call::execute`].
pub async fn create_category(
    call: &Call,
    input: CategoryInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = input.command()?;
    confirm(call, &command.details, &[]).await?;
    call.execute(command, fingerprint).await
}

/// Updates a category with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`create_category`].
pub async fn update_category(
    call: &Call,
    slug: Slug,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let mut expected = expected_revision(&call.headers)?;
    let current =
        call.read_records(|view| category(view, &slug)?.ok_or_else(category_not_found)).await?.value;
    let is_only_title = patch.get("title").is_some() && patch.get("details").is_none();
    let command = patch_category(slug, &current, patch)?;
    if let Some(details) = &command.details {
        confirm(call, details, &current.details.products).await?;
    }
    // The rest of the command comes from the revision that was read.
    if !is_only_title {
        expected = IfMatch::OneOf(vec![expected.revision(current.revision)]);
    }
    call.execute_if_match(expected, command, fingerprint, |command, revision| command.if_revision = revision)
        .await
}

/// `known` are the products that were picked before. They may have been deleted since.
async fn confirm(call: &Call, details: &CategoryDetails, known: &[ProductId]) -> Result<(), Problem> {
    confirm_urls(
        call,
        Vec::from_iter(details.image.as_deref().map(|url| ("/details/image".to_owned(), url))),
    )
    .await?;
    let added: Vec<(usize, ProductId)> =
        details.products.iter().copied().enumerate().filter(|(_, id)| !known.contains(id)).collect();
    if added.is_empty() {
        return Ok(());
    }
    let checked = call.read(move |view| {
        let mut checks = Checks::new();
        for (at, id) in added {
            if !view.contains::<Products>(&id)? {
                checks.fail(item("/details/products", at), format!("there is no product {id}"));
            }
        }
        Ok(checks.finish()?)
    });
    checked.await.map(drop)
}
