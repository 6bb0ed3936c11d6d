//! A container's health check.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use shopnode_base::data_dir::DataDir;
use shopnode_base::http_client;

use super::local_url;
use super::volume::Volume;
use crate::subcommands::load_config::load_config;

const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// Asks `/readyz`. A port for HTTPS answers it in plain HTTP too, also before the node has a certificate.
pub fn check(volume: &Volume) -> Result<()> {
    ensure!(DataDir::is_initialised(&volume.node()), "the volume has no node yet: see the container's log");
    let (_, config) = load_config(Some(&volume.node()), None)?;
    let url = format!("{}/readyz", local_url(&config.http));
    let client = http_client::builder(&url).no_proxy().timeout(ANSWER_WITHIN).build()?;
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let response = client.get(&url).send().await.context("the node does not respond")?;
        ensure!(response.status().is_success(), "the node is not ready: {}", response.text().await?);
        Ok(())
    })
}
