//! The custom fields in a product's form.

use serde_json::{Value, json};
use shop::catalog::{FieldType, FieldValue, ProductDetails, fields};
use shopnode_api_types::catalog::read_field_value;
use shopnode_api_types::media::MediaKind;
use shopnode_base::language::Language;
use shopnode_files::import::{Decimal, field_number};
use shopnode_gateway::Problem;

use super::wrong;
use crate::kit::{Form, Page, listed_pages};

/// Returns what the inputs need, and brings the values into the form of their types. One that does not fit becomes a text.
pub(super) async fn prepare(page: &Page, details: &mut ProductDetails) -> Result<Value, Problem> {
    let all = page.call.read(|view| Ok(fields(view)?)).await?.value;
    let mut pages = None;
    if all.iter().any(|field| field.kind == FieldType::Page) {
        let listed = listed_pages(page).await?;
        pages = listed.map(|listed| Vec::from_iter(listed.into_iter().map(|it| (it.slug, it.title))));
    }
    let mut misfits = Vec::new();
    for field in &all {
        let Some(value) = details.fields.get_mut(&field.key) else { continue };
        *value = read_field_value(field, value).ok().flatten().unwrap_or_else(|| {
            misfits.push(&field.key);
            FieldValue::Text(value.items().join(", "))
        });
    }
    Ok(json!({"fields": all, "pages": pages, "misfits": misfits}))
}

/// Stores uploaded videos, and reads each changed number in the member's language, in which `1.500` may be fifteen hundred.
pub(super) async fn read(page: &Page, form: &Form, details: &mut ProductDetails) -> Result<(), Problem> {
    let sign = if page.language == Language::GERMAN { Decimal::Comma } else { Decimal::Point };
    let changes = form.changes()?;
    for field in form.call.read(|view| Ok(fields(view)?)).await?.value {
        let name = format!("details/fields/={}", field.key);
        let is_typed = changes.iter().any(|change| change.name == name && !change.after.is_null());
        let value = match field.kind {
            FieldType::Number if is_typed => Some(
                field_number(&field, form.text(&name), Some(sign)).map_err(|detail| wrong(&name, detail))?,
            ),
            FieldType::Video => form.media(&format!("video-{}", field.key), MediaKind::Video).await?,
            _ => None,
        };
        details.fields.extend(value.map(|value| (field.key, FieldValue::Text(value))));
    }
    Ok(())
}
