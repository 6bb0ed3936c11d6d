//! The cluster's configuration, before and from active version 11 on.

use shop::cluster::{ChangeSharedConfig, RaiseActiveVersion, SharedValue};

use crate::Entry;
use crate::script::{Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let change = |if_revision, key: &str, value| ChangeSharedConfig {
        if_revision,
        changes: [(key.into(), value)].into(),
    };
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=11 {
        player.refused(change(None, "a", None), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    for round in 0..6 {
        let revision = round * 3;
        let text = Some(SharedValue::Text(round.to_string()));
        player.ok(change(Some(revision), "a", text.clone()));
        player.refused(change(Some(revision), "a", None), "conflict");
        // The same value keeps the revision.
        player.ok(change(None, "a", text));
        player.ok(change(Some(revision + 1), "b", Some(SharedValue::Sealed(vec![1, 2]))));
        player.ok(change(None, "b", None));
    }
    player.into_entries()
}
