//! Keeps new kinds of SKUs out of the log during an upgrade. Releases from before [`crate::version::WIDE_SKUS_SINCE`] cannot
//! read SKUs with commas, or with letters outside ASCII, and stop at a command that has one. Until all nodes
//! run a newer release, no node proposes one.

use super::{Command as Catalog, Content, CreateProduct, Sku, UpdateProduct, UpsertProducts};
use crate::Command;
use crate::cart::{AddItem, Command as Cart, CreateCart, ReplaceItems};
use crate::inventory::{AdjustStock, Command as Inventory, SetStock, SetThresholds, TransferStock};
use crate::order::{Command as Order, LineRequest, PlaceOrder, Wanted};

/// Returns whether the command has a SKU that older releases cannot read. It checks all commands with SKUs
/// that these releases know. Commands that came later are gated as a whole.
pub(crate) fn has_wide_sku(command: &Command) -> bool {
    let of_product = |content: &Content| content.variants.iter().any(|variant| is_wide(&variant.sku));
    let of_lines = |lines: &[LineRequest]| lines.iter().any(|line| is_wide(&line.sku));
    match command {
        Command::Catalog(
            Catalog::CreateProduct(CreateProduct { content })
            | Catalog::UpdateProduct(UpdateProduct { content, .. }),
        ) => of_product(content),
        Command::Catalog(Catalog::UpsertProducts(UpsertProducts { products })) => {
            products.iter().any(of_product)
        }
        Command::Inventory(
            Inventory::SetStock(SetStock { sku, .. })
            | Inventory::AdjustStock(AdjustStock { sku, .. })
            | Inventory::TransferStock(TransferStock { sku, .. })
            | Inventory::SetThresholds(SetThresholds { sku, .. }),
        ) => is_wide(sku),
        Command::Cart(
            Cart::CreateCart(CreateCart { items, .. }) | Cart::ReplaceItems(ReplaceItems { items, .. }),
        ) => of_lines(items),
        Command::Cart(Cart::AddItem(AddItem { item, .. })) => is_wide(&item.sku),
        Command::Order(Order::PlaceOrder(PlaceOrder { wanted: Wanted::Lines { lines, .. }, .. })) => {
            of_lines(lines)
        }
        _ => false,
    }
}

fn is_wide(sku: &Sku) -> bool {
    !sku.as_str().bytes().all(|byte| (b' '..=b'~').contains(&byte) && byte != b',')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::apply::not_to_be_proposed;
    use crate::catalog::commands::fixtures::tea;
    use crate::codes::Code;

    #[test]
    fn a_command_with_such_a_sku_waits_for_the_end_of_an_upgrade() {
        let check = |text: &str, active_version: u32, expect: Option<Code>| {
            let sku: Sku = text.parse().unwrap();
            let mut product = tea("tea", "TEA-1");
            product.variants[0].sku = sku.clone();
            let commands: [Command; 3] = [
                SetStock { sku: sku.clone(), location: None, on_hand: 1, if_on_hand: None }.into(),
                CreateProduct { content: product.clone() }.into(),
                UpsertProducts { products: vec![tea("cup", "CUP-1"), product] }.into(),
            ];
            for command in commands {
                let refused = not_to_be_proposed(&command, active_version).map(|rejection| rejection.code);
                assert_eq!(refused, expect, "{text} in {}", command.name());
            }
        };
        check("TEA-1", 7, None);
        check("A b/c#~", 7, None);
        check("a,b", 7, Some(Code::LevelTooLow));
        check("tee\u{fc}", 7, Some(Code::LevelTooLow));
        check("tee\u{fc}", 8, None);
    }
}
