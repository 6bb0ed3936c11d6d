//! From active version 9, the method `checkout` is paid on the provider's page. A session is given up, and the next
//! one clears.

use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::PaymentId;
use shop::inventory::SetStock;
use shop::order::PlaceOrder;
use shop::payment::{
    CancelAttempt, Choice, HOSTED_METHOD, ObserveSession, OpenAttempt, Operation, PaymentReport,
    PaymentStatus, Provider, Source,
};
use shop::{Currency, Money};

use crate::Entry;
use crate::money::send;
use crate::script::{Player, fill, lines, order, placed, set_up};

/// Enough units of `rooibos-1`, at one cent each, for a card payment.
const UNITS: u32 = 100;

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let choice = Choice { provider: Provider::Sandbox, method: HOSTED_METHOD.into(), capture: None };
    let caller = Caller::Staff;
    let [card, order] = [8, 9].map(|to| {
        player.ok(RaiseActiveVersion { to, program: "0.3.0".into() });
        let place =
            PlaceOrder { payment: Some(choice.clone()), ..order(lines(&[("rooibos-1", UNITS)]), None) };
        placed(player.play(place, Dedupe::Request))
    });
    player.refused(CancelAttempt { order: card, caller }, "payment_in_progress");

    let (first, second) = (PaymentId::of(order, 1), PaymentId::of(order, 2));
    send(&mut player, first, Operation::Authorize, 1);
    hear(&mut player, first, "cs", PaymentStatus::RequiresAction);
    player.ok(CancelAttempt { order, caller });
    send(&mut player, first, Operation::Cancel, 2);
    hear(&mut player, first, "cs", PaymentStatus::Canceled);

    player.ok(OpenAttempt { order, caller, choice });
    send(&mut player, second, Operation::Authorize, 1);
    hear(&mut player, second, "cs", PaymentStatus::RequiresAction);
    hear(&mut player, second, "pi", PaymentStatus::Processing);
    player.refused(CancelAttempt { order, caller }, "payment_in_progress");
    hear(&mut player, second, "pi", PaymentStatus::Captured);
    player.into_entries()
}

fn hear(player: &mut Player, payment: PaymentId, prefix: &str, status: PaymentStatus) {
    let amount = i64::from(UNITS);
    let paid = if status == PaymentStatus::Captured { amount } else { 0 };
    let report = PaymentReport {
        payment: Some(payment),
        object: format!("{prefix}_{payment}"),
        status,
        amount: Money::new(amount, Currency::EUR),
        authorized: paid,
        captured: paid,
        next_action: None,
        failure: None,
        capture_before: None,
    };
    let session = format!("cs_{payment}");
    player.ok(ObserveSession {
        fence: None,
        provider: Provider::Sandbox,
        source: Source::Webhook,
        session,
        report,
    });
}
