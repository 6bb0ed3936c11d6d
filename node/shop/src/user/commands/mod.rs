//! The commands of users, one file each.

mod add_signing_key;
mod change_email;
mod create_api_key;
mod create_client;
mod create_customer;
mod decide_application;
mod end_sessions;
mod erase_customer;
mod erase_mentions;
#[cfg(any(test, feature = "testing"))]
pub mod fixtures;
mod link_account;
mod remove_signing_key;
mod renew_token_salt;
mod report_account_mails;
mod request_sign_in_code;
mod retire_signing_key;
mod revoke_api_key;
mod revoke_client;
mod set_api_version;
mod sign_in;
mod sign_in_with_account;
mod submit_application;
mod trim_accounts;
mod undo_email_change;
mod unlink_account;
mod update_customer;

pub(crate) use self::create_customer::create as add_customer;

crate::commands! {
    "user":
    "create_customer" => create_customer::CreateCustomer { adds_data: true, audited: true, restore: Discard, summary: "created a customer" },
    "update_customer" => update_customer::UpdateCustomer { adds_data: true, audited: true, restore: Compare, summary: "changed a customer" },
    "erase_customer" => erase_customer::EraseCustomer { adds_data: false, audited: true, restore: Repeat, erases: true, summary: "erased a customer" },
    "create_client" => create_client::CreateClient { adds_data: true, audited: true, restore: Discard, summary: "created an API client" },
    "revoke_client" => revoke_client::RevokeClient { adds_data: false, audited: true, restore: Repeat, summary: "revoked an API client" },
    "create_api_key" => create_api_key::CreateApiKey { adds_data: true, audited: true, restore: Discard, summary: "created an API key" },
    "revoke_api_key" => revoke_api_key::RevokeApiKey { adds_data: false, audited: true, restore: Repeat, summary: "revoked an API key" },
    "add_signing_key" => add_signing_key::AddSigningKey { adds_data: false, audited: true, restore: Repeat, summary: "added a signing key" },
    "retire_signing_key" => retire_signing_key::RetireSigningKey { adds_data: false, audited: true, restore: Repeat, summary: "retired a signing key" },
    "request_sign_in_code" => request_sign_in_code::RequestSignInCode { adds_data: true, audited: false, restore: Discard, since: 8 },
    "report_account_mails" => report_account_mails::ReportAccountMails { adds_data: false, audited: false, restore: Discard, since: 8 },
    "sign_in" => sign_in::SignIn { adds_data: true, audited: false, restore: Compare, since: 8 },
    "end_sessions" => end_sessions::EndSessions { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "signed a customer out" },
    "change_email" => change_email::ChangeEmail { adds_data: true, audited: false, restore: Compare, since: 8 },
    "undo_email_change" => undo_email_change::UndoEmailChange { adds_data: false, audited: false, restore: Compare, since: 8 },
    "trim_accounts" => trim_accounts::TrimAccounts { adds_data: false, audited: false, restore: Discard, since: 8 },
    "link_account" => link_account::LinkAccount { adds_data: true, audited: false, restore: Discard, since: 8 },
    "unlink_account" => unlink_account::UnlinkAccount { adds_data: false, audited: false, restore: Repeat, since: 8, summary: "unlinked a sign-in account" },
    "sign_in_with_account" => sign_in_with_account::SignInWithAccount { adds_data: true, audited: false, restore: Discard, since: 8 },
    "remove_signing_key" => remove_signing_key::RemoveSigningKey { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "removed a signing key" },
    "erase_mentions" => erase_mentions::EraseMentions { adds_data: false, audited: true, restore: Repeat, erases: true, since: 10, summary: "erased mentions of a person" },
    "submit_application" => submit_application::SubmitApplication { adds_data: true, audited: false, restore: Discard, since: 10 },
    "approve_application" => decide_application::ApproveApplication { adds_data: false, audited: true, restore: Discard, since: 10, summary: "approved a business account" },
    "decline_application" => decide_application::DeclineApplication { adds_data: false, audited: true, restore: Discard, since: 10, summary: "declined a business account" },
    "set_api_version" => set_api_version::SetApiVersion { adds_data: false, audited: true, restore: Discard, since: 11, summary: "changed the version of an API client" },
    "renew_token_salt" => renew_token_salt::RenewTokenSalt { adds_data: false, audited: true, restore: Repeat, since: 12, summary: "ended all links and sessions" },
}

pub use end_sessions::WhichSessions;
pub use erase_mentions::Mention;
pub use trim_accounts::accounts_need_trimming;
