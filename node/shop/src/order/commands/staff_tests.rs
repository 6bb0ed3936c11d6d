//! Notes, corrections, resent emails and the options of a cancellation.

use serde_json::json;
use storage::Read;

use crate::email::{Kind, Notifications};
use crate::ids::{FulfilmentId, OrderId, PaymentId};
use crate::order::notes::notes;
use crate::order::testing::{Desk, lines};
use crate::order::{
    AddNote, CancelReason, CancelWithOptions, Contact, CorrectContact, DeleteNote, EraseOrders, FulfilOrder,
    RecordPayment, ResendEmail, SetTracking, Status, Tracking, unclaimed,
};
use crate::payment::{Choice, Operation, Provider};
use crate::pricing::{SetShipping, SetTax};
use crate::user::Address;
use crate::{Code, Private, VERSIONS};

fn desk() -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    desk
}

fn paid(desk: &mut Desk, wanted: &[(&str, u32)]) -> OrderId {
    let order = desk.place(lines(wanted));
    desk.pay(order);
    order
}

#[test]
fn notes_leave_the_order_alone_and_are_erased_with_it() {
    let mut desk = desk();
    desk.settings(|settings| settings.manual_payments = true);
    let mut place = lines(&[("TEA-1", 1)]);
    place.payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let order = desk.place(place);
    let before = desk.order(order);
    let note = || AddNote { order, text: Private("Call first".into()) };
    desk.harness.ok(note());
    desk.harness.ok(DeleteNote { order, note: 1 });
    desk.harness.ok(note());
    assert_eq!(desk.order(order), before);

    desk.harness.ok(RecordPayment {
        order,
        reference: Private("Ada 1001".into()),
        received_on: None,
        received_at: None,
        amount: None,
        rejects_excess: false,
    });
    assert!(desk.order(order).is_paid());
    assert_eq!(desk.harness.refused(DeleteNote { order, note: 3 }).code, Code::Conflict);
    let ids = |desk: &Desk| {
        Vec::from_iter(notes(&desk.harness.view(), order).unwrap().notes.iter().map(|note| note.id))
    };
    assert_eq!(ids(&desk), [2, 3]);

    desk.harness.ok(EraseOrders { orders: vec![order] });
    assert_eq!(desk.harness.refused(note()).code, Code::Conflict);
    assert!(ids(&desk).is_empty());
}

#[test]
fn units_that_are_not_restocked_leave_the_stock_once() {
    let mut desk = desk();
    let cancel = |order| CancelWithOptions {
        order,
        lines: None,
        reason: Some(CancelReason::Inventory),
        notify: true,
        restock: false,
    };
    let order = paid(&mut desk, &[("TEA-1", 3), ("CUP-1", 2)]);
    desk.harness.ok(cancel(order));
    desk.harness.ok(cancel(order));
    assert_eq!((desk.levels("TEA-1").on_hand, desk.levels("TEA-1").free()), (7, 7));
    assert_eq!(desk.levels("CUP-1").on_hand, 0, "a backorder was never on hand");
    let canceled = desk.order(order);
    assert_eq!((canceled.status, canceled.cancel_reason), (Status::Canceled, Some(CancelReason::Inventory)));
    assert_eq!(canceled.refunding(), canceled.captured());

    let in_flight = desk.place(lines(&[("POT-1", 1)]));
    desk.send(PaymentId::of(in_flight, 1), Operation::Authorize, 1);
    assert_eq!(desk.harness.refused(cancel(in_flight)).code, Code::PaymentInProgress);
    assert!(!desk.order(in_flight).cancel_wanted);
}

#[test]
fn an_address_with_other_amounts_needs_a_confirmation() {
    let mut desk = desk();
    let method = |zone, amount| json!({"name": "post", "zone": [zone], "price": {"amount": amount, "currency": "EUR"}});
    let table = serde_json::from_value(json!({"methods": [method("DE", 500), method("FR", 900)]})).unwrap();
    desk.harness.ok(SetShipping { table });
    let address = |country: &str, postal_code: &str| {
        Some(Address { country: country.into(), postal_code: Some(postal_code.into()), ..Address::default() })
    };
    let mut place = lines(&[("TEA-1", 1)]);
    place.personal.0.shipping_address = address("DE", "10115");
    let order = desk.place(place);
    let totals = desk.order(order).totals;
    let mut correct = |shipping_address, keep_amounts| {
        let contact =
            Contact { email: "eve@example.com".into(), phone: None, shipping_address, billing_address: None };
        let if_revision = desk.order(order).revision;
        let command = CorrectContact { order, if_revision, contact: Private(contact), keep_amounts };
        desk.harness.run(command).err().map(|rejection| rejection.detail.to_string()).unwrap_or_default()
    };
    assert_eq!(correct(address("DE", "80331"), false), "");
    assert!(correct(address("FR", "75001"), false).contains("different price"));
    assert!(correct(address("PL", "00-001"), false).contains("does not deliver"));
    assert!(correct(None, true).contains("not removed"));
    assert_eq!(correct(address("FR", "75001"), true), "");
    assert_eq!(desk.order(order).totals, totals);
    let found = |email| unclaimed(&desk.harness.view(), email, None, 9).unwrap().items.len();
    assert_eq!((found("ada@example.com"), found("eve@example.com")), (0, 1));
}

#[test]
fn keeping_the_amounts_does_not_move_an_order_to_another_tax() {
    let address = |(country, region, postal_code): (&str, Option<&str>, &str)| Address {
        country: country.into(),
        region: region.map(Into::into),
        postal_code: Some(postal_code.into()),
        ..Address::default()
    };
    let zurich = ("CH", None, "8001");
    let berlin = ("DE", None, "10115");
    let vienna = ("AT", None, "1010");
    let austin = ("US", Some("TX"), "78701");
    for (version, provider, from, to, is_accepted) in [
        (9, "own", zurich, berlin, true),
        (10, "own", zurich, berlin, false),
        (10, "own", berlin, ("DE", None, "80331"), true),
        (10, "own", berlin, ("CY", None, "1010"), false),
        (11, "own", berlin, vienna, false),
        (12, "own", berlin, vienna, true),
        (12, "own", vienna, berlin, true),
        (12, "own", vienna, ("CY", None, "1010"), false),
        (10, "outside_or_own", austin, ("US", Some("TX"), "78702"), true),
        (10, "outside_or_own", austin, ("US", Some("NY"), "10001"), false),
    ] {
        let mut desk = desk();
        desk.harness.active_version = version;
        let rates = ["DE", "CY"].map(|area| json!({"area": area, "name": "VAT", "percent": "19"}));
        let table = json!({
            "home": "DE", "prices_include_tax": false, "provider": provider, "rates": rates,
            "registrations": [{"area": "CY"}],
        });
        desk.harness.ok(SetTax { table: serde_json::from_value(table).unwrap() });
        let mut place = lines(&[("TEA-1", 1)]);
        place.personal.0.shipping_address = Some(address(from));
        let order = desk.place(place);
        let shipping_address = Some(address(to));
        let contact = Private(Contact {
            email: "ada@example.com".into(),
            phone: None,
            shipping_address,
            billing_address: None,
        });
        let if_revision = desk.order(order).revision;
        let refused =
            desk.harness.run(CorrectContact { order, if_revision, contact, keep_amounts: true }).err();
        let pointer = refused.as_ref().map(|refused| refused.errors[0].pointer.as_str());
        assert_eq!(pointer, (!is_accepted).then_some("/shipping_address"), "{from:?} to {to:?}");
    }
}

#[test]
fn a_repeated_correction_of_tracking_changes_nothing() {
    let mut desk = desk();
    let order = paid(&mut desk, &[("TEA-1", 1)]);
    desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    let tracking = Some(Tracking { carrier: "DHL".into(), number: "2".into(), url: None });
    let set = |ordinal| SetTracking {
        fulfilment: FulfilmentId::of(order, ordinal),
        tracking: tracking.clone(),
        notify: true,
    };
    desk.harness.ok(set(1));
    let corrected = desk.order(order);
    desk.harness.ok(set(1));
    assert_eq!(corrected.fulfilments[0].tracking, tracking);
    assert_eq!(desk.order(order), corrected);
    assert_eq!(desk.harness.refused(set(2)).code, Code::NotFound);
}

#[test]
fn only_an_order_s_own_emails_are_sent_again() {
    let mut desk = desk();
    let order = paid(&mut desk, &[("TEA-1", 1)]);
    let unpaid = desk.place(lines(&[("TEA-1", 1)]));
    desk.harness.ok(ResendEmail { order, notification: None });
    let seq = *desk.order(order).history.last().unwrap();
    assert_eq!(desk.harness.view().get::<Notifications>(&seq).unwrap().unwrap().kind, Kind::Confirmed);
    desk.harness.ok(ResendEmail { order, notification: Some(seq) });
    assert_eq!(
        desk.harness.refused(ResendEmail { order: unpaid, notification: Some(seq) }).code,
        Code::NotFound
    );
    assert_eq!(desk.harness.refused(ResendEmail { order: unpaid, notification: None }).code, Code::Conflict);
}
