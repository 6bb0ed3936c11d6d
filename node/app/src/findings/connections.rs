//! Findings about connected payment providers, carriers and extensions.

use shop::providers::connections;
use shop::restore::LastRestore;
use shop::storefront::{Access, storefront};
use shop::{Detail, Timestamp, detail};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, View};

use super::rules::finding;

pub fn find(view: &View<'_>, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut findings = Vec::new();
    for connection in connections(view)? {
        let mut add = |code: &str, cause: Detail, since: Option<Timestamp>| {
            let found = finding(code, None, cause, format!("shopctl connection get {}", connection.name));
            findings.push(FindingView { subject: Some(connection.name.to_string()), since, ..found });
        };
        if let Some((call, failure)) = connection.failing(now) {
            let cause = detail!(
                "the call {call} to {title} failed: {message}",
                call,
                title = connection.title,
                message = failure.message
            );
            add("connection_failing", cause, Some(failure.since));
        }
        if connection.is_offered && connection.advice.is_some_and(|advice| advice.is_skipped_unasked()) {
            let cause = detail!(
                "while {title} fails, orders are placed that it might refuse: choose what its failure means",
                title = connection.title
            );
            add("advice_skipped", cause, None);
        }
        let takes_test_money =
            connection.is_offered && connection.payments.is_some() && !connection.account.is_live;
        if takes_test_money && storefront(view)?.settings.access == Access::Open {
            let cause = detail!(
                "the storefront is open, but {title} is in test mode: its payments move no money",
                title = connection.title
            );
            add("connection_test_mode", cause, None);
        }
        if connection.payments.is_some()
            && connection.account.is_live
            && let Some(restore) = view.get::<LastRestore>(&())?.filter(|restore| restore.is_recent(now))
        {
            let cause = detail!(
                "the shop was restored: compare the payments and refunds at {title} since {moment} with your orders",
                title = connection.title,
                moment = restore.moment.to_string()
            );
            let found = finding("payments_to_compare", None, cause, "shopctl backup report");
            let subject = Some(connection.name.to_string());
            findings.push(FindingView { subject, since: Some(restore.at), ..found });
        }
    }
    Ok(findings)
}
