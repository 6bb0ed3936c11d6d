//! Changes one variant, and takes the stock that a product's body names.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::catalog::{MAX_VARIANTS, Product};
use shop::ids::LocationId;
use shop::{Code, Rejection};
use utoipa::ToSchema;

use super::{ProductInput, VariantInput};
use crate::{Reference, from_value, merge_patch};

/// The counted stock of a variant at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VariantStock {
    /// The id or name of the location. If omitted, the default location is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub location_id: Option<Reference<LocationId>>,
    #[serde(deserialize_with = "shop::input::whole")]
    #[schema(minimum = 0, maximum = 1000000000)]
    pub on_hand: i64,
    /// The expected number of units on hand. If the actual number differs, the request is rejected with `stock_changed`.
    #[serde(
        default,
        deserialize_with = "shop::input::optional_whole",
        skip_serializing_if = "Option::is_none"
    )]
    pub if_on_hand: Option<i64>,
}

/// Returns the position of the variant with this id or SKU.
pub fn variant_position(product: &Product, name: &str) -> Result<usize, Rejection> {
    let found = product
        .variants
        .iter()
        .position(|variant| variant.sku.as_str() == name || variant.id.to_string() == name);
    found.ok_or_else(|| Rejection::new(Code::NotFound, "the product has no variant with this id or SKU"))
}

/// Returns the product after a merge patch (RFC 7396) of the variant at a position.
pub fn patch_variant(current: &Product, at: usize, patch: Value) -> Result<ProductInput, Rejection> {
    let mut input = super::product::from_product(current);
    if let Some(variant) = input.variants.get_mut(at) {
        let mut patched: VariantInput = from_value(merge_patch(json!(variant), patch))?;
        patched.details = patched.details.after_backorder(variant.backorder, patched.backorder);
        patched.previous_sku = (patched.sku != variant.sku).then(|| variant.sku.clone());
        *variant = patched;
    }
    Ok(input)
}

/// Returns each combination of one value from each list. The last list changes fastest.
pub fn combinations(lists: &[Vec<String>]) -> Result<Vec<Vec<String>>, String> {
    let count = lists.iter().fold(1_usize, |count, values| count.saturating_mul(values.len()));
    if count > MAX_VARIANTS {
        return Err(format!("these options make {count} variants: at most {MAX_VARIANTS} are allowed"));
    }
    Ok(lists.iter().fold(vec![Vec::new()], |starts, values| {
        let longer = |start: Vec<String>| {
            values.iter().map(move |value| [&start[..], std::slice::from_ref(value)].concat())
        };
        starts.into_iter().flat_map(longer).collect()
    }))
}
