//! From active version 10, a pre-order is released behind a waiting room with a draw and one buyer for each ticket.

use shop::cart::{self, CreateCart, ResumeCart};
use shop::catalog::{self, Backorder, CreateProduct, SaveProduct};
use shop::cluster::RaiseActiveVersion;
use shop::email::{CheckPreOrders, ListPreOrders};
use shop::guard::{EnterDraw, SetWaitingRoom, UsedTickets};
use shop::order::{PlaceOrder, Wanted};
use shop::payment::MarkPaid;
use shop::{Currency, Outcome, Timestamp};
use storage::{Read, Span};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, content, fence, fill, line, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let start = Timestamp::from_millis(player.now_ms + 600_000);
    let mut content = content("harvest", 900);
    content.variants[0].backorder = Backorder::Allow;
    content.details.available_from = Some(start);
    content.details.ships_from = "2026-12-01".parse().ok();
    player.ok(CreateProduct { content });
    player.ok(SetWaitingRoom {
        admitted_per_minute: Some(60),
        starts_at: Some(Some(start)),
        one_buyer_per_ticket: Some(true),
        random_order: Some(true),
    });
    for _ in 0..15 {
        player.ok(EnterDraw {});
    }
    let buy = |wanted, ticket| {
        let mut command = order(wanted, None);
        command.checkout.ticket = Some([ticket; 16]);
        command
    };
    let one = || lines(&[("harvest-1", 1)]);
    player.now_ms = start.millis() - 1;
    player.refused(buy(one(), 1), "sku_not_sellable");
    player.now_ms = start.millis();
    player.ok(buy(one(), 1));
    player.refused(buy(one(), 1), "in_waiting_room");
    player.refused(EnterDraw {}, "conflict");

    // A guest comes back from a payment that has failed.
    let created =
        player.ok(CreateCart { owner: None, currency: Currency::EUR, items: vec![line("harvest-1", 1)] });
    let Outcome::Cart(cart::Outcome::Cart(cart, _)) = created else { panic!("{created:?}") };
    for _ in 0..2 {
        player.ok(buy(Wanted::Cart { cart, revision: None }, 2));
        player.ok(ResumeCart { cart });
    }
    player.now_ms += 30 * DAY_MILLIS;
    player.ok(buy(one(), 3));
    assert_eq!(player.view().scan(Span::<UsedTickets>::all()).count(), 1);
    player.ok(SetWaitingRoom::default());
    player.into_entries()
}

/// From active version 11, the buyers of older and newer pre-orders hear of another date.
pub fn play_with_emails() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=10 {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let mut content = content("harvest", 900);
    content.variants[0].backorder = Backorder::Allow;
    content.details.ships_from = "2036-12-01".parse().ok();
    let created = player.ok(CreateProduct { content: content.clone() });
    let Outcome::Catalog(catalog::Outcome::Product { id, .. }) = created else { panic!("{created:?}") };
    let buy = |player: &mut Player| {
        let order =
            placed(Ok(player.ok(PlaceOrder { payment: None, ..order(lines(&[("harvest-1", 1)]), None) })));
        player.ok(MarkPaid { order });
    };
    buy(&mut player);
    player.ok(RaiseActiveVersion { to: 11, program: "0.5.0".into() });
    player.ok(ListPreOrders { fence: fence(), orders: 150 });
    buy(&mut player);
    content.details.ships_from = "2036-12-15".parse().ok();
    player.ok(SaveProduct {
        replaces: Some((id, 1)),
        content,
        stock: Vec::new(),
        renamed: Vec::new(),
        unchanged: Vec::new(),
    });
    player.ok(CheckPreOrders { fence: fence(), sends_mail: true });
    player.into_entries()
}
