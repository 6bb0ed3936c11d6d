//! The options that describe a category as a collection.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::ids::ProductId;
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::{self, Patch, items};
use crate::subcommands::payment::amount;
use crate::subcommands::product::image_url;

#[derive(Debug, clap::Args)]
pub struct Details {
    /// Description, as HTML or plain text
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Image file to upload, or the URL of an image
    #[arg(long, value_name = "FILE")]
    image: Option<String>,
    /// Slug of the category that this one is a subcategory of
    #[arg(long, value_name = "SLUG")]
    parent: Option<String>,
    /// Position among the categories with the same parent
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    position: Option<i32>,
    /// Order of the products: manual, best_selling, newest, price_ascending or price_descending
    #[arg(long, value_name = "ORDER")]
    sort: Option<String>,
    /// Products picked by hand, in order: slugs, SKUs or ids. Replaces the list
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    products: Option<Vec<String>>,
    /// Include products by a rule, e.g. tag=summer, on_sale=true or 'price_below=20.00 EUR'. Also: not_tag, vendor,
    /// title_contains, category, price_from and in_stock. Repeat for each condition. Replaces the list
    #[arg(long = "condition", value_name = "NAME=VALUE")]
    conditions: Option<Vec<String>>,
    /// Whether one matching condition is enough
    #[arg(long, value_name = "BOOL")]
    match_any: Option<bool>,
    /// Title for search engines
    #[arg(long, value_name = "TEXT")]
    seo_title: Option<String>,
    /// Description for search engines
    #[arg(long, value_name = "TEXT")]
    seo_description: Option<String>,
    /// JSON merge patch of the category's `details`, e.g. for translations (`-` for stdin)
    #[arg(long)]
    file: Option<PathBuf>,
}

impl Details {
    /// Returns the merge patch of the details, or `None` if no option was given. It uploads the image.
    pub async fn patch(self, context: &Context) -> Result<Option<Value>, Failure> {
        let mut patch = Patch::of(self.file.as_deref())?;
        patch.set(&["description"], self.description);
        patch.set(&["parent"], self.parent);
        patch.set(&["position"], self.position);
        patch.set(&["sort"], self.sort);
        patch.set(&["match_any"], self.match_any);
        patch.set(&["seo_title"], self.seo_title);
        patch.set(&["seo_description"], self.seo_description);
        if let Some(conditions) = items(self.conditions) {
            let read = |text: &String| {
                condition(text).map_err(|why| Failure::Usage(format!("--condition {text}: {why}")))
            };
            patch.set(&["conditions"], Some(conditions.iter().map(read).collect::<Result<Vec<_>, _>>()?));
        }
        if let Some(names) = items(self.products) {
            patch.set(&["products"], Some(json!(product_ids(context, &names).await?)));
        }
        if let Some(image) = self.image {
            patch.set(&["image"], Some(image_url(context, Path::new(""), &image).await?));
        }
        Ok((!patch.is_empty()).then_some(patch.0))
    }
}

fn condition(text: &str) -> Result<Value, String> {
    let (name, value) = input::pair(text)?;
    let value = match name.as_str() {
        "on_sale" | "in_stock" => json!(value.parse::<bool>().map_err(|_| "expected true or false")?),
        "price_below" | "price_from" => json!(amount::parse(&value)?),
        _ => json!(value),
    };
    Ok(json!({ name: value }))
}

/// Returns the ids of products that are named by slug, SKU or id.
pub async fn product_ids(context: &Context, names: &[String]) -> Result<Vec<ProductId>, Failure> {
    let mut ids = Vec::new();
    for name in names {
        if let Ok(id) = name.parse() {
            ids.push(id);
            continue;
        }
        match context.client.get(&op::GetProduct.at([&name]), &()).await {
            Err(Failure::Refused(refusal)) if refusal.status == 404 => {
                return Err(Failure::Failed(format!(
                    "no product has the slug or SKU {name}; nothing was changed"
                )));
            }
            answer => ids.push(output::read::<output::Identified<_>>(&answer?.body)?.id),
        }
    }
    Ok(ids)
}
