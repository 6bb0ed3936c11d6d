//! The external services that this node is configured for, as the gateway, the workers and the other nodes need them.

use std::fs::File;
use std::io::Read;
use std::sync::Arc;

use anyhow::{Context, Result};
use reqwest::Url;
use shopnode_api_types::payment::Providers;
use shopnode_base::config::{Acme, Config, Http, SecretFile};
use shopnode_base::exit_error::ExitError;
use shopnode_base::pem;
use shopnode_base::secrets::SealKey;
use shopnode_cluster::peers::ExternalServices;
use shopnode_gateway::App;
use shopnode_integrations::acme::{Authority, AuthorityConfig};

/// The limit of a file with an authority's roots. The bundle of an operating system has about 250 KiB.
const ROOTS_LIMIT_BYTES: u64 = 4 * 1024 * 1024;
const PEM_CERTIFICATE: &[u8] = b"-----BEGIN CERTIFICATE-----";

/// Returns the card processors of the configuration file.
pub fn accepted(config: &Config) -> Providers {
    Providers {
        sandbox: config.payments.sandbox.enabled,
        stripe: config.payments.stripe.key_file.is_some(),
        ..Providers::default()
    }
}

/// Returns the outside services of the configuration file. Nodes that have one do its work, so the file wins in the whole
/// cluster. Without any, all nodes share the work, with the settings in the state.
pub fn configured(config: &Config) -> ExternalServices {
    let Providers { sandbox, stripe, .. } = accepted(config);
    ExternalServices {
        cards: sandbox || stripe,
        mail: config.mail.smtp_url.is_some(),
        sms: config.sms.account.is_some(),
        certificates: ordered_from(&config.http.tls.acme).is_some(),
    }
}

/// Returns the source of the email worker's connection.
pub fn mail(config: &Config, app: App) -> shopnode_workers::FindMail {
    // A trial shop's emails are read on its own machine.
    let is_public = config.http.public_url.is_some()
        || (config.payments.sandbox.enabled && config.http.listen.ip().is_loopback());
    let guests = config.edge.upstream.addresses.is_empty().then(|| app.keys.guests.clone());
    let themes = Arc::default();
    Arc::new(move |view| {
        Ok(app.mailer(view)?.map(|mailer| shopnode_workers::Mail {
            domain: mailer.domain().to_owned(),
            mailer,
            public_base: app.public_base.clone(),
            console_base: app.http.console_base(),
            is_public,
            guests: guests.clone(),
            downloads: Some(app.keys.guests.clone()),
            themes: Arc::clone(&themes),
            fonts: Arc::new(app.files.reader()),
        }))
    })
}

/// Returns what to order from the certificate authority, if the configuration names one.
///
/// # Errors
/// When the authority's roots cannot be read.
pub fn certificate(
    http: &Http,
    seal: &Arc<SealKey>,
) -> Result<Option<shopnode_workers::certificate::Orders>> {
    let acme = &http.tls.acme;
    let Some(directory) = ordered_from(acme).cloned() else { return Ok(None) };
    let roots = acme.root_file.as_ref().map(roots).transpose()?;
    let authority = Authority::new(AuthorityConfig { directory, contact: acme.contact.clone(), roots });
    Ok(Some(shopnode_workers::certificate::Orders {
        authority: Arc::new(authority.context("http.tls.acme")?),
        names: http.certificate_names(),
        challenge: acme.challenge(http.tls.redirect_listen.is_some()),
        seal: seal.clone(),
    }))
}

/// Returns the directory of the authority from which this node orders certificates.
fn ordered_from(acme: &Acme) -> Option<&Url> {
    acme.directory_url.as_ref().filter(|_| acme.enabled)
}

/// Reads certificates, which everybody may read.
pub(crate) fn roots(file: &SecretFile) -> Result<Vec<u8>> {
    let unusable = |problem: String| ExitError {
        code: "tls_certificate_unusable",
        text: format!("http.tls.acme.root_file: {problem}"),
    };
    let mut text = Vec::new();
    File::open(file.path()?)
        .and_then(|opened| opened.take(ROOTS_LIMIT_BYTES + 1).read_to_end(&mut text))
        .map_err(|error| unusable(format!("cannot read {file}: {error}")))?;
    if text.len() as u64 > ROOTS_LIMIT_BYTES {
        return Err(unusable(format!("{file} is larger than {} MiB", ROOTS_LIMIT_BYTES >> 20)).into());
    }
    let text = pem::tidy(&text).to_vec();
    if !text.windows(PEM_CERTIFICATE.len()).any(|part| part == PEM_CERTIFICATE) {
        return Err(unusable(format!("{file} contains no PEM certificate")).into());
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use shopnode_base::config::{Config, SecretFile};

    use super::{ROOTS_LIMIT_BYTES, configured, roots};

    #[test]
    fn a_node_orders_certificates_only_where_that_is_enabled() {
        let mut config = Config::default();
        assert!(!configured(&config).certificates);
        config.http.tls.acme.enabled = true;
        assert!(configured(&config).certificates);
    }

    #[test]
    fn a_file_of_roots_is_read_whole_or_refused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("roots.pem");
        let file = SecretFile::new(path.to_str().unwrap());
        let root = "-----BEGIN CERTIFICATE-----\n";
        let text = format!("{}\u{feff}{root}", " ".repeat(300 * 1024));
        std::fs::write(&path, &text).unwrap();
        assert_eq!(roots(&file).unwrap(), root.as_bytes());
        std::fs::write(&path, format!("{root}{}", " ".repeat(ROOTS_LIMIT_BYTES as usize))).unwrap();
        let refused = roots(&file).unwrap_err().to_string();
        assert!(refused.contains("larger than 4 MiB"), "{refused}");
    }
}
