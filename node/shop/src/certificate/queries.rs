//! Reads the certificate and the challenges, for the worker and for the ports that serve clients.

use storage::{Fault, Read, ReadBytes};

use super::{
    Account, Accounts, Certificate, CertificateRequest, Certificates, Challenge, OrderTries,
    PendingChallenges, RequestedCertificate, Tries,
};

/// Returns the account at the authority with this directory.
pub fn account(read: &dyn ReadBytes, directory: &str) -> Result<Option<Account>, Fault> {
    Ok(read.get::<Accounts>(&())?.filter(|account| account.directory == directory))
}

/// Returns the newest certificate.
pub fn certificate(read: &dyn ReadBytes) -> Result<Option<Certificate>, Fault> {
    read.get::<Certificates>(&())
}

/// Returns the orders since the newest certificate.
pub fn tries(read: &dyn ReadBytes) -> Result<Option<OrderTries>, Fault> {
    read.get::<Tries>(&())
}

/// Returns what was requested last and is not stored.
pub fn requested(read: &dyn ReadBytes) -> Result<Option<CertificateRequest>, Fault> {
    read.get::<RequestedCertificate>(&())
}

/// Returns the response to an HTTP-01 challenge (RFC 8555, section 8.3).
pub fn answer_to_token(read: &dyn ReadBytes, token: &str) -> Result<Option<String>, Fault> {
    pending(read, |challenge| challenge.token == token)
}

/// Returns what the response to a TLS-ALPN-01 challenge for this name proves (RFC 8737, section 3).
pub fn answer_for_name(read: &dyn ReadBytes, name: &str) -> Result<Option<String>, Fault> {
    pending(read, |challenge| challenge.name.eq_ignore_ascii_case(name))
}

fn pending(read: &dyn ReadBytes, is_it: impl Fn(&Challenge) -> bool) -> Result<Option<String>, Fault> {
    let pending = read.get::<PendingChallenges>(&())?;
    let found = pending.and_then(|challenges| challenges.0.into_iter().find(is_it));
    Ok(found.map(|challenge| challenge.key_authorization))
}
