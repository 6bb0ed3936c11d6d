//! The commands of the audit trail. None of them edits an entry.

mod set_retention;
mod tell_operation;
mod trim;
mod undo_change;

crate::commands! {
    "audit":
    "set_retention" => set_retention::SetRetention { adds_data: false, audited: true, restore: Discard, since: 8, summary: "changed how long history is kept" },
    "trim" => trim::TrimTrail { adds_data: false, audited: false, restore: Discard, since: 8 },
    "tell_operation" => tell_operation::TellOperation { adds_data: false, audited: true, restore: Discard, since: 8, summary: "changed the cluster" },
    "undo" => undo_change::UndoChange { adds_data: true, audited: true, restore: Discard, since: 9, summary: "undid a change" },
}

pub use tell_operation::Operation;
pub(crate) use undo_change::execute_inner;
