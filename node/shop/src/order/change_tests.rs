//! Edits and refunds by line.

use serde_json::{from_value, json};

use crate::codes::Code;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::inventory::Levels;
use crate::money::{Currency, Money};
use crate::order::testing::{Desk, card, edit, lines, refund, refund_report};
use crate::order::{EditOrder, FulfilOrder, PaymentStatus, PlaceOrder, Status};
use crate::payment::{
    CaptureMode, Choice, GiveBackWithinLimit, IssueRefund, LimitedCommand, MarkPaid, Operation, Provider,
    RefundOrder, RefundReason, RefundStatus, Source,
};
use crate::pricing::{PutPromotion, SetTax};
use crate::staff::SetRefundLimit;
use crate::version::VERSIONS;

fn desk() -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    desk.settings(|settings| settings.manual_payments = true);
    desk
}

fn paid(desk: &mut Desk, wanted: &[(&str, u32)]) -> OrderId {
    let order = desk.place(lines(wanted));
    desk.pay(order);
    order
}

fn refunds(desk: &Desk, order: OrderId) -> Vec<i64> {
    desk.order(order).refunds.iter().map(|refund| refund.amount).collect()
}

#[test]
fn a_swap_moves_only_the_difference_and_a_failed_refund_pays_for_the_next_item() {
    let mut desk = desk();
    let order = paid(&mut desk, &[("POT-1", 1)]);
    desk.harness.ok(edit(order, &[("TEA-1", 1)], &[(0, 1)]));
    assert_eq!(refunds(&desk, order), [4500 - 999]);
    assert_eq!((desk.levels("POT-1").committed, desk.levels("TEA-1").committed), (0, 1));
    desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 3501), Source::Webhook);

    desk.harness.ok(edit(order, &[("TEA-1", 2)], &[]));
    let edited = desk.order(order);
    assert_eq!((edited.balance_due(), edited.balance().owed), (None, 3501 - 1998));
    desk.harness.ok(edit(order, &[("TEA-1", 2)], &[]));
    let edited = desk.order(order);
    assert_eq!((edited.balance_due(), edited.balance().owed), (Some(Money::new(495, Currency::EUR)), 0));
    assert_eq!(edited.payment_status(), PaymentStatus::PartiallyPaid);
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    assert_eq!(desk.order(order).status, Status::Open);
    desk.mix_test_money();
    desk.harness.ok(MarkPaid { order });
    let done = desk.order(order);
    assert_eq!((done.status, done.captured(), done.refunds.len()), (Status::Completed, 4500 + 495, 1));
}

#[test]
fn an_edit_that_cannot_be_done_changes_nothing() {
    let mut desk = desk();
    let unpaid = desk.place(lines(&[("TEA-1", 1)]));
    let order = paid(&mut desk, &[("TEA-1", 1)]);
    let pot = || edit(order, &[("POT-1", 1)], &[]);
    for (command, code) in [
        (edit(unpaid, &[("POT-1", 1)], &[]), Code::Conflict),
        (edit(order, &[("POT-1", 6), ("POT-1", 5)], &[(0, 1)]), Code::OutOfStock),
        (edit(order, &[("NONE", 1)], &[]), Code::SkuNotSellable),
        (edit(order, &[], &[(0, 1)]), Code::InvalidValue),
        (edit(order, &[("POT-1", 1)], &[(0, 2)]), Code::InvalidValue),
        (EditOrder { expected_total: Some(Money::new(1, Currency::EUR)), ..pot() }, Code::TotalChanged),
        (EditOrder { if_revision: Some(1), ..pot() }, Code::PreconditionFailed),
    ] {
        assert_eq!(desk.harness.refused(command.clone()).code, code, "{command:?}");
    }
    desk.harness.ok(RefundOrder { order, amount: None, items: Default::default() });
    assert_eq!(desk.harness.refused(pot()).code, Code::Conflict);
}

#[test]
fn an_invoice_asks_for_the_new_total_and_an_authorization_cannot_grow() {
    let mut desk = desk();
    let invoice = Choice { provider: Provider::Manual, method: String::new(), capture: None };
    let order = desk.place(PlaceOrder { payment: Some(invoice), ..lines(&[("TEA-1", 1)]) });
    desk.harness.ok(edit(order, &[("POT-1", 1)], &[]));
    assert_eq!(desk.order(order).manual_payment_due(), Some(Money::new(5499, Currency::EUR)));

    let order = desk.place(PlaceOrder { payment: Some(card(CaptureMode::Manual)), ..lines(&[("TEA-1", 1)]) });
    desk.send(PaymentId::of(order, 1), Operation::Authorize, 1);
    desk.see(PaymentId::of(order, 1), crate::payment::PaymentStatus::Authorized);
    assert_eq!(desk.harness.refused(edit(order, &[("CUP-1", 1)], &[])).code, Code::AmountExceeded);
    desk.harness.ok(edit(order, &[("CUP-1", 1)], &[(0, 1)]));
    assert_eq!((desk.order(order).due(), refunds(&desk, order)), (500, vec![]));
}

#[test]
fn an_added_item_is_taxed_and_gets_the_order_s_percentage_but_not_its_amount() {
    for (promotion, discount) in [
        (
            json!({"name": "p", "kind": "order_percentage", "percent": "10", "min_quantity": 2, "max_uses": 1}),
            450,
        ),
        (json!({"name": "p", "kind": "order_amount", "amounts": [{"amount": 300, "currency": "EUR"}]}), 0),
    ] {
        let mut desk = desk();
        let table = from_value(json!({"home": "DE", "prices_include_tax": false})).unwrap();
        desk.harness.ok(SetTax { table: Some(table) });
        desk.harness.ok(PutPromotion { promotion: from_value(promotion).unwrap() });
        let order = paid(&mut desk, &[("TEA-1", 2)]);
        desk.harness.ok(edit(order, &[("POT-1", 1)], &[]));
        let edited = desk.order(order);
        let line = &edited.lines[1];
        let pricing = edited.pricing.as_ref().unwrap();
        assert_eq!((line.discount, line.tax), (discount, ((4500 - discount) * 19 + 50) / 100));
        assert_eq!((edited.due(), pricing.promotions[0].amount), (line.total, edited.totals.discount));
        assert_eq!((pricing.taxes.len(), pricing.taxes[0].amount), (1, edited.totals.tax));
    }
}

#[test]
fn units_are_refunded_once_and_restocked_once() {
    let mut desk = desk();
    let order = paid(&mut desk, &[("TEA-1", 3), ("POT-1", 2)]);
    desk.harness.ok(FulfilOrder::new(order, vec![(0, 3)]));
    let returned = |units| IssueRefund {
        restock: Some(true),
        reason: Some(RefundReason::Returned),
        ..refund(order, &[(0, units)], &[])
    };
    assert_eq!(
        desk.harness.refused(IssueRefund { expected: Some(1), ..returned(2) }).code,
        Code::TotalChanged
    );
    desk.harness.ok(returned(2));
    assert_eq!(desk.harness.refused(returned(2)).code, Code::InvalidValue);
    desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 1998), Source::Webhook);
    desk.harness.ok(returned(2));
    assert_eq!(desk.levels("TEA-1"), Levels::new(9, 0, 0));
    assert_eq!(desk.order(order).refunds[1].purpose.as_ref().unwrap().reason, Some(RefundReason::Returned));

    let broken = refund(order, &[(0, 1)], &[(1, 1)]);
    desk.harness.ok(IssueRefund { restock: Some(false), expected: Some(5499), ..broken });
    assert_eq!(refunds(&desk, order), [1998, 1998, 4500, 999]);
    assert_eq!((desk.levels("TEA-1"), desk.levels("POT-1")), (Levels::new(9, 0, 0), Levels::new(9, 0, 1)));
}

#[test]
fn the_limit_counts_what_goes_back_and_needs_the_new_version() {
    let mut desk = desk();
    desk.harness.ok(SetRefundLimit { minor: 1_000 });
    let order = paid(&mut desk, &[("POT-1", 1), ("TEA-1", 1)]);
    let limited = |change| GiveBackWithinLimit { change };
    desk.harness.ok(limited(LimitedCommand::Edit(edit(order, &[("CUP-1", 1)], &[(1, 1)]))));
    let changes = [
        LimitedCommand::Edit(edit(order, &[], &[(0, 1)])),
        LimitedCommand::IssueRefund(refund(order, &[], &[(0, 1)])),
    ];
    for (version, code) in [(VERSIONS.most, Code::RecentSignInNeeded), (8, Code::LevelTooLow)] {
        desk.harness.active_version = version;
        for change in changes.clone() {
            assert_eq!(desk.harness.refused(limited(change)).code, code);
        }
    }
}
