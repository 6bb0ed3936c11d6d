//! `shopctl product create` and `shopctl product variant`: a product with its stock, and one variant of it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::Money;
use shop::catalog::{Sku, Status};
use shop::settings::WeightUnit;
use shopnode_api_types::catalog::{combinations, generated_sku};
use shopnode_files::import::{Decimal, grams};
use shopnode_operations as op;

use super::{image_url, view};
use crate::failure::Failure;
use crate::subcommands::input::{pair, word};
use crate::subcommands::payment::amount;
use crate::verb::argument::Content;
use crate::verb::{Request, Verb};

pub const CREATE: Verb = verb! {
    /// Create a product with its variants, images and stock
    "create"(
        title: Option<String> [RequiredUnless("file")] => "title",
        /// Price of each variant, e.g. 12.50EUR. Repeat it for more currencies
        --price: Vec<Money> [RequiredUnless("file")] = amount::parse,
        /// An option and its values, e.g. Size=S,M,L. Each combination of values becomes a variant. For values with commas, repeat the
        /// option with one value each
        --option "NAME=VALUES": Vec<(String, String)> = pair,
        /// SKU, or the start of each variant's SKU (default: derived from the title)
        --sku: Option<Sku> = word,
        /// Units on hand of each variant, at the default location
        --stock "UNITS": Option<i64>,
        /// Weight of each variant: grams, or with its unit, e.g. 0.5kg, 12oz or 1.5lb
        --weight: Option<u32> = self::weight,
        /// Image file or URL. Repeat it for more images
        --image "FILE": Vec<String> ,
        --description: Option<String>,
        /// draft, published or archived (default: draft)
        --status: Option<Status> = word => "status",
        /// Sell it as a gift card: each unit issues a card that is worth its price
        --gift_card: bool [Excludes(&["stock"])] => "details.is_gift_card",
        /// The product as JSON, as the API takes it (`-` for stdin)
        --file: Option<PathBuf> [Excludes(&["price", "option", "sku", "stock", "weight"]), Reads(Content::Patch)]
            => body,
    ) => change(op::CreateProduct).clearing().says("created the product {slug}").shows(view::ONE)
        via create(price, option, sku, stock, weight, image)
};

pub const VARIANT: Verb = verb! {
    /// Change one variant, and leave the others as they are
    "variant"(
        sku: Sku = word,
        /// Price, e.g. 12.50EUR. Prices in other currencies stay
        --price: Vec<Money> = amount::parse,
        /// New SKU. The stock moves to it
        --rename "SKU": Option<String> => "sku",
        /// An empty value removes the barcode
        --barcode: Option<String> => "details.barcode",
        /// Keys of all files that buyers download, separated by commas. An empty value removes them
        --downloads "KEYS": Vec<String> [Commas] => "details.downloads",
        /// Whether the variant is shipped. Use false for one that is only downloaded
        --needs_shipping "BOOL": Option<bool> => "details.needs_shipping",
        /// Whether its stock is counted. With false, it never sells out
        --tracks_stock "BOOL": Option<bool> => "details.tracks_stock",
        /// Grams, or a weight with its unit, e.g. 0.5kg, 12oz or 1.5lb
        --weight: Option<u32> = weight => "details.weight_grams",
        /// JSON merge patch of any fields of the variant (`-` for stdin)
        --file: Option<PathBuf> [Reads(Content::Patch)] => body,
    ) => patch(op::PatchVariant).says("updated the variant {$sku}").shows(view::ONE)
        via change_variant(sku, price)
};

async fn create(
    mut request: Request<'_>,
    prices: Vec<Money>,
    flags: Vec<(String, String)>,
    sku: Option<Sku>,
    stock: Option<i64>,
    weight_grams: Option<u32>,
    images: Vec<String>,
) -> Result<(), Failure> {
    if !request.is_given("file") {
        let (names, lists) = options(&flags);
        let name = sku.as_ref().map(Sku::to_string).or(request.argument("title")).unwrap_or_default();
        let stock = Vec::from_iter(stock.map(|on_hand| json!({"on_hand": on_hand})));
        let mut taken = BTreeSet::new();
        let mut variants = Vec::new();
        for values in combinations(&lists).map_err(Failure::Usage)? {
            let sku = sku
                .clone()
                .filter(|_| values.is_empty())
                .or_else(|| generated_sku(&name, &values, &mut taken));
            let sku =
                sku.ok_or_else(|| Failure::Usage("no SKU can be derived from the title: pass --sku".into()))?;
            let options: Value = names.iter().copied().zip(values).collect();
            let mut variant = json!({"sku": sku, "options": options, "prices": prices, "stock": stock});
            if let Some(grams) = weight_grams {
                variant["details"] = json!({"weight_grams": grams});
            }
            variants.push(variant);
        }
        request.set(&["variants"], variants.into());
        request.set(&["options"], names.into());
    }
    let mut urls = Vec::new();
    for image in &images {
        urls.push(image_url(request.context, Path::new(""), image).await?);
    }
    if !urls.is_empty() {
        request.set(&["images"], urls.into());
    }
    if let Some(description) = request.argument("description").filter(|text| !text.is_empty()) {
        request.set(&["description"], description.into());
    }
    request.finish().await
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

pub fn weight(typed: &str) -> Result<u32, String> {
    grams(typed, WeightUnit::G, Decimal::Point).map_err(|detail| detail.to_string())
}

pub async fn change_variant(mut request: Request<'_>, sku: Sku, prices: Vec<Money>) -> Result<(), Failure> {
    let product = super::aim(&mut request, sku.as_str()).await?.product;
    let variant = product.variants.iter().find(|variant| variant.sku == sku);
    let variant = variant.ok_or_else(|| Failure::Failed(format!("no variant has the SKU {sku}")))?;
    request.ids.push(variant.id.to_string());
    if !prices.is_empty() {
        let kept = variant.prices.iter().filter(|old| prices.iter().all(|new| new.currency != old.currency));
        request.set(&["prices"], json!(Vec::from_iter(prices.iter().chain(kept))));
    }
    request.finish().await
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
