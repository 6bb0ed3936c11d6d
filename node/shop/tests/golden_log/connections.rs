//! From active version 10, the shop stores connections and their failures.

use shop::cluster::RaiseActiveVersion;
use shop::providers::{Account, Connection, RemoveConnection, ReportConnection, SetConnection};

use crate::Entry;
use crate::script::{Player, fill, set_up};

fn set(name: &str, revision: u64, secret: u8) -> SetConnection {
    let account = Account { id: "acct_1".into(), name: None, is_live: true };
    let mut connection =
        Box::new(Connection::new(name.parse().expect("a slug"), "extension", "Pay", account));
    connection.sealed = vec![secret; 5];
    SetConnection { if_revision: Some(revision), connection }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=10 {
        player.refused(set("pay", 0, 1), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    player.ok(set("pay", 0, 1));
    player.refused(set("pay", 0, 1), "already_exists");
    player.refused(set("pay", 2, 1), "precondition_failed");
    let name = || "pay".parse().expect("a slug");
    for (revision, failure) in [(1, Some("timeout")), (1, Some("invalid")), (1, None), (7, Some("stale"))] {
        let call = "payment.create".into();
        let failure = failure.map(Into::into);
        player.ok(ReportConnection { name: name(), revision, call, failure });
    }
    player.ok(set("pay", 1, 1));
    player.ok(set("pay", 2, 2));
    for number in 2..=20 {
        player.ok(set(&format!("pay-{number}"), 0, 1));
    }
    player.refused(set("one-more", 0, 1), "limit_reached");
    player.ok(RemoveConnection { name: name() });
    player.refused(RemoveConnection { name: name() }, "not_found");
    player.into_entries()
}
