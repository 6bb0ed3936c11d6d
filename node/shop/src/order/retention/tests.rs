use super::{DAY_MILLIS, Listed, due, has_unread};
use crate::actor::Caller;
use crate::ids::OrderId;
use crate::order::testing::{Desk, fence, lines};
use crate::order::{AnonymizeOrders, CancelOrder, FulfilOrder, Fulfilment, ListOldOrders, Orders};

fn shop(unpaid_days: Option<u32>, all_days: Option<u32>) -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = 12;
    set_periods(&mut desk, unpaid_days, all_days);
    desk
}

fn set_periods(desk: &mut Desk, unpaid_days: Option<u32>, all_days: Option<u32>) {
    desk.settings(|settings| {
        settings.anonymize_unpaid_after_days = unpaid_days;
        settings.anonymize_all_after_days = all_days;
    });
}

fn canceled(desk: &mut Desk) -> OrderId {
    let order = desk.place(lines(&[("CUP-1", 1)]));
    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
    order
}

fn paid(desk: &mut Desk) -> OrderId {
    let order = desk.place(lines(&[("TEA-1", 1)]));
    desk.pay(order);
    order
}

fn due_after(desk: &Desk, after: Option<Listed>) -> Vec<Listed> {
    due(&desk.harness.view(), desk.harness.now(), after).unwrap()
}

/// Lets days pass, and does what the worker does. Returns the number of commands.
fn sweep_after(desk: &mut Desk, days: u64) -> usize {
    desk.harness.pass_millis(days * DAY_MILLIS);
    let before = desk.harness.log.len();
    while has_unread(&desk.harness.view(), desk.harness.now()).unwrap() {
        desk.harness.ok(ListOldOrders { fence: fence() });
    }
    while !due_after(desk, None).is_empty() {
        let orders = due_after(desk, None);
        desk.harness.ok(AnonymizeOrders { orders });
    }
    desk.harness.log.len() - before
}

fn is_erased(desk: &Desk, order: OrderId) -> bool {
    desk.order(order).personal.is_none()
}

#[test]
fn nothing_is_anonymized_without_a_period() {
    let mut desk = shop(None, None);
    let order = canceled(&mut desk);
    assert_eq!(sweep_after(&mut desk, 4_000), 0);
    desk.harness.ok(ListOldOrders { fence: fence() });
    let orders = vec![(0, desk.order(order).updated_at, order)];
    desk.harness.ok(AnonymizeOrders { orders });
    assert!(!is_erased(&desk, order));
}

#[test]
fn each_rule_waits_for_its_period_after_the_order_is_finished() {
    let mut desk = shop(Some(90), Some(365));
    let unpaid = canceled(&mut desk);
    let shipped = paid(&mut desk);
    desk.harness.ok(FulfilOrder::new(shipped, Vec::new()));
    let late = paid(&mut desk);
    let erased = |desk: &Desk| [unpaid, shipped, late].map(|order| is_erased(desk, order));

    assert_eq!(sweep_after(&mut desk, 89), 0);
    sweep_after(&mut desk, 2);
    assert_eq!(erased(&desk), [true, false, false]);
    assert_eq!(sweep_after(&mut desk, 1), 0, "no order is read twice");
    sweep_after(&mut desk, 300);
    assert_eq!(erased(&desk), [true, true, false]);

    sweep_after(&mut desk, 100);
    desk.harness.ok(FulfilOrder::new(late, Vec::new()));
    sweep_after(&mut desk, 364);
    assert!(!is_erased(&desk, late));
    sweep_after(&mut desk, 2);
    assert!(is_erased(&desk, late));
}

#[test]
fn a_longer_period_also_holds_for_listed_orders() {
    let mut desk = shop(Some(30), None);
    let order = canceled(&mut desk);
    desk.harness.pass_millis(31 * DAY_MILLIS);
    desk.harness.ok(ListOldOrders { fence: fence() });
    let orders = due_after(&desk, None);
    assert_eq!(orders.len(), 1);
    set_periods(&mut desk, Some(90), None);
    desk.harness.ok(AnonymizeOrders { orders });
    assert!(!is_erased(&desk, order));
    sweep_after(&mut desk, 60);
    assert!(is_erased(&desk, order));
}

#[test]
fn many_orders_take_several_commands() {
    let mut desk = shop(Some(30), None);
    let orders = Vec::from_iter((0..51).map(|_| canceled(&mut desk)));
    assert_eq!(sweep_after(&mut desk, 31), 3);
    assert!(orders.iter().all(|order| is_erased(&desk, *order)));
}

#[test]
fn an_order_that_is_left_out_holds_up_no_other() {
    let mut desk = shop(Some(30), None);
    let first = canceled(&mut desk);
    let second = canceled(&mut desk);
    desk.harness.pass_millis(31 * DAY_MILLIS);
    desk.harness.ok(ListOldOrders { fence: fence() });
    let left_out = due_after(&desk, None)[0];
    let orders = due_after(&desk, Some(left_out));
    desk.harness.ok(AnonymizeOrders { orders });
    assert_eq!([first, second].map(|order| is_erased(&desk, order)), [false, true]);
    assert_eq!(due_after(&desk, None), [left_out], "the next sweep tries it again");
}

#[test]
fn an_order_that_may_be_paid_or_had_money_or_a_parcel_is_not_unpaid() {
    let mut desk = shop(Some(30), None);
    let waiting = desk.place(lines(&[("CUP-1", 1)]));
    let refunded = paid(&mut desk);
    desk.harness.ok(CancelOrder { order: refunded, caller: Caller::Staff });
    let with_parcel = canceled(&mut desk);
    let mut order = desk.order(with_parcel);
    let shipped_at = order.created_at;
    order.fulfilments.push(Fulfilment {
        lines: vec![(0, 1)],
        tracking: None,
        shipped_at,
        delivered_at: None,
    });
    desk.write::<Orders>(&with_parcel, &order);
    for _ in 0..2 {
        sweep_after(&mut desk, 400);
    }
    assert_eq!([waiting, refunded, with_parcel].map(|order| is_erased(&desk, order)), [false; 3]);
}
