//! The commands of the audit trail. None of them edits an entry.

mod set_retention;
mod tell_operation;
mod trim;

crate::commands! {
    "audit":
    "set_retention" => set_retention::SetRetention { adds_data: false, audited: true, since: 8 },
    "trim" => trim::TrimTrail { adds_data: false, audited: false, since: 8 },
    "tell_operation" => tell_operation::TellOperation { adds_data: false, audited: true, since: 8 },
}

pub use tell_operation::Operation;
