//! From active version 12, an operator can end all links and sessions.

use shop::cluster::RaiseActiveVersion;
use shop::user::{RenewTokenSalt, TokenSalts};
use storage::Read;

use crate::Entry;
use crate::script::{Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=12 {
        player.refused(RenewTokenSalt { salt: [1; 32] }, "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    for salt in [[1; 32], [2; 32]] {
        player.ok(RenewTokenSalt { salt });
        let stored = player.view().get::<TokenSalts>(&()).expect("the table").expect("a salt");
        assert_eq!(stored.salt, salt);
    }
    player.into_entries()
}
