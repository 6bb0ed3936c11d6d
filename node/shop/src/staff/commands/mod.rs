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
    "invite_member" => invite_member::InviteMember { adds_data: true, audited: true, restore: Discard, since: 8, summary: "invited a staff member" },
    "reset_member" => reset_member::ResetMember { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "reset a staff member's access" },
    "accept_invitation" => accept_invitation::AcceptInvitation { adds_data: false, audited: false, restore: Compare, since: 8 },
    "sign_in" => sign_in::SignIn { adds_data: false, audited: false, restore: Compare, since: 8 },
    "end_sessions" => end_sessions::EndSessions { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "signed a staff member out" },
    "change_credentials" => change_credentials::ChangeCredentials { adds_data: false, audited: true, restore: Compare, since: 8, summary: "changed a staff member's sign-in" },
    "assign_role" => assign_role::AssignRole { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "assigned a role" },
    "set_standing" => set_standing::SetStanding { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "disabled or enabled a staff member" },
    "remove_member" => remove_member::RemoveMember { adds_data: false, audited: true, restore: Repeat, erases: true, since: 8, summary: "removed a staff member" },
    "put_role" => put_role::PutRole { adds_data: true, audited: true, restore: Repeat, since: 8, summary: "saved a role" },
    "delete_role" => delete_role::DeleteRole { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "deleted a role" },
    "set_refund_limit" => set_refund_limit::SetRefundLimit { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "changed the refund limit" },
    "accept_without_password" => accept_without_password::AcceptWithoutPassword { adds_data: false, audited: false, restore: Compare, since: 8 },
    "sign_in_without_password" => sign_in_without_password::SignInWithoutPassword { adds_data: false, audited: false, restore: Discard, since: 8 },
    "link_account" => link_account::LinkAccount { adds_data: true, audited: true, restore: Discard, since: 8, summary: "linked a sign-in account" },
    "unlink_account" => unlink_account::UnlinkAccount { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "unlinked a sign-in account" },
}

pub use accept_without_password::FirstWay;
pub use change_credentials::NewCredential;
pub use end_sessions::WhichSessions;
pub use sign_in::SecondFactor;
pub use sign_in_without_password::Proof;
