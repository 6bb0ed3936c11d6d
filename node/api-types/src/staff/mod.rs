//! Staff members, their sessions and roles in the HTTP API.

mod credentials;
mod member;
mod password;
mod role;
mod session;

pub use credentials::{
    AcceptInput, AcceptWithPasskeyInput, CodeInput, InvitationInput, InvitationView, JoinedView,
    PasswordInput, RecoveryCodesView, TotpView, TypedCode, read_code,
};
pub use member::{RoleInput, StaffInput, StaffInvited, StaffQuery, StaffSettings, StaffView};
pub use password::{MAX_PASSWORD_CHARS, MIN_PASSWORD_CHARS, check_password};
pub use role::{RoleScopes, RoleView};
pub use session::{ProofInput, StaffSessionView, StaffSignInInput, StaffSignedInView};
