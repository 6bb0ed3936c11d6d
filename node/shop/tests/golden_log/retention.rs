//! From active version 12, old orders are anonymized.

use shop::Timestamp;
use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::order::{AnonymizeOrders, CancelOrder, ListOldOrders, queries, retention};
use shop::settings::{Settings, UpdateSettings};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fence, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let place = order(lines(&[("sencha-1", 1)]), None);
    let canceled = placed(player.play(place.clone(), Dedupe::Request));
    player.ok(CancelOrder { order: canceled, caller: Caller::Staff });
    let pending = placed(player.play(place, Dedupe::Request));
    for to in 8..=12 {
        player.refused(AnonymizeOrders { orders: Vec::new() }, "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    let settings = Settings {
        anonymize_unpaid_after_days: Some(90),
        anonymize_all_after_days: Some(180),
        ..Settings::default()
    };
    player.ok(UpdateSettings { if_revision: None, settings });
    for _ in 0..2 {
        player.now_ms += 100 * DAY_MILLIS;
        player.ok(ListOldOrders { fence: fence() });
        let now = Timestamp::from_millis(player.now_ms);
        let orders = retention::due(&player.view(), now, None).expect("the table");
        player.ok(AnonymizeOrders { orders });
    }
    let is_erased = |id| queries::get(&player.view(), id).expect("the table").expect("it").personal.is_none();
    assert_eq!([canceled, pending].map(is_erased), [true, false]);
    player.into_entries()
}
