//! Saves the definitions of custom fields, and checks a product's values against them.

use serde_json::{Value, json};
use shop::catalog::{
    DeleteField, DeletedFields, Field, FieldDefinition, Fields, Outcome, ProductDetails, PutField, Slug,
};
use shop::{Code, Halt, detail};
use shopnode_api_types::catalog::{read_field, read_product_fields};
use shopnode_api_types::{from_value, merge_patch};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, expected_revision, unexpected};
use storage::Read;

use super::images::confirm_urls;

/// # Errors
/// `not_found`.
pub async fn find_field(call: &Call, key: &Slug) -> Result<ReadResult<Field>, Problem> {
    let missing = || Problem::new(Code::NotFound, format!("there is no custom field {key}"));
    call.read_records(|view| view.get::<Fields>(key)?.ok_or_else(missing)).await
}

/// # Errors
/// `invalid_value`, `already_exists`, `limit_reached`, and as [`Call::execute`].
pub async fn create_field(
    call: &Call,
    definition: FieldDefinition,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, Field), Problem> {
    let definition = read_field(definition)?;
    let key = &definition.key;
    let was_deleted =
        call.read_records(|view| Ok(view.contains::<DeletedFields>(key)? && !view.contains::<Fields>(key)?));
    if was_deleted.await?.value && definition.is_public {
        let detail = detail!(
            "a deleted field had the key {key}, and products still have its values: create the field as private and check them before you make it public, or choose another key",
            key
        );
        return Err(Problem::at(Code::InvalidValue, "/is_public", detail));
    }
    saved(call.execute(PutField { replaces: None, definition }, fingerprint).await?)
}

/// Updates a definition with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `invalid_value`, `precondition_failed`, and as [`Call::execute`].
pub async fn update_field(
    call: &Call,
    key: &Slug,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, Field), Problem> {
    let current = find_field(call, key).await?.value;
    let replaces = Some(expected_revision(&call.headers)?.revision(current.revision));
    let definition = read_field(from_value(merge_patch(json!(current.definition), patch))?)?;
    if definition.key != *key {
        return Err(Problem::at(
            Code::InvalidValue,
            "/key",
            "a key cannot be changed: change the label instead",
        ));
    }
    saved(call.execute(PutField { replaces, definition }, fingerprint).await?)
}

/// Deletes a definition. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn delete_field(call: &Call, key: Slug) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let command = DeleteField { key, if_revision: None };
    call.execute_if_match(expected, command, call.no_body(), |command, revision| {
        command.if_revision = revision
    })
    .await
}

fn saved(done: CommandResult) -> Result<(CommandResult, Field), Problem> {
    let shop::Outcome::Catalog(Outcome::Field(field)) = done.outcome.clone() else {
        return Err(unexpected(&done.outcome));
    };
    Ok((done, field))
}

/// Returns the details with each new value in the form of its type, once the videos that they name are stored.
pub(super) async fn check_values(
    call: &Call,
    mut details: ProductDetails,
    stored: &ProductDetails,
) -> Result<ProductDetails, Problem> {
    if details.fields == stored.fields && details.field_translations == stored.field_translations {
        return Ok(details);
    }
    let stored = stored.clone();
    let checked = call.read(move |view| match read_product_fields(view, &mut details, &stored) {
        Ok(videos) => Ok((details, videos)),
        Err(Halt::Rejected(rejection)) => Err(rejection.into()),
        Err(Halt::Fault(fault)) => Err(fault.into()),
    });
    let (details, videos) = checked.await?.value;
    let urls = videos.iter().map(|(at, url)| (at.clone(), url.as_str())).collect();
    confirm_urls(call, urls).await?;
    Ok(details)
}
