//! `shopctl field`: lists, defines and deletes the custom fields of products.

use serde_json::json;
use shop::catalog::{FieldDefinition, FieldDisplay, FieldType, Slug};
use shopnode_api_types::{Page, merge_patch};
use shopnode_operations::{self as op, Operation};

use super::input::{Patch, pair};
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Define the custom fields of products
#[derive(Debug, clap::Subcommand)]
pub enum Field {
    /// List the fields in their order
    List,
    /// Show one field
    Get {
        /// Field key, e.g. material
        key: Slug,
    },
    /// Create a field
    Create(Set),
    /// Create a field, or change parts of it. `product set --field` sets its values
    Set(Set),
    /// Delete a field. Products keep their values, which shoppers no longer see
    Delete {
        /// Field key, e.g. material
        key: Slug,
    },
}

#[derive(Debug, clap::Args)]
pub struct Set {
    /// Field key, e.g. material
    key: Slug,
    /// Name that people see. A new field needs one
    #[arg(long)]
    label: Option<String>,
    /// text, rich_text, list, number, boolean, date, link, page or video
    #[arg(long = "type", value_name = "TYPE", value_parser = word::<FieldType>)]
    kind: Option<FieldType>,
    /// Unit of a number, e.g. cm
    #[arg(long)]
    unit: Option<String>,
    /// Whether shoppers can see the values. A new field is private
    #[arg(long, value_name = "BOOL")]
    public: Option<bool>,
    /// Place on the product page: auto, table, section or none
    #[arg(long, value_name = "PLACE", value_parser = word::<FieldDisplay>)]
    display: Option<FieldDisplay>,
    /// Whether shoppers can filter by the field while it is public
    #[arg(long, value_name = "BOOL")]
    filter: Option<bool>,
    /// Fields with a lower number come first
    #[arg(long, value_name = "N")]
    position: Option<u32>,
    /// Set the label and texts of the translation into this language, e.g. de
    #[arg(long, value_name = "TAG")]
    language: Option<String>,
    /// Translation of a value or of the unit, e.g. Wool=Wolle. Can be repeated
    #[arg(long, value_name = "ORIGINAL=TEXT", value_parser = pair, requires = "language")]
    text: Vec<(String, String)>,
}

impl Field {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List => {
                let answer = context.client.get(&op::ListProductFields.at([]), &()).await?;
                context.output.answer(&answer.body, |page: &Page<FieldDefinition>| list(&page.data))
            }
            Self::Get { key } => {
                let answer = context.client.get(&op::GetProductField.at([&key]), &()).await?;
                context
                    .output
                    .answer(&answer.body, |field: &FieldDefinition| list(std::slice::from_ref(field)))
            }
            Self::Create(set) => set.run(context, true).await,
            Self::Set(set) => set.run(context, false).await,
            Self::Delete { key } => {
                let answer = context
                    .client
                    .change_if(&op::DeleteProductField.at([&key]), Payload::Nothing, None)
                    .await?;
                context.ended(&answer, &format!("deleted the field {key}"))
            }
        }
    }
}

impl Set {
    async fn run(self, context: &Context, must_be_new: bool) -> Result<(), Failure> {
        let mut patch = Patch::of(None)?;
        let key = &self.key;
        let has_label = self.label.is_some() && self.language.is_none();
        match &self.language {
            Some(language) => {
                patch.set(&["translations", language, "label"], self.label);
                for (original, text) in self.text {
                    patch.set(&["translations", language, "texts", &original], Some(text));
                }
            }
            None => patch.set(&["label"], self.label),
        }
        patch.set(&["type"], self.kind.map(|kind| json!(kind)));
        patch.set(&["unit"], self.unit);
        patch.set(&["is_public"], self.public);
        patch.set(&["display"], self.display.map(|display| json!(display)));
        patch.set(&["is_filter"], self.filter);
        patch.set(&["position"], self.position);
        let patch = patch.finish()?;
        let client = &context.client;
        let (verb, answer) = match client.get(&op::GetProductField.at([key]), &()).await {
            Ok(_) if must_be_new => return Err(Failure::exists("field", key)),
            Ok(_) => (
                "updated",
                client.change_if(&op::PatchProductField.at([key]), Payload::json(&patch)?, None).await?,
            ),
            Err(Failure::Refused(refusal)) if refusal.status == 404 => {
                if !has_label {
                    return Err(Failure::Usage(format!(
                        "there is no field {key}: create it with --label, and without --language"
                    )));
                }
                let body = Payload::json(&merge_patch(json!({"key": key}), patch))?;
                ("created", client.change(&op::CreateProductField.at([]), body).await?)
            }
            Err(failure) => return Err(failure),
        };
        context.changed(&answer, |field: &FieldDefinition| {
            (format!("{verb} the field {key}"), list(std::slice::from_ref(field)))
        })
    }
}

fn list(fields: &[FieldDefinition]) -> Vec<Table> {
    let mut table = Table::new(&["KEY", "LABEL", "TYPE", "UNIT", "ACCESS", "DISPLAY", "FILTER", "POSITION"]);
    for field in fields {
        table.row(vec![
            Cell::of(&field.key),
            Cell::text(&field.label),
            Cell::word(&field.kind),
            Cell::maybe(field.unit.as_ref()),
            Cell::text(if field.is_public { "public" } else { "private" }),
            Cell::word(&field.display),
            Cell::text(if field.is_filter { "yes" } else { "no" }),
            Cell::number(field.position),
        ]);
    }
    vec![table]
}
