//! Gives each variant its stock. In WooCommerce, variations without a quantity draw on that of their product.

use std::collections::BTreeMap;

use shop::detail;

use super::layout::Field;
use super::line::Line;
use super::variants::Variant;
use super::{Cells, Converted};
use crate::import::columns::Column;
use crate::import::{truth, units};

impl Converted {
    /// Returns the cells of each variant. Shared units are divided, so that no more are sold than exist.
    pub(super) fn stock(&mut self, product: &Line<'_>, variants: &[Variant<'_>]) -> Option<Vec<Cells>> {
        let mut all = Vec::new();
        // The positions of the variants that draw on each row's quantity.
        let mut pools = BTreeMap::<usize, (&Line<'_>, Vec<usize>)>::new();
        for (at, variant) in variants.iter().enumerate() {
            let line = variant.line;
            let holder = if ["", "parent"].contains(&line.text(Field::Stock)) { product } else { line };
            let mut cells = vec![(Column::VariantInventoryTracker, "shop".to_owned())];
            if !line.has(Field::Stock) && truth(line.text(Field::InStock)) == Some(false) {
                cells.push((Column::VariantInventoryQty, "0".to_owned()));
            } else if line.has(Field::Stock) || holder.has(Field::Stock) {
                cells.push((
                    Column::VariantInventoryPolicy,
                    holder.text(Field::Backorders).replace("notify", "continue"),
                ));
                pools.entry(holder.index).or_insert((holder, Vec::new())).1.push(at);
            } else {
                cells.clear();
                if line.text(Field::InStock) == "backorder" {
                    self.warn(
                        line,
                        Field::InStock,
                        "a variant on backorder without a quantity is imported as in stock",
                    );
                }
            }
            all.push(cells);
        }
        if !["", "0"].contains(&product.text(Field::Stock)) && !pools.contains_key(&product.index) {
            self.warn(
                product,
                Field::Stock,
                "the product's quantity is not imported, because no variation uses it",
            );
        }
        for (holder, sharers) in pools.into_values() {
            let text = holder.text(Field::Stock);
            let count = sharers.len() as i64;
            let shared = if count == 1 || text.is_empty() { Ok(0) } else { units(text, None) };
            let shared =
                shared.map_err(|detail| self.fail(holder.number, Field::Stock.name(), detail)).ok()?;
            if shared > 0 {
                self.warn(
                    holder,
                    Field::Stock,
                    detail!(
                        "several variants share this stock, so it is divided among them: count each variant"
                    ),
                );
            }
            for (rank, at) in (0_i64..).zip(sharers) {
                let share = shared / count + i64::from(rank < shared % count);
                all[at].push((
                    Column::VariantInventoryQty,
                    if shared > 0 { share.to_string() } else { text.to_owned() },
                ));
            }
        }
        Some(all)
    }
}
