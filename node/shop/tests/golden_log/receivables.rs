//! From active version 10, staff remind of an overdue payment, record it in parts, and transfer a failed refund.

use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::RefundId;
use shop::inventory::SetStock;
use shop::order::{FulfilOrder, PlaceOrder, RecordPayment, SendReminder};
use shop::payment::{Choice, MarkRefundSent, Provider, RefundStatus};
use shop::settings::{Settings, UpdateSettings};
use shop::{Private, Timestamp};

use crate::Entry;
use crate::failed_refunds::pay_and_cancel;
use crate::money::hear_refund;
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let settings = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings });
    let refund = RefundId::of(pay_and_cancel(&mut player), 1);
    hear_refund(&mut player, refund, RefundStatus::Failed);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    player.ok(MarkRefundSent { refund });

    let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let place = PlaceOrder { payment, ..order(lines(&[("rooibos-1", 2)]), None) };
    let order = placed(player.play(place, Dedupe::Request));
    player.ok(FulfilOrder::new(order, Vec::new()));
    let received_at = Some(Timestamp::from_millis(player.now_ms));
    player.now_ms += 32 * 86_400_000;
    for amount in [Some(1), Some(100_000)] {
        player.ok(SendReminder { order });
        player.now_ms += 3_600_000;
        player.ok(RecordPayment {
            order,
            reference: Private::default(),
            received_on: None,
            received_at,
            amount,
            rejects_excess: false,
        });
    }
    player.refused(SendReminder { order }, "conflict");
    player.into_entries()
}
