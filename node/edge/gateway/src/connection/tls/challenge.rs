//! Responds to the TLS-ALPN-01 challenge of a certificate authority (RFC 8737).

use std::sync::Arc;

use anyhow::Result;
use rcgen::{CertificateParams, CustomExtension, KeyPair};
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::crypto::aws_lc_rs::sign::any_supported_type;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::server::ClientHello;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use sha2::{Digest, Sha256};

/// The protocol that an authority asks for (RFC 8737, section 6.2).
const ACME_TLS: &[u8] = b"acme-tls/1";

/// Returns the key authorization of the pending challenge for a name.
pub type Answers = Arc<dyn Fn(&str) -> Option<String> + Send + Sync>;

/// Returns the server that proves the control of the name that an authority asks for. `None` for other clients, and for
/// a name without a challenge.
pub fn answer(hello: &ClientHello<'_>, answers: &Answers) -> Option<ServerConfig> {
    let is_authority = hello.alpn().is_some_and(|protocols| protocols.eq([ACME_TLS]));
    let name = hello.server_name().filter(|_| is_authority)?;
    match server(name, &answers(name)?) {
        Ok(config) => Some(config),
        Err(error) => {
            tracing::warn!(name, %error, "cannot create the certificate for an ACME challenge");
            None
        }
    }
}

fn server(name: &str, key_authorization: &str) -> Result<ServerConfig> {
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let mut params = CertificateParams::new([name.to_owned()])?;
    let proof = CustomExtension::new_acme_identifier(&Sha256::digest(key_authorization));
    params.custom_extensions = vec![proof];
    let certificate = params.self_signed(&key)?;
    let private = PrivatePkcs8KeyDer::from(key.serialize_der()).into();
    // `with_single_cert` refuses the certificate, because it does not know the extension, which has to be critical.
    let certified = CertifiedKey::new(vec![certificate.der().clone()], any_supported_type(&private)?);
    let mut config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(certified)));
    config.alpn_protocols = vec![ACME_TLS.to_vec()];
    Ok(config)
}
