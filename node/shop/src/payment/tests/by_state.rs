//! Tests the list of payments by state, and its index.

use storage::{Read, Span};

use super::{authorized, ordered};
use crate::codes::Code;
use crate::ids::OrderId;
use crate::lease::Fence;
use crate::order::testing::{Desk, QUEUE, fence, lines};
use crate::order::{EraseOrders, ExpireOrder, Orders, OrdersByStatus, Status};
use crate::outcome::Outcome;
use crate::payment::queries::{MAX_LOOKED_AT, orders_with, orders_with_authorization};
use crate::payment::{IndexProgress, IndexStates, Operation, PaymentsByState, State, StatesIndexed};
use crate::tables::Present;

fn index(orders: u32) -> IndexStates {
    IndexStates { fence: fence(), orders }
}

fn progress(desk: &Desk) -> Option<IndexProgress> {
    desk.harness.view().get::<StatesIndexed>(&()).unwrap()
}

/// Returns all orders with a state, and the number of pages that it took.
fn list(desk: &Desk, state: State, limit: usize) -> (Vec<OrderId>, usize) {
    let mut found = Vec::new();
    let mut after = None;
    let mut pieces = 0;
    loop {
        let piece = orders_with(&desk.harness.view(), state, after, limit).unwrap();
        found.extend(piece.items.iter().map(|(id, _)| *id));
        after = piece.next;
        pieces += 1;
        if after.is_none() {
            return (found, pieces);
        }
    }
}

/// Writes copies of an order directly, all older than the placed orders.
fn copy(desk: &mut Desk, of: OrderId, count: u32) {
    let order = desk.order(of);
    for number in 1..=count {
        let mut id = [0; 16];
        id[..4].copy_from_slice(&number.to_be_bytes());
        desk.write::<Orders>(&OrderId(id), &order);
    }
}

#[test]
fn a_shop_without_orders_is_complete_at_once() {
    let mut desk = Desk::new();
    desk.harness.ok(index(9));
    assert_eq!(progress(&desk), Some(IndexProgress::Complete));
    let before = desk.harness.store.digest();
    assert_eq!(desk.harness.ok(index(9)), Outcome::Done);
    assert_eq!(desk.harness.store.digest(), before);
}

#[test]
fn a_stale_worker_indexes_nothing() {
    let mut desk = Desk::new();
    let fence = Fence { queue: QUEUE.into(), epoch: 0 };
    assert_eq!(desk.harness.refused(IndexStates { fence, orders: 9 }).code, Code::StaleEpoch);
}

#[test]
fn a_rare_state_is_found_among_many_orders_at_once() {
    let mut desk = Desk::new();
    let (rare, _) = authorized(&mut desk);
    // Among the older orders, only the oldest has this state.
    let paid = desk.place(lines(&[("TEA-1", 1)]));
    desk.pay(paid);
    copy(&mut desk, paid, 2 * MAX_LOOKED_AT as u32);
    let oldest = OrderId([0; 16]);
    let like_rare = desk.order(rare);
    desk.write::<Orders>(&oldest, &like_rare);

    let mut steps = 0;
    while progress(&desk) != Some(IndexProgress::Complete) {
        desk.harness.ok(index(u32::MAX));
        steps += 1;
    }
    assert_eq!(steps, 2 * MAX_LOOKED_AT / 150 + 1);
    assert_eq!(list(&desk, State::Authorized, 2), (vec![rare, oldest], 1));
    assert_eq!(list(&desk, State::Captured, 100).0.len(), 2 * MAX_LOOKED_AT + 1);
    assert_eq!(list(&desk, State::Voided, 100), (vec![], 1));
}

#[test]
fn an_order_that_ends_leaves_no_entry_behind() {
    let mut desk = Desk::new();
    desk.harness.ok(index(9));
    let states = |desk: &Desk| -> Vec<u8> {
        let entries = desk.harness.view();
        entries.scan(Span::<PaymentsByState>::all()).map(|entry| entry.unwrap().0.0).collect()
    };
    let (order, payment) = ordered(&mut desk);
    assert_eq!((list(&desk, State::Created, 9).0, states(&desk)), (vec![order], vec![]));
    desk.harness.pass_millis(60 * 60 * 1_000);
    desk.harness.ok(ExpireOrder { fence: fence(), order });
    assert_eq!(desk.order(order).status, Status::Expired);
    assert_eq!((list(&desk, State::Created, 9).0, states(&desk)), (vec![], vec![State::Canceled.key()]));
    desk.harness.ok(EraseOrders { orders: vec![order] });
    assert_eq!(states(&desk), [State::Canceled.key()]);
    assert_eq!(list(&desk, State::Canceled, 9).0, [payment.order()]);

    let (order, payment) = ordered(&mut desk);
    desk.send(payment, Operation::Authorize, 1);
    assert_eq!(list(&desk, State::Sending, 9).0, [order]);
}

#[test]
fn authorizations_are_found_without_other_open_orders_or_past_voids() {
    let orders = [
        (Status::Canceled, State::Voided, false),
        (Status::Open, State::Captured, false),
        (Status::Open, State::Voided, true),
        (Status::Open, State::Voided, true),
        (Status::Canceled, State::Voided, false),
        (Status::Canceled, State::Voided, false),
        (Status::Open, State::Voided, true),
        (Status::Open, State::Authorized, true),
        (Status::Open, State::Voiding, true),
        (Status::Open, State::Declined, false),
        (Status::Completed, State::Voided, false),
    ];
    let mut desk = Desk::new();
    let mut expected = Vec::new();
    // It is asked after each order, so that the lists end in different ways.
    for (number, (status, state, is_found)) in (1..=u8::MAX).zip(orders) {
        let id = OrderId([number; 16]);
        desk.write::<OrdersByStatus>(&(status.key(), id), &Present);
        desk.write::<PaymentsByState>(&(state.key(), id), &Present);
        expected.extend(is_found.then_some(id));
        let found = orders_with_authorization(&desk.harness.view()).unwrap();
        assert_eq!(Vec::from_iter(found), expected);
    }
}
