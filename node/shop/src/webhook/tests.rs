use super::{
    CreateWebhook, DeleteWebhook, Deliveries, Delivery, Endpoint, LOGGED_ROUNDS, MAX_RETRIES, Progress,
    QUEUE, ReplayWebhook, ReportDeliveries, ResendWebhook, deliveries, endpoint, missed_events_at, round,
};
use crate::Outcome;
use crate::broker::queries::{first_since, last_seq};
use crate::broker::{self, CreateTopic, PublishEvent, TrimEvents};
use crate::ids::{EventId, WebhookId};
use crate::lease::Fence;
use crate::testing::Harness;

const HOUR: u64 = 3_600_000;

/// An endpoint for the topic `erp`. The topic's creation is event 1.
struct Hook {
    shop: Harness,
    id: WebhookId,
}

fn fence() -> Fence {
    Fence { queue: QUEUE.into(), epoch: 1 }
}

impl Hook {
    fn new(pattern: &str) -> Self {
        let mut shop = Harness::new();
        shop.active_version = crate::VERSIONS.most;
        shop.lease(QUEUE);
        shop.ok(CreateTopic { name: "erp".into(), partitions: 1, retention_days: None });
        let url = "https://erp.example/in?token=1".into();
        let events = vec![pattern.into()];
        let created = shop.ok(CreateWebhook {
            url,
            events,
            description: String::new(),
            sealed_secret: vec![1],
            header: None,
        });
        let Outcome::Broker(broker::Outcome::Webhook { id }) = created else { panic!("{created:?}") };
        Self { shop, id }
    }

    fn publish(&mut self, count: usize) {
        for _ in 0..count {
            let topic = "erp".into();
            let kind = "order.placed".into();
            self.shop.ok(PublishEvent { topic, kind, key: "k".into(), data: "1".into() });
        }
    }

    fn stored(&self) -> (Endpoint, Progress) {
        endpoint(&self.shop.view(), self.id).unwrap().unwrap()
    }

    /// Returns the report of a round in which the endpoint responds with `status`.
    fn report(&self, status: impl Fn(u64) -> u16) -> Option<ReportDeliveries> {
        let (endpoint, progress) = self.stored();
        let view = self.shop.view();
        let now = self.shop.now();
        progress.is_due(last_seq(&view).unwrap(), now).then_some(())?;
        let round = round(&view, &endpoint, &progress, now).unwrap();
        let sent = round.events.iter().map(|due| {
            let seq = due.recorded.seq;
            let status = status(due.recorded.seq);
            let error = (status != 200).then(|| "no".to_owned());
            Delivery { seq, attempt: due.attempt, status: Some(status), millis: 1, error }
        });
        let deliveries = round.expired.iter().cloned().chain(sent).collect();
        let id = self.id;
        let revision = progress.revision;
        Some(ReportDeliveries {
            fence: fence(),
            id,
            revision,
            after: round.after,
            deliveries,
            retry_after_millis: 0,
        })
    }

    /// Runs a round, and returns its events.
    fn send(&mut self, status: impl Fn(u64) -> u16) -> Vec<u64> {
        let Some(report) = self.report(status) else { return Vec::new() };
        self.shop.ok(report.clone());
        report.deliveries.iter().map(|delivery| delivery.seq).collect()
    }
}

#[test]
fn patterns_choose_events() {
    let wanted = |pattern: &str| {
        let mut hook = Hook::new(pattern);
        hook.publish(1);
        hook.shop.ok(CreateTopic { name: "crm".into(), partitions: 1, retention_days: None });
        hook.send(|_| 200)
    };
    assert_eq!(wanted("*"), [2, 3]);
    assert_eq!(
        (wanted("topic:erp"), wanted("topic.*"), wanted("topic.created")),
        (vec![2], vec![3], vec![3])
    );
    assert_eq!(wanted("order.*"), [0; 0], "a partner cannot pose as the shop");
    assert_eq!(Hook::new("*").stored().0.origin(), "https://erp.example");
}

#[test]
fn after_an_outage_every_event_is_sent_at_once() {
    let mut hook = Hook::new("*");
    hook.publish(2);
    assert_eq!(hook.send(|_| 503), [2, 3]);
    hook.publish(3);
    assert_eq!(hook.send(|_| 503), [0; 0], "it pauses");
    for probe in [4, 5, 6, 2, 3] {
        hook.shop.pass_millis(HOUR);
        assert_eq!(hook.send(|_| 503), [probe]);
    }
    hook.shop.pass_millis(300_000);
    assert_eq!(hook.send(|_| 200), [4]);
    assert_eq!(hook.send(|_| 200), [2, 3, 5, 6]);
    let progress = hook.stored().1;
    assert_eq!((progress.after, progress.retries.len(), progress.failure), (6, 0, None));
}

#[test]
fn a_rejected_event_holds_up_no_other() {
    let mut hook = Hook::new("*");
    let status = |seq| if seq == 2 { 500 } else { 200 };
    hook.publish(2);
    assert_eq!(hook.send(status), [2, 3]);
    hook.shop.pass_millis(5_000);
    assert_eq!(hook.send(status), [2]);
    hook.publish(1);
    assert_eq!((hook.send(status), hook.send(status)), (vec![4], vec![]));
    let failed = deliveries(&hook.shop.view(), hook.id, true, None, 1).unwrap();
    let older = deliveries(&hook.shop.view(), hook.id, true, failed.next, 1).unwrap();
    assert_eq!((failed.items[0].1.1.attempt, older.items[0].1.1.attempt, older.next), (2, 1, None));
}

#[test]
fn retries_and_the_log_are_bounded() {
    let mut hook = Hook::new("*");
    hook.publish(MAX_RETRIES + 10);
    for _ in 0..LOGGED_ROUNDS + 5 {
        hook.shop.pass_millis(300_000);
        hook.send(|_| 500);
    }
    let logged =
        |hook: &Hook| storage::Read::scan::<Deliveries>(&hook.shop.view(), storage::Span::all()).count();
    assert_eq!((hook.stored().1.retries.len(), logged(&hook)), (MAX_RETRIES, LOGGED_ROUNDS as usize));
    hook.shop.ok(DeleteWebhook { id: hook.id });
    assert_eq!(logged(&hook), 0);
}

#[test]
fn a_replay_goes_back_only_and_outranks_a_round_in_flight() {
    let mut hook = Hook::new("*");
    hook.publish(2);
    hook.shop.pass_millis(HOUR);
    let since = hook.shop.now();
    hook.publish(2);
    hook.shop.ok(ReplayWebhook { id: hook.id, since });
    assert_eq!(hook.send(|_| 200), [2, 3, 4, 5]);
    hook.publish(1);
    let in_flight = hook.report(|_| 200).unwrap();
    hook.shop.ok(ReplayWebhook { id: hook.id, since });
    hook.shop.ok(in_flight);
    assert_eq!(hook.send(|_| 200), [4, 5, 6]);
    assert_eq!(first_since(&hook.shop.view(), since.plus_millis(HOUR)).unwrap(), None);

    let at = first_since(&hook.shop.view(), since).unwrap().unwrap().1;
    hook.shop.refused(ResendWebhook { id: hook.id, event: EventId::of(at, 2) });
    hook.shop.ok(ResendWebhook { id: hook.id, event: EventId::of(at, 4) });
    assert_eq!(hook.send(|_| 410), [4]);
    assert!(!hook.stored().0.is_enabled);
}

#[test]
fn expired_events_are_logged() {
    let mut hook = Hook::new("*");
    hook.publish(1);
    hook.send(|_| 500);
    hook.publish(2);
    hook.shop.pass_millis(31 * 24 * HOUR);
    let now = hook.shop.now();
    let missed = |hook: &Hook| missed_events_at(&hook.shop.view(), &hook.stored().1, now).unwrap();
    assert_eq!(missed(&hook), None);
    hook.shop.ok(TrimEvents { fence: fence(), below: 4 });
    assert_eq!(hook.stored().1.missed_events_at, None);
    assert_eq!(missed(&hook), Some(now), "it is known before the next round");
    assert_eq!((hook.send(|_| 200), hook.send(|_| 200)), (vec![3, 4], vec![2]));
    let log = deliveries(&hook.shop.view(), hook.id, true, None, 9).unwrap().items;
    assert!(log.len() == 3 && log[1].1.1.error.as_ref().unwrap().contains("3 to 3 expired"), "{log:?}");
    assert!(hook.stored().1.retries.is_empty());
    assert!(hook.stored().1.missed_events_at.is_some());
}

#[test]
fn every_endpoint_learns_of_a_restore() {
    for pattern in ["order.placed", "refund.*", "topic:erp"] {
        let mut hook = Hook::new(pattern);
        hook.shop.restore_at(1_000);
        let oldest = |hook: &Hook| super::oldest_undelivered(&hook.shop.view(), &hook.stored().1).unwrap();
        assert_eq!(oldest(&hook), Some(hook.shop.now()));
        assert_eq!(hook.send(|_| 200), [1_000]);
        assert_eq!(oldest(&hook), None);
    }
}
