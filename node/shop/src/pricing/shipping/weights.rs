//! Keeps goods without a weight from being shipped at the lightest rate.

use std::collections::BTreeSet;

use storage::{Decoded, ReadBytes};

use super::{Shipping, ShippingTable};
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
    shipping: &mut Decoded<ShippingTable>,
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
    if !shipping.get::<Shipping>(read)?.uses_weight() {
        return Ok(());
    }
    let detail = detail!(
        "{sku} needs a weight, because a shipping method depends on it: enter one, or 0 if it does not count",
        sku = content.variants[at].sku
    );
    let pointer = format!("{pointer}/variants/{at}/details/weight_grams");
    Err(Rejection::at(Code::InvalidValue, pointer, detail).into())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::{from_value, json};
    use storage::Decoded;

    use super::{Shipping, ShippingTable, check_weights};
    use crate::catalog::fixtures::tea;
    use crate::pricing::SetShipping;
    use crate::testing::Harness;
    use crate::version::REQUIRED_WEIGHTS_SINCE;

    #[test]
    fn the_table_is_decoded_once_for_each_change_and_not_for_each_product() {
        let mut harness = Harness::new();
        harness.active_version = REQUIRED_WEIGHTS_SINCE;
        let mut shipping = Decoded::<ShippingTable>::default();
        let content = tea("tea", "TEA-0");
        for max_grams in [None, Some(1_000)] {
            let earlier = shipping.get::<Shipping>(&harness.view()).unwrap();
            let price = json!({"amount": 1, "currency": "EUR"});
            let method = json!({"name": "post", "zone": ["DE"], "price": price, "max_grams": max_grams});
            harness.ok(SetShipping { table: from_value(json!({"methods": [method]})).unwrap() });

            let view = harness.view();
            let checked = check_weights(&view, &mut shipping, REQUIRED_WEIGHTS_SINCE, None, &content, "");
            assert_eq!(checked.is_err(), max_grams.is_some());
            assert_eq!(Arc::strong_count(&earlier), 1, "the check has kept the new table instead");
        }
    }
}
