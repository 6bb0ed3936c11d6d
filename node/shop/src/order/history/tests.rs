use storage::{Read, Value};

use super::{OrderHistories, steps};
use crate::Actor;
use crate::broker::{CreateTopic, TrimEvents};
use crate::email::{Kind, Notification, Notifications, State, TrimNotifications};
use crate::ids::OrderId;
use crate::order::queries::{Step, timeline};
use crate::order::testing::{Desk, fence, lines};
use crate::order::{EraseOrders, FulfilOrder};

const MONTH_MILLIS: u64 = 31 * 24 * 60 * 60 * 1_000;

fn history(desk: &Desk, id: OrderId) -> Vec<Step> {
    steps(&desk.harness.view(), id, &desk.order(id)).unwrap()
}

fn kinds(steps: &[Step]) -> Vec<String> {
    let events = steps.iter().flat_map(|step| &step.events);
    events.map(|recorded| recorded.event.describe().kind().replace("shopnode.", "")).collect()
}

fn mails(steps: &[Step]) -> Vec<(u64, Notification)> {
    steps.iter().flat_map(|step| step.mails.clone()).collect()
}

/// Places, pays and ships an order of two lines, with two emails.
fn sell(desk: &mut Desk) -> OrderId {
    desk.harness.actor = Actor::Guest;
    let order = desk.place(lines(&[("TEA-1", 2), ("POT-1", 1)]));
    desk.harness.actor = Actor::Worker;
    desk.pay(order);
    desk.harness.actor = Actor::System;
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    let at = desk.harness.now();
    for recorded in history(desk, order).into_iter().flat_map(|step| step.events) {
        let kind = match recorded.event.describe().kind().as_str() {
            "shopnode.order.confirmed.v1" => Kind::Confirmed,
            "shopnode.fulfilment.shipped.v1" => Kind::Shipped(1),
            _ => continue,
        };
        let mail = Notification { kind, order, created_at: at, tries: 1, state: State::Sent { at } };
        desk.write::<Notifications>(&recorded.seq, &mail);
    }
    // The feed's last batch always stays.
    desk.harness.ok(CreateTopic { name: "later".into(), partitions: 1, retention_days: None });
    order
}

fn trim_events(desk: &mut Desk) {
    desk.harness.pass_millis(MONTH_MILLIS);
    desk.harness.ok(TrimEvents { fence: fence(), below: u64::MAX });
}

fn trim_mails(desk: &mut Desk, order: OrderId) {
    let seqs = mails(&history(desk, order)).iter().map(|(seq, _)| *seq).collect();
    let ended_before = desk.harness.now();
    desk.harness.ok(TrimNotifications { fence: fence(), seqs, ended_before });
}

#[test]
fn an_order_from_before_the_upgrade_keeps_its_steps_and_emails() {
    for trims_mails_first in [false, true] {
        let mut desk = Desk::new();
        desk.harness.active_version = 11;
        let order = sell(&mut desk);
        let sent = mails(&history(&desk, order));
        assert_eq!(sent.len(), 2);

        desk.harness.active_version = 12;
        if trims_mails_first {
            trim_mails(&mut desk, order);
        } else {
            trim_events(&mut desk);
        }
        assert_eq!(mails(&history(&desk, order)), sent);
        trim_events(&mut desk);
        trim_mails(&mut desk, order);
        assert!(timeline(&desk.harness.view(), order, &desk.order(order)).unwrap().is_empty());

        desk.harness.ok(EraseOrders { orders: vec![order] });
        let all = history(&desk, order);
        let expected = [
            "order.placed.v1",
            "payment.captured.v1",
            "order.confirmed.v1",
            "fulfilment.shipped.v1",
            "order.completed.v1",
            "order.erased.v1",
        ];
        assert_eq!(kinds(&all), expected);
        let actors = Vec::from_iter(all.iter().map(|step| step.actor));
        assert_eq!(actors, [Actor::Guest, Actor::Worker, Actor::System, Actor::System]);
        assert_eq!(mails(&all), sent);
    }
}

#[test]
fn an_email_without_a_step_of_its_own_is_listed_once() {
    let mut desk = Desk::new();
    desk.harness.active_version = 12;
    let order = desk.place(lines(&[("TEA-1", 1)]));
    let seq = desk.order(order).history[0];
    let mut tx = desk.harness.store.begin();
    tx.set_scope(storage::Scope(crate::testing::STORE));
    super::note_queued(&mut tx, order, Kind::NewOrder(1), seq).unwrap();
    assert_eq!(tx.changed_keys(), 0, "the merchant's notice of each order must cost no key");
    super::note_queued(&mut tx, order, Kind::PaymentReminder, seq).unwrap();
    desk.harness.store.commit(tx).unwrap();
    assert_eq!(history(&desk, order).len(), 2);

    desk.harness.ok(CreateTopic { name: "later".into(), partitions: 1, retention_days: None });
    trim_events(&mut desk);
    assert_eq!(history(&desk, order).len(), 1);
    assert!(desk.harness.view().get::<OrderHistories>(&order).unwrap().unwrap().queued.is_empty());
}

/// The manual states this figure. Log indexes and sequence numbers have one byte here, and five in a large shop.
#[test]
fn a_history_costs_nothing_while_the_order_is_recent_and_one_record_later() {
    let mut desk = Desk::new();
    desk.harness.active_version = 12;
    let order = sell(&mut desk);
    let stored = |desk: &Desk| desk.harness.view().get::<OrderHistories>(&order).unwrap();
    assert_eq!(stored(&desk), None);
    trim_events(&mut desk);
    trim_mails(&mut desk, order);
    assert_eq!(stored(&desk).unwrap().encode().unwrap().len(), 288);
}
