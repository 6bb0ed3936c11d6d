//! From active version 11, subscribers and suppression lists are imported.

use shop::cluster::RaiseActiveVersion;
use shop::subscriber::{Consent, ImportSubscriber, Source, SuppressAddress};
use shop::{Private, Timestamp};

use crate::Entry;
use crate::script::{Player, customer_with, fill, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10, 11] {
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    let consent = || Consent {
        requested_at: Timestamp::from_millis(1_000),
        source: Source::Form,
        language: "en".into(),
        wording: "Yes".into(),
        allows_reminders: false,
    };
    let import = |email: &str| ImportSubscriber {
        email: Private(email.into()),
        consent: consent(),
        confirmed_at: Timestamp::from_millis(2_000),
    };
    player.ok(customer_with("ada@example.com"));
    player.ok(import("ada@example.com"));
    for email in ["ada@example.com", "bob@example.com"] {
        player.ok(SuppressAddress {
            email: Private(email.into()),
            consent: consent(),
            confirmed_at: None,
            unsubscribed_at: Timestamp::from_millis(3_000),
        });
        player.refused(import(email), "conflict");
    }
    player.into_entries()
}
