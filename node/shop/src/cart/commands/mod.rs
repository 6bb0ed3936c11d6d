//! The commands of carts.

mod add_item;
mod change_item;
mod create;
mod remove_item;
mod replace_items;
mod trim;

crate::commands! {
    "cart":
    "create" => create::CreateCart { adds_data: true, audited: false, restore: Discard },
    "add_item" => add_item::AddItem { adds_data: true, audited: false, restore: Discard },
    "change_item" => change_item::ChangeItem { adds_data: true, audited: false, restore: Discard },
    "remove_item" => remove_item::RemoveItem { adds_data: false, audited: false, restore: Discard },
    "replace_items" => replace_items::ReplaceItems { adds_data: true, audited: false, restore: Discard },
    "trim" => trim::TrimCarts { adds_data: false, audited: false, restore: Discard },
}
