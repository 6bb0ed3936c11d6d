//! The commands of returns.

mod approve;
mod cancel;
mod close;
mod create;
mod handling;
mod receive;
mod reject;
mod request;
mod update_settings;

crate::commands! {
    "return":
    "request" => request::RequestReturn { adds_data: true, audited: false, restore: Discard, since: 9 },
    "create" => create::CreateReturn { adds_data: true, audited: true, restore: Discard, since: 9, summary: "created a return" },
    "approve" => approve::ApproveReturn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "approved a return" },
    "reject" => reject::RejectReturn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "rejected a return" },
    "cancel" => cancel::CancelReturn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "canceled a return" },
    "receive" => receive::ReceiveReturn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "received a return" },
    "close" => close::CloseReturn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "closed a return" },
    "update_settings" => update_settings::UpdateReturnSettings { adds_data: false, audited: true, restore: Discard, since: 9, summary: "changed the return settings" },
}

pub use handling::Handling;
