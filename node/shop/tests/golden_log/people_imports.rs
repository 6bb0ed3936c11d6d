//! From active version 12, an import writes many customers or subscribers with one command.

use shop::cluster::RaiseActiveVersion;
use shop::import::ImportPeople;
use shop::{Actor, Command};

use crate::Entry;
use crate::script::{Player, customer_with, fill, set_up};

fn customers(names: &[&str]) -> ImportPeople {
    let create = |name: &&str| Command::from(customer_with(&format!("{name}@people.example")));
    ImportPeople { commands: names.iter().map(create).collect() }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.sender = Some((Actor::System, None));
    for to in 8..=12 {
        player.refused(customers(&["ada"]), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.6.0".into() });
    }
    player.ok(customers(&["ada", "bob"]));
    player.refused(customers(&["eve", "ada"]), "already_exists");
    player.ok(customers(&["eve"]));
    let mut mixed = customers(&["joe"]);
    mixed.commands.push(customers(&["kim"]).into());
    player.refused(mixed, "invalid_value");
    player.into_entries()
}
