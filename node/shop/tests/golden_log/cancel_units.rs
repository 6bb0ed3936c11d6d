//! Cancels units that have not shipped, which is rejected below version 8. The orders are paid, waiting for a
//! capture, or paid by hand.

use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::email::{Enqueue, Item, Kind};
use shop::ids::{OrderId, PaymentId};
use shop::inventory::SetStock;
use shop::lease::{Fence, TakeLease};
use shop::order::{CancelOrder, CancelUnits, FulfilOrder, PlaceOrder};
use shop::payment::{
    CaptureMode, Choice, GiveBackWithinLimit, LimitedCommand, MarkPaid, Operation, PaymentStatus, Provider,
    RequestCapture, Source,
};
use shop::settings::{Settings, UpdateSettings};
use shop::staff::SetRefundLimit;

use crate::Entry;
use crate::money::{hear, send};
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let settings = Settings { store_name: "Tea".into(), manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings });

    let cancel = |order, lines: &[(u16, u32)]| CancelUnits { order, lines: lines.to_vec() };
    let ship = |order, lines: &[(u16, u32)]| FulfilOrder::new(order, lines.to_vec());
    let old = by_card(&mut player, CaptureMode::Automatic, PaymentStatus::Captured);
    player.ok(ship(old, &[(0, 1)]));
    let whole = |caller| CancelOrder { order: old, caller };
    player.refused(cancel(old, &[]), "level_too_low");
    player.refused(whole(Caller::Staff), "conflict");
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.refused(whole(Caller::Staff), "conflict");
    player.refused(whole(Caller::Shopper(None)), "conflict");
    player.ok(cancel(old, &[]));
    player.refused(cancel(old, &[]), "conflict");

    let one_by_one = by_card(&mut player, CaptureMode::Automatic, PaymentStatus::Captured);
    player.ok(cancel(one_by_one, &[(0, 1)]));
    player.refused(cancel(one_by_one, &[(0, 2)]), "invalid_value");
    player.ok(cancel(one_by_one, &[(0, 1)]));

    let reserved = by_card(&mut player, CaptureMode::Manual, PaymentStatus::Authorized);
    player.ok(cancel(reserved, &[(0, 1)]));
    player.ok(RequestCapture { payment: PaymentId::of(reserved, 1), amount: None });

    let by_hand = place(&mut player, Provider::Manual, CaptureMode::Manual);
    player.ok(cancel(by_hand, &[(0, 1)]));
    player.ok(ship(by_hand, &[]));
    player.ok(MarkPaid { order: by_hand });

    player.ok(TakeLease { queue: "notifications".into(), holder: 1, after_epoch: 0 });
    let kinds = [(40, Kind::Canceled, one_by_one), (41, Kind::PartlyCanceled, old)];
    let items = kinds.into_iter().map(|(seq, kind, order)| Item { seq, kind, order }).collect();
    let fence = Fence { queue: "notifications".into(), epoch: 1 };
    player.ok(Enqueue { fence, up_to: 41, items });

    let limited = by_card(&mut player, CaptureMode::Automatic, PaymentStatus::Captured);
    let give_back =
        || GiveBackWithinLimit { change: LimitedCommand::CancelUnits(cancel(limited, &[(0, 1)])) };
    player.ok(give_back());
    player.ok(SetRefundLimit { minor: 0 });
    player.refused(give_back(), "recent_sign_in_needed");
    player.into_entries()
}

/// Places an order of two units.
fn place(player: &mut Player, provider: Provider, capture: CaptureMode) -> OrderId {
    let method = if provider == Provider::Manual { "" } else { "card_ok" };
    let choice = Choice { provider, method: method.into(), capture: Some(capture) };
    let place = PlaceOrder { payment: Some(choice), ..order(lines(&[("rooibos-1", 2)]), None) };
    placed(player.play(place, Dedupe::Request))
}

fn by_card(player: &mut Player, capture: CaptureMode, status: PaymentStatus) -> OrderId {
    let id = place(player, Provider::Sandbox, capture);
    let payment = PaymentId::of(id, 1);
    send(player, payment, Operation::Authorize, 1);
    hear(player, payment, status, Source::Answer);
    id
}
