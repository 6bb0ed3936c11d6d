//! A restored shop compares its orders with the card processor, and adopts the refunds that it has lost.

use shop::cluster::RaiseActiveVersion;
use shop::ids::{PaymentId, RefundId};
use shop::inventory::SetStock;
use shop::payment::{self, Observe, Provider, RefundReport, RefundStatus, Report, Source};
use shop::restore::{RecordRestore, ReportReconciled};
use shop::{Currency, Money, Outcome, Timestamp};

use crate::Entry;
use crate::failed_refunds::pay_and_cancel;
use crate::script::{Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let orders = [None, Some(1), Some(2)].map(|ordinal| (pay_and_cancel(&mut player), ordinal));
    let record = RecordRestore { moment: Timestamp::from_millis(1), report: "restored".into() };
    for to in 8..=10 {
        player.refused(record.clone(), "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    player.ok(record);
    for (order, ordinal) in orders {
        let attempt = PaymentId::of(order, 1);
        let report = Report::Refund(RefundReport {
            refund: ordinal.map(|ordinal| RefundId::of(order, ordinal)),
            object: format!("re_{order}"),
            status: RefundStatus::Succeeded,
            amount: Money::new(1, Currency::EUR),
            failure: None,
            payment: Some((attempt, format!("pi_{attempt}"))),
        });
        let outcome =
            player.ok(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report });
        assert_eq!(outcome, Outcome::Payment(payment::Outcome::Changed(order)));
    }
    for (processor, millis) in [(Provider::Sandbox, 2), (Provider::Stripe, 1 << 42)] {
        player.ok(ReportReconciled { processor, began_at: Timestamp::from_millis(millis) });
    }
    player.into_entries()
}
