use serde_json::{from_value, json};

use super::*;
use crate::ids::WithdrawalId;
use crate::invoice::testing::address;
use crate::order::testing::edit;
use crate::pricing::SetShipping;
use crate::withdrawal::{self, CancelWithdrawn, Contract, Declaration, DeclareWithdrawal};

/// Returns an order of three teas with 4.90 for delivery, of which two have shipped.
fn two_parcels(is_paid: bool) -> (Desk, OrderId) {
    let mut desk = open_shop();
    desk.settings(|settings| settings.manual_payments = true);
    let post = json!({"name": "post", "zone": ["DE"], "price": {"amount": 490, "currency": "EUR"}});
    desk.harness.ok(SetShipping { table: from_value(json!({"methods": [post]})).unwrap() });
    let mut command = lines(&[("TEA-1", 3)]);
    command.personal.0.shipping_address = Some(address("Ada", "DE", "10115"));
    if !is_paid {
        command.payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    }
    let order = desk.place(command);
    if is_paid {
        desk.pay(order);
    }
    ship(&mut desk, order, &[(0, 1)]);
    ship(&mut desk, order, &[(0, 1)]);
    (desk, order)
}

fn withdraw(desk: &mut Desk, order: OrderId, lines: &[(u16, u32)]) -> WithdrawalId {
    let declaration = Private(Declaration {
        email: "ada@example.com".into(),
        lines: lines.to_vec(),
        ..Declaration::default()
    });
    let contract = Contract::Order(order, Caller::Shopper(None));
    match desk.harness.ok(DeclareWithdrawal { declaration, contract }) {
        Outcome::Withdrawal(withdrawal::Outcome::Declared(id)) => id,
        other => panic!("{other:?}"),
    }
}

/// Takes the steps: 0 cancels the unshipped tea in one of four ways, and 1 and 2 refund a parcel.
fn check(steps: [u8; 3], way: usize, is_paid: bool, is_on_order: bool) {
    let case = format!("{steps:?}, way {way}, paid {is_paid}, on the order {is_on_order}");
    let (mut desk, order) = two_parcels(is_paid);
    let [id, ..] = steps.map(|_| withdraw(&mut desk, order, &[(0, 1)]));
    let cancellations: [Command; 4] = [
        CancelWithdrawn { id }.into(),
        CancelUnits { order, lines: Vec::new() }.into(),
        edit(order, &[], &[(0, 1)]).into(),
        refund(order, &[], &[(0, 1)]).into(),
    ];
    let mut sum = 0;
    for (step, amount) in steps.into_iter().zip([999, 999, 999 + 490]) {
        let expected = Some(amount);
        if step == 0 {
            assert_eq!(
                desk.order(order).payout_of_canceling(&[(0, 1)]).refunded(),
                amount * i64::from(is_paid),
                "{case}"
            );
            desk.harness.ok(cancellations[way].clone());
        } else if is_on_order {
            desk.harness.ok(IssueRefund { expected, ..refund(order, &[(0, 1)], &[]) });
        } else {
            let refund = ReturnRefund { expected, ..ReturnRefund::default() };
            desk.harness.ok(receive(ReturnId::of(order, step), Some(refund)));
        }
        sum += amount;
        let after = desk.order(order);
        assert_eq!(if is_paid { after.refunding() } else { 3_487 - after.due() }, sum, "{case}");
    }
    assert_eq!(desk.order(order).refundable_shipping(), 0, "{case}");
}

#[test]
fn the_last_step_of_a_withdrawal_refunds_the_delivery() {
    for steps in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        for (ways, is_paid, is_on_order) in [(4, true, false), (4, true, true), (3, false, false)] {
            (0..ways).for_each(|way| check(steps, way, is_paid, is_on_order));
        }
    }
}

#[test]
fn the_delivery_goes_back_once_whether_or_not_staff_name_it() {
    for (shipping, is_returned_before) in [(0, false), (490, false), (0, true), (490, true)] {
        let (mut desk, order) = two_parcels(true);
        let mut rest = refund(order, &[(0, 2)], &[(0, 1)]);
        if is_returned_before {
            run(&mut desk, at_once(order, &[(0, 2)], ReturnRefund::default()));
            rest.refund.items.lines.clear();
        }
        withdraw(&mut desk, order, &[]);
        rest.refund.items.shipping = shipping;
        assert_eq!(rest.plan(&desk.order(order), crate::VERSIONS.most).unwrap().shipping, 490);
        desk.harness.ok(rest);
        assert_eq!(desk.order(order).refunding(), 3_487);
    }
}

#[test]
fn a_failed_refund_does_not_hold_the_delivery_back() {
    let (mut desk, order) = two_parcels(true);
    let id = withdraw(&mut desk, order, &[]);
    desk.harness.ok(receive(ReturnId::of(order, 1), Some(ReturnRefund::default())));
    desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 1_998), Source::Webhook);
    desk.harness.ok(CancelWithdrawn { id });
    desk.harness.ok(refund(order, &[(0, 2)], &[]));
    assert_eq!(refunds(&desk, order), [1_998, 999 + 490, 1_998]);
}

#[test]
fn the_withdrawal_from_the_last_exchange_refunds_the_first_delivery() {
    let (mut desk, first) = two_parcels(true);
    ship(&mut desk, first, &[]);
    let [shipped, unshipped] = [1, 2].map(|teas| {
        let id = run(&mut desk, at_once(first, &[(0, teas)], exchange("TEA-1", teas)));
        new_order(&desk, id)
    });
    let id = withdraw(&mut desk, unshipped, &[]);
    desk.harness.ok(CancelWithdrawn { id });
    ship(&mut desk, shipped, &[]);
    withdraw(&mut desk, shipped, &[]);
    assert_eq!(desk.order(first).refundable_shipping(), 490);
    desk.harness.ok(receive(ReturnId::of(shipped, 1), Some(ReturnRefund::default())));
    assert_eq!((desk.order(first).refundable_shipping(), desk.order(first).refunding()), (0, 3_487));
}
