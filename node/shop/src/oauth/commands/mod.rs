//! The commands of apps and grants, one file each.

mod add_id_token_key;
mod answer_device;
mod create_app;
mod end;
#[cfg(test)]
pub(crate) mod fixtures;
mod forget_app;
mod open;
mod redeem_device;
mod request_device;
mod retire_id_token_key;
mod rotate;
mod set_app;

crate::commands! {
    "grant":
    "create_app" => create_app::CreateApp { adds_data: true, audited: true, restore: Discard, since: 8, summary: "created an app" },
    "set_app" => set_app::SetApp { adds_data: true, audited: true, restore: Repeat, since: 8, summary: "changed an app" },
    "open" => open::OpenGrant { adds_data: false, audited: false, restore: Discard, since: 8 },
    "rotate" => rotate::RotateGrant { adds_data: false, audited: false, restore: Compare, since: 8 },
    "end" => end::EndGrant { adds_data: false, audited: false, restore: Repeat, since: 8, summary: "signed out of an app" },
    "forget_app" => forget_app::ForgetApp { adds_data: false, audited: false, restore: Repeat, since: 8, summary: "revoked an app's access" },
    "request_device" => request_device::RequestDevice { adds_data: false, audited: false, restore: Discard, since: 8 },
    "answer_device" => answer_device::AnswerDevice { adds_data: false, audited: false, restore: Discard, since: 8 },
    "redeem_device" => redeem_device::RedeemDevice { adds_data: false, audited: false, restore: Discard, since: 8 },
    "add_id_token_key" => add_id_token_key::AddIdTokenKey { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "added a signing key" },
    "retire_id_token_key" => retire_id_token_key::RetireIdTokenKey { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "retired a signing key" },
}
