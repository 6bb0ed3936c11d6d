//! Reads a certificate and its private key from two files.

use std::fs::File;
use std::io::{self, Read};
use std::sync::Arc;

use net::{Validity, validity_of};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use rustls::{Error, InconsistentKeys};
use shop::Timestamp;
use shopnode_base::config::{SecretFile, SecretFileError};
use shopnode_base::pem::tidy;

/// The limit of the certificate's file. A chain of certificates has a few kilobytes.
const CERTIFICATES_LIMIT_BYTES: u64 = 256 * 1024;

/// A certificate chain with its private key.
#[derive(Debug, Clone)]
pub struct Certificate {
    pub(super) key: Arc<CertifiedKey>,
    pub(super) validity: Validity,
}

/// Why the files hold no usable certificate.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error(transparent)]
    Key(#[from] SecretFileError),
    #[error("cannot read the certificate {named}: {source}")]
    Unreadable { named: String, source: io::Error },
    /// `problem` follows the name of the file in the message.
    #[error("{named} {problem}")]
    Unusable { named: String, problem: String },
}

impl CertificateError {
    /// Returns the stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            CertificateError::Key(_) => SecretFileError::CODE,
            CertificateError::Unreadable { .. } | CertificateError::Unusable { .. } => {
                "tls_certificate_unusable"
            }
        }
    }

    fn unusable(file: &SecretFile, problem: impl Into<String>) -> CertificateError {
        CertificateError::Unusable { named: file.to_string(), problem: problem.into() }
    }
}

impl Certificate {
    /// Reads both files.
    ///
    /// # Errors
    /// When a file cannot be read, every user can read the key, or the key belongs to another certificate.
    pub fn read(certificates: &SecretFile, key: &SecretFile) -> Result<Certificate, CertificateError> {
        let chain = read_chain(certificates)?;
        let unusable = |problem: String| CertificateError::unusable(certificates, problem);
        let first = chain.first().ok_or_else(|| unusable("contains no PEM certificate".to_owned()))?;
        let validity = validity_of(first)
            .map_err(|error| unusable(format!("starts with a certificate that cannot be parsed: {error}")))?;
        let private = PrivateKeyDer::from_pem_slice(&tidy(&key.read()?)).map_err(|error| {
            CertificateError::unusable(
                key,
                match error {
                    pem::Error::NoItemsFound => "contains no unencrypted PEM private key".to_owned(),
                    error => format!("contains a malformed private key: {error}"),
                },
            )
        })?;
        let certified = CertifiedKey::from_der(chain, private, &default_provider());
        let certified = certified.map_err(|error| match error {
            Error::InconsistentKeys(InconsistentKeys::KeyMismatch) => {
                unusable(format!("starts with a certificate that does not match the private key in {key}"))
            }
            error => CertificateError::unusable(key, format!("contains a key that cannot be used: {error}")),
        })?;
        Ok(Certificate { key: Arc::new(certified), validity })
    }

    /// Returns why the certificate is not valid at this time, or `None` if it is.
    pub(super) fn invalid_at(&self, now_ms: u64) -> Option<String> {
        let Validity { from_ms, until_ms } = self.validity;
        if now_ms >= until_ms {
            return Some(format!("expired on {}", Timestamp::from_millis(until_ms)));
        }
        (now_ms < from_ms).then(|| format!("is not valid before {}", Timestamp::from_millis(from_ms)))
    }

    /// Returns whether the certificate names this host.
    pub(super) fn names(&self, host: &str) -> bool {
        let Some(parsed) = self.key.cert.first().and_then(|first| ParsedCertificate::try_from(first).ok())
        else {
            return false;
        };
        ServerName::try_from(host.trim_matches(['[', ']']))
            .is_ok_and(|name| rustls::client::verify_server_name(&parsed, &name).is_ok())
    }
}

fn read_chain(file: &SecretFile) -> Result<Vec<CertificateDer<'static>>, CertificateError> {
    let mut text = Vec::new();
    let read = File::open(file.path()?)
        .and_then(|opened| opened.take(CERTIFICATES_LIMIT_BYTES + 1).read_to_end(&mut text));
    read.map_err(|source| CertificateError::Unreadable { named: file.to_string(), source })?;
    if text.len() as u64 > CERTIFICATES_LIMIT_BYTES {
        let problem = format!("is larger than {} KiB", CERTIFICATES_LIMIT_BYTES >> 10);
        return Err(CertificateError::unusable(file, problem));
    }
    CertificateDer::pem_slice_iter(&tidy(&text)).collect::<Result<_, _>>().map_err(|error| {
        CertificateError::unusable(file, format!("contains a malformed certificate: {error}"))
    })
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::{Certificate, CertificateError};
    use crate::connection::tls::testing::{Files, issue};

    fn read(files: &Files) -> Result<Certificate, CertificateError> {
        let settings = files.settings();
        let (certificates, key) = settings.files().unwrap();
        Certificate::read(certificates, key)
    }

    #[test]
    fn a_certificate_is_read_with_its_names_and_validity() {
        let certificate = read(&Files::of(&issue(2020, 2040))).unwrap();
        assert!(certificate.names("shop.example"));
        assert!(!certificate.names("example") && !certificate.names("127.0.0.1"));
        let at = |text: &str| text.parse::<jiff::Timestamp>().unwrap().as_millisecond() as u64;
        assert_eq!(certificate.invalid_at(at("2030-01-01T00:00:00Z")), None);
        let early = certificate.invalid_at(at("2019-12-31T23:59:59Z")).unwrap();
        assert!(early.contains("not valid before 2020-01-01"), "{early}");
        let late = certificate.invalid_at(at("2040-01-01T00:00:00Z")).unwrap();
        assert!(late.contains("expired on 2040-01-01"), "{late}");
    }

    #[test]
    fn an_error_names_the_file_and_the_problem() {
        let check = |change: &dyn Fn(&Files), code: &str, expect: &str| {
            let files = Files::of(&issue(2020, 2040));
            read(&files).unwrap();
            change(&files);
            let error = read(&files).unwrap_err();
            assert_eq!(error.code(), code, "{error}");
            assert!(error.to_string().contains(expect), "{expect:?} is not in: {error}");
        };
        let unusable = "tls_certificate_unusable";
        let damaged = "-----BEGIN CERTIFICATE-----\n*\n-----END CERTIFICATE-----\n";
        let sealed = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
        let other = issue(2020, 2040);
        check(&|files| files.write("tls.crt", ""), unusable, "tls.crt contains no PEM certificate");
        check(&|files| files.write("tls.crt", damaged), unusable, "tls.crt contains a malformed certificate");
        check(
            &|files| files.write("tls.crt", &other.cert.pem()),
            unusable,
            "does not match the private key in",
        );
        let long = issue(2020, 2040).cert.pem().repeat(1_000);
        check(&|files| files.write("tls.crt", &long), unusable, "tls.crt is larger than 256 KiB");
        check(
            &|files| files.write("tls.key", sealed),
            unusable,
            "tls.key contains no unencrypted PEM private key",
        );
        check(&|files| std::fs::remove_file(files.path("tls.crt")).unwrap(), unusable, "cannot read");
        let open = |files: &Files| {
            std::fs::set_permissions(files.path("tls.key"), PermissionsExt::from_mode(0o644)).unwrap();
        };
        check(&open, "secret_unusable", "accessible to all users (mode 0644)");
    }

    #[test]
    fn files_are_read_however_they_were_saved_and_joined() {
        let own = issue(2020, 2040);
        let issuer = issue(2020, 2040);
        let first = own.cert.pem();
        let second = issuer.cert.pem();
        let key = own.signing_key.serialize_pem();
        let files = Files::of(&own);
        let utf16 = |text: String| text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
        for (how, chain) in [
            ("no newline", format!("{}{second}", first.trim_end()).into_bytes()),
            ("marks", format!("\u{feff}{first}\u{feff}{second}").into_bytes()),
            ("a mark and no newline", format!("{}\u{feff}{second}", first.trim_end()).into_bytes()),
            ("indented", format!("{first}{second}").replace('\n', "\r\n  ").into_bytes()),
            ("one line", format!("{first}{second}").replace('\n', " ").into_bytes()),
            ("UTF-16", utf16(format!("\u{feff}{first}{second}"))),
            ("Latin-1", [b"subject=K\xf6ln\n", first.as_bytes(), second.as_bytes()].concat()),
            ("commented out", format!("{first}# {}\n{second}", first.replace('\n', "\n# ")).into_bytes()),
        ] {
            std::fs::write(files.path("tls.crt"), chain).unwrap();
            let read = read(&files).unwrap_or_else(|error| panic!("{how}: {error}"));
            assert!(read.key.cert == [own.cert.der().clone(), issuer.cert.der().clone()], "{how}");
        }
        for key in [format!("\u{feff}{key}"), format!("{}{key}", first.trim_end())] {
            files.write("tls.key", &key);
            read(&files).unwrap();
        }
    }
}
