//! `shopctl product create` and `shopctl product variant`: a product with its stock, and one variant of it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::Money;
use shop::catalog::{Sku, Status};
use shop::settings::WeightUnit;
use shopnode_api_types::catalog::{ProductView, generated_sku};
use shopnode_files::import::{Decimal, grams};
use shopnode_operations::{self as op, Operation};

use super::{image_url, view};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::{Patch, items, pair};
use crate::subcommands::payment::amount;
use crate::subcommands::words::word;

/// Create a product with its variants, images and stock
#[derive(Debug, clap::Args)]
pub struct Create {
    #[arg(required_unless_present = "file")]
    title: Option<String>,
    /// Price of each variant, e.g. 12.50EUR. Repeat it for more currencies
    #[arg(long, value_parser = amount::parse, required_unless_present = "file")]
    price: Vec<Money>,
    /// An option and its values, e.g. Size=S,M,L. Each combination of values becomes a variant. For values with commas, repeat the
    /// option with one value each
    #[arg(long, value_name = "NAME=VALUES", value_parser = pair)]
    option: Vec<(String, String)>,
    /// SKU, or the start of each variant's SKU (default: derived from the title)
    #[arg(long, value_parser = word::<Sku>)]
    sku: Option<Sku>,
    /// Units on hand of each variant, at the default location
    #[arg(long, value_name = "UNITS")]
    stock: Option<i64>,
    /// Image file or URL. Repeat it for more images
    #[arg(long, value_name = "FILE")]
    image: Vec<String>,
    #[arg(long)]
    description: Option<String>,
    /// draft, published or archived (default: draft)
    #[arg(long, value_parser = word::<Status>)]
    status: Option<Status>,
    /// Sell it as a gift card: each unit issues a card that is worth its price
    #[arg(long, conflicts_with = "stock")]
    gift_card: bool,
    /// The product as JSON, as the API takes it (`-` for stdin)
    #[arg(long, conflicts_with_all = ["price", "option", "sku", "stock"])]
    file: Option<PathBuf>,
}

impl Create {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut body = Patch::of(self.file.as_deref())?;
        if self.file.is_none() {
            body.set(&["variants"], Some(self.variants().map_err(Failure::Usage)?));
            body.set(&["options"], Some(options(&self.option).0));
        }
        let mut images = Vec::new();
        for image in &self.image {
            images.push(image_url(context, Path::new(""), image).await?);
        }
        body.set(&["images"], (!images.is_empty()).then_some(images));
        body.set(&["details", "is_gift_card"], self.gift_card.then_some(true));
        body.set(&["title"], self.title);
        body.set(&["description"], self.description.filter(|text| !text.is_empty()));
        body.set(&["status"], self.status.map(Status::as_str));
        let answer = context.client.change(&op::CreateProduct.at([]), Payload::json(&body.0)?).await?;
        context.changed(&answer, |product: &ProductView| {
            (format!("created the product {}", product.slug), view::one(product))
        })
    }

    fn variants(&self) -> Result<Vec<Value>, String> {
        let (names, lists) = options(&self.option);
        let name = self.sku.as_ref().map(Sku::as_str).or(self.title.as_deref()).unwrap_or_default();
        let mut taken = BTreeSet::new();
        let variant = |values: Vec<String>| {
            let sku = self
                .sku
                .clone()
                .filter(|_| values.is_empty())
                .or_else(|| generated_sku(name, &values, &mut taken));
            let options: Value = names.iter().copied().zip(values).collect();
            let stock = Vec::from_iter(self.stock.map(|on_hand| json!({"on_hand": on_hand})));
            let sku = sku.ok_or("no SKU can be derived from the title: pass --sku")?;
            Ok(json!({"sku": sku, "options": options, "prices": self.price, "stock": stock}))
        };
        shopnode_api_types::catalog::combinations(&lists)?.into_iter().map(variant).collect()
    }
}

/// Returns the names of the options, and the values of each. Commas split only an option that is given once.
fn options(flags: &[(String, String)]) -> (Vec<&str>, Vec<Vec<String>>) {
    let mut names = Vec::new();
    let mut lists = Vec::new();
    for (name, text) in flags {
        if names.contains(&name.as_str()) {
            continue;
        }
        let given =
            Vec::from_iter(flags.iter().filter(|(other, _)| other == name).map(|(_, text)| text.as_str()));
        let values = if given.len() > 1 { given } else { text.split(',').collect() };
        names.push(name.as_str());
        lists.push(Vec::from_iter(values.iter().map(|value| value.trim().to_owned())));
    }
    (names, lists)
}

/// Change one variant, and leave the others as they are
#[derive(Debug, clap::Args)]
pub struct Variant {
    #[arg(value_parser = word::<Sku>)]
    sku: Sku,
    /// Price, e.g. 12.50EUR. Prices in other currencies stay
    #[arg(long, value_parser = amount::parse)]
    price: Vec<Money>,
    /// New SKU. The stock moves to it
    #[arg(long, value_name = "SKU")]
    rename: Option<String>,
    /// An empty value removes the barcode
    #[arg(long)]
    barcode: Option<String>,
    /// Keys of all files that buyers download, separated by commas. An empty value removes them
    #[arg(long, value_name = "KEYS", value_delimiter = ',')]
    downloads: Option<Vec<String>>,
    /// Whether the variant is shipped. Use false for one that is only downloaded
    #[arg(long, value_name = "BOOL")]
    needs_shipping: Option<bool>,
    /// Whether its stock is counted. With false, it never sells out
    #[arg(long, value_name = "BOOL")]
    tracks_stock: Option<bool>,
    /// Grams, or a weight with its unit, e.g. 0.5kg, 12oz or 1.5lb
    #[arg(long, value_parser = weight)]
    weight: Option<u32>,
    /// JSON merge patch of any fields of the variant (`-` for stdin)
    #[arg(long)]
    file: Option<PathBuf>,
}

pub fn weight(typed: &str) -> Result<u32, String> {
    grams(typed, WeightUnit::G, Decimal::Point).map_err(|detail| detail.to_string())
}

impl Variant {
    pub fn with_prices(sku: Sku, price: Vec<Money>) -> Self {
        Self {
            sku,
            price,
            rename: None,
            barcode: None,
            downloads: None,
            needs_shipping: None,
            tracks_stock: None,
            weight: None,
            file: None,
        }
    }

    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut patch = Patch::of(self.file.as_deref())?;
        let answer = context.client.get(&op::GetProduct.at([&self.sku]), &()).await?;
        let product: ProductView = output::read(&answer.body)?;
        let variant = product.variants.iter().find(|variant| variant.sku == self.sku);
        let variant =
            variant.ok_or_else(|| Failure::Failed(format!("no variant has the SKU {}", self.sku)))?;
        if !self.price.is_empty() {
            let kept =
                variant.prices.iter().filter(|old| self.price.iter().all(|new| new.currency != old.currency));
            patch.set(&["prices"], Some(json!(Vec::from_iter(self.price.iter().chain(kept)))));
        }
        patch.set(&["sku"], self.rename);
        patch.set(&["details", "barcode"], self.barcode);
        patch.set(&["details", "downloads"], items(self.downloads));
        patch.set(&["details", "needs_shipping"], self.needs_shipping);
        patch.set(&["details", "tracks_stock"], self.tracks_stock);
        patch.set(&["details", "weight_grams"], self.weight);
        let body = Payload::json(&patch.finish()?)?;
        let target = op::PatchVariant.at([&product.id, &variant.id]);
        let answer = context.client.change_if(&target, body, Some(product.revision)).await?;
        context.changed(&answer, |product: &ProductView| {
            (format!("updated the variant {}", self.sku), view::one(product))
        })
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_repeated_option_keeps_its_commas() {
        let flags = [("Size", "0,3 l"), ("Tint", "Red, Tan"), ("Size", "0,5 l")]
            .map(|(name, text)| (name.to_owned(), text.to_owned()));
        let (names, lists) = super::options(&flags);
        assert_eq!(names, ["Size", "Tint"]);
        assert_eq!(lists, [["0,3 l", "0,5 l"], ["Red", "Tan"]]);
    }
}
