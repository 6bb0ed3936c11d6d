//! Keeps goods without a weight from being shipped at the lightest rate.

use std::collections::BTreeSet;

use storage::{Read, ReadBytes};

use super::Shipping;
use crate::catalog::{Content, Product, Status, VariantContent, VariantDetails};
use crate::version::REQUIRED_WEIGHTS_SINCE;
use crate::{Code, Halt, Rejection, detail};

impl VariantDetails {
    pub const fn lacks_weight(&self) -> bool {
        self.needs_shipping && self.weight_grams.is_none()
    }
}

/// Rejects a variant that goes on sale without a weight while shipping depends on it. `shopctl doctor` reports those
/// that are on sale already.
pub(crate) fn check_weights(
    read: &dyn ReadBytes,
    active_version: u32,
    before: Option<&Product>,
    content: &Content,
    pointer: &str,
) -> Result<(), Halt> {
    let sells_goods = content.status == Status::Published && !content.details.is_gift_card;
    if active_version < REQUIRED_WEIGHTS_SINCE || !sells_goods {
        return Ok(());
    }
    let on_sale = before.filter(|product| product.status == Status::Published);
    let stored = on_sale.iter().flat_map(|product| &product.variants);
    let weightless = Vec::from_iter(stored.filter(|old| old.details.lacks_weight()));
    let skus = BTreeSet::from_iter(weightless.iter().map(|old| &old.sku));
    let options = BTreeSet::from_iter(weightless.iter().map(|old| &old.options));
    let was_weightless =
        |variant: &VariantContent| skus.contains(&variant.sku) || options.contains(&variant.options);
    let is_new = |variant: &VariantContent| variant.details.lacks_weight() && !was_weightless(variant);
    let Some(at) = content.variants.iter().position(is_new) else { return Ok(()) };
    if !read.get::<Shipping>(&())?.is_some_and(|table| table.uses_weight()) {
        return Ok(());
    }
    let detail = detail!(
        "{sku} needs a weight, because a shipping method depends on it: enter one, or 0 if it does not count",
        sku = content.variants[at].sku
    );
    let pointer = format!("{pointer}/variants/{at}/details/weight_grams");
    Err(Rejection::at(Code::InvalidValue, pointer, detail).into())
}
