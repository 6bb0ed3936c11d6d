//! Line fields and checkout fields in the storefront's forms.

use serde::Serialize;
use shop::Money;
use shop::catalog::{
    Filled, FilledField, LineField, LineFieldCause, LineFieldType, LineFieldValue, LineFieldValues,
    LineFields, Slug, sku,
};
use shopnode_api_types::line_field::read_values;
use shopnode_api_types::order::LineInput;
use shopnode_gateway::{Call, Problem};

use super::offer::Offered;
use super::visit::Visit;
use crate::form::Form;

/// What the names of inputs start with. A form is read without the definitions, so a value whose field has been removed since is
/// refused instead of dropped.
const TEXT: &str = "field-";
const CHECKBOX: &str = "check-";

#[derive(Serialize)]
pub struct FieldInput {
    name: String,
    label: String,
    #[serde(rename = "type")]
    kind: LineFieldType,
    is_required: bool,
    /// Null unless it is a text.
    max_length: Option<u32>,
    /// The values and labels to choose from.
    choices: Vec<(String, String)>,
    surcharge: Option<Money>,
    /// False if the surcharge has no amount in the visitor's currency.
    is_available: bool,
    value: String,
    /// The name of a text in `[line_field]`.
    error: Option<&'static str>,
}

impl FieldInput {
    /// `refused` is the form that was sent.
    pub fn of_product(visit: &Visit, offered: &Offered<'_>, refused: Option<&Form>) -> Vec<Self> {
        let definitions = &offered.product.details.line_fields;
        let currency = visit.frame.currency;
        let filled =
            refused.map(|form| Filled::of(definitions, &values(form), Some(currency))).unwrap_or_default();
        Vec::from_iter(definitions.iter().map(|field| {
            let amount = field.surcharge_in(currency);
            let surcharge = amount.filter(|amount| *amount > 0).and_then(|amount| {
                offered.amount(offered.product.variants.first()?, Money::new(amount, currency))
            });
            let input = Self::of(field, refused, &filled, &|text| offered.translate(text));
            Self { surcharge, is_available: amount.is_some(), ..input }
        }))
    }

    pub fn of_checkout(visit: &Visit, form: &Form, filled: &Filled) -> Vec<Self> {
        let definitions = visit.settings.checkout_fields.iter();
        definitions
            .map(|field| Self::of(field, Some(form), filled, &|text| visit.frame.translate(text)))
            .collect()
    }

    fn of(
        field: &LineField,
        form: Option<&Form>,
        filled: &Filled,
        translate: &dyn Fn(&str) -> String,
    ) -> Self {
        let name = name(&field.key, field.kind);
        let error =
            filled.errors.iter().find(|error| error.key == field.key).map(|error| match error.cause {
                LineFieldCause::Missing if field.kind == LineFieldType::Checkbox => "unchecked",
                LineFieldCause::Missing => "missing",
                LineFieldCause::TooLong => "too_long",
                LineFieldCause::Characters => "characters",
                LineFieldCause::NotOffered => "changed",
                LineFieldCause::NoPrice => "no_price",
            });
        Self {
            value: form.map_or("", |form| form.text(&name)).to_owned(),
            name,
            label: translate(&field.label),
            kind: field.kind,
            is_required: field.required,
            max_length: field.length_limit(),
            choices: field.choices.iter().map(|choice| (choice.clone(), translate(choice))).collect(),
            surcharge: None,
            is_available: true,
            error,
        }
    }
}

fn name(key: &Slug, kind: LineFieldType) -> String {
    format!("{}{key}", if kind == LineFieldType::Checkbox { CHECKBOX } else { TEXT })
}

/// Returns the names and values of a form's inputs for fields.
pub fn inputs(form: &Form) -> impl Iterator<Item = (&str, &str)> {
    form.pairs().filter(|(name, _)| key(name).is_some()).take(LineField::MAX_COUNT)
}

fn key(name: &str) -> Option<Slug> {
    name.strip_prefix(TEXT).or(name.strip_prefix(CHECKBOX))?.parse().ok()
}

pub fn values(form: &Form) -> LineFieldValues {
    let values = inputs(form).filter_map(|(name, typed)| {
        let value = if name.starts_with(CHECKBOX) {
            LineFieldValue::Checked(!typed.is_empty())
        } else {
            typed.into()
        };
        Some((key(name)?, value))
    });
    read_values(LineFieldValues(values.collect()))
}

/// Returns the form in which these values were entered.
pub fn form_of(fields: &[FilledField]) -> Form {
    Form::of(fields.iter().map(|field| (name(&field.key, field.kind), field.value.text().unwrap_or("on"))))
}

/// Returns the name of the text in `[problem]` for values with errors. `otherwise` asks to check the fields on the page.
pub fn problem(filled: &Filled, otherwise: &'static str) -> Option<&'static str> {
    let has_changed = filled.errors.iter().any(|error| error.cause == LineFieldCause::NotOffered);
    filled.errors.first().map(|_| if has_changed { "fields_changed" } else { otherwise })
}

/// Replaces the items of a link or of an earlier order with `None` if their values do not suit today's fields.
pub async fn orderable(
    call: &Call,
    mut items: Vec<Option<LineInput>>,
) -> Result<Vec<Option<LineInput>>, Problem> {
    let found = call.app.read_lines(items.len(), move |view| {
        let mut definitions = LineFields::default();
        for item in &mut items {
            if let Some(line) = item
                && let Some(record) = sku(view, &line.sku)?
                && !definitions.fill(view, &record, &line.fields, None)?.errors.is_empty()
            {
                *item = None;
            }
        }
        Ok(items)
    });
    Ok(found.await?.value)
}
