//! The inventory's commands.

mod adjust_stock;
mod change_stock;
mod create_location;
mod place;
mod set_stock;
mod set_thresholds;
mod transfer_stock;
mod update_location;

pub use change_stock::StockEdit;

crate::commands! {
    "inventory":
    "create_location" => create_location::CreateLocation { adds_data: true, audited: true, restore: Discard, summary: "created a location" },
    "set_stock" => set_stock::SetStock { adds_data: true, audited: true, restore: Discard, summary: "changed stock" },
    "adjust_stock" => adjust_stock::AdjustStock { adds_data: true, audited: true, restore: Discard, summary: "changed stock" },
    "transfer_stock" => transfer_stock::TransferStock { adds_data: true, audited: true, restore: Discard, summary: "transferred stock" },
    "set_thresholds" => set_thresholds::SetThresholds { adds_data: true, audited: true, restore: Discard, summary: "changed stock thresholds" },
    "change_stock" => change_stock::ChangeStock { adds_data: true, audited: true, restore: Discard, since: 9, summary: "changed stock" },
    "update_location" => update_location::UpdateLocation { adds_data: true, audited: true, restore: Discard, since: 9, summary: "changed a location" },
}
