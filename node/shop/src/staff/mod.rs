//! The shop's staff: members with their roles, how they are invited, and how they sign in.
//!
//! 1. [`InviteMember`] stores the hash of an invitation's secret. Its link is valid once, for 7 days.
//! 2. [`AcceptInvitation`] stores the hash of a password, the sealed secret of an authenticator app (TOTP, RFC 6238) and the
//!    tags of ten recovery codes. It opens the first [`Session`].
//! 3. [`SignIn`] opens further sessions. The node compares the password and the code. The command checks that neither has
//!    changed since, and that the code is not used again.
//! 4. [`AcceptWithoutPassword`] and [`SignInWithoutPassword`] do the same for members with a passkey, or with an account at the
//!    company's OpenID provider. A member may have several sign-in methods, and keeps at least one.
//!
//! A role is a name for scopes. [`session`] reads member and role anew for each request. So a member who is disabled, or has
//! another role, loses rights on every node with that commit.
//!
//! The node creates all secrets (`node/services/auth/src/staff.rs`). This slice holds them only as hashes, tags and sealed bytes.

pub(crate) mod commands;
mod event;
mod member;
mod outcome;
mod outside_account;
mod queries;
mod rewind;
mod role;
mod session;
mod settings;
mod sign_in_methods;

pub use commands::*;
pub use event::Event;
pub use member::{
    Credentials, INVITATION_MILLIS, Invitation, Invitations, MAX_MEMBERS, Member, Members, MembersByEmail,
    Personal, RECOVERY_CODES, State,
};
pub use outcome::Outcome;
pub use outside_account::{StaffAccounts, StaffAccountsByMember, accounts_of};
pub use queries::{by_email, by_invitation, member, members, rights};
pub(crate) use rewind::rewind;
pub use role::{BUILT_IN, MAX_ROLES, OWNER, Role, Roles, roles, scopes_of};
pub use session::{MAX_SESSIONS, SESSION_MILLIS, Session, Sessions, SessionsByMember, session, sessions_of};
pub use settings::{Settings, SettingsTable, settings};
pub(crate) use sign_in_methods::keep_one_method;
pub use sign_in_methods::{SignInMethods, sign_in_methods};
