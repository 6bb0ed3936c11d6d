//! From active version 10, the claims of orders follow a variant to its new SKU, and back.

use shop::Outcome;
use shop::catalog::{self, CreateProduct, SaveProduct};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::inventory::SetStock;
use shop::order::{FulfilOrder, PlaceOrder};
use shop::payment::{Choice, Provider};
use shop::settings::{Settings, UpdateSettings};

use crate::Entry;
use crate::script::{Player, content, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    let settings = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings });
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let mut content = content("sencha", 999);
    let created = player.ok(CreateProduct { content: content.clone() });
    let Outcome::Catalog(catalog::Outcome::Product { id, .. }) = created else { panic!("no product") };
    player.ok(SetStock {
        sku: content.variants[0].sku.clone(),
        location: None,
        on_hand: 100,
        if_on_hand: None,
    });
    for revision in 1..13 {
        let old = content.variants[0].sku.clone();
        let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
        let place = PlaceOrder { payment, ..order(lines(&[(old.as_str(), 2)]), None) };
        let order = placed(player.play(place, Dedupe::Request));
        content.variants[0].sku = format!("SENCHA-{}", revision % 3).parse().expect("a SKU");
        let renamed = vec![(old, content.variants[0].sku.clone())];
        player.ok(SaveProduct {
            replaces: Some((id, revision)),
            content: content.clone(),
            stock: Vec::new(),
            renamed,
            unchanged: Vec::new(),
        });
        player.ok(FulfilOrder::new(order, Vec::new()));
    }
    player.into_entries()
}
