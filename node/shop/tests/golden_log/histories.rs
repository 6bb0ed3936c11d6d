//! From active version 12, histories outlast the feed and the outbox.

use shop::broker::{CreateTopic, TrimEvents};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::order::history::OrderHistories;
use storage::Read;

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fence, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=12 {
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
        let id = placed(player.play(order(lines(&[("sencha-1", 1)]), None), Dedupe::Request));
        player.ok(CreateTopic { name: format!("topic-{to}"), partitions: 1, retention_days: None });
        player.now_ms += 31 * DAY_MILLIS;
        player.ok(TrimEvents { fence: fence(), below: u64::MAX });
        assert_eq!(player.view().contains::<OrderHistories>(&id).expect("the table"), to == 12);
    }
    player.into_entries()
}
