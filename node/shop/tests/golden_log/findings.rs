//! Emails about findings, before and from active version 8 on.

use shop::cluster::RaiseActiveVersion;
use shop::email::{MailedFindings, SetMailedFindings};
use shop::lease::{Fence, TakeLease};

use crate::Entry;
use crate::script::{Player, fill, set_up};

const QUEUE: &str = "findings";

pub fn play() -> Vec<Entry> {
    let set = |epoch, nodes| SetMailedFindings {
        fence: Fence { queue: QUEUE.into(), epoch },
        findings: MailedFindings((0..nodes).map(|node| ("disk_low".into(), Some(node))).collect()),
    };
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.refused(set(1, 1), "level_too_low");
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    for epoch in 1..12 {
        player.ok(TakeLease { queue: QUEUE.into(), holder: 1 + epoch % 3, after_epoch: epoch - 1 });
        player.ok(set(epoch, epoch % 4));
        player.refused(set(epoch - 1, 1), "stale_epoch");
    }
    player.into_entries()
}
