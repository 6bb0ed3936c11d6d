//! The leader's preferred zones, before and from active version 11 on.

use shop::cluster::{Autopilot, RaiseActiveVersion, SetAutopilot, SetPreferredZones};

use crate::Entry;
use crate::script::{Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let prefer =
        |zones: &[&str]| SetPreferredZones { zones: zones.iter().map(|zone| (*zone).to_owned()).collect() };
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=11 {
        player.refused(prefer(&["a"]), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    let zones = ["a", "b", "c", "d", "e", "f", "g", "h"];
    for wrong in [&zones[..], &[""], &["a", "a"], &["a\n"]] {
        player.refused(prefer(wrong), "invalid_value");
    }
    for count in 1..=7 {
        player.ok(prefer(&[]));
        player.ok(prefer(&zones[..count]));
        // The other settings of the record leave the zones as they are.
        player.ok(SetAutopilot { autopilot: Autopilot { max_voters: count as u32, ..Autopilot::default() } });
    }
    player.into_entries()
}
