//! A node's key pair, and the request to certify its public key.

use std::fmt;

use rcgen::{CertificateParams, CertificateSigningRequestParams, KeyPair, PublicKey, PublicKeyData};
use rustls_pki_types::CertificateSigningRequestDer;

use super::{IdentityError, certificate::sha256};

/// The longest request that is parsed, in bytes. A real one has about 250.
const MAX_REQUEST_BYTES: usize = 4_096;

/// A node's key pair (ECDSA on P-256). It is made on the node and never leaves it.
pub struct NodeKey(pub(super) KeyPair);

impl fmt::Debug for NodeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeKey")
    }
}

impl NodeKey {
    /// Generates a key pair.
    ///
    /// # Errors
    /// [`IdentityError`] if the system has no randomness.
    pub fn generate() -> Result<NodeKey, IdentityError> {
        Ok(NodeKey(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?))
    }

    /// Loads a key pair from its stored form (PKCS #8).
    ///
    /// # Errors
    /// [`IdentityError`] if the bytes are not a key.
    pub fn from_der(key: &[u8]) -> Result<NodeKey, IdentityError> {
        Ok(NodeKey(KeyPair::try_from(key)?))
    }

    /// Returns the private key, PKCS #8. Store it in a file of mode 0600.
    pub fn der(&self) -> Vec<u8> {
        self.0.serialize_der()
    }

    /// Returns the SHA-256 of its SubjectPublicKeyInfo.
    pub fn sha256(&self) -> [u8; 32] {
        sha256(&self.0.subject_public_key_info())
    }

    /// Returns a certificate request (PKCS #10, RFC 2986). Its signature proves that the sender has the key.
    /// The request names no node, because the authority assigns the node's id.
    ///
    /// # Errors
    /// [`IdentityError`] if the key cannot sign.
    pub fn request(&self) -> Result<Vec<u8>, IdentityError> {
        Ok(CertificateParams::new(Vec::new())?.serialize_request(&self.0)?.der().to_vec())
    }
}

/// A certificate request with a verified signature. Only its public key is used; the authority ignores all
/// other fields.
pub struct CertificateRequest(pub(super) PublicKey);

impl CertificateRequest {
    /// Parses and verifies a request.
    ///
    /// # Errors
    /// [`IdentityError`] if the bytes are not a request, are too long, or are not signed with the key in the
    /// request.
    pub fn from_der(request: &[u8]) -> Result<CertificateRequest, IdentityError> {
        if request.len() > MAX_REQUEST_BYTES {
            return Err(IdentityError(format!("a certificate request of {} bytes", request.len())));
        }
        let request = CertificateSigningRequestDer::from(request);
        Ok(CertificateRequest(CertificateSigningRequestParams::from_der(&request)?.public_key))
    }

    /// Returns the SHA-256 of its SubjectPublicKeyInfo.
    pub fn key_sha256(&self) -> [u8; 32] {
        sha256(&self.0.subject_public_key_info())
    }
}

#[cfg(test)]
mod tests {
    use super::NodeKey;

    /// rcgen's default is P-384, with which each handshake takes longer.
    #[test]
    fn a_new_key_is_on_p_256() {
        assert_eq!(NodeKey::generate().unwrap().0.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256);
    }
}
