//! The columns of custom fields, which follow the others in a product export. They have the headers of Shopify's metafields.

use std::cell::RefCell;
use std::collections::BTreeSet;

use shop::catalog::{FieldDefinition, FieldValue, ProductDetails, Slug};

use super::Cell;
use super::sheet::{json, text};
use crate::product_columns::Column;

#[derive(Debug, Clone, Default)]
pub struct FieldColumns {
    fields: Vec<FieldDefinition>,
    /// A definition is written once, with the first product that has the field.
    written: RefCell<BTreeSet<Slug>>,
}

impl FieldColumns {
    pub fn of(fields: Vec<FieldDefinition>) -> Self {
        Self { fields, written: RefCell::default() }
    }

    pub(super) fn header(&self) -> impl Iterator<Item = Cell> {
        let named = self
            .fields
            .iter()
            .map(|field| Cell::text(format!("{} (product.metafields.custom.{})", field.label, field.key)));
        let own = [Column::FieldTranslations, Column::FieldDefinitions].map(|it| Cell::plain(it.names()[0]));
        named.chain(own).filter(|_| !self.fields.is_empty())
    }

    /// `details` are `None` below a product's first row.
    pub(super) fn cells(&self, details: Option<&ProductDetails>) -> Vec<Cell> {
        if self.fields.is_empty() {
            return Vec::new();
        }
        let mut cells = Vec::new();
        let mut new = Vec::new();
        for field in &self.fields {
            let value = details.and_then(|details| details.fields.get(&field.key));
            cells.push(text(value.map(field_text)));
            if value.is_some() && self.written.borrow_mut().insert(field.key.clone()) {
                new.push(field);
            }
        }
        cells.extend([json(&details.map(|details| &details.field_translations)), json(&new)]);
        cells
    }
}

/// Returns a value as a cell has it. A list is JSON only if semicolons cannot separate its items.
pub(crate) fn field_text(value: &FieldValue) -> String {
    match value {
        FieldValue::List(items)
            if items.iter().any(|item| item.contains(';') || item.starts_with(['[', '{'])) =>
        {
            serde_json::json!(items).to_string()
        }
        FieldValue::Boolean(truth) => truth.to_string().to_uppercase(),
        _ => value.items().join("; "),
    }
}
