//! Tells other nodes about this node's configuration, and keeps its copy of the cluster's.

use anyhow::{Context, Result};
use shop::cluster::{SharedConfig, shared_config};
use shopnode_backup::{Bucket, PASSPHRASE_KEYS_SINCE, Passphrase, RetryPolicy};
use shopnode_base::config::shared::{SharedConfigCopy, adopted, is_shareable};
use shopnode_base::config::{Config, ConfigError, ConfigFile, Listing, SecretFile, Source};
use shopnode_base::terms::STORE;
use shopnode_cluster::enrolment::message::ModelNode;
use shopnode_cluster::peers::{ConfigReport, ConfigRequest, ConfigResponse};
use shopnode_integrations::connections::Connections;
use shopnode_integrations::{alerts, configured};

use super::{Node, external_services, open_files};

/// The roots of a private CA must fit into the response to a machine that joins.
const MAX_ROOTS_BYTES: usize = net::MAX_ANSWER_BYTES / 2;

/// Local keys that a new node probably needs if another has them.
const USUALLY_EQUAL: [&str; 8] = [
    "backup.directory",
    "backup.s3.ca_file",
    "edge.upstream.addresses",
    "floating.command",
    "http.tls.certificate_file",
    "http.trusted_proxies",
    "outbound.allowed_networks",
    "webhooks.allow_networks",
];

impl Node {
    /// Saves the cluster's configuration for the next start. It blocks.
    pub(crate) fn copy_shared_config(&self) {
        let shared = shared_config(&self.replica.store.view().in_scope(STORE)).map_err(std::io::Error::other);
        if let Err(error) =
            shared.and_then(|shared| SharedConfigCopy::within(self.directory.root()).update(&shared))
        {
            tracing::warn!(%error, "cannot save the cluster's configuration");
        }
    }

    pub(super) fn answer_config(&self, request: &ConfigRequest) -> Result<ConfigResponse, String> {
        let next = match request {
            ConfigRequest::Report(shared) => self.next_config(shared),
            ConfigRequest::Check(shared) => self.next_config(shared).and_then(|config| {
                self.try_clients(&config).map_err(|error| format!("{error:#}"))?;
                Ok(config)
            }),
            ConfigRequest::Export(shared) => {
                let changes = self.config_file().and_then(|file| adopted(shared, &file.local()?, &self.seal));
                return Ok(ConfigResponse::Export(changes.map_err(|error| error.problems())));
            }
        };
        let running = in_effect(&self.config, next.as_ref().ok(), self.replica.host.active_version());
        let next = next.and_then(|config| self.listing(&config));
        Ok(ConfigResponse::Report(ConfigReport { running: self.listing(&running)?, next }))
    }

    fn listing(&self, config: &Config) -> Result<Listing, String> {
        config.listing(&self.seal).map_err(|error| error.problems())
    }

    fn config_file(&self) -> Result<ConfigFile, ConfigError> {
        let path = self.config.sources.file.clone().unwrap_or_else(|| self.directory.config_file());
        ConfigFile::load(&path, std::env::vars())
    }

    /// Returns the configuration that a restart would give.
    fn next_config(&self, shared: &SharedConfig) -> Result<Config, String> {
        let config = self.config_file().and_then(|file| match self.config.backup.is_rehearsal {
            true => file.for_rehearsal(),
            false => file.over(shared, Some(&self.seal)),
        });
        let mut config = config.map_err(|error| error.problems())?;
        config.http.connections = open_files::connections(&config);
        Ok(config)
    }

    /// Reads the secrets and creates the clients, as a start would. Nothing is sent.
    fn try_clients(&self, config: &Config) -> Result<()> {
        Connections::new(config, self.seal.clone())?;
        configured::webhooks(config)?;
        configured::open_id(config)?;
        configured::staff_open_id(config)?;
        configured::sms(&config.sms)?;
        configured::tax(config)?;
        external_services::certificate(&config.http, &self.seal)?;
        alerts::check(&config.alerts)?;
        if let Some(file) = &config.backup.passphrase_file {
            Passphrase::read(file).context("backup.passphrase_file")?;
        }
        if let Some(url) = &config.backup.s3.url {
            Bucket::open(url, &config.backup.s3, RetryPolicy::Request).context("backup.s3")?;
        }
        Ok(())
    }
}

/// Returns the configuration by which a node runs. One that has `started` with the cluster's passphrase follows its changes
/// at once.
fn in_effect(started: &Config, next: Option<&Config>, active_version: u32) -> Config {
    let is_stored =
        |config: &Config| config.backup.passphrase_file.as_ref().is_some_and(SecretFile::is_shared);
    let mut running = started.clone();
    if let Some(next) = next
        && active_version >= PASSPHRASE_KEYS_SINCE
        && is_stored(started)
        && is_stored(next)
    {
        running.backup.passphrase_file.clone_from(&next.backup.passphrase_file);
    }
    running
}

/// Returns what a machine that joins through this node learns of its local settings.
pub(super) fn model_node(id: u64, config: &Config) -> ModelNode {
    let roots = config.http.tls.acme.root_file.as_ref().and_then(|file| external_services::roots(file).ok());
    let own = config.sources.keys.iter().filter(|(key, source)| {
        **source != Source::Cluster && (is_shareable(key) || USUALLY_EQUAL.contains(&key.as_str()))
    });
    ModelNode {
        id,
        listen: Some(config.http.listen),
        redirect_listen: config.http.tls.redirect_listen,
        floating_addresses: config.floating.addresses.iter().map(ToString::to_string).collect(),
        acme_roots: roots.filter(|pem| pem.len() <= MAX_ROOTS_BYTES),
        own_keys: own.map(|(key, _)| key.clone()).collect(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use shop::cluster::SharedConfig;
    use shopnode_backup::PASSPHRASE_SETTING;
    use shopnode_base::config::shared::{Edit, changes};
    use shopnode_base::config::{Config, SecretFile};
    use shopnode_base::secrets::SealKey;

    use super::in_effect;

    fn with_stored(passphrase: &str) -> Config {
        let seal = SealKey::from_bytes([7; 32].into());
        let edits = BTreeMap::from([(PASSPHRASE_SETTING, Edit::Secret(passphrase.as_bytes()))]);
        let empty = SharedConfig::default();
        let shared = empty.with(&changes(&empty, &edits, &seal).unwrap());
        let mut config = Config::default();
        config.backup.passphrase_file = SecretFile::stored(PASSPHRASE_SETTING, &shared, &seal);
        config
    }

    #[test]
    fn a_change_of_the_stored_passphrase_needs_no_restart() {
        let check = |started: &Config, version, expect: Option<&str>| {
            let running = in_effect(started, Some(&with_stored("new")), version);
            let text = running.backup.passphrase_file.map(|file| file.read_line().unwrap());
            assert_eq!(text.as_ref().map(|text| text.as_str()), expect);
        };
        check(&with_stored("old"), 12, Some("new"));
        check(&with_stored("old"), 11, Some("old"));
        check(&Config::default(), 12, None);
    }
}
