//! `[http.tls]`: the certificate for clients, and the redirect from plain HTTP to https.

use std::net::SocketAddr;

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::acme::Acme;
use super::problems::Problems;
use super::secret_file::SecretFile;
use super::unset;

/// TLS for clients. It is on when both files are set, or an authority issues the certificate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tls {
    /// The certificate, followed by those of its issuers (PEM). It is no secret.
    #[serde(with = "unset")]
    pub certificate_file: Option<SecretFile>,
    /// The certificate's private key (PEM).
    #[serde(with = "unset")]
    pub key_file: Option<SecretFile>,
    /// The address where the node redirects plain HTTP to `http.public_url`.
    #[serde(with = "unset")]
    pub redirect_listen: Option<SocketAddr>,
    /// How long browsers use only https for this host (RFC 6797, section 6.1.1).
    pub hsts_max_age_s: u32,
    pub acme: Acme,
}

impl Default for Tls {
    fn default() -> Tls {
        Tls {
            certificate_file: None,
            key_file: None,
            redirect_listen: None,
            hsts_max_age_s: 86_400,
            acme: Acme::default(),
        }
    }
}

impl Tls {
    /// Returns the files of the certificate and of its key, or `None` without them.
    pub fn files(&self) -> Option<(&SecretFile, &SecretFile)> {
        self.certificate_file.as_ref().zip(self.key_file.as_ref())
    }

    /// Returns whether clients connect with TLS.
    pub fn is_on(&self) -> bool {
        self.files().is_some() || self.acme.enabled
    }

    pub(super) fn check(&self, public_url: Option<&Url>, problems: &mut Problems<'_>) {
        let certificate = "http.tls.certificate_file";
        let key = "http.tls.key_file";
        match (&self.certificate_file, &self.key_file) {
            (Some(_), None) => {
                problems.value(certificate, format_args!("requires {key}: set both or neither"))
            }
            (None, Some(_)) => {
                problems.value(key, format_args!("requires {certificate}: set both or neither"))
            }
            _ => {}
        }
        if self.acme.enabled && (self.certificate_file.is_some() || self.key_file.is_some()) {
            let text = "requests a certificate, but http.tls.certificate_file or key_file already specifies one: \
                 set only one of the two";
            problems.value("http.tls.acme.enabled", text);
        }
        if self.redirect_listen.is_some() {
            let redirect = "http.tls.redirect_listen";
            if self.certificate_file.is_none() && !self.acme.enabled {
                let text =
                    format!("requires {certificate} or http.tls.acme.enabled: HTTPS needs a certificate");
                problems.value(redirect, text);
            }
            if public_url.is_none() {
                problems.value(redirect, "requires http.public_url, the target of the redirect");
            }
        }
        problems.range("http.tls.hsts_max_age_s", self.hsts_max_age_s, 0..=63_072_000);
        self.acme.check(public_url, problems);
    }
}
