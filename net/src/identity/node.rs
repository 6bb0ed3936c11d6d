//! The certificate and key of one node, and the authorities that it trusts.

use std::fmt;

use rustls_pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};

use super::{ClusterId, IdentityError, is_issued_by, node_in};
use crate::transport::NodeId;

/// The most authorities that a node trusts at one time.
const MAX_AUTHORITIES: usize = 4;

/// A node's certificate and key, and the authorities that it trusts.
#[derive(Clone)]
pub struct Identity {
    pub(crate) node: NodeId,
    pub(crate) cluster: ClusterId,
    pub(crate) authorities: Vec<CertificateDer<'static>>,
    pub(crate) certificate: CertificateDer<'static>,
    key: Vec<u8>,
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Identity(node {} of {})", self.node, self.cluster)
    }
}

impl Identity {
    /// Loads an identity from its stored parts: the certificates of the trusted authorities, the node's
    /// certificate, and its key (PKCS #8), all DER.
    ///
    /// # Errors
    /// [`IdentityError`] if the certificate names no node of `cluster`, or if there are no authorities or too
    /// many.
    pub fn from_der(
        cluster: ClusterId,
        authorities: Vec<Vec<u8>>,
        certificate: Vec<u8>,
        key: Vec<u8>,
    ) -> Result<Identity, IdentityError> {
        let node = node_in(cluster, &certificate).ok_or_else(|| {
            IdentityError(format!("the certificate does not identify a node of cluster {cluster}"))
        })?;
        if !(1..=MAX_AUTHORITIES).contains(&authorities.len()) {
            return Err(IdentityError(format!("unsupported number of trusted CAs: {}", authorities.len())));
        }
        let authorities = authorities.into_iter().map(CertificateDer::from).collect();
        Ok(Identity { node, cluster, authorities, certificate: certificate.into(), key })
    }

    /// Returns the node that the certificate names.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Returns the cluster that the certificate names.
    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Returns the node's certificate.
    pub fn certificate(&self) -> &CertificateDer<'static> {
        &self.certificate
    }

    /// Returns the certificates of the trusted authorities.
    pub fn authorities(&self) -> &[CertificateDer<'static>] {
        &self.authorities
    }

    /// Returns whether the node's certificate names this authority as its issuer.
    pub fn is_issued_by(&self, authority: &CertificateDer<'_>) -> bool {
        is_issued_by(&self.certificate, authority)
    }

    /// Returns the private key, PKCS #8. Store it in a file of mode 0600.
    pub fn key_der(&self) -> &[u8] {
        &self.key
    }

    /// Returns the node's certificate and that of its issuer. A joining machine that knows only the hash of
    /// the issuer's key can verify both.
    pub(crate) fn chain(&self) -> Vec<CertificateDer<'static>> {
        let issuer = self.authorities.iter().find(|authority| is_issued_by(&self.certificate, authority));
        [&self.certificate].into_iter().chain(issuer).cloned().collect()
    }

    pub(crate) fn private_key(&self) -> PrivateKeyDer<'static> {
        PrivatePkcs8KeyDer::from(self.key.clone()).into()
    }
}
