//! The API versions of clients, before and from active version 11 on.

use shop::cluster::RaiseActiveVersion;
use shop::ids::ClientId;
use shop::user::{ApiVersion, CreateClient, Outcome, RevokeClient, Scopes, SetApiVersion};

use crate::Entry;
use crate::script::{Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let pin = |client| SetApiVersion { client, version: Some(ApiVersion::V0_3) };
    let unknown = ClientId([7; 16]);
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=11 {
        player.refused(pin(unknown), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    player.refused(pin(unknown), "not_found");
    for name in ["books", "feed", "till", "warehouse"] {
        let create = CreateClient { name: name.into(), scopes: Scopes::EVERY, secret_hash: "hash".into() };
        let shop::Outcome::User(Outcome::Client { id }) = player.ok(create) else { panic!("no client") };
        player.ok(pin(id));
        player.ok(SetApiVersion { client: id, version: None });
        player.ok(pin(id));
        player.ok(RevokeClient { id });
        player.refused(pin(id), "conflict");
    }
    player.into_entries()
}
