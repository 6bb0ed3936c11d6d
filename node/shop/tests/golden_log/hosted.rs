//! From active version 9, the method `checkout` is paid on the provider's page. A session is given up, and the next
//! one clears. A card payment is then recorded in steps that share one command.

use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::{Dedupe, Trace};
use shop::ids::PaymentId;
use shop::inventory::SetStock;
use shop::order::PlaceOrder;
use shop::payment::{
    Call, CancelAttempt, Choice, HOSTED_METHOD, MarkSending, Observe, ObserveSession, OpenAttempt, Operation,
    PaymentReport, PaymentStatus, Provider, RecordSteps, RecordedStep, Report, Source, TracedStep,
};
use shop::{Currency, Money};

use crate::Entry;
use crate::money::send;
use crate::script::{Player, fence, fill, lines, order, placed, set_up};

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

    let first = PaymentId::of(order, 1);
    let second = PaymentId::of(order, 2);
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
    record_steps(&mut player, PaymentId::of(card, 1));
    player.into_entries()
}

/// From active version 10, a payment that fails while it clears extends the hold.
pub fn play_failed_debit() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    player.ok(RaiseActiveVersion { to: 8, program: "0.4.0".into() });
    for to in [9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
        let choice = Choice { provider: Provider::Sandbox, method: HOSTED_METHOD.into(), capture: None };
        let place = PlaceOrder { payment: Some(choice), ..order(lines(&[("rooibos-1", UNITS)]), None) };
        let payment = PaymentId::of(placed(player.play(place, Dedupe::Request)), 1);
        send(&mut player, payment, Operation::Authorize, 1);
        hear(&mut player, payment, "pi", PaymentStatus::Processing);
        hear(&mut player, payment, "pi", PaymentStatus::Declined);
    }
    player.into_entries()
}

fn report(payment: PaymentId, prefix: &str, status: PaymentStatus) -> PaymentReport {
    let amount = i64::from(UNITS);
    let paid = if status == PaymentStatus::Captured { amount } else { 0 };
    PaymentReport {
        payment: Some(payment),
        object: format!("{prefix}_{payment}"),
        status,
        amount: Money::new(amount, Currency::EUR),
        authorized: paid,
        captured: paid,
        next_action: None,
        failure: None,
        capture_before: None,
        card_country: None,
        is_test: false,
    }
}

fn hear(player: &mut Player, payment: PaymentId, prefix: &str, status: PaymentStatus) {
    let report = report(payment, prefix, status);
    let session = format!("cs_{payment}");
    player.ok(ObserveSession {
        fence: None,
        provider: Provider::Sandbox,
        source: Source::Webhook,
        session,
        report,
    });
}

fn record_steps(player: &mut Player, payment: PaymentId) {
    let call = Call { payment, operation: Operation::Authorize, sequence: 1 };
    let sending = MarkSending { fence: fence(), call };
    let report = Report::Payment(report(payment, "pi", PaymentStatus::Captured));
    let observed = Observe { fence: None, provider: Provider::Sandbox, source: Source::Answer, report };
    let trace = Some(Trace { trace_id: [1; 16], span_id: [2; 8], flags: 1 });
    let steps = [RecordedStep::Sending(sending), RecordedStep::Observed(Box::new(observed))];
    let steps = steps.map(|step| TracedStep { trace, tracestate: Some("vendor=1".into()), step });
    player.ok(RecordSteps { steps: steps.into() });
}
