//! The commands of staff, one file each.

mod accept_invitation;
mod accept_without_password;
mod assign_role;
mod change_credentials;
mod delete_role;
mod end_sessions;
#[cfg(test)]
pub(crate) mod fixtures;
mod invite_member;
mod link_account;
mod put_role;
mod remove_member;
mod reset_member;
mod set_refund_limit;
mod set_standing;
mod sign_in;
mod sign_in_without_password;
mod unlink_account;

crate::commands! {
    "staff":
    "invite_member" => invite_member::InviteMember { adds_data: true, audited: true, restore: Discard, since: 8 },
    "reset_member" => reset_member::ResetMember { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "accept_invitation" => accept_invitation::AcceptInvitation { adds_data: false, audited: false, restore: Discard, since: 8 },
    "sign_in" => sign_in::SignIn { adds_data: false, audited: false, restore: Compare, since: 8 },
    "end_sessions" => end_sessions::EndSessions { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "change_credentials" => change_credentials::ChangeCredentials { adds_data: false, audited: true, restore: Compare, since: 8 },
    "assign_role" => assign_role::AssignRole { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "set_standing" => set_standing::SetStanding { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "remove_member" => remove_member::RemoveMember { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "put_role" => put_role::PutRole { adds_data: true, audited: true, restore: Repeat, since: 8 },
    "delete_role" => delete_role::DeleteRole { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "set_refund_limit" => set_refund_limit::SetRefundLimit { adds_data: false, audited: true, restore: Repeat, since: 8 },
    "accept_without_password" => accept_without_password::AcceptWithoutPassword { adds_data: false, audited: false, restore: Discard, since: 8 },
    "sign_in_without_password" => sign_in_without_password::SignInWithoutPassword { adds_data: false, audited: false, restore: Discard, since: 8 },
    "link_account" => link_account::LinkAccount { adds_data: true, audited: true, restore: Discard, since: 8 },
    "unlink_account" => unlink_account::UnlinkAccount { adds_data: false, audited: true, restore: Repeat, since: 8 },
}

pub use accept_without_password::FirstWay;
pub use change_credentials::NewCredential;
pub use end_sessions::WhichSessions;
pub use sign_in::SecondFactor;
pub use sign_in_without_password::Proof;
