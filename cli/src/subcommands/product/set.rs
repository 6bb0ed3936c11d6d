//! `shopctl product set`: changes what the storefront shows of a product.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::catalog::{NetContent, Status, Unit};
use shop::ids::ProductId;
use shopnode_api_types::Reference;
use shopnode_api_types::catalog::ProductView;
use shopnode_operations::{self as op, Operation};

use super::{image_url, view};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::{Patch, items, pair};
use crate::subcommands::pricing::time;
use crate::subcommands::words::word;

/// Change the given parts of a product. An empty value removes one. `variant` changes prices
#[derive(Debug, clap::Args)]
pub struct Set {
    /// Product slug, SKU or id
    id: Reference<ProductId>,
    /// New title
    #[arg(long)]
    title: Option<String>,
    /// Description, as HTML or plain text
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// draft, published or archived
    #[arg(long, value_parser = word::<Status>)]
    status: Option<Status>,
    /// The product's name in URLs
    #[arg(long)]
    slug: Option<String>,
    /// Brand or supplier
    #[arg(long, value_name = "NAME")]
    vendor: Option<String>,
    /// Main category
    #[arg(long, value_name = "SLUG")]
    category: Option<String>,
    /// Tags, separated by commas. Replaces all tags
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    tags: Option<Vec<String>>,
    /// Value of a custom field, e.g. material=Wool. Repeat a key for each item of a list
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    field: Vec<(String, String)>,
    /// Colour or image file for an option value, e.g. 'Sage=#7b8b6f' or Oak=oak.jpg
    #[arg(long, value_name = "VALUE=SWATCH", value_parser = pair)]
    swatch: Vec<(String, String)>,
    /// Show the Nth image only for the variants with these SKUs or option values, e.g. 2=Sage or 3=MUG-1,MUG-2
    #[arg(long, value_name = "N=LIST", value_parser = pair)]
    image_variants: Vec<(String, String)>,
    /// Content of a variant, for its unit price, e.g. TEA-1=250g. Units: mg, g, kg, ml, l, mm, cm, m, cm2, m2, item
    #[arg(long, value_name = "SKU=CONTENT", value_parser = pair)]
    net_content: Vec<(String, String)>,
    /// Manufacturer's name, postal address, and email address or website, separated by semicolons
    #[arg(long, value_name = "NAME;ADDRESS;CONTACT", value_parser = company)]
    manufacturer: Option<Value>,
    /// Responsible person in the EU, if the manufacturer is outside it
    #[arg(long, value_name = "NAME;ADDRESS;CONTACT", value_parser = company)]
    responsible_person: Option<Value>,
    /// Warnings and safety information
    #[arg(long, value_name = "TEXT")]
    warnings: Option<String>,
    /// Release time, before which nobody can order it, e.g. 2027-03-05T10:00 in the shop's time zone
    #[arg(long, value_name = "TIME")]
    available_from: Option<String>,
    /// Expected shipping date, until which it is a pre-order, e.g. 2027-04-01
    #[arg(long, value_name = "DATE")]
    ships_from: Option<String>,
    /// Whether each unit issues a gift card that is worth its price
    #[arg(long, value_name = "BOOL")]
    gift_card: Option<bool>,
    /// JSON merge patch of any fields of the product (`-` for stdin)
    #[arg(long, conflicts_with_all = ["image_variants", "net_content"])]
    file: Option<PathBuf>,
}

impl Set {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut patch = Patch::of(self.file.as_deref())?;
        let answer = context.client.get(&op::GetProduct.at([&self.id]), &()).await?;
        let product: ProductView = output::read(&answer.body)?;
        if let Some(text) = self.available_from {
            let at = time(context, "--available-from", Some(text).filter(|text| !text.is_empty()))?;
            patch.set(&["details", "available_from"], Some(json!(at)));
        }
        patch.set(&["title"], self.title);
        patch.set(&["description"], self.description);
        patch.set(&["slug"], self.slug);
        patch.set(&["vendor"], self.vendor);
        patch.set(&["category"], self.category);
        patch.set(&["status"], self.status.map(Status::as_str));
        patch.set(&["tags"], items(self.tags));
        patch.set(&["details", "ships_from"], self.ships_from);
        patch.set(&["details", "safety", "manufacturer"], self.manufacturer);
        patch.set(&["details", "safety", "responsible_person"], self.responsible_person);
        patch.set(&["details", "safety", "warnings"], self.warnings);
        patch.set(&["details", "is_gift_card"], self.gift_card);
        for (key, _) in &self.field {
            let items = self.field.iter().filter(|(other, item)| other == key && !item.is_empty());
            let items = Vec::from_iter(items.map(|(_, item)| item));
            patch.set(&["details", "fields", key], Some(json!((!items.is_empty()).then_some(items))));
        }
        for (number, names) in &self.image_variants {
            let (url, skus) = image_variants(&product, number, names).map_err(Failure::Usage)?;
            patch.set(&["details", "image_variants", url], Some(skus));
        }
        if !self.net_content.is_empty() {
            patch.set(&["variants"], Some(variants(&product, &self.net_content).map_err(Failure::Usage)?));
        }
        for (value, mut swatch) in self.swatch {
            // No colour has a dot.
            if swatch.contains('.') {
                swatch = image_url(context, Path::new(""), &swatch).await?;
            }
            patch.set(&["details", "swatches", &value], Some(swatch));
        }
        let body = Payload::json(&patch.finish()?)?;
        let target = op::PatchProduct.at([&product.id]);
        let answer = context.client.change_if(&target, body, Some(product.revision)).await?;
        context.changed(&answer, |product: &ProductView| {
            let release = product
                .details
                .available_from
                .map(|at| format!("; its release time is {}", context.client.zone().show(at)));
            (
                format!("updated the product {}{}", product.slug, release.unwrap_or_default()),
                view::one(product),
            )
        })
    }
}

fn company(text: &str) -> Result<Value, String> {
    match text.split(';').map(str::trim).collect::<Vec<_>>()[..] {
        [""] => Ok(Value::Null),
        [name, address, contact] => Ok(json!({"name": name, "address": address, "contact": contact})),
        _ => Err("expected a name, an address and a contact, separated by semicolons".into()),
    }
}

/// Returns the URL of an image, and the SKUs of the variants that `names` means.
fn image_variants<'a>(
    product: &'a ProductView,
    number: &str,
    names: &str,
) -> Result<(&'a str, Vec<String>), String> {
    let url = number.parse::<usize>().ok().and_then(|number| product.images.get(number.checked_sub(1)?));
    let url = url.ok_or_else(|| {
        format!("--image-variants {number}: the product has {} images, counted from 1", product.images.len())
    })?;
    let mut skus = Vec::new();
    for name in names.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        let before = skus.len();
        for variant in &product.variants {
            if variant.sku.as_str() == name || variant.options.values().any(|value| value == name) {
                skus.push(variant.sku.to_string());
            }
        }
        if skus.len() == before {
            return Err(format!("--image-variants: no variant has the SKU or option value {name}"));
        }
    }
    skus.sort_unstable();
    skus.dedup();
    Ok((url, skus))
}

/// Returns all variants, because a patch replaces the list. Details that it omits keep their values.
fn variants(product: &ProductView, contents: &[(String, String)]) -> Result<Vec<Value>, String> {
    let mut variants: Vec<Value> = (product.variants.iter())
        .map(|variant| json!({"sku": variant.sku, "options": variant.options, "prices": variant.prices, "backorder": variant.backorder}))
        .collect();
    for (sku, content) in contents {
        let variant = variants.iter_mut().find(|variant| variant["sku"] == *sku);
        let variant =
            variant.ok_or_else(|| format!("--net-content: the product has no variant with SKU {sku}"))?;
        let content = (!content.is_empty()).then(|| net_content(content)).transpose()?;
        variant["details"] = json!({ "net_content": content });
    }
    Ok(variants)
}

fn net_content(text: &str) -> Result<NetContent, String> {
    let (quantity, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    match (quantity.parse(), word::<Unit>(&unit.trim().to_lowercase())) {
        (Ok(quantity), Ok(unit)) => Ok(NetContent { quantity, unit }),
        _ => Err(format!("--net-content {text}: expected a whole number and a unit, such as 750ml")),
    }
}
