//! Apps and the authorization server in the HTTP API.

mod app;
mod device;
mod keys;
mod metadata;
mod token;
mod userinfo;

pub use app::*;
pub use device::*;
pub use keys::*;
pub use metadata::*;
pub use token::*;
pub use userinfo::*;
