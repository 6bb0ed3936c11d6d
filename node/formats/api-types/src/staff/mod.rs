//! Staff members, their sessions and roles in the HTTP API.

mod credentials;
mod member;
mod password;
mod role;
mod session;

pub use credentials::*;
pub use member::*;
pub use password::*;
pub use role::*;
pub use session::*;
