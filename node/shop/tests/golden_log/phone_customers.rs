//! Customers with only a phone number, from active version 10 on.

use shop::cluster::RaiseActiveVersion;
use shop::user::{CreateCustomer, EraseCustomer, Outcome, UpdateCustomer};

use crate::Entry;
use crate::script::{Player, customer_with, fill, set_up};

fn customer(email: &str, number: u8) -> CreateCustomer {
    let mut personal = customer_with(email).personal;
    personal.0.phone = Some(format!("+4477009001{number:02}"));
    CreateCustomer { owner: None, personal }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for (to, program) in [(8, "0.2.0"), (9, "0.3.0"), (10, "0.4.0")] {
        player.ok(RaiseActiveVersion { to, program: program.into() });
    }
    for first in [0, 10, 20, 30] {
        let shop::Outcome::User(Outcome::Customer { id, .. }) = player.ok(customer("", first)) else {
            unreachable!("the outcome names the customer")
        };
        let update = |if_revision, to: CreateCustomer| UpdateCustomer {
            id,
            client: None,
            if_revision,
            personal: to.personal,
        };
        player.refused(customer("", first), "already_exists");
        player.ok(update(1, customer("", first + 1)));
        player.ok(customer("", first));
        player.refused(update(2, customer("", first)), "already_exists");
        player.ok(update(2, customer("nora@example.com", first + 1)));
        player.refused(customer("", first + 1), "already_exists");
        player.ok(EraseCustomer { id, client: None, orders_after: None });
        player.ok(customer("", first + 1));
    }
    player.into_entries()
}
