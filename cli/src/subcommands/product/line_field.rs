//! `shopctl product line-field`: the fields that buyers fill in for a product.

use shop::catalog::{LineField, LineFieldType, Slug};
use shop::money::Money;
use shopnode_files::import::minor_units;
use shopnode_operations as op;

use super::{PRODUCT, Stored};
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::subcommands::input::word;
use crate::table::Cell;
use crate::verb::{Layout, Request, Verb};

pub const LINE_FIELD: Verb = verb! {
    /// Add, change or remove a field that buyers fill in, such as an engraving
    ///
    /// A change keeps what it does not name.
    "line-field"(..PRODUCT, ..options: SetLineField) => patch(op::PatchProduct)
        .says("updated the product {slug}")
        .shows(&[LINE_FIELDS])
        via set(options)
};

arguments! {
    struct SetLineField {
        /// The field's key, e.g. engraving
        key: Slug,
        /// What buyers read. A new field needs it
        --label: Option<String>,
        /// text, textarea, choice or checkbox (default for a new field: text)
        --kind "TYPE": Option<LineFieldType> [Long("type")] = word,
        /// Buyers must fill it in
        --required: bool,
        /// Buyers may leave it empty
        --optional: bool [Excludes(&["required", "remove"])],
        /// Maximum number of characters of a text (default: 100)
        --max_length "N": Option<u32>,
        /// One of the choices. Can be repeated
        --choice "TEXT": Vec<String>,
        /// What each unit costs more, e.g. '5.00 EUR'. Repeat it for each currency
        --surcharge "AMOUNT": Vec<Money> = money,
        /// Remove the stored surcharge in all currencies
        --no_surcharge: bool [Excludes(&["remove"])],
        /// Remove the field
        --remove: bool [Excludes(&["label", "kind", "required", "max_length", "choice", "surcharge"])],
    }
}

pub const LINE_FIELDS: Layout = table! {
    "LINE FIELD": text("key"),
    "LABEL": text("label"),
    "TYPE": word("type"),
    "REQUIRED": yes_no("required").optional(),
    "VALUES": with("", typed!(values)),
    "SURCHARGE": list("surcharge").optional(),
}
.of("details.line_fields")
.optional();

fn values(field: &LineField) -> Cell {
    Cell::text(
        field.length_limit().map_or(field.choices.join(", "), |most| format!("up to {most} characters")),
    )
}
async fn set(mut request: Request<'_>, options: SetLineField) -> Result<(), Failure> {
    let name = request.id().to_owned();
    let Stored { product, received } = super::aim(&mut request, &name).await?;
    let fields = options.apply(product.details.line_fields)?;
    let fields = keep_unknown::<Vec<LineField>>(&received["details"]["line_fields"], &fields)?;
    request.set(&["details", "line_fields"], fields);
    request.finish().await
}

impl SetLineField {
    fn apply(self, mut fields: Vec<LineField>) -> Result<Vec<LineField>, Failure> {
        match fields.iter().position(|field| field.key == self.key) {
            Some(at) if self.remove => _ = fields.remove(at),
            Some(at) => fields[at] = self.change(fields[at].clone()),
            None if self.label.is_none() => {
                let advice = if self.remove { "" } else { ": add it with --label" };
                return Err(Failure::Usage(format!("the product has no line field {}{advice}", self.key)));
            }
            None => fields.push(self.new_field()),
        }
        Ok(fields)
    }

    fn new_field(&self) -> LineField {
        LineField {
            key: self.key.clone(),
            label: self.label.clone().unwrap_or_default(),
            kind: self.kind.unwrap_or(LineFieldType::Text),
            required: self.required,
            max_length: self.max_length,
            choices: self.choice.clone(),
            surcharge: self.surcharge.clone(),
        }
    }

    fn change(self, mut field: LineField) -> LineField {
        field.label = self.label.unwrap_or(field.label);
        field.kind = self.kind.unwrap_or(field.kind);
        field.required = (field.required || self.required) && !self.optional;
        // A new type may have no length, or no choices.
        field.max_length = self.max_length.or(field.length_limit().and(field.max_length));
        if !self.choice.is_empty() || field.kind != LineFieldType::Choice {
            field.choices = self.choice;
        }
        field.surcharge.retain(|old| {
            !self.no_surcharge && self.surcharge.iter().all(|new| new.currency != old.currency)
        });
        field.surcharge.extend(self.surcharge);
        field
    }
}

fn money(typed: &str) -> Result<Money, String> {
    let (amount, code) = typed.split_at(typed.find(char::is_alphabetic).unwrap_or_default());
    let currency = code
        .trim()
        .to_uppercase()
        .parse()
        .map_err(|_| "expected an amount and a currency, e.g. '5.00 EUR'")?;
    Ok(Money::new(minor_units(amount.trim(), currency, None)?, currency))
}
