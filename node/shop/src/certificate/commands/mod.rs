//! The commands of the worker for certificates, one file each.

mod begin_order;
#[cfg(test)]
pub(crate) mod fixtures;
mod keep_request;
mod open_challenges;
mod save_account;
mod save_certificate;

crate::commands! {
    "certificate":
    "begin_order" => begin_order::BeginOrder { adds_data: false, audited: false, restore: Discard, since: 8 },
    "save_account" => save_account::SaveAccount { adds_data: false, audited: false, restore: Discard, since: 8 },
    "open_challenges" => open_challenges::OpenChallenges { adds_data: false, audited: false, restore: Discard, since: 8 },
    "save_certificate" => save_certificate::SaveCertificate { adds_data: false, audited: false, restore: Discard, since: 8 },
    "keep_request" => keep_request::KeepRequest { adds_data: false, audited: false, restore: Discard, since: 8 },
}
