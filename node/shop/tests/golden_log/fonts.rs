//! Fallback fonts of invoices, from active version 11.

use shop::actor::Caller;
use shop::catalog::{AddUploadPiece, BeginUpload};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::UploadId;
use shop::invoice::testing::{address, settings};
use shop::invoice::{AddFont, Fonts, RemoveFont};
use shop::order::CancelOrder;
use shop::storefront::{StorefrontSettings, UpdateStorefront};

use crate::Entry;
use crate::script::{Player, fill, lines, order, pay, placed, set_up};

fn add(player: &mut Player, byte: u8) {
    let id = UploadId([byte; 16]);
    let hash = [byte; 32];
    let key = "font".parse().expect("a slug");
    let font = AddFont { upload: id, hash, name: "Sans".into() };
    player.ok(BeginUpload { id, key, name: "font".into(), bytes: 9, replace: true });
    player.refused(font.clone(), "conflict");
    player.ok(AddUploadPiece { id, number: 1, bytes: 9, hash });
    player.ok(font);
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    let remove = |byte| RemoveFont { hash: [byte; 32] };
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=11 {
        player.refused(remove(1), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    let mut storefront = StorefrontSettings::default();
    storefront.identity.address =
        Some(shop::user::Address { line1: "5 Market Square".into(), ..address("Tea Ltd", "DE", "20095") });
    storefront.identity.vat_id = Some("DE123456788".into());
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None });
    player.ok(settings(|_| ()));
    let buy = |player: &mut Player| {
        let id = placed(player.play(order(lines(&[("sencha-1", 1), ("assam-1", 2)]), None), Dedupe::Request));
        pay(player, id);
        player.ok(CancelOrder { order: id, caller: Caller::Staff });
    };

    add(&mut player, 1);
    buy(&mut player);
    player.ok(remove(1));
    player.refused(remove(1), "not_found");
    buy(&mut player);
    for byte in [1, 2] {
        add(&mut player, byte);
        add(&mut player, byte);
        player.ok(remove(byte));
    }
    let kept = Fonts::read(&player.view()).expect("the fonts").0;
    assert_eq!(Vec::from_iter(kept.iter().map(|font| (font.hash[0], font.is_active))), [(1, false)]);
    player.into_entries()
}
