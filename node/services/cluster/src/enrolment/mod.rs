//! Lets machines join the cluster, and manages their certificates.
//!
//! This module owns the text of join tokens, the messages of the join exchange, and the certificates and keys on disk.
//! It never decides which nodes vote. It trusts only what a CA in the replicated records has signed.

pub mod address_check;
pub mod authorities;
pub mod credentials;
mod establish;
mod join_server;
pub mod message;
mod pem;
mod reissue;
pub mod renewal;
pub mod token;

pub use authorities::{new_authority, signer_of, signing_authority};
pub use credentials::{Credentials, CredentialsError};
pub use establish::{Established, establish, first_token};
pub use join_server::JoinServer;
pub use reissue::{certify, identity_of};
pub use renewal::{Expired, expired};
pub use token::{JoinSecret, JoinTokenText};
