//! Staff draft orders, which is refused below version 9, and place them in each way.

use shop::Outcome;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::{ApiKeyId, DraftId};
use shop::order::drafts::DraftContent;
use shop::order::{self, DeleteDraft, FulfilOrder, PlaceDraft, RequestPayment, SaveDraft, Settlement};

use crate::Entry;
use crate::script::{Player, fill, lines, order, placed, set_up};

const AGREEMENT: &str = r#"{
    "currency": "EUR",
    "lines": [
        {"sku": "sencha-1", "quantity": 2, "unit_price": {"amount": 800, "currency": "EUR"}},
        {"title": "Engraving", "quantity": 1, "unit_price": {"amount": 500, "currency": "EUR"}}
    ],
    "discount": {"amount": {"amount": 100, "currency": "EUR"}},
    "shipping_price": {"amount": 400, "currency": "EUR"}
}"#;

fn save(id: Option<DraftId>, if_revision: Option<u64>) -> SaveDraft {
    let content = DraftContent {
        agreement: serde_json::from_str(AGREEMENT).expect("an agreement"),
        customer: None,
        personal: order(lines(&[]), None).personal,
        checkout: Default::default(),
    };
    SaveDraft { id, if_revision, content: Box::new(content) }
}

fn create(player: &mut Player) -> DraftId {
    match player.ok(save(None, None)) {
        Outcome::Order(order::Outcome::Draft { id, .. }) => id,
        other => panic!("{other:?}"),
    }
}

fn place(id: DraftId, settlement: Settlement) -> PlaceDraft {
    PlaceDraft { id, if_revision: 1, expected_total: None, settlement, vat_check: None, outside_tax: None }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.refused(save(None, None), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    player.sender = Some((shop::Actor::ApiKey(ApiKeyId([1; 16])), None));

    let id = create(&mut player);
    player.ok(save(Some(id), Some(1)));
    player.refused(place(id, Settlement::Paid), "precondition_failed");
    player.ok(DeleteDraft { id, if_revision: Some(2) });

    let id = create(&mut player);
    let linked =
        placed(player.play(place(id, Settlement::Link { days: 7, send_email: true }), Dedupe::Request));
    player.refused(place(id, Settlement::Paid), "conflict");
    player.ok(RequestPayment { order: linked, days: 14, send_email: false });
    for settlement in [Settlement::Paid, Settlement::Later { method: None }] {
        let id = create(&mut player);
        let order = placed(player.play(place(id, settlement), Dedupe::Request));
        player.ok(FulfilOrder::new(order, Vec::new()));
    }
    player.into_entries()
}
