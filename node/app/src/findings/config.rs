//! Finds nodes whose configuration differs, is outdated, or would not start.

use shop::cluster::shared_config;
use shop::detail;
use shopnode_api_types::cluster::FindingView;
use shopnode_base::config::shared::is_shareable;
use shopnode_cluster::peers::ConfigRequest;
use shopnode_gateway::{App, Problem};

use super::rules::finding;
use crate::config::survey::survey;

const SHOW: &str = "shopctl config list";

pub async fn find(app: &App) -> Result<Vec<FindingView>, Problem> {
    let shared = app.read_now(|view| Ok(shared_config(view)?))?.value;
    let (config, mut findings) = (survey(app, &shared, ConfigRequest::Report).await?, Vec::new());
    let has_backups = |node: &u64| {
        let places =
            config.settings.iter().filter(|it| it.key == "backup.directory" || it.key == "backup.s3.url");
        places
            .flat_map(|setting| &setting.values)
            .any(|place| !place.value.is_empty() && place.nodes.contains(node))
    };
    let differing =
        config.settings.iter().filter(|setting| setting.shareable && setting.differs).filter(|setting| {
            // Some nodes may go without backups, and the secrets of backups have findings of their own.
            let mut used = setting.values.iter().filter(|value| value.nodes.iter().any(has_backups));
            !setting.key.starts_with("backup.")
                || used.next().is_some_and(|first| used.any(|other| other.value != first.value))
        });
    let keys = Vec::from_iter(differing.map(|setting| setting.key.as_str())).join(", ");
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
            let cause = detail!("node {node} could not start again: {problem}", node, problem);
            findings.push(finding("config_invalid", Some(node), cause, SHOW));
        }
        let keys =
            Vec::from_iter(report.pending_restart.into_keys().filter(|key| is_shareable(key))).join(", ");
        if !keys.is_empty() {
            let cause = detail!("node {node} still runs with earlier values for {keys}", node, keys);
            findings.push(finding("restart_pending", Some(node), cause, "systemctl restart shopnode"));
        }
    }
    Ok(findings)
}
