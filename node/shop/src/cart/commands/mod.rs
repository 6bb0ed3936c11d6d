//! The commands of carts.

mod add_item;
mod change_item;
mod claim;
mod create;
mod erase_carts;
mod refill;
mod remove_item;
mod replace_items;
mod resume;
mod save_checkout;
mod trim;

crate::commands! {
    "cart":
    "create" => create::CreateCart { adds_data: true, audited: false, restore: Discard },
    "add_item" => add_item::AddItem { adds_data: true, audited: false, restore: Discard },
    "change_item" => change_item::ChangeItem { adds_data: true, audited: false, restore: Discard },
    "remove_item" => remove_item::RemoveItem { adds_data: false, audited: false, restore: Discard },
    "replace_items" => replace_items::ReplaceItems { adds_data: true, audited: false, restore: Discard },
    "trim" => trim::TrimCarts { adds_data: false, audited: false, restore: Discard },
    "resume" => resume::ResumeCart { adds_data: false, audited: false, restore: Discard, since: 10 },
    "claim" => claim::ClaimCart { adds_data: false, audited: false, restore: Discard, since: 10 },
    "refill" => refill::RefillCart { adds_data: true, audited: false, restore: Discard, since: 10 },
    "save_checkout" => save_checkout::SaveCheckout { adds_data: true, audited: false, restore: Discard, since: 10 },
    "erase" => erase_carts::EraseCarts { adds_data: false, audited: false, restore: Repeat, erases: true, since: 10, summary: "erased carts" },
}
