//! Encrypts and decrypts the secrets of the account and the certificate.

use net::{IdentityError, Validity, validity_of};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::sign::CertifiedKey;
use shop::certificate::Certificate;
use shopnode_base::secrets::{SealError, SealKey};

/// The names that the sealed bytes are bound to.
pub(super) const ACCOUNT: &str = "acme/account";
pub(super) const CERTIFICATE: &str = "acme/certificate";

/// Why a certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Unusable {
    #[error("the certificate's private key cannot be decrypted: {0}")]
    Sealed(#[from] SealError),
    #[error("the certificate is not valid PEM: {0}")]
    Pem(#[from] pem::Error),
    #[error("the private key cannot be used with the certificate: {0}")]
    Key(#[from] rustls::Error),
    #[error("the certificate cannot be parsed: {0}")]
    Validity(#[from] IdentityError),
}

/// Returns the certificate of the state in the form that handshakes use.
///
/// # Errors
/// When this node's seal key is another one, or the certificate is damaged.
pub fn open(certificate: &Certificate, seal: &SealKey) -> Result<(CertifiedKey, Validity), Unusable> {
    certified(&certificate.chain, &seal.open(CERTIFICATE, &certificate.sealed_key)?)
}

/// Puts a chain (PEM) and its private key (PKCS #8) together.
pub(super) fn certified(chain: &str, key: &[u8]) -> Result<(CertifiedKey, Validity), Unusable> {
    let chain = chain_of(chain)?;
    let validity = validity_of(chain.first().ok_or(pem::Error::NoItemsFound)?)?;
    let key = PrivatePkcs8KeyDer::from(key.to_vec()).into();
    Ok((CertifiedKey::from_der(chain, key, &default_provider())?, validity))
}

pub(super) fn chain_of(text: &str) -> Result<Vec<CertificateDer<'static>>, pem::Error> {
    CertificateDer::pem_slice_iter(text.as_bytes()).collect()
}

#[cfg(test)]
mod tests {
    use rcgen::generate_simple_self_signed;
    use shop::Timestamp;
    use shop::certificate::Certificate;
    use shopnode_base::secrets::SealKey;

    use super::{ACCOUNT, CERTIFICATE, Unusable, open};

    #[test]
    fn a_certificate_opens_with_its_own_key_only() {
        let directory = tempfile::tempdir().unwrap();
        let seal = SealKey::create(directory.path()).unwrap();
        let issue = || generate_simple_self_signed(["shop.example".to_owned()]).unwrap();
        let one = issue();
        let two = issue();
        let certificate = |place: &str, key: &[u8]| Certificate {
            directory: String::new(),
            names: Vec::new(),
            chain: one.cert.pem(),
            sealed_key: seal.seal(place, key).unwrap(),
            saved_at: Timestamp::from_millis(0),
        };
        let own = one.signing_key.serialize_der();
        let other = two.signing_key.serialize_der();
        let (opened, _) = open(&certificate(CERTIFICATE, &own), &seal).unwrap();
        assert_eq!(opened.cert[0], *one.cert.der());
        assert!(matches!(open(&certificate(CERTIFICATE, &other), &seal), Err(Unusable::Key(_))));
        assert!(matches!(open(&certificate(ACCOUNT, &own), &seal), Err(Unusable::Sealed(_))));
    }
}
