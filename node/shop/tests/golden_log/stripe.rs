//! From active version 10, the shop records appeals and what nodes see of Stripe.

use shop::cluster::RaiseActiveVersion;
use shop::ids::PaymentId;
use shop::inventory::SetStock;
use shop::payment::DisputeStatus::{AppealNeedsResponse, AppealUnderReview, Lost, Won};
use shop::payment::{Dispute, ObserveDispute, Provider};
use shop::providers::health::{ReportStripe, StripeSignal};
use shop::{Currency, Money};

use crate::Entry;
use crate::failed_refunds::pay_and_cancel;
use crate::script::{Player, fill, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let order = pay_and_cancel(&mut player);
    for to in 8..=10 {
        player.refused(ReportStripe { signal: StripeSignal::Event }, "level_too_low");
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    for signal in [
        StripeSignal::Refused { call: "refund.create".into(), message: "No".into() },
        StripeSignal::Accepted { call: "refund.create".into() },
        StripeSignal::Paid,
        StripeSignal::Event,
        StripeSignal::Refund { order, object: "re_1".into(), lacks_funds: true },
    ] {
        player.ok(ReportStripe { signal });
    }
    let payment = PaymentId::of(order, 1);
    let amount = Money::new(1, Currency::EUR);
    for status in [Lost, AppealNeedsResponse, Lost, AppealUnderReview, Won] {
        let dispute =
            Dispute { object: "du_1".into(), status, amount, reason: "general".into(), respond_by: None };
        player.ok(ObserveDispute {
            provider: Provider::Sandbox,
            payment: Some(payment),
            payment_object: format!("pi_{payment}"),
            dispute,
        });
    }
    player.into_entries()
}
