//! `shopctl product line-field`: the fields that buyers fill in for a product.

use serde_json::json;
use shop::catalog::{LineField, LineFieldType, Slug};
use shop::ids::ProductId;
use shop::money::Money;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::ProductView;
use shopnode_files::import::minor_units;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::words::word;
use crate::table::{Cell, Table, format_money};

/// Add, replace or remove a field that buyers fill in, such as an engraving
#[derive(Debug, clap::Args)]
pub struct SetLineField {
    /// Product slug, SKU or id
    id: Reference<ProductId>,
    /// The field's key, e.g. engraving
    key: Slug,
    /// What buyers read
    #[arg(long, required_unless_present = "remove")]
    label: Option<String>,
    /// text, textarea, choice or checkbox
    #[arg(long = "type", value_name = "TYPE", value_parser = word::<LineFieldType>, default_value = "text")]
    kind: LineFieldType,
    /// Buyers must fill it in
    #[arg(long)]
    required: bool,
    /// Maximum number of characters of a text (default: 100)
    #[arg(long, value_name = "N")]
    max_length: Option<u32>,
    /// One of the choices. Can be repeated
    #[arg(long, value_name = "TEXT")]
    choice: Vec<String>,
    /// What each unit costs more, e.g. '5.00 EUR'. Repeat it for each currency
    #[arg(long, value_name = "AMOUNT", value_parser = money)]
    surcharge: Vec<Money>,
    /// Remove the field
    #[arg(long, conflicts_with_all = ["label", "kind", "required", "max_length", "choice", "surcharge"])]
    remove: bool,
}

impl SetLineField {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { id, key, label, kind, required, max_length, choice: choices, surcharge, remove } = self;
        let product: ProductView =
            output::read(&context.client.get(&op::GetProduct.at([&id]), &()).await?.body)?;
        let mut fields = product.details.line_fields;
        let place = match fields.iter().position(|field| field.key == key) {
            Some(at) => at..at + 1,
            None if remove => return Err(Failure::Usage(format!("the product has no line field {key}"))),
            None => fields.len()..fields.len(),
        };
        fields.splice(
            place,
            label.map(|label| LineField { key, label, kind, required, max_length, choices, surcharge }),
        );
        let body = Payload::json(&json!({"details": {"line_fields": fields}}))?;
        let answer = context
            .client
            .change_if(&op::PatchProduct.at([&product.id]), body, Some(product.revision))
            .await?;
        context.changed(&answer, |product: &ProductView| {
            (format!("updated the product {}", product.slug), Vec::from_iter(table(product)))
        })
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
