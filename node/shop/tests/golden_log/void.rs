//! A canceled order gets money late, while another attempt is being voided. The money is refunded at once. A
//! refund fails, and the next payment does not open it again.

use shop::actor::Caller;
use shop::command::Dedupe;
use shop::ids::{PaymentId, RefundId};
use shop::order::{CancelOrder, PlaceOrder};
use shop::payment::{
    CaptureMode, Choice, OpenAttempt, Operation, PaymentStatus, Provider, RefundStatus, Source,
};

use crate::Entry;
use crate::money::{hear, hear_refund, send};
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for _ in 0..2 {
        take_during_a_void(&mut player);
    }
    player.into_entries()
}

fn take_during_a_void(player: &mut Player) {
    let choice = || Choice {
        provider: Provider::Sandbox,
        method: "card_ok".into(),
        capture: Some(CaptureMode::Automatic),
    };
    let place = PlaceOrder { payment: Some(choice()), ..order(lines(&[("rooibos-1", 2)]), None) };
    let order = placed(player.play(place, Dedupe::Request));
    let first = PaymentId::of(order, 1);
    let second = PaymentId::of(order, 2);
    send(player, first, Operation::Authorize, 1);
    hear(player, first, PaymentStatus::Declined, Source::Answer);
    player.ok(OpenAttempt { order, caller: Caller::Staff, choice: choice() });
    send(player, second, Operation::Authorize, 1);
    hear(player, second, PaymentStatus::Authorized, Source::Answer);
    player.ok(CancelOrder { order, caller: Caller::Staff });
    send(player, second, Operation::Void, 2);
    hear(player, first, PaymentStatus::Captured, Source::Webhook);
    hear(player, second, PaymentStatus::Canceled, Source::Answer);
    hear_refund(player, RefundId::of(order, 1), RefundStatus::Failed);
    hear(player, second, PaymentStatus::Captured, Source::Webhook);
}
