//! The certificate for clients that an ACME certificate authority (CA) issues (RFC 8555), and what its order
//! needs.
//!
//! Every node reads its certificate here, and responds to the CA's challenges from here. So the CA may
//! contact any node. The slice never contacts the CA: a worker in the node does. Private keys are sealed.

mod commands;
mod model;
pub mod queries;

pub use commands::*;
pub use model::{
    Account, Accounts, Certificate, CertificateRequest, Certificates, Challenge, Challenges, OrderTries,
    PendingChallenges, RequestedCertificate, Tries,
};

/// The queue whose lease the worker for certificates holds.
pub const QUEUE: &str = "certificate";
