//! Requests with idempotency keys: repeated, sent with another body, expired, and used again.

use shop::broker::{CreateTopic, JoinGroup, PublishEvent, TrimEvents};
use shop::command::Dedupe;
use shop::idempotency::{TrimReplies, TrimRepliesByEpoch};
use shop::inventory::SetStock;
use shop::lease::{AcquireLease, Fence};
use shop::order::PlaceOrder;
use shop::settings::UpdateSettings;

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fill, lines, order, set_up};

/// How long a key is honoured.
const KEPT_MILLIS: u64 = 7 * DAY_MILLIS;

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(AcquireLease { queue: "retention".into(), holder: 1 });
    player.ok(CreateTopic { name: "acme".into(), partitions: 1, retention_days: None });
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let mut next = 0;
    for _ in 0..3 {
        ask(&mut player, &mut next);
    }
    // This command emits no event.
    let join = || JoinGroup { group: "g".into(), member: "a".into() };
    let key = || Dedupe::Key { scope: [1; 32], fingerprint: [1; 32] };
    let joined = player.play(join(), key());
    assert_eq!(player.play(join(), key()), joined);
    // Some repetitions are in the same run as the first request, others in a later one.
    for number in 0..next {
        ask_again(&mut player, number);
    }
    trim(&mut player, next);
    let settings = shop::settings::Settings { event_days: 1, ..shop::settings::Settings::default() };
    player.ok(UpdateSettings { settings, if_revision: None });

    // All keys have expired. Some are used again before their replies are trimmed.
    player.now_ms += KEPT_MILLIS;
    ask(&mut player, &mut 0);
    for number in 0..2 {
        ask_again(&mut player, number);
    }
    for days in [0, 6, 2] {
        player.now_ms += days * DAY_MILLIS;
        trim(&mut player, next);
        player.ok(TrimEvents { fence: fence(), below: u64::MAX });
        ask(&mut player, &mut next);
    }
    player.into_entries()
}

fn fence() -> Fence {
    Fence { queue: "retention".into(), epoch: 1 }
}

fn trim(player: &mut Player, next: u8) {
    player.ok(TrimReplies { fence: fence(), keys: (0..next).map(scope).collect() });
    let keys = (0..next).map(|number| (0, scope(number))).collect();
    player.ok(TrimRepliesByEpoch { fence: fence(), keys });
}

fn scope(number: u8) -> [u8; 32] {
    [number ^ 0xa5; 32]
}

fn key(number: u8, fingerprint: u8) -> Dedupe {
    Dedupe::Key { scope: scope(number), fingerprint: [fingerprint; 32] }
}

fn wanted() -> PlaceOrder {
    order(lines(&[("rooibos-1", 1)]), None)
}

fn seen() -> PublishEvent {
    PublishEvent { topic: "acme".into(), kind: "acme.seen.v1".into(), key: "k".into(), data: "1".into() }
}

/// Sends an order and an event, each with a key of its own.
fn ask(player: &mut Player, next: &mut u8) {
    player.play(wanted(), key(*next, 1)).expect("an order");
    player.play(seen(), key(*next + 1, 1)).expect("an event");
    *next += 2;
}

fn ask_again(player: &mut Player, number: u8) {
    for fingerprint in [1, 2] {
        let dedupe = key(number, fingerprint);
        let answer = if number.is_multiple_of(2) {
            player.play(wanted(), dedupe)
        } else {
            player.play(seen(), dedupe)
        };
        assert_eq!(answer.is_ok(), fingerprint == 1, "{answer:?}");
    }
}
