//! Connects to PostgreSQL. Unlike libpq, it always verifies the server's certificate, and never falls back to plain text.

use std::sync::Arc;

use anyhow::{Context, Result, anyhow, ensure};
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use rustls_platform_verifier::BuilderVerifierExt;
use shopnode_base::config::{SecretFile, is_loopback};
use shopnode_base::pem;
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::{Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;

#[derive(Debug)]
pub(super) struct Server {
    /// Its `Debug` hides the password.
    config: Config,
    tls: ClientConfig,
}

impl Server {
    pub fn of(url_file: &SecretFile, root_file: Option<&SecretFile>) -> Result<Self> {
        let url = url_file.read_line().context("mirror.postgres_file")?;
        let config = parse(&url).with_context(|| format!("mirror.postgres_file: {url_file}"))?;
        let tls = ClientConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()?;
        let tls = match root_file {
            Some(file) => {
                tls.with_root_certificates(roots(file).with_context(|| format!("mirror.root_file: {file}"))?)
            }
            None if config.get_ssl_mode() == SslMode::Disable => {
                tls.with_root_certificates(RootCertStore::empty())
            }
            None => tls
                .with_platform_verifier()
                .context("this system has no CA certificates: set mirror.root_file")?,
        };
        Ok(Self { config, tls: tls.with_no_client_auth() })
    }

    /// Returns a client, and the future that serves it.
    pub async fn connect(&self) -> Result<(Client, impl Future<Output = Result<(), Error>> + use<>)> {
        Ok(self.config.connect(MakeRustlsConnect::new(self.tls.clone())).await?)
    }
}

fn parse(url: &str) -> Result<Config> {
    let url =
        url.replace("sslmode=verify-full", "sslmode=require").replace("sslmode=verify-ca", "sslmode=require");
    // The parser's error may quote a part of the password.
    let expected = "expected a URL such as postgres://USER:PASSWORD@HOST/DATABASE, with special characters percent-encoded. \
                    Put the path of CA certificates into mirror.root_file";
    let mut config: Config = url.parse().map_err(|_| anyhow!(expected))?;
    ensure!(!config.get_hosts().is_empty(), expected);
    if config.get_ssl_mode() == SslMode::Prefer {
        let is_remote = |host: &Host| matches!(host, Host::Tcp(name) if !is_loopback(&format!("{name}:0")));
        config.ssl_mode(if config.get_hosts().iter().any(is_remote) {
            SslMode::Require
        } else {
            SslMode::Disable
        });
    }
    config.application_name("shopnode");
    Ok(config)
}

fn roots(file: &SecretFile) -> Result<RootCertStore> {
    let text = pem::tidy(&std::fs::read(file.path()?)?);
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&text).flatten());
    ensure!(!roots.is_empty(), "the file contains no PEM certificate");
    Ok(roots)
}

#[cfg(test)]
mod tests {
    use super::{SslMode, parse};

    #[test]
    fn another_machine_needs_tls_unless_the_url_disables_it() {
        for (url, mode) in [
            ("postgres://shop@db.example/bi", SslMode::Require),
            ("postgres://shop@db.example/bi?sslmode=verify-full", SslMode::Require),
            ("postgres://shop@db.example/bi?sslmode=disable", SslMode::Disable),
            ("postgresql://shop@[::1]/bi", SslMode::Disable),
            ("host=/run/postgresql dbname=bi", SslMode::Disable),
        ] {
            assert_eq!(parse(url).unwrap().get_ssl_mode(), mode, "{url}");
        }
        assert!(!parse("postgres://shop:se?cret=1@db/bi?cret=1").unwrap_err().to_string().contains("cret"));
    }
}
