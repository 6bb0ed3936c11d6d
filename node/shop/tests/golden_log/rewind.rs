//! A shop whose time is set back, before and from active version 12 on.

use shop::Timestamp;
use shop::cluster::{RaiseActiveVersion, RewindTime};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    let real_ms = player.now_ms;
    let rewind = RewindTime { to: Timestamp::from_millis(real_ms) };
    player.now_ms += 300 * DAY_MILLIS;
    fill(&mut player);
    for to in 8..=12 {
        player.refused(rewind.clone(), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    for _ in 0..10 {
        player.ok(rewind.clone());
        player.now_ms = real_ms;
        player.refused(rewind.clone(), "conflict");
        player.now_ms += DAY_MILLIS;
    }
    player.into_entries()
}
