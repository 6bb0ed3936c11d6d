//! From active version 12, an order has one balance. This one converts with a refund that nobody has explained.

use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::{PaymentId, RefundId};
use shop::inventory::SetStock;
use shop::order::{CancelUnits, queries, testing};
use shop::payment::{
    ClassifyRefund, Dispute, DisputeStatus, Observe, ObserveDispute, PaymentStatus, Provider, RefundClass,
    RefundOrder, Report, Source,
};

use crate::Entry;
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    for to in 8..=11 {
        player.ok(RaiseActiveVersion { to, program: "0.5.0".into() });
    }
    let order = placed(player.play(order(lines(&[("rooibos-1", 400)]), None), Dedupe::Request));
    let payment = PaymentId::of(order, 1);
    let total = queries::get(&player.view(), order).expect("a read").expect("an order").total();
    let provider = Provider::Sandbox;
    let observe = |report| Observe { fence: None, provider, source: Source::Webhook, report };
    let in_dashboard = |object| observe(Report::Refund(testing::dashboard_refund(payment, object, 20)));
    player.ok(observe(testing::report(payment, PaymentStatus::Captured, total.amount)));
    player.ok(in_dashboard("re_1"));

    player.ok(RaiseActiveVersion { to: 12, program: "0.6.0".into() });
    player.ok(CancelUnits { order, lines: vec![(0, 200)] });
    player.ok(in_dashboard("re_2"));
    player.ok(ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Goodwill });
    let dispute = |status| ObserveDispute {
        provider,
        payment: Some(payment),
        payment_object: format!("obj_{payment}"),
        dispute: Dispute {
            object: "dp_1".into(),
            status,
            amount: total,
            reason: "general".into(),
            respond_by: None,
        },
    };
    player.ok(dispute(DisputeStatus::NeedsResponse));
    player.ok(RefundOrder { order, amount: Some(10), items: Default::default() });
    player.ok(dispute(DisputeStatus::Won));
    player.into_entries()
}
