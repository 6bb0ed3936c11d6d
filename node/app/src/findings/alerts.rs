//! Finds destinations that alerts do not reach.

use shop::detail;
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::App;

use super::rules::finding;
use crate::alerts::destinations;

pub fn find(app: &App) -> Vec<FindingView> {
    let failing = destinations(app).into_iter().filter_map(|destination| {
        let name = destination.name.as_str();
        let error = destination.fault().or_else(|| app.alerts.ledger().attempts.get(name)?.error.clone())?;
        let cause = detail!("alerts cannot be delivered ({name}): {error}", name, error);
        let found = finding("alert_undeliverable", None, cause, "shopctl alert test");
        Some(FindingView { subject: Some(destination.name), ..found })
    });
    failing.collect()
}
