//! Line fields and checkout fields: their definitions, and values as people type them. Apply compares the two.

use serde::{Deserialize, Serialize};
use shop::catalog::{LineField, LineFieldType, LineFieldValue, LineFieldValues};
use shop::ids::OrderId;
use shop::order::CorrectFields;
use shop::{Private, detail, input};
use unicode_normalization::UnicodeNormalization;
use unicode_segmentation::UnicodeSegmentation;
use utoipa::ToSchema;

use crate::pricing::check_amounts;
use crate::{Checks, item, member};

const MAX_CHOICES: usize = 100;

/// What has the definitions.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Owner {
    Product,
    GiftCard,
    Checkout,
}

/// The body of `PATCH /admin/v1/orders/{id}/fields`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FieldCorrection {
    /// The position of a line, from 0. Omit it to correct the checkout fields.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u16>,
    /// The values that change.
    #[serde(default)]
    pub fields: LineFieldValues,
}

impl FieldCorrection {
    pub fn command(mut self, order: OrderId, if_revision: Option<u64>) -> CorrectFields {
        self.fields.0.values_mut().for_each(clean_value);
        CorrectFields { order, line: self.line, values: self.fields, if_revision }
    }
}

/// Returns values as commands carry them: cleaned, counted, and without the empty ones.
pub fn read_values(mut values: LineFieldValues) -> LineFieldValues {
    values.0.values_mut().for_each(clean_value);
    values.0.retain(|_, value| !value.is_empty());
    values
}

fn clean_value(value: &mut LineFieldValue) {
    if let LineFieldValue::Text { text: Private(text), length } = value {
        *text = clean(text);
        *length = text.graphemes(true).count() as u32;
    }
}

/// Texts that look the same become equal, whichever keyboard or program they come from.
fn clean(typed: &str) -> String {
    let lines = Vec::from_iter(typed.replace("\r\n", "\n").split(input::is_line_end).map(input::line));
    lines.join("\n").trim_matches('\n').nfc().collect()
}

pub(crate) fn read_definitions(checks: &mut Checks, pointer: &str, fields: &mut [LineField], owner: Owner) {
    checks.length(pointer, fields.len(), 0..=LineField::MAX_COUNT, detail!("fields"));
    for position in 0..fields.len().min(LineField::MAX_COUNT) {
        let pointer = item(pointer, position);
        read_definition(checks, &pointer, &mut fields[position], owner);
        let earlier = &fields[..position];
        let field = &fields[position];
        if earlier.iter().any(|other| other.label == field.label) {
            checks.fail(member(&pointer, "label"), detail!("an earlier field has the same label"));
        } else if earlier.iter().any(|other| other.key == field.key) {
            checks.fail(member(&pointer, "key"), detail!("an earlier field has the same key"));
        }
        if field.kind == LineFieldType::PurchaseOrder
            && (owner != Owner::Checkout || earlier.iter().any(|other| other.kind == field.kind))
        {
            checks.fail(
                member(&pointer, "type"),
                detail!("only one checkout field can be the purchase order number"),
            );
        }
    }
}

fn read_definition(checks: &mut Checks, pointer: &str, field: &mut LineField, owner: Owner) {
    let at = |name| member(pointer, name);
    field.label = input::line(&field.label);
    checks.line(&at("label"), &field.label, 1..=200);
    let most = if field.kind == LineFieldType::PurchaseOrder {
        LineField::DEFAULT_LENGTH
    } else {
        LineField::MAX_LENGTH
    };
    match field.length_limit() {
        Some(limit) => {
            checks.length(&at("max_length"), limit as usize, 1..=most as usize, detail!("characters"))
        }
        None if field.max_length.is_some() => {
            checks.fail(at("max_length"), detail!("only a text has a maximum length"))
        }
        None => {}
    }
    if field.kind == LineFieldType::Choice {
        checks.length(&at("choices"), field.choices.len(), 1..=MAX_CHOICES, detail!("choices"));
    } else if !field.choices.is_empty() {
        checks.fail(at("choices"), detail!("remove the choices, or change the type to a choice"));
    }
    for position in 0..field.choices.len().min(MAX_CHOICES) {
        let choice = clean(&field.choices[position]);
        let pointer = item(&at("choices"), position);
        checks.line(&pointer, &choice, 1..=100);
        if field.choices[..position].contains(&choice) {
            checks.fail(pointer, detail!("\"{choice}\" is listed twice", choice));
        }
        field.choices[position] = choice;
    }
    check_amounts(checks, &at("surcharge"), &field.surcharge);
    let refusal = match owner {
        Owner::Product => return,
        Owner::GiftCard => detail!("a gift card is worth its price, so its fields cannot have a surcharge"),
        // Tax, refunds and invoices know only lines and shipping.
        Owner::Checkout => {
            "a checkout field cannot have a surcharge: use a product's field or a shipping method"
        }
    };
    if !field.surcharge.is_empty() {
        checks.fail(at("surcharge"), refusal);
    }
}
