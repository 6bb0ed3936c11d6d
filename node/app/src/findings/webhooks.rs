//! Findings about webhook endpoints.

use shop::Timestamp;
use shop::settings::settings;
use shop::webhook::{endpoints, missed_events_at, oldest_undelivered};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, ReadBytes};

use super::rules::finding;

const DAY_MS: u64 = 86_400_000;
/// A shorter outage is usually a restart of the receiver.
const FAILING_MS: u64 = 60_000;
const MAX_ATTEMPTS: u32 = 3;
/// The warning comes this long before events expire, or after half of a shorter retention.
const WARNING_MS: u64 = 7 * DAY_MS;
/// Missed events cannot be sent any more, so their finding ends by itself.
const MISSED_MS: u64 = 7 * DAY_MS;

pub fn find(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut findings = Vec::new();
    let kept_ms = u64::from(settings(read)?.event_days) * DAY_MS;
    for (id, endpoint, progress) in endpoints(read)? {
        let mut add = |code, since, what: String| {
            let cause = format!("the webhook endpoint at {} {what}", endpoint.origin());
            let found = finding(code, None, cause, format!("shopctl webhook deliveries {id} --failed"));
            findings.push(FindingView { subject: Some(id.to_string()), since, ..found });
        };
        let rejected = progress.retries.values().filter(|retry| retry.attempts >= MAX_ATTEMPTS).count();
        match (&progress.failure, endpoint.is_enabled) {
            (Some(failure), false) if failure.status == Some(410) => {
                add(
                    "webhook_disabled",
                    Some(failure.since),
                    "is disabled: it responded with 410 Gone".to_owned(),
                );
            }
            (Some(failure), true) if now.since(failure.since) > FAILING_MS => {
                let how = failure
                    .status
                    .map_or("does not respond".to_owned(), |status| format!("responds with {status}"));
                add("webhook_failing", Some(failure.since), how);
            }
            (None, true) if rejected > 0 => {
                add("webhook_failing", None, format!("keeps rejecting events: {rejected}"))
            }
            _ => {}
        }
        let oldest = oldest_undelivered(read, &progress)?;
        if let Some(oldest) = oldest.filter(|at| now.since(*at) > kept_ms - WARNING_MS.min(kept_ms / 2)) {
            let what = format!("lacks events that expire from {}", oldest.plus_millis(kept_ms));
            add("webhook_events_expiring", Some(oldest), what);
        }
        if let Some(at) = missed_events_at(read, &progress, now)?.filter(|at| now.since(*at) < MISSED_MS) {
            add("webhook_events_missed", Some(at), "has missed events that have expired".to_owned());
        }
    }
    Ok(findings)
}

#[cfg(test)]
mod tests {
    use shop::broker::{CreateTopic, Outcome};
    use shop::lease::Fence;
    use shop::testing::Harness;
    use shop::webhook::{CreateWebhook, Delivery, QUEUE, ReportDeliveries};

    use super::{DAY_MS, find};

    #[test]
    fn a_failing_endpoint_is_reported_before_it_loses_events() {
        let mut shop = Harness::new();
        shop.active_version = shop::VERSIONS.most;
        shop.lease(QUEUE);
        let url = "https://erp.example/token".into();
        let events = vec!["*".into()];
        let created = shop.ok(CreateWebhook {
            url,
            events,
            description: String::new(),
            sealed_secret: vec![1],
            header: None,
        });
        let shop::Outcome::Broker(Outcome::Webhook { id }) = created else { panic!("{created:?}") };
        shop.ok(CreateTopic { name: "erp".into(), partitions: 1, retention_days: None });
        let report = |revision, status| ReportDeliveries {
            fence: Fence { queue: QUEUE.into(), epoch: 1 },
            id,
            revision,
            after: 1,
            deliveries: vec![Delivery {
                seq: 1,
                attempt: 1,
                status: Some(status),
                millis: 1,
                error: Some("no".into()),
            }],
            retry_after_millis: 0,
        };
        let codes = |shop: &Harness, later| {
            let found = find(&shop.view(), shop.now().plus_millis(later)).unwrap();
            assert!(found.iter().all(|found| !found.cause.contains("token")));
            Vec::from_iter(found.into_iter().map(|found| found.code))
        };
        shop.ok(report(0, 503));
        assert_eq!(
            (codes(&shop, 50_000), codes(&shop, 22 * DAY_MS)),
            (vec![], vec!["webhook_failing".to_owned()])
        );
        assert_eq!(codes(&shop, 24 * DAY_MS), ["webhook_failing", "webhook_events_expiring"]);
        shop.ok(report(1, 410));
        assert_eq!(codes(&shop, 0), ["webhook_disabled"]);

        let mut expired = report(2, 0);
        expired.deliveries[0].attempt = 0;
        shop.ok(expired);
        assert_eq!(codes(&shop, 0), ["webhook_disabled", "webhook_events_missed"]);
        assert_eq!(codes(&shop, 8 * DAY_MS), ["webhook_disabled"]);
    }
}
