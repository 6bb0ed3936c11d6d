use super::*;
use crate::invoice::IssueOn;
use crate::money::{Currency, Money};
use crate::order::testing::{dashboard_refund, edit, fence};
use crate::payment::{Dispute, DisputeStatus, IssueGiftCard, ObserveDispute, RefundState};

fn paid_pot() -> (Desk, OrderId) {
    let mut desk = open_shop();
    desk.issue_invoices(IssueOn::Payment);
    let order = desk.place(lines(&[("POT-1", 1)]));
    desk.pay(order);
    (desk, order)
}

/// Ships an order's pot, exchanges it, and returns the new order.
fn swap(desk: &mut Desk, order: OrderId, pots: u32) -> OrderId {
    ship(desk, order, &[]);
    let id = run(desk, at_once(order, &[(0, 1)], exchange("POT-1", pots)));
    new_order(desk, id)
}

fn to_card(desk: &Desk, order: OrderId) -> Vec<i64> {
    let unsent = desk.order(order).refunds.into_iter().filter(|refund| refund.state == RefundState::Created);
    unsent.map(|refund| refund.amount).collect()
}

fn goodwill(order: OrderId, amount: i64) -> RefundOrder {
    RefundOrder { order, amount: Some(amount), items: Default::default() }
}

fn lose_dispute(desk: &mut Desk, order: OrderId, amount: i64) {
    let payment = PaymentId::of(order, 1);
    let amount = Money::new(amount, Currency::EUR);
    let dispute = Dispute {
        object: "dp_1".into(),
        status: DisputeStatus::Lost,
        amount,
        reason: "general".into(),
        respond_by: None,
    };
    desk.harness.ok(ObserveDispute {
        provider: Provider::Sandbox,
        payment: Some(payment),
        payment_object: format!("obj_{payment}"),
        dispute,
    });
}

#[test]
fn refunds_of_a_chain_of_exchanges_reach_the_card_and_leave_earlier_documents_alone() {
    let (mut desk, first) = paid_pot();
    let second = swap(&mut desk, first, 1);
    let third = swap(&mut desk, second, 1);
    let documents = [first, second].map(|order| desk.documents(order));
    let planned = [(Provider::Manual, 500)];
    let shown =
        payment::final_refunds(&desk.harness.view(), (third, &desk.order(third)), &planned, 0, 10).unwrap();
    assert_eq!(shown.refunds, [(Provider::Sandbox, 500)]);
    desk.harness.ok(goodwill(third, 500));
    assert_eq!(desk.documents(third).len(), 2);
    desk.harness.ok(edit(third, &[("TEA-1", 1)], &[(0, 1)]));
    ship(&mut desk, third, &[]);
    run(&mut desk, at_once(third, &[(1, 1)], ReturnRefund::default()));
    assert_eq!(to_card(&desk, first), [500, 3_501, 499]);
    assert_eq!([first, second, third].map(|order| desk.order(order).refunding()), [4_500; 3]);
    assert_eq!([first, second].map(|order| desk.documents(order)), documents);
}

#[test]
fn an_expired_exchange_goes_back_to_the_gift_card() {
    let mut desk = open_shop();
    let code = GiftCode { hash: "ab".repeat(32), ending: "WXYZ".into() };
    let payment = Some(Choice { provider: Provider::GiftCard, method: code.hash.clone(), capture: None });
    desk.harness.ok(IssueGiftCard { code, amount: Money::new(4_500, Currency::EUR), expires_at: None });
    let first = desk.place(PlaceOrder { payment, ..lines(&[("POT-1", 1)]) });
    let new = swap(&mut desk, first, 2);
    desk.harness.pass_millis(8 * DAY_MILLIS);
    desk.harness.ok(order::ExpireOrder { fence: fence(), order: new });
    let card = desk.order(first).attempts[0].method.parse().unwrap();
    assert_eq!(gift_card::get(&desk.harness.view(), card).unwrap().balance.amount, 4_500);
}

#[test]
fn a_failed_refund_of_an_exchange_stays_owed_until_staff_repeat_it() {
    let (mut desk, first) = paid_pot();
    let new = swap(&mut desk, first, 1);
    let documents = desk.documents(first);
    desk.harness.ok(goodwill(new, 500));
    desk.observe(refund_report(RefundId::of(first, 2), RefundStatus::Failed, 500), Source::Webhook);
    desk.harness.pass_millis(1_000);
    desk.harness.ok(goodwill(new, 700));
    assert_eq!(payment::not_given_back(&desk.order(first), 0), 500);
    desk.harness.ok(goodwill(first, 500));
    assert!(!payment::has_failed_refund(&desk.order(first)));
    assert_eq!(desk.documents(first), documents);
}

#[test]
fn an_exchange_does_not_send_what_a_lost_dispute_has_returned() {
    for (lost, sent) in [(4_500, vec![]), (2_000, vec![2_500])] {
        let (mut desk, first) = paid_pot();
        let new = swap(&mut desk, first, 1);
        lose_dispute(&mut desk, first, lost);
        desk.harness.ok(order::CancelOrder { order: new, caller: Caller::Staff });
        assert_eq!((to_card(&desk, first), desk.order(first).refunding()), (sent, 4_500 - lost));
    }
}

#[test]
fn a_return_after_a_lost_dispute_warns_and_closes_without_money() {
    for is_exchanged in [false, true] {
        let (mut desk, first) = paid_pot();
        let order = if is_exchanged { swap(&mut desk, first, 1) } else { first };
        ship(&mut desk, order, &[]);
        lose_dispute(&mut desk, first, 4_500);
        assert_eq!(payment::Warning::disputes(&desk.harness.view(), order).unwrap().len(), 1);
        run(&mut desk, at_once(order, &[(0, 1)], ReturnRefund::default()));
        assert_eq!((desk.order(order).refunded_units(0), desk.order(first).refunding()), (1, 0));
    }
}

#[test]
fn an_exchange_that_was_refunded_in_the_dashboard_is_not_refunded_again() {
    let mut desk = open_shop();
    let first = desk.place(lines(&[("POT-1", 3)]));
    desk.pay(first);
    let second = swap(&mut desk, first, 1);
    desk.observe(
        payment::Report::Refund(dashboard_refund(PaymentId::of(first, 1), "re_1", 4_500)),
        Source::Webhook,
    );
    desk.harness.ok(goodwill(second, 4_500));
    assert_eq!((to_card(&desk, first), desk.order(first).refunding()), (vec![], 4_500));
}

#[test]
fn a_dashboard_refund_of_the_whole_charge_reaches_its_exchange() {
    let (mut desk, first) = paid_pot();
    let second = swap(&mut desk, first, 1);
    desk.observe(
        payment::Report::Refund(dashboard_refund(PaymentId::of(first, 1), "re_1", 4_500)),
        Source::Webhook,
    );
    assert!(desk.order(first).balance().needs_answer);
    let refund = crate::ids::RefundId::of(first, 2);
    desk.harness.ok(payment::ClassifyRefund { refund, class: payment::RefundClass::Goodwill });
    assert_eq!((to_card(&desk, first), desk.order(first).refunding()), (vec![], 4_500));
    assert!(desk.order(second).has_refunded_goods_left());
    assert_eq!([first, second].map(|order| desk.documents(order).len()), [2, 2]);
}
