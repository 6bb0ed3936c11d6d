//! The cluster's certificate authorities. The state stores their keys encrypted; this code decrypts the key that has to
//! sign.

use std::time::Duration;

use anyhow::{Context, Result};
use net::{Authority, ClusterId, Identity, Validity, cluster_of_authority};
use shop::cluster::{self, AddAuthority};
use shopnode_base::clock::SystemClock;
use shopnode_base::secrets::SealKey;
use storage::ReadBytes;

/// The lifetime of an authority. It outlives the machines, and can be replaced at any time.
const AUTHORITY_LIFETIME: Duration = Duration::from_secs(10 * 365 * 24 * 3_600);
/// The lifetime of a node's certificate: a removed node's certificate is useless after a month. Nodes renew it at
/// half-life.
const NODE_LIFETIME: Duration = Duration::from_secs(30 * 24 * 3_600);

/// Creates an authority, and the command that adds it to the state with its key encrypted.
pub fn new_authority(
    cluster: ClusterId,
    seal: &SealKey,
    clock: &SystemClock,
) -> Result<(Authority, AddAuthority)> {
    let validity = Validity::starting(clock.now_ms(), AUTHORITY_LIFETIME);
    let authority = Authority::generate(cluster, validity)?;
    let fingerprint = authority.key_sha256();
    let command = AddAuthority {
        fingerprint,
        certificate_der: authority.certificate().to_vec(),
        sealed_key: seal.seal(&place(&fingerprint), &zeroize::Zeroizing::new(authority.key_der()))?,
    };
    Ok((authority, command))
}

/// Returns the cluster's id and its signing authority, or `None` if this replica has no authority yet.
///
/// # Errors
/// When its key was encrypted with another seal key, or is damaged.
pub fn signing_authority(read: &dyn ReadBytes, seal: &SealKey) -> Result<Option<(ClusterId, Authority)>> {
    let Some((fingerprint, record)) = cluster::trusted_authorities(read)?.pop() else { return Ok(None) };
    let cluster = cluster_of_authority(&record.certificate_der)
        .context("a CA certificate does not specify a cluster")?;
    let key = seal.open(&place(&fingerprint), &record.sealed_key).context("cannot load a CA key")?;
    Ok(Some((cluster, Authority::from_der(cluster, record.certificate_der, &key)?)))
}

/// Returns the SHA-256 of the key of the authority that signed a node's certificate.
pub fn signer_of(identity: &Identity) -> Option<[u8; 32]> {
    let signer = identity.authorities().iter().find(|authority| identity.is_issued_by(authority))?;
    net::key_sha256(signer).ok()
}

/// Returns the validity of a certificate that is signed now.
pub fn node_validity(clock: &SystemClock) -> Validity {
    Validity::starting(clock.now_ms(), NODE_LIFETIME)
}

/// Returns the place that an authority's key is bound to, so that it cannot be moved to another authority's record.
fn place(fingerprint: &[u8; 32]) -> String {
    let name: String = fingerprint.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("authority/{name}")
}
