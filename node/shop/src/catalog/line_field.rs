//! What buyers fill in when they order, such as an engraving, and what it costs.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use crate::catalog::{FilledField, LineFieldValue, LineFieldValues, SkuRecord, Slug, indexed_product};
use crate::codes::Code;
use crate::ids::ProductId;
use crate::money::{Currency, Money};
use crate::rejection::{At, Rejection};
use crate::{Detail, detail};

/// One character can have any number of combining marks, so its length does not bound a text.
const MAX_TEXT_BYTES: usize = 8_000;

/// A field that the buyer fills in, for a line or at checkout.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LineField {
    pub key: Slug,
    #[schema(min_length = 1, max_length = 200, example = "Engraving")]
    pub label: String,
    #[serde(rename = "type")]
    pub kind: LineFieldType,
    /// A required checkbox must be checked.
    #[serde(default)]
    pub required: bool,
    /// The maximum number of characters of a text, counted as grapheme clusters. Defaults to 100.
    #[serde(default)]
    #[schema(minimum = 1, maximum = 500)]
    pub max_length: Option<u32>,
    #[serde(default)]
    #[schema(max_items = 100)]
    pub choices: Vec<String>,
    /// What each unit costs more if the field is filled in, once for each currency. It includes tax if the product's price
    /// does. The field cannot be filled in for any other currency. Not for gift cards or checkout fields.
    #[serde(default)]
    pub surcharge: Vec<Money>,
}

/// The type of a line field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LineFieldType {
    Text,
    Choice,
    Checkbox,
    /// A text that can have line breaks.
    Textarea,
    /// A text that becomes the order's `details.purchase_order`. Only for a checkout field.
    PurchaseOrder,
}

/// Values that were checked against their definitions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filled {
    /// All values, also wrong ones, in the order of the definitions.
    pub fields: Vec<FilledField>,
    /// What they add to the price of a unit, in minor units.
    pub surcharge: i64,
    pub errors: Vec<LineFieldError>,
}

/// Stored responses repeat an error, so it never quotes the value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineFieldError {
    pub key: Slug,
    pub cause: LineFieldCause,
    pub detail: Detail,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LineFieldCause {
    Missing,
    TooLong,
    Characters,
    /// The field, the type of value or the choice does not exist.
    NotOffered,
    NoPrice,
}

impl LineField {
    pub const MAX_COUNT: usize = 10;
    pub const DEFAULT_LENGTH: u32 = 100;
    pub const MAX_LENGTH: u32 = 500;

    /// Returns the maximum number of characters, if the field is a text.
    pub fn length_limit(&self) -> Option<u32> {
        let is_text = !matches!(self.kind, LineFieldType::Choice | LineFieldType::Checkbox);
        is_text.then(|| self.max_length.unwrap_or(Self::DEFAULT_LENGTH))
    }

    /// Returns the texts that a translation can replace.
    pub fn texts(&self) -> impl Iterator<Item = &String> {
        [&self.label].into_iter().chain(&self.choices)
    }

    /// Returns `None` if the field has a surcharge, but not in this currency.
    pub fn surcharge_in(&self, currency: Currency) -> Option<i64> {
        let own = self.surcharge.iter().find(|money| money.currency == currency);
        own.map(|money| money.amount).or(self.surcharge.is_empty().then_some(0))
    }

    fn check(&self, value: Option<&LineFieldValue>) -> Option<(LineFieldCause, Detail)> {
        use LineFieldCause::{Characters, Missing, NotOffered, TooLong};

        let label = &self.label;
        let (text, length) = match (value, self.kind) {
            (None, _) => return self.required.then(|| (Missing, detail!("\"{label}\" is required", label))),
            (Some(LineFieldValue::Checked(_)), LineFieldType::Checkbox) => return None,
            (_, LineFieldType::Checkbox) => {
                return Some((NotOffered, detail!("\"{label}\" is a checkbox, and takes no text", label)));
            }
            (Some(LineFieldValue::Checked(_)), _) => {
                return Some((NotOffered, detail!("\"{label}\" takes a text", label)));
            }
            (Some(LineFieldValue::Text { text, length }), _) => (text.reveal(), *length),
        };
        let Some(most) = self.length_limit() else {
            let detail =
                || detail!("\"{label}\" must be one of: {choices}", label, choices = self.choices.join(", "));
            return (!self.choices.contains(text)).then(|| (NotOffered, detail()));
        };
        // `details.purchase_order` has its limit in code points.
        let length =
            if self.kind == LineFieldType::PurchaseOrder { text.chars().count() as u32 } else { length };
        if length > most {
            Some((TooLong, detail!("\"{label}\" can have at most {most} characters", label, most)))
        } else if text.contains('\n') && self.kind != LineFieldType::Textarea {
            Some((Characters, detail!("\"{label}\" must be on one line", label)))
        } else if text.len() > MAX_TEXT_BYTES || text.chars().any(|c| c.is_control() && c != '\n') {
            Some((
                Characters,
                detail!("\"{label}\" has control characters, or too many combining ones", label),
            ))
        } else {
            None
        }
    }
}

impl Filled {
    /// Checks values, and adds up their surcharges if there is a currency.
    pub fn of(definitions: &[LineField], values: &LineFieldValues, currency: Option<Currency>) -> Self {
        let mut filled = Self::default();
        for field in definitions {
            let key = &field.key;
            let label = &field.label;
            let value = values.get(&field.key);
            let mut error = field.check(value);
            if let Some(currency) = currency.filter(|_| value.is_some()) {
                match field.surcharge_in(currency) {
                    Some(amount) => filled.surcharge = filled.surcharge.saturating_add(amount),
                    None => {
                        let detail = detail!("\"{label}\" has no price in {currency}", label, currency);
                        error = Some((LineFieldCause::NoPrice, detail));
                    }
                }
            }
            filled.fields.extend(value.cloned().map(|value| FilledField {
                key: key.clone(),
                label: label.clone(),
                kind: field.kind,
                value,
            }));
            filled.errors.extend(error.map(|(cause, detail)| LineFieldError {
                key: key.clone(),
                cause,
                detail,
            }));
        }
        for (key, value) in &values.0 {
            if !value.is_empty() && definitions.iter().all(|field| field.key != *key) {
                let kind =
                    if value.text().is_some() { LineFieldType::Textarea } else { LineFieldType::Checkbox };
                filled.fields.push(FilledField {
                    key: key.clone(),
                    label: key.to_string(),
                    kind,
                    value: value.clone(),
                });
                let detail = detail!("there is no field \"{key}\"", key);
                filled.errors.push(LineFieldError {
                    key: key.clone(),
                    cause: LineFieldCause::NotOffered,
                    detail,
                });
            }
        }
        filled
    }

    /// Rejects values with errors. `pointer` is the place of the values in a request.
    pub fn check(&self, pointer: impl std::fmt::Display) -> Result<(), Rejection> {
        let Some(first) = self.errors.first() else { return Ok(()) };
        let errors = self.errors.iter().map(|error| At {
            pointer: format!("{pointer}/{}", error.key),
            code: Code::InvalidValue,
            detail: error.detail.clone(),
        });
        Rejection::of_all(Code::InvalidValue, &first.detail, errors.collect()).map_or(Ok(()), Err)
    }
}

/// The definitions of products. A product is a large record, so it is read once, and only if it has any.
#[derive(Debug, Default)]
pub struct LineFields(BTreeMap<ProductId, Vec<LineField>>);

impl LineFields {
    pub fn of(&mut self, read: &dyn ReadBytes, record: &SkuRecord) -> Result<&[LineField], Fault> {
        if !record.terms.has_line_fields {
            return Ok(&[]);
        }
        let fields = match self.0.entry(record.product) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let product = indexed_product(read, record.product)?;
                new.insert(product.map(|product| product.details.line_fields.clone()).unwrap_or_default())
            }
        };
        Ok(fields)
    }

    /// As [`Filled::of`], for a line of this variant.
    pub fn fill(
        &mut self,
        read: &dyn ReadBytes,
        record: &SkuRecord,
        values: &LineFieldValues,
        currency: Option<Currency>,
    ) -> Result<Filled, Fault> {
        Ok(Filled::of(self.of(read, record)?, values, currency))
    }
}
