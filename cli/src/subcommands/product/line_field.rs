//! `shopctl product line-field`: the fields that buyers fill in for a product.

use serde_json::{Value, json};
use shop::catalog::{LineField, LineFieldType, Slug};
use shop::ids::ProductId;
use shop::money::Money;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::ProductView;
use shopnode_files::import::minor_units;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::words::word;
use crate::table::{Cell, Table, format_money};

/// Add, change or remove a field that buyers fill in, such as an engraving
///
/// --label together with other options defines the field anew. Any other change keeps what it does not name.
#[derive(Debug, clap::Args)]
pub struct SetLineField {
    /// Product slug, SKU or id
    id: Reference<ProductId>,
    /// The field's key, e.g. engraving
    key: Slug,
    /// What buyers read. A new field needs it
    #[arg(long)]
    label: Option<String>,
    /// text, textarea, choice or checkbox (default for a new field: text)
    #[arg(long = "type", value_name = "TYPE", value_parser = word::<LineFieldType>)]
    kind: Option<LineFieldType>,
    /// Buyers must fill it in
    #[arg(long)]
    required: bool,
    /// Buyers may leave it empty
    #[arg(long, conflicts_with_all = ["required", "remove"])]
    optional: bool,
    /// Maximum number of characters of a text (default: 100)
    #[arg(long, value_name = "N")]
    max_length: Option<u32>,
    /// One of the choices. Can be repeated
    #[arg(long, value_name = "TEXT")]
    choice: Vec<String>,
    /// What each unit costs more, e.g. '5.00 EUR'. Repeat it for each currency
    #[arg(long, value_name = "AMOUNT", value_parser = money)]
    surcharge: Vec<Money>,
    /// Remove the stored surcharge in all currencies
    #[arg(long, conflicts_with = "remove")]
    no_surcharge: bool,
    /// Remove the field
    #[arg(long, conflicts_with_all = ["label", "kind", "required", "max_length", "choice", "surcharge"])]
    remove: bool,
}

impl SetLineField {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.get(&op::GetProduct.at([&self.id]), &()).await?;
        let received: Value = output::read(&answer.body)?;
        let product: ProductView = output::read(&answer.body)?;
        let mut fields = product.details.line_fields;
        match fields.iter().position(|field| field.key == self.key) {
            Some(at) if self.remove => _ = fields.remove(at),
            Some(at) if self.defines_field() => {
                let new = self.new_field();
                let old = &fields[at];
                let is_charged = |old: &Money| new.surcharge.iter().any(|new| new.currency == old.currency);
                context.warn_of_dropped(&[
                    ("--type", self.kind.is_none() && old.kind != new.kind),
                    ("--required", old.required && !new.required),
                    ("--max-length", old.max_length.is_some() && new.max_length.is_none()),
                    ("--choice", !old.choices.is_empty() && new.choices.is_empty()),
                    ("--surcharge", !old.surcharge.iter().all(is_charged)),
                ]);
                fields[at] = new;
            }
            Some(at) => fields[at] = self.change(fields[at].clone()),
            None if self.label.is_none() => {
                let advice = if self.remove { "" } else { ": add it with --label" };
                return Err(Failure::Usage(format!("the product has no line field {}{advice}", self.key)));
            }
            None => fields.push(self.new_field()),
        }
        let fields = keep_unknown::<Vec<LineField>>(&received["details"]["line_fields"], &fields)?;
        let body = Payload::json(&json!({"details": {"line_fields": fields}}))?;
        let answer = context
            .client
            .change_if(&op::PatchProduct.at([&product.id]), body, Some(product.revision))
            .await?;
        context.changed(&answer, |product: &ProductView| {
            (format!("updated the product {}", product.slug), Vec::from_iter(table(product)))
        })
    }

    /// Returns whether the options replace the whole field, so that a value that is left out is removed.
    fn defines_field(&self) -> bool {
        let has_more = self.kind.is_some()
            || self.required
            || self.max_length.is_some()
            || !self.choice.is_empty()
            || !self.surcharge.is_empty();
        self.label.is_some() && has_more && !self.optional && !self.no_surcharge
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

pub(super) fn table(product: &ProductView) -> Option<Table> {
    let mut table = Table::new(&["LINE FIELD", "LABEL", "TYPE", "REQUIRED", "VALUES", "SURCHARGE"]);
    for field in &product.details.line_fields {
        table.row(vec![
            Cell::of(&field.key),
            Cell::text(&field.label),
            Cell::word(&field.kind),
            Cell::text(if field.required { "yes" } else { "no" }),
            Cell::text(
                field
                    .length_limit()
                    .map_or(field.choices.join(", "), |most| format!("up to {most} characters")),
            ),
            Cell::text(Vec::from_iter(field.surcharge.iter().copied().map(format_money)).join(", ")),
        ]);
    }
    (!product.details.line_fields.is_empty()).then_some(table)
}
