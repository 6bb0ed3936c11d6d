//! From active version 10, orders are paid at connected providers. A page is given up and paid late, after another payment
//! was captured. Its refund is sent again after its key has lapsed.

use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::PaymentId;
use shop::inventory::SetStock;
use shop::order::PlaceOrder;
use shop::payment::{
    Call, CancelAttempt, Choice, CurrencyRule, Dispute, DisputeStatus, ObserveConnected, OpenAttempt,
    Operation, PaymentReport, PaymentStatus, Provider, Report, ReportAbsent, Rules, Source, Transaction,
};
use shop::providers::{Account, Connection, SetConnection};
use shop::{Currency, Money};

use crate::Entry;
use crate::money::send;
use crate::script::{Player, fence, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    pay_twice().0.into_entries()
}

/// From active version 11, a payment keeps its provider's transaction.
pub fn play_transactions() -> Vec<Entry> {
    let (mut player, payment) = pay_twice();
    player.ok(RaiseActiveVersion { to: 11, program: "0.5.0".into() });
    for (status, reason) in
        [(PaymentStatus::Captured, None), (PaymentStatus::Processing, Some("review".to_owned()))]
    {
        let transaction =
            Some(Transaction { id: "T1".into(), awaits_merchant: reason.is_some(), pending_reason: reason });
        player.ok(ObserveConnected {
            transaction,
            source: Source::Webhook,
            ..seen("wallet", payment, status)
        });
    }
    player.into_entries()
}

fn pay_twice() -> (Player, PaymentId) {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    for to in 8..=10 {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let [bank, wallet] = [("bank", false), ("wallet", true)].map(|(name, shop_captures)| {
        let mut connection =
            Connection::new(name.parse().expect("a slug"), "extension", name, Account::default());
        let currencies = vec![CurrencyRule { currency: Currency::EUR, minimum: 2, step: 1 }];
        connection.payments = Some(Rules {
            payment_key_seconds: 3_600,
            refund_key_seconds: 60,
            can_close: false,
            shop_captures,
            currencies,
        });
        player.ok(SetConnection { if_revision: None, connection: Box::new(connection) });
        Choice { provider: Provider::Connected, method: name.into(), capture: None }
    });
    let place = PlaceOrder { payment: Some(bank), ..order(lines(&[("rooibos-1", 100)]), None) };
    let order = placed(player.play(place, Dedupe::Request));
    let caller = Caller::Staff;
    let first = PaymentId::of(order, 1);
    let second = PaymentId::of(order, 2);
    send(&mut player, first, Operation::Authorize, 1);
    player.ok(seen("bank", first, PaymentStatus::RequiresAction));
    player.ok(CancelAttempt { order, caller });

    player.ok(OpenAttempt { order, caller, choice: wallet });
    send(&mut player, second, Operation::Authorize, 1);
    player.ok(seen("wallet", second, PaymentStatus::Authorized));
    send(&mut player, second, Operation::Capture, 2);
    for (name, payment) in [("bank", second), ("wallet", second), ("bank", first)] {
        player.ok(seen(name, payment, PaymentStatus::Captured));
    }
    send(&mut player, first, Operation::Refund, 1);
    player.now_ms += 600_000;
    player.ok(ReportAbsent {
        fence: fence(),
        call: Call { payment: first, operation: Operation::Refund, sequence: 1 },
    });
    send(&mut player, first, Operation::Refund, 257);

    let status = DisputeStatus::Lost;
    let amount = Money::new(10, Currency::EUR);
    let dispute =
        Some(Dispute { object: "d".into(), status, amount, reason: "other".into(), respond_by: None });
    player.ok(ObserveConnected { dispute, ..seen("wallet", second, PaymentStatus::Captured) });
    (player, second)
}

fn seen(name: &str, payment: PaymentId, status: PaymentStatus) -> ObserveConnected {
    let captured = if status == PaymentStatus::Captured { 100 } else { 0 };
    let report = Report::Payment(PaymentReport {
        payment: Some(payment),
        object: payment.to_string(),
        status,
        amount: Money::new(100, Currency::EUR),
        authorized: captured,
        captured,
        next_action: None,
        failure: None,
        capture_before: None,
        is_test: true,
        card_country: None,
    });
    ObserveConnected {
        fence: Some(fence()),
        connection: name.into(),
        source: Source::Poll,
        report,
        dispute: None,
        transaction: None,
    }
}
