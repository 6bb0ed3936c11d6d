//! Webhook endpoints fail and recover, and Kafka consumers commit offsets, from active version 9 on.

use shop::broker::{self, CommitKafkaOffsets};
use shop::cluster::RaiseActiveVersion;
use shop::ids::{EventId, WebhookId};
use shop::lease::{Fence, TakeLease};
use shop::webhook::{
    CreateWebhook, DeleteWebhook, Delivery, Header, QUEUE, ReplayWebhook, ReportDeliveries, ResendWebhook,
    RotateWebhookSecret, UpdateWebhook,
};
use shop::{Outcome, Timestamp};

use crate::Entry;
use crate::script::{Player, content, fill, set_up};

fn create(player: &mut Player) -> Result<WebhookId, shop::Rejection> {
    let url = "https://erp.example/in".into();
    let events = vec!["product.*".into()];
    let command =
        CreateWebhook { url, events, description: "ERP".into(), sealed_secret: vec![1; 5], header: None };
    match player.play(command, shop::command::Dedupe::Idempotent)? {
        Outcome::Broker(broker::Outcome::Webhook { id }) => Ok(id),
        other => panic!("{other:?}"),
    }
}

fn report(id: WebhookId, revision: u64, sent: &[(u64, u32, u16)]) -> ReportDeliveries {
    let delivery = |&(seq, attempt, status): &(u64, u32, u16)| Delivery {
        seq,
        attempt,
        status: Some(status),
        millis: 40,
        error: (status >= 300).then(|| "no".into()),
    };
    let fence = Fence { queue: QUEUE.into(), epoch: 1 };
    let deliveries = sent.iter().map(delivery).collect();
    ReportDeliveries { fence, id, revision, after: 12, deliveries, retry_after_millis: 0 }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    assert!(create(&mut player).is_err());
    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });
    let [kept, deleted] = [(); 2].map(|()| create(&mut player).expect("an endpoint"));
    player.ok(shop::catalog::CreateProduct { content: content("hooks", 999) });
    player.ok(TakeLease { queue: QUEUE.into(), holder: 1, after_epoch: 0 });

    player.ok(report(kept, 0, &[(10, 1, 200), (11, 1, 500)]));
    player.ok(report(kept, 1, &[(12, 1, 503)]));
    player.ok(report(kept, 1, &[(12, 1, 200)]));
    player.ok(ReportDeliveries { retry_after_millis: 30_000, ..report(kept, 2, &[(12, 2, 429)]) });
    player.ok(report(kept, 3, &[(12, 3, 204)]));
    player.ok(report(deleted, 0, &[(10, 1, 410)]));
    let event = EventId::of(Timestamp::default(), 1);
    player.refused(ResendWebhook { id: deleted, event }, "conflict");
    player.refused(ResendWebhook { id: kept, event }, "not_found");
    player.ok(DeleteWebhook { id: deleted });

    let url = None;
    let events = Some(vec!["*".into()]);
    let description = Some("All".into());
    let update = UpdateWebhook {
        id: kept,
        if_revision: Some(1),
        url,
        events,
        description,
        is_enabled: Some(true),
        header: None,
    };
    player.ok(update.clone());
    player.refused(update, "precondition_failed");
    player.ok(RotateWebhookSecret { id: kept, sealed_secret: vec![2; 5], overlap_millis: 60_000 });
    player.ok(ReplayWebhook { id: kept, since: Timestamp::default() });

    for (partition, next) in [(0, 9), (1, 7), (0, 3)] {
        let offsets = [(("orders".into(), partition), (next, String::new()))].into();
        player.ok(CommitKafkaOffsets { group: "erp".into(), offsets });
    }
    player.into_entries()
}

/// Endpoints have a fixed header, from active version 10 on.
pub fn play_headers() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for (to, program) in [(8, "0.2.0"), (9, "0.3.0"), (10, "0.4.0")] {
        player.ok(RaiseActiveVersion { to, program: program.into() });
    }
    let header = Some(Header { name: "Authorization".into(), sealed_value: vec![3; 5] });
    // The first header moves to the new URL, and the second is removed.
    for last in [header.clone(), None] {
        let id = create(&mut player).expect("an endpoint");
        let update = |url: &str, header| UpdateWebhook {
            id,
            if_revision: None,
            url: Some(url.into()),
            events: None,
            description: None,
            is_enabled: None,
            header,
        };
        player.ok(update("https://erp.example/in", Some(header.clone())));
        player.ok(update("https://erp.example/in", None));
        player.refused(update("https://other.example/", None), "invalid_value");
        player.ok(update("https://other.example/", Some(last)));
    }
    let url = "https://erp.example/in".into();
    let events = vec!["*".into()];
    player.ok(CreateWebhook { url, events, description: String::new(), sealed_secret: vec![1; 5], header });
    player.into_entries()
}
