//! Finds nodes whose configuration differs, is outdated, or would not start.

use std::collections::BTreeSet;

use shop::cluster::shared_config;
use shop::detail;
use shopnode_api_types::cluster::{ConfigNodeView, ConfigSettingView, ConfigView, FindingView};
use shopnode_base::config::shared::is_shareable;
use shopnode_cluster::peers::ConfigRequest;
use shopnode_gateway::{App, Problem};

use super::rules::finding;
use crate::config::survey::survey;

const SHOW: &str = "shopctl config list";

pub async fn find(app: &App) -> Result<Vec<FindingView>, Problem> {
    let shared = app.read_now(|view| Ok(shared_config(view)?))?.value;
    let config = survey(app, &shared, ConfigRequest::Report).await?;
    let mut findings = Vec::new();
    let keys = differing(&config).join(", ");
    if !keys.is_empty() {
        findings.push(finding(
            "config_differs",
            None,
            detail!("the nodes have different values for {keys}", keys),
            SHOW,
        ));
    }
    for report in config.nodes {
        let node = report.id;
        if let Some(problem) = report.problem {
            let cause = detail!("the node could not start again: {problem}", problem);
            findings.push(finding("config_invalid", Some(node), cause, SHOW));
        }
        let keys =
            Vec::from_iter(report.pending_restart.into_keys().filter(|key| is_shareable(key))).join(", ");
        if !keys.is_empty() {
            let cause = detail!("the node has earlier values for {keys}: restart one node at a time", keys);
            findings.push(finding("restart_pending", Some(node), cause, "systemctl restart shopnode"));
        }
    }
    Ok(findings)
}

fn differing(config: &ConfigView) -> Vec<&str> {
    let with_backups = nodes_with(config, ["backup.directory", "backup.s3.url"]);
    // Some nodes may go without backups, and their passphrases have a finding of their own.
    let matters = |setting: &ConfigSettingView| {
        let used =
            setting.values.iter().filter(|value| value.nodes.iter().any(|node| with_backups.contains(node)));
        !setting.key.starts_with("backup.") || BTreeSet::from_iter(used.map(|value| &value.value)).len() > 1
    };
    let settings = config
        .settings
        .iter()
        .filter(|setting| must_be_equal(setting) && setting.differs && matters(setting));
    let mut keys = Vec::from_iter(settings.map(|setting| setting.key.as_str()));
    let with_tls = nodes_with(config, ["http.tls.certificate_file", "http.tls.acme.enabled"]);
    let is_plain = |node: &ConfigNodeView| node.unanswered.is_none() && !with_tls.contains(&node.id);
    if !with_tls.is_empty() && config.nodes.iter().any(is_plain) {
        keys.push("http.tls");
    }
    keys
}

fn must_be_equal(setting: &ConfigSettingView) -> bool {
    // The nodes that have a floating address compare it themselves.
    let is_missing = setting.values.iter().any(|value| value.value.is_empty());
    setting.shareable || (setting.key == "floating.addresses" && is_missing)
}

/// Returns the nodes that set one of these keys.
fn nodes_with(config: &ConfigView, keys: [&str; 2]) -> BTreeSet<u64> {
    let settings = config.settings.iter().filter(|setting| keys.contains(&setting.key.as_str()));
    let values =
        settings.flat_map(|setting| &setting.values).filter(|it| !matches!(it.value.as_str(), "" | "false"));
    values.flat_map(|value| value.nodes.iter().copied()).collect()
}
