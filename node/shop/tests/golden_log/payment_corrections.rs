//! From active version 11, staff reverse a manual payment, and classify the refunds from a provider's dashboard.

use shop::Private;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::{PaymentId, RefundId};
use shop::inventory::SetStock;
use shop::order::{CancelUnits, PlaceOrder, RecordPayment, queries, testing};
use shop::payment::{
    Choice, ClassifyRefund, Observe, PaymentStatus, Provider, RefundClass, Report, ReversePayment, Source,
};
use shop::settings::{Settings, UpdateSettings};

use crate::Entry;
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let settings = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings });
    for to in 8..=11 {
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    let teas = order(lines(&[("rooibos-1", 400)]), None);

    let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let order = placed(player.play(PlaceOrder { payment, ..teas.clone() }, Dedupe::Request));
    let record = |rejects_excess| RecordPayment {
        order,
        reference: Private::default(),
        received_on: None,
        received_at: None,
        amount: Some(100_000),
        rejects_excess,
    };
    player.refused(record(true), "amount_exceeded");
    player.ok(record(false));
    for received in [90_000, 1, 0] {
        player.ok(ReversePayment { payment: PaymentId::of(order, 1), received });
    }

    let order = placed(player.play(teas, Dedupe::Request));
    let payment = PaymentId::of(order, 1);
    let stored = queries::get(&player.view(), order).expect("a read");
    let observe =
        |report| Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report };
    player.ok(observe(testing::report(
        payment,
        PaymentStatus::Captured,
        stored.expect("an order").totals.total,
    )));
    for (ordinal, class) in [(1, RefundClass::Goodwill), (2, RefundClass::Items)] {
        player.ok(observe(Report::Refund(testing::dashboard_refund(payment, &format!("re_{ordinal}"), 100))));
        player.ok(ClassifyRefund { refund: RefundId::of(order, ordinal), class });
    }
    player.ok(CancelUnits { order, lines: vec![(0, 100)] });
    player
        .refused(ClassifyRefund { refund: RefundId::of(order, 2), class: RefundClass::Goodwill }, "conflict");
    player.into_entries()
}
