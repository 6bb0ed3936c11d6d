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
    "create" => create::CreateReturn { adds_data: true, audited: true, restore: Discard, since: 9 },
    "approve" => approve::ApproveReturn { adds_data: false, audited: true, restore: Discard, since: 9 },
    "reject" => reject::RejectReturn { adds_data: false, audited: true, restore: Discard, since: 9 },
    "cancel" => cancel::CancelReturn { adds_data: false, audited: true, restore: Discard, since: 9 },
    "receive" => receive::ReceiveReturn { adds_data: false, audited: true, restore: Discard, since: 9 },
    "close" => close::CloseReturn { adds_data: false, audited: true, restore: Discard, since: 9 },
    "update_settings" => update_settings::UpdateReturnSettings { adds_data: false, audited: true, restore: Discard, since: 9 },
}

pub use handling::Handling;
