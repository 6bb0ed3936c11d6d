//! Tests the named offline methods, and the emails that are queued for them.

use super::next;
use crate::actor::{Actor, Caller};
use crate::calendar::Calendar;
use crate::codes::Code;
use crate::email::{self, Enqueue, Item, Kind, QueueReminders, recipient_key};
use crate::event::{Describe, Event};
use crate::ids::OrderId;
use crate::invoice::{IssueInvoice, IssueOn};
use crate::lease::Fence;
use crate::money::{Currency, Money};
use crate::order::testing::{Desk, fence, lines};
use crate::order::{
    CancelOrder, EditOrder, ExpireOrder, FulfilOrder, LineRequest, PlaceOrder, RecordPayment, Safeguards,
    SendReminder, Status,
};
use crate::payment::offline::{OfflineKind, OfflineMethod, offered};
use crate::payment::receivable::list_overdue;
use crate::payment::{Choice, ManualPayers, MarkPaid, OpenAttempt, Provider, is_to_send};
use crate::settings::Settings;
use crate::storefront::{StorefrontSettings, UpdateStorefront};

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

fn settings() -> Settings {
    let method = |id: &str, kind| OfflineMethod {
        id: id.parse().unwrap(),
        kind,
        title: id.into(),
        instructions: None,
        account: None,
        countries: Vec::new(),
        max_total: None,
        days: None,
        remind_after_days: None,
    };
    let offline_methods = vec![
        method("transfer", OfflineKind::Prepayment),
        OfflineMethod {
            max_total: Some(Money::new(999, Currency::EUR)),
            ..method("invoice", OfflineKind::Invoice)
        },
        OfflineMethod { countries: vec!["DE".into()], ..method("cash", OfflineKind::CashOnDelivery) },
    ];
    Settings { manual_payments: true, manual_payment_days: Some(1), offline_methods, ..Settings::default() }
}

pub(super) fn desk() -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = crate::VERSIONS.most;
    desk.settings(|all| *all = settings());
    desk.harness.lease(email::QUEUE);
    desk
}

fn choice(method: &str) -> Choice {
    Choice { provider: Provider::Manual, method: method.into(), capture: None }
}

pub(super) fn tea(units: u32, method: &str) -> PlaceOrder {
    PlaceOrder { payment: Some(choice(method)), ..lines(&[("TEA-1", units)]) }
}

pub(super) fn ship(order: OrderId) -> FulfilOrder {
    FulfilOrder::new(order, Vec::new())
}

fn mail_fence() -> Fence {
    Fence { queue: email::QUEUE.into(), epoch: 1 }
}

fn emails(desk: &Desk) -> Vec<(Kind, OrderId)> {
    let found = email::queries::list(&desk.harness.view(), None, None, 100).unwrap();
    found.items.iter().map(|(_, email)| (email.kind, email.order)).collect()
}

#[test]
fn a_method_is_offered_and_accepted_within_its_limits() {
    let mut desk = desk();
    let ids = |settings: &Settings, country, amount, currency: &str| {
        let total = Money::new(amount, currency.parse().unwrap());
        let methods = offered(&desk.harness.view(), settings, Actor::Guest, country, total).unwrap();
        methods.iter().map(|method| method.id.to_string()).collect::<Vec<_>>()
    };
    assert_eq!(ids(&settings(), Some("DE"), 999, "EUR"), ["transfer", "invoice", "cash"]);
    assert_eq!(ids(&settings(), Some("FR"), 1_000, "EUR"), ["transfer"]);
    assert_eq!(ids(&settings(), None, 1, "USD"), ["transfer"]);
    let no_credit = Settings { manual_payments_for: Some(ManualPayers::Customers), ..settings() };
    assert_eq!(ids(&no_credit, Some("DE"), 999, "EUR"), ["transfer"]);
    assert!(ids(&Settings { manual_payments: false, ..settings() }, Some("DE"), 999, "EUR").is_empty());

    for (method, code) in [
        ("other", Code::InvalidValue),
        ("invoice", Code::ProviderNotEnabled),
        ("cash", Code::ProviderNotEnabled),
    ] {
        let refused = desk.harness.refused(tea(2, method));
        assert_eq!((refused.code, refused.errors[0].pointer.as_str()), (code, "/payment/method"));
    }
    let order = desk.place(tea(1, "invoice"));
    assert_eq!(desk.order(order).pay_by(), None);
    desk.harness.ok(ship(order));
}

#[test]
fn a_shopper_who_names_no_method_stays_within_the_limits() {
    let mut desk = desk();
    desk.harness.actor = Actor::Guest;
    let small = desk.place(tea(1, ""));
    assert_eq!(desk.order(small).attempts[0].method, "invoice");
    assert_eq!(desk.harness.refused(tea(2, "")).code, Code::ProviderNotEnabled);
    let order = desk.place(PlaceOrder { payment: None, ..tea(2, "") });
    let later = OpenAttempt { order, caller: Caller::Staff, choice: choice("") };
    assert_eq!(desk.harness.refused(later).code, Code::ProviderNotEnabled);

    desk.harness.actor = Actor::System;
    let by_staff = desk.place(tea(2, ""));
    assert_eq!(desk.order(by_staff).attempts[0].offline, None);

    let mut only_transfer = settings();
    only_transfer.offline_methods.truncate(1);
    desk.settings(|all| *all = only_transfer);
    desk.harness.actor = Actor::Guest;
    let prepaid = desk.place(tea(2, ""));
    assert!(desk.order(prepaid).awaits_prepayment());
}

#[test]
fn added_items_are_on_credit_only_up_to_the_highest_total_of_the_method() {
    let mut desk = desk();
    for (method, expected) in [("invoice", true), ("cash", false)] {
        let personal = crate::invoice::tests::to_berlin(&[]).personal;
        let order = desk.place(PlaceOrder { personal, ..tea(1, method) });
        let is_unpaid =
            |desk: &Desk| desk.order(order).would_ship_unpaid(&desk.harness.view(), order).unwrap();
        assert!(!is_unpaid(&desk));
        let sku = "TEA-1".parse().unwrap();
        let add = vec![LineRequest { sku, quantity: 1, recipient: None, fields: Default::default() }];
        desk.harness.ok(EditOrder {
            order,
            add,
            remove: Vec::new(),
            expected_total: None,
            if_revision: None,
        });
        assert_eq!(is_unpaid(&desk), expected, "{method}");
        let safeguards = Safeguards { refuses_test_order: true, refuses_unpaid: true };
        let guarded = FulfilOrder { safeguards, ..ship(order) };
        if expected {
            assert_eq!(desk.harness.refused(guarded).errors[0].pointer, "/allow_unpaid");
            desk.harness.ok(ship(order));
        } else {
            desk.harness.ok(guarded);
        }
    }
}

#[test]
fn a_prepayment_is_confirmed_once_and_not_before_it_is_paid() {
    let confirmations = |desk: &Desk| {
        let is_it = |event: &&Event| matches!(event, Event::Order(it) if it.kind().contains("confirmed"));
        desk.harness.events().iter().filter(is_it).count()
    };
    for (placed_at, at_first) in [(11, 1), (12, 0)] {
        let mut desk = desk();
        desk.harness.active_version = placed_at;
        let order = desk.place(tea(1, "transfer"));
        assert_eq!(confirmations(&desk), at_first);
        desk.harness.active_version = 12;
        desk.harness.ok(MarkPaid { order });
        desk.harness.ok(ship(order));
        assert_eq!(confirmations(&desk), 1);
    }
}

#[test]
fn a_prepayment_ships_when_it_is_paid_or_gets_one_reminder_and_expires() {
    let mut desk = desk();
    let paid = desk.place(tea(1, "transfer"));
    let unpaid = desk.place(PlaceOrder { payment: None, ..tea(2, "") });
    desk.harness.ok(OpenAttempt { order: unpaid, caller: Caller::Staff, choice: choice("transfer") });
    desk.settings(|settings| settings.offline_methods.clear());
    for order in [paid, unpaid] {
        assert_eq!(desk.harness.refused(ship(order)).code, Code::Conflict);
    }
    desk.harness.ok(MarkPaid { order: paid });
    desk.harness.ok(ship(paid));

    for (days, reminders) in [(2, 0), (1, 1), (1, 1)] {
        desk.harness.pass_millis(days * DAY_MILLIS);
        desk.harness.ok(QueueReminders { fence: mail_fence(), sends_mail: true });
        assert_eq!(emails(&desk), vec![(Kind::PaymentReminder, unpaid); reminders]);
    }
    desk.harness.pass_millis(3 * DAY_MILLIS);
    assert_eq!(next(&desk, unpaid), "wait", "the seventh day has only begun");
    desk.harness.pass_millis(DAY_MILLIS);
    assert_eq!(next(&desk, unpaid), "expire");
    desk.harness.ok(ExpireOrder { fence: fence(), order: unpaid });
    assert_eq!((desk.order(unpaid).status, desk.levels("TEA-1").committed), (Status::Canceled, 0));
}

#[test]
fn each_address_of_the_merchant_gets_one_notice_of_an_order() {
    let mut desk = desk();
    let order_emails = ["a@example.com", "b@example.com", "A@example.com"].map(String::from).to_vec();
    let settings = Box::new(StorefrontSettings { order_emails, ..Default::default() });
    desk.harness.ok(UpdateStorefront { if_revision: None, settings, password: None });
    let order = desk.place(tea(1, "invoice"));
    for _ in ["a worker", "and the one that takes over"] {
        let items = vec![Item { seq: 1, kind: Kind::Confirmed, order }];
        desk.harness.ok(Enqueue { fence: mail_fence(), up_to: 1, items });
    }
    let queued = emails(&desk);
    assert_eq!(queued.len(), 3);
    for address in ["a@example.com", "b@example.com"] {
        assert!(queued.contains(&(Kind::NewOrder(recipient_key(address)), order)), "{address}");
    }
}

pub(super) fn receive(order: OrderId, amount: i64) -> RecordPayment {
    RecordPayment {
        order,
        reference: Default::default(),
        received_on: None,
        received_at: None,
        amount: Some(amount),
        rejects_excess: false,
    }
}

pub(super) fn to_send(desk: &Desk, order: OrderId) -> Vec<i64> {
    let order = desk.order(order);
    order.refunds.iter().filter(|refund| is_to_send(&order, refund)).map(|refund| refund.amount).collect()
}

#[test]
fn a_part_payment_leaves_the_rest_open_and_an_excess_goes_back() {
    let mut desk = desk();
    let order = desk.place(tea(2, "transfer"));
    assert_eq!(desk.harness.refused(receive(order, 0)).code, Code::InvalidValue);
    let received_at = Some(desk.harness.now());
    desk.harness.ok(RecordPayment { received_at, ..receive(order, 1_000) });
    let found = desk.order(order);
    let [part, rest] = &found.attempts[..] else { panic!("{found:?}") };
    assert_eq!(
        (part.captured, part.received_at, rest.amount, rest.received_at),
        (1_000, received_at, 998, None)
    );
    assert_eq!((found.pay_by(), found.awaits_prepayment()), (None, true));

    desk.harness.ok(receive(order, 1_000));
    desk.harness.ok(ship(order));
    desk.harness.ok(receive(order, 1_998));
    assert_eq!((desk.order(order).status, to_send(&desk, order)), (Status::Completed, vec![2, 1_998]));
}

#[test]
fn a_payment_for_a_canceled_order_goes_back() {
    let mut desk = desk();
    let order = desk.place(tea(1, "transfer"));
    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
    desk.harness.ok(receive(order, 999));
    assert_eq!((desk.order(order).status, to_send(&desk, order)), (Status::Canceled, vec![999]));
}

/// Returns the amount, the days and the reminders of each overdue order.
fn overdue(desk: &Desk) -> Vec<(i64, u64, u32)> {
    let found = list_overdue(&desk.harness.view(), desk.harness.now(), None, 10).unwrap();
    found.items.iter().map(|(_, _, it)| (it.amount, it.days, it.receivable.reminders)).collect()
}

fn latest_due_at(desk: &Desk, order: OrderId) -> Option<crate::Timestamp> {
    desk.order(order).payment_due_at(&Calendar::read(&desk.harness.view()).unwrap())
}

#[test]
fn each_invoice_has_its_own_days_to_pay() {
    let mut desk = desk();
    desk.issue_invoices(IssueOn::Shipment);
    desk.settings(|changed| {
        *changed = settings();
        changed.offline_methods[1].max_total = None;
    });
    let order = desk.place(tea(2, "invoice"));
    assert_eq!(latest_due_at(&desk, order), None);
    desk.harness.ok(FulfilOrder { lines: vec![(0, 1)], ..ship(order) });
    desk.harness.pass_millis(20 * DAY_MILLIS);
    desk.harness.ok(IssueInvoice { order, replace: false });
    desk.harness.pass_millis(12 * DAY_MILLIS);
    desk.harness.ok(receive(order, 500));
    let due_at = desk.documents(order)[1].issued_at.plus_millis(30 * DAY_MILLIS);
    assert_eq!((latest_due_at(&desk, order), overdue(&desk)), (Some(due_at), vec![(499, 2, 0)]));
}

#[test]
fn a_replacement_keeps_the_due_date() {
    let mut desk = desk();
    desk.issue_invoices(IssueOn::Shipment);
    desk.settings(|changed| *changed = settings());
    let order = desk.place(tea(1, "invoice"));
    desk.harness.ok(ship(order));
    let due = |desk: &Desk| (latest_due_at(desk, order), desk.documents(order).pop().unwrap().due_on);
    let before = due(&desk);
    for _ in 0..2 {
        desk.harness.pass_millis(16 * DAY_MILLIS);
        desk.harness.ok(IssueInvoice { order, replace: true });
    }
    assert_eq!((due(&desk), overdue(&desk)), (before, vec![(999, 2, 0)]));
}

#[test]
fn an_order_from_before_the_upgrade_is_overdue_and_staff_remind_of_it() {
    let mut desk = desk();
    desk.harness.active_version = 9;
    let order = desk.place(tea(1, "invoice"));
    desk.harness.ok(ship(order));
    desk.harness.active_version = 10;
    assert_eq!(desk.harness.refused(SendReminder { order }).code, Code::Conflict);
    desk.harness.pass_millis(33 * DAY_MILLIS);
    desk.harness.ok(SendReminder { order });
    assert_eq!(desk.harness.refused(SendReminder { order }).code, Code::Conflict);
    assert_eq!((overdue(&desk), emails(&desk)), (vec![(999, 3, 1)], vec![(Kind::PaymentReminder, order)]));
    desk.harness.pass_millis(DAY_MILLIS);
    desk.harness.ok(MarkPaid { order });
    assert_eq!(desk.harness.refused(SendReminder { order }).code, Code::Conflict);
}

#[test]
fn the_shop_reminds_three_times_of_an_unpaid_invoice() {
    let mut desk = desk();
    desk.settings(|changed| {
        *changed = settings();
        let method = &mut changed.offline_methods[1];
        method.days = Some(14);
        method.remind_after_days = Some(7);
    });
    let paid = desk.place(tea(1, "invoice"));
    let unpaid = desk.place(tea(1, "invoice"));
    for (order, amount) in [(paid, 999), (unpaid, 1)] {
        desk.harness.ok(ship(order));
        desk.harness.ok(receive(order, amount));
    }
    for (days, reminders) in [(20, 0), (2, 1), (6, 1), (2, 2), (8, 3), (8, 3)] {
        desk.harness.pass_millis(days * DAY_MILLIS);
        desk.harness.ok(QueueReminders { fence: mail_fence(), sends_mail: true });
        assert_eq!(emails(&desk), vec![(Kind::PaymentReminder, unpaid); reminders]);
    }
}
