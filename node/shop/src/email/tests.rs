use std::collections::BTreeSet;

use storage::{Read, Span};

use crate::email::{
    Command, Delivery, Enqueue, IndexProgress, IndexStatuses, Item, Kind, Notification, Notifications,
    NotificationsByStatus, QUEUE, Report, RetryNotification, State, Status, StatusesIndexed,
    TrimNotifications, queries,
};
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::testing::{BEGIN_MILLIS, Harness};
use crate::time::Timestamp;
use crate::{Code, outbox};

/// Makes a shop in which a node holds the queue's lease, with epoch 1.
fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.lease(QUEUE);
    harness
}

fn fence(epoch: u64) -> Fence {
    Fence { queue: QUEUE.to_owned(), epoch }
}

fn enqueue(up_to: u64, seqs: &[u64]) -> Command {
    let order = OrderId([1; 16]);
    let items = seqs.iter().map(|seq| Item { seq: *seq, kind: Kind::Confirmed, order }).collect();
    Command::Enqueue(Enqueue { fence: fence(1), up_to, items })
}

fn report(seq: u64, delivery: Delivery) -> Command {
    Command::Report(Report { fence: fence(1), results: vec![(seq, delivery)] })
}

fn later(millis: u64) -> Timestamp {
    Timestamp::from_millis(BEGIN_MILLIS + millis)
}

fn due(harness: &Harness, millis: u64) -> Vec<u64> {
    let due = outbox::due::<Notification>(&harness.view(), later(millis), 10).unwrap();
    due.into_iter().map(|(seq, _)| seq).collect()
}

fn state(harness: &Harness, seq: u64) -> Option<State> {
    harness.view().get::<Notifications>(&seq).unwrap().map(|notification| notification.state)
}

#[test]
fn an_event_is_looked_at_once() {
    let mut harness = harness();
    harness.ok(enqueue(5, &[3, 5]));
    harness.ok(report(3, Delivery::Sent));
    // The worker crashed before it learned of its own command, and sends the same command again.
    harness.ok(enqueue(5, &[3, 5]));
    assert_eq!(due(&harness, 1_000), [5]);
    assert!(matches!(state(&harness, 3), Some(State::Sent { .. })));
}

#[test]
fn a_retry_waits_for_its_time_and_a_second_report_says_nothing() {
    let mut harness = harness();
    harness.ok(enqueue(1, &[1]));
    harness.ok(report(1, Delivery::Retry { at: later(9_000) }));
    assert_eq!((due(&harness, 8_999), due(&harness, 9_000)), (vec![], vec![1]));
    harness.ok(report(1, Delivery::Failed { reason: "550".repeat(500) }));
    harness.ok(report(1, Delivery::Sent));
    let Some(State::Failed { reason, .. }) = state(&harness, 1) else { panic!("{:?}", state(&harness, 1)) };
    assert_eq!(reason.len(), 200);
    assert!(due(&harness, 99_999).is_empty());
}

#[test]
fn a_worker_whose_lease_is_over_changes_nothing() {
    let rejection = harness().refused(Command::Enqueue(Enqueue { fence: fence(0), up_to: 5, items: vec![] }));
    assert_eq!(rejection.code, Code::StaleEpoch);
}

#[test]
fn only_what_ended_long_ago_is_trimmed() {
    let mut harness = harness();
    harness.ok(enqueue(3, &[1, 2, 3]));
    harness.ok(report(1, Delivery::Sent));
    harness.lease("retention");
    harness.pass_millis(5_000);
    harness.ok(report(2, Delivery::Sent));
    harness.ok(TrimNotifications {
        fence: Fence { queue: "retention".into(), epoch: 1 },
        seqs: vec![1, 2, 3],
        ended_before: later(5_000),
    });
    assert_eq!(
        (state(&harness, 1), state(&harness, 2).is_some(), state(&harness, 3).is_some()),
        (None, true, true)
    );
}

#[test]
fn a_list_is_newest_first_and_by_status() {
    let mut harness = harness();
    harness.ok(enqueue(5, &[1, 2, 3, 4, 5]));
    harness.ok(report(2, Delivery::Sent));
    harness.ok(report(4, Delivery::Failed { reason: "550".into() }));
    let list = |status, limit| {
        let mut all = Vec::new();
        let mut before = None;
        loop {
            let found = queries::list(&harness.view(), status, before, limit).unwrap();
            all.extend(found.items.iter().map(|(seq, _)| *seq));
            before = found.next;
            if before.is_none() {
                return all;
            }
        }
    };
    for limit in [1, 2, 100] {
        assert_eq!(list(None, limit), [5, 4, 3, 2, 1]);
        assert_eq!(list(Some(Status::Pending), limit), [5, 3, 1]);
        assert_eq!(list(Some(Status::Sent), limit), [2]);
        assert_eq!(list(Some(Status::Failed), limit), [4]);
    }
}

fn retention() -> Fence {
    Fence { queue: "retention".into(), epoch: 1 }
}

fn index(notifications: u32) -> IndexStatuses {
    IndexStatuses { fence: retention(), notifications }
}

type Entries = BTreeSet<(u8, u64)>;

/// Returns the entries that the index has, and those that it should have.
fn listed(harness: &Harness) -> (Entries, Entries) {
    let view = harness.view();
    let entries = view.scan(Span::<NotificationsByStatus>::all()).map(|entry| entry.unwrap().0);
    let mails = view.scan(Span::<Notifications>::all()).map(|mail| mail.unwrap());
    (entries.collect(), mails.map(|(seq, mail)| (mail.state.status().key(), seq)).collect())
}

/// Sends some emails through every step: created, sent, failed, tried again, deleted.
fn some_traffic(harness: &mut Harness, from: u64) {
    let seqs: Vec<u64> = (from..from + 10).collect();
    harness.ok(enqueue(from + 9, &seqs));
    let old = |back: u64| from.saturating_sub(back).max(1);
    harness.ok(report(from, Delivery::Sent));
    harness.ok(report(from + 1, Delivery::Failed { reason: "550".into() }));
    harness.ok(report(from + 2, Delivery::Retry { at: later(9_000) }));
    harness.ok(report(old(7), Delivery::Sent));
    harness.ok(report(old(6), Delivery::Failed { reason: "550".into() }));
    if from > 10 {
        harness.ok(RetryNotification { seq: from - 9 });
    }
    let ended_before = harness.now();
    harness.ok(TrimNotifications { fence: retention(), seqs: vec![old(10), old(16)], ended_before });
}

#[test]
fn the_index_of_statuses_has_every_mail() {
    let mut harness = harness();
    harness.lease("retention");
    let stale = IndexStatuses { fence: Fence { epoch: 0, ..retention() }, notifications: 9 };
    assert_eq!(harness.refused(stale).code, Code::StaleEpoch);
    for round in 0..20 {
        some_traffic(&mut harness, 1 + 10 * round);
        harness.ok(index(2));
        let (entries, expected) = listed(&harness);
        assert_eq!(entries, expected);
        for status in [Status::Pending, Status::Sent, Status::Failed] {
            let newest: Vec<u64> =
                expected.iter().rev().filter(|(key, _)| *key == status.key()).map(|(_, seq)| *seq).collect();
            let found = queries::list(&harness.view(), Some(status), None, 100).unwrap();
            let found: Vec<u64> = found.items.into_iter().map(|(seq, _)| seq).collect();
            assert_eq!(found, newest[..newest.len().min(100)], "{status:?} in round {round}");
        }
    }
    while harness.view().get::<StatusesIndexed>(&()).unwrap() != Some(IndexProgress::Complete) {
        harness.ok(index(9));
    }
    let before = harness.store.digest();
    harness.ok(index(9));
    assert_eq!(harness.store.digest(), before);
}

#[test]
fn a_rare_status_is_found_among_many_mails_at_once() {
    let mut harness = harness();
    harness.lease("retention");
    let seqs: Vec<u64> = (1..=1_100).collect();
    for some in seqs.chunks(100) {
        harness.ok(enqueue(some[some.len() - 1], some));
    }
    for seq in [1, 2] {
        harness.ok(report(seq, Delivery::Sent));
    }
    let sent = |harness: &Harness, before, limit| {
        let found = queries::list(&harness.view(), Some(Status::Sent), before, limit).unwrap();
        (found.items.into_iter().map(|(seq, _)| seq).collect::<Vec<_>>(), found.next)
    };
    assert_eq!(sent(&harness, None, 9), (vec![2, 1], None));
    assert_eq!(sent(&harness, None, 1), (vec![2], Some(2)));
    assert_eq!(sent(&harness, Some(2), 1), (vec![1], None));
}

/// The largest trim with its index entries changes as many keys as a command may.
#[test]
fn the_largest_trim_is_not_too_large() {
    let mut harness = harness();
    harness.lease("retention");
    let seqs: Vec<u64> = (1..=500).collect();
    for some in seqs.chunks(100) {
        harness.ok(enqueue(some[some.len() - 1], some));
        let results = some.iter().map(|seq| (*seq, Delivery::Sent)).collect();
        harness.ok(Report { fence: fence(1), results });
    }
    harness.pass_millis(5_000);
    let ended_before = harness.now();
    harness.ok(TrimNotifications { fence: retention(), seqs, ended_before });
    assert_eq!(listed(&harness), (BTreeSet::new(), BTreeSet::new()));
}
