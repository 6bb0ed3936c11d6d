//! The rules of returns and exchanges. `TEA-1` costs 9.99 and `POT-1` 45.00, and there are 10 of each.

mod exchange_refunds;
mod kept_prices;
mod restocking;
mod withdrawn_delivery;

use crate::actor::{Actor, Caller};
use crate::codes::Code;
use crate::ids::{OrderId, PaymentId, RefundId, ReturnId, StaffId};
use crate::inventory::CreateLocation;
use crate::order::testing::{Desk, card, lines, refund, refund_report};
use crate::order::{self, CancelUnits, EraseOrders, FulfilOrder, PlaceOrder, ReturnStatus};
use crate::payment::gift_card::{self, GiftCode};
use crate::payment::{
    self, CaptureMode, Choice, GiveBackWithinLimit, IssueRefund, LimitedCommand, MarkPaid, Operation,
    PaymentStatus, Provider, RefundOrder, RefundStatus, RequestCapture, Source,
};
use crate::returns::queries::{List, count};
use crate::returns::{
    self, ApproveReturn, CancelReturn, CloseReturn, CreateReturn, Exchange, Handling, NewGiftCard, Receipt,
    ReceiveReturn, ReceivedLine, RejectReturn, RequestReturn, ReturnRefund, Status, WantedLine, texts,
};
use crate::{Command, Outcome, Private};

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
const ALL_TO_STOCK: Receipt = Receipt { lines: Vec::new(), restock: true, location: None };

fn open_shop() -> Desk {
    let mut desk = Desk::new();
    desk.harness.active_version = crate::VERSIONS.most;
    desk
}

fn ship(desk: &mut Desk, order: OrderId, lines: &[(u16, u32)]) {
    desk.harness.ok(FulfilOrder::new(order, lines.to_vec()));
}

/// Returns a paid order of 3 teas and a pot that has shipped.
fn shipped() -> (Desk, OrderId) {
    let mut desk = open_shop();
    let order = desk.place(lines(&[("TEA-1", 3), ("POT-1", 1)]));
    desk.pay(order);
    ship(&mut desk, order, &[]);
    (desk, order)
}

fn wanted(lines: &[(u16, u32)]) -> Vec<WantedLine> {
    let note = Some(Private("Ada's note".to_owned()));
    lines
        .iter()
        .map(|&(line, quantity)| WantedLine { line, quantity, reason: None, note: note.clone() })
        .collect()
}

fn request(order: OrderId, lines: &[(u16, u32)]) -> RequestReturn {
    RequestReturn { order, caller: Caller::Shopper(None), lines: wanted(lines) }
}

#[test]
fn a_return_can_be_requested_on_all_of_the_last_day() {
    let (mut desk, order) = shipped();
    desk.harness.pass_millis(31 * DAY_MILLIS - 60_000);
    desk.harness.ok(request(order, &[(0, 1)]));
    desk.harness.pass_millis(60_000);
    assert_eq!(desk.harness.refused(request(order, &[(0, 1)])).code, Code::Conflict);
}

fn at_once(order: OrderId, lines: &[(u16, u32)], refund: ReturnRefund) -> CreateReturn {
    CreateReturn {
        order,
        lines: wanted(lines),
        receipt: Some(ALL_TO_STOCK),
        refund: Some(refund),
        message: None,
    }
}

fn receive(id: ReturnId, refund: Option<ReturnRefund>) -> ReceiveReturn {
    ReceiveReturn { id, receipt: ALL_TO_STOCK, refund, message: None }
}

fn exchange(sku: &str, quantity: u32) -> ReturnRefund {
    let line = serde_json::from_value(serde_json::json!({"sku": sku, "quantity": quantity})).unwrap();
    let settlement = order::Settlement::Link { days: 7, send_email: true };
    let exchange = Exchange {
        lines: vec![line],
        shipping: 0,
        settlement,
        expected_total: None,
        vat_check: None,
        outside_tax: None,
    };
    ReturnRefund { exchange: Some(exchange), ..ReturnRefund::default() }
}

fn run(desk: &mut Desk, command: impl Into<Command>) -> ReturnId {
    match desk.harness.ok(command) {
        Outcome::Return(returns::Outcome::Return(id, _)) => id,
        other => panic!("no return: {other:?}"),
    }
}

fn refunds(desk: &Desk, order: OrderId) -> Vec<i64> {
    desk.order(order).refunds.iter().map(|refund| refund.amount).collect()
}

fn new_order(desk: &Desk, id: ReturnId) -> OrderId {
    desk.order(id.order()).returns[id.position()].settlement.as_ref().unwrap().exchange.unwrap()
}

#[test]
fn a_return_passes_its_steps_and_refunds_what_has_arrived() {
    let (mut desk, order) = shipped();
    let id = run(&mut desk, request(order, &[(0, 3), (1, 1)]));
    assert_eq!(desk.order(order).return_status(), ReturnStatus::Requested);
    assert_eq!(desk.harness.refused(request(order, &[(0, 1)])).errors[0].pointer, "/lines/0/quantity");
    assert_eq!(desk.harness.refused(CloseReturn { id, refund: None, message: None }).code, Code::Conflict);
    desk.harness.ok(ApproveReturn { id, message: Some(Private("Use the box".into())) });

    let Outcome::Inventory(crate::inventory::Outcome::LocationCreated(outlet)) =
        desk.harness.ok(CreateLocation { name: "Outlet".into() })
    else {
        panic!("no location")
    };
    let arrived = vec![ReceivedLine { line: 0, quantity: 2, restock: Some(1) }];
    let receipt = Receipt { lines: arrived, restock: true, location: Some(outlet.id) };
    let with = |expected| ReceiveReturn {
        receipt: receipt.clone(),
        ..receive(
            id,
            Some(ReturnRefund { deduction: 98, expected: Some(expected), ..ReturnRefund::default() }),
        )
    };
    assert_eq!(desk.harness.refused(with(1_998)).code, Code::TotalChanged);
    desk.harness.ok(with(1_900));

    let stock = crate::inventory::queries::stock_of(&desk.harness.view(), &"TEA-1".parse().unwrap()).unwrap();
    assert_eq!(stock.iter().find(|level| level.location == outlet.id).unwrap().row.levels.on_hand, 1);
    let after = desk.order(order);
    assert_eq!((refunds(&desk, order), desk.levels("TEA-1").on_hand), (vec![1_900], 7));
    assert_eq!([0, 1].map(|line| after.returnable_units(line)), [1, 1], "what did not arrive");
    let steps = desk.harness.event_kinds().into_iter().filter(|kind| kind.starts_with("shopnode.return."));
    assert!(steps.eq(
        ["requested", "approved", "received", "closed"].map(|step| format!("shopnode.return.{step}.v1"))
    ));
    let lists = [List::All, List::Open, List::Only(Status::Closed), List::Only(Status::Requested)];
    assert_eq!(lists.map(|list| count(&desk.harness.view(), list, 9).unwrap()), [1, 0, 1, 0]);

    assert!(texts::get(&desk.harness.view(), id).unwrap().message(Status::Approved).is_some());
    desk.harness.ok(EraseOrders { orders: vec![order] });
    assert_eq!(texts::get(&desk.harness.view(), id).unwrap(), texts::Texts::default());
}

#[test]
fn each_parcel_has_its_own_window_and_ended_returns_free_their_units() {
    let mut desk = open_shop();
    let order = desk.place(lines(&[("TEA-1", 3)]));
    desk.pay(order);
    assert_eq!(
        desk.harness.refused(request(order, &[(0, 1)])).code,
        Code::InvalidValue,
        "nothing has shipped"
    );
    ship(&mut desk, order, &[(0, 2)]);
    desk.harness.pass_millis(31 * DAY_MILLIS);
    ship(&mut desk, order, &[]);
    assert_eq!(desk.harness.refused(request(order, &[(0, 2)])).code, Code::Conflict);

    let id = run(&mut desk, request(order, &[(0, 1)]));
    desk.harness.ok(RejectReturn { id, message: None });
    let id = run(&mut desk, request(order, &[(0, 1)]));
    desk.harness.ok(CancelReturn { id, caller: Caller::Shopper(None), message: None });
    assert_eq!(desk.order(order).return_status(), ReturnStatus::Rejected);
    run(&mut desk, at_once(order, &[(0, 3)], ReturnRefund::default()));
    assert_eq!(refunds(&desk, order), [2_997], "the window does not bind staff");
}

#[test]
fn units_that_staff_refund_on_the_order_are_not_refunded_or_restocked_twice() {
    let on_order = |order, units| IssueRefund { restock: Some(true), ..refund(order, &[(0, units)], &[]) };
    let (mut desk, order) = shipped();
    let id = run(&mut desk, request(order, &[(0, 2)]));
    desk.harness.ok(on_order(order, 1));
    assert_eq!(desk.order(order).returnable_units(0), 1);
    desk.harness.ok(receive(id, Some(ReturnRefund::default())));
    assert_eq!((refunds(&desk, order), desk.levels("TEA-1").on_hand), (vec![999, 999], 9));

    let (mut desk, order) = shipped();
    desk.harness.ok(on_order(order, 1));
    let id = run(&mut desk, request(order, &[(0, 2)]));
    desk.harness.ok(receive(id, None));
    desk.harness.ok(on_order(order, 2));
    desk.harness.ok(CloseReturn { id, refund: Some(ReturnRefund::default()), message: None });
    assert_eq!((refunds(&desk, order), desk.levels("TEA-1").on_hand), (vec![999, 1_998], 10));
}

#[test]
fn units_do_not_come_back_again_when_their_refund_fails_or_is_nothing() {
    let (mut desk, order) = shipped();
    run(&mut desk, at_once(order, &[(0, 2)], ReturnRefund::default()));
    desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 1_998), Source::Webhook);
    assert_eq!((desk.order(order).refunding(), desk.order(order).returnable_units(0)), (0, 1));
    desk.harness.ok(refund(order, &[(0, 2)], &[]));
    assert_eq!(desk.order(order).returnable_units(0), 1);

    run(&mut desk, at_once(order, &[(1, 1)], ReturnRefund { deduction: 4_500, ..ReturnRefund::default() }));
    assert_eq!((desk.order(order).returnable_units(1), desk.order(order).refunding()), (0, 1_998));
}

#[test]
fn a_refund_to_a_gift_card_never_reaches_the_card_and_lowers_what_it_can_get() {
    let (mut desk, order) = shipped();
    let code = GiftCode { hash: "ab".repeat(32), ending: "WXYZ".into() };
    let gift_card = Some(NewGiftCard { code, amount: 4_500, mail: Some(vec![1]) });
    run(&mut desk, at_once(order, &[(1, 1)], ReturnRefund { gift_card, ..ReturnRefund::default() }));
    let after = desk.order(order);
    let card = gift_card::get(&desk.harness.view(), after.refunds[0].to_gift_card().unwrap()).unwrap();
    assert_eq!((card.balance.amount, after.refunding(), after.refunded_units(1)), (4_500, 4_500, 1));
    assert!(!payment::has_work(&after));

    desk.harness.ok(RefundOrder { order, amount: Some(2_000), items: Default::default() });
    run(&mut desk, at_once(order, &[(0, 3)], ReturnRefund::default()));
    assert_eq!(refunds(&desk, order), [4_500, 2_000, 997], "no more than is left");
}

#[test]
fn test_money_stays_test_money_through_gift_cards_and_exchanges() {
    for (version, is_test) in [(9, false), (10, true)] {
        let mut desk = Desk::new();
        desk.harness.active_version = version;
        let mut order = desk.place(lines(&[("POT-1", 1)]));
        desk.pay(order);
        for hash in ["first", "second"] {
            ship(&mut desk, order, &[]);
            let id = run(&mut desk, at_once(order, &[(0, 1)], exchange("POT-1", 1)));
            order = new_order(&desk, id);
            ship(&mut desk, order, &[]);
            let code = GiftCode { hash: hash.into(), ending: "WXYZ".into() };
            let gift_card = Some(NewGiftCard { code, amount: 4_500, mail: None });
            run(&mut desk, at_once(order, &[(0, 1)], ReturnRefund { gift_card, ..ReturnRefund::default() }));
            let payment = Some(Choice { provider: Provider::GiftCard, method: hash.into(), capture: None });
            order = desk.place(PlaceOrder { payment, ..lines(&[("POT-1", 1)]) });
            assert_eq!(desk.order(order).is_test(), is_test);
        }
    }
}

#[test]
fn a_free_exchange_of_a_test_order_is_a_test() {
    for (version, is_test) in [(9, false), (10, true)] {
        let mut desk = Desk::new();
        desk.harness.active_version = version;
        let order = desk.place(lines(&[("POT-1", 1)]));
        desk.pay(order);
        ship(&mut desk, order, &[]);
        let mut free = exchange("TEA-1", 1);
        free.exchange.as_mut().unwrap().lines[0].unit_price =
            Some(crate::Money::new(0, crate::Currency::EUR));
        let id = run(&mut desk, at_once(order, &[(0, 1)], free));
        let new = desk.order(new_order(&desk, id));
        assert_eq!((new.totals.total, new.is_test()), (0, is_test));
        let real_payment = payment::test_money::check_payment(&desk.harness.view(), version, &new, false);
        assert_eq!(real_payment.is_err(), is_test);
    }
}

#[test]
fn a_return_of_an_unpaid_order_lowers_what_is_due() {
    let mut desk = open_shop();
    desk.settings(|settings| settings.manual_payments = true);
    let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    let mut by_invoice = || desk.place(PlaceOrder { payment: payment.clone(), ..lines(&[("TEA-1", 3)]) });
    let order = by_invoice();
    let whole = by_invoice();
    ship(&mut desk, order, &[(0, 2)]);
    run(&mut desk, at_once(order, &[(0, 1)], ReturnRefund::default()));
    let after = desk.order(order);
    assert_eq!((after.due(), after.attempts[0].amount, after.refunded_units(0)), (1_998, 1_998, 1));
    desk.harness.ok(MarkPaid { order });
    desk.harness.ok(CancelUnits { order, lines: Vec::new() });
    run(&mut desk, at_once(order, &[(0, 1)], ReturnRefund::default()));
    assert_eq!((refunds(&desk, order), desk.order(order).captured()), (vec![999, 999], 1_998));

    ship(&mut desk, whole, &[]);
    run(&mut desk, at_once(whole, &[(0, 3)], ReturnRefund::default()));
    let after = desk.order(whole);
    assert_eq!((after.status, after.open_attempt(), after.due()), (order::Status::Completed, None, 0));

    let order = desk.place(PlaceOrder { payment: Some(card(CaptureMode::Manual)), ..lines(&[("TEA-1", 2)]) });
    let payment = PaymentId::of(order, 1);
    desk.send(payment, Operation::Authorize, 1);
    desk.see(payment, PaymentStatus::Authorized);
    ship(&mut desk, order, &[]);
    run(&mut desk, at_once(order, &[(0, 1)], ReturnRefund::default()));
    desk.harness.ok(RequestCapture { payment, amount: None });
    assert_eq!(desk.order(order).attempts[0].intent, Some(payment::Intent::Capture(999)));
    let while_capturing = at_once(order, &[(0, 1)], ReturnRefund::default());
    assert_eq!(desk.harness.refused(while_capturing).code, Code::PaymentInProgress);
}

#[test]
fn an_exchange_refunds_or_requests_the_difference() {
    let (mut desk, order) = shipped();
    let refused = desk.harness.refused(at_once(order, &[(1, 1)], exchange("TEA-1", 8)));
    assert_eq!(
        (refused.code, refused.errors[0].pointer.as_str()),
        (Code::OutOfStock, "/refund/exchange/lines/0")
    );
    assert_eq!((desk.order(order).returns.len(), desk.levels("POT-1").on_hand), (0, 9));

    let id = run(&mut desk, at_once(order, &[(1, 1)], exchange("TEA-1", 1)));
    let new = new_order(&desk, id);
    let after = desk.order(order);
    assert_eq!((refunds(&desk, order), after.refunds[0].to_order()), (vec![999, 3_501], Some(new)));
    let cheaper = desk.order(new);
    assert_eq!((cheaper.status, cheaper.due(), cheaper.exchange_of), (order::Status::Open, 0, Some(id)));
    assert!(cheaper.is_test(), "play money stays play money");

    let id = run(&mut desk, at_once(order, &[(0, 2)], exchange("POT-1", 1)));
    let new = new_order(&desk, id);
    let dearer = desk.order(new);
    assert_eq!((dearer.status, dearer.due()), (order::Status::PendingPayment, 2_502));
    assert!(dearer.link_ends_at().is_some());
    desk.harness.ok(order::CancelOrder { order: new, caller: Caller::Shopper(None) });
    let canceled = desk.order(new);
    assert!(canceled.refunding() == 1_998 && canceled.has_passed_back(&canceled.refunds[0]));
    assert_eq!(refunds(&desk, order), [999, 3_501, 0, 1_998]);
}

#[test]
fn the_refund_limit_counts_only_returns_that_refund() {
    let (mut desk, order) = shipped();
    desk.harness.ok(crate::staff::SetRefundLimit { minor: 1_000 });
    desk.harness.actor = Actor::Staff(StaffId([1; 16]));
    let limited =
        |command| GiveBackWithinLimit { change: LimitedCommand::Return(Box::new(Handling::Create(command))) };
    let pot = at_once(order, &[(1, 1)], ReturnRefund::default());
    assert_eq!(desk.harness.refused(limited(pot.clone())).code, Code::RecentSignInNeeded);
    desk.harness.ok(pot);
    desk.harness
        .ok(limited(CreateReturn { refund: None, ..at_once(order, &[(0, 1)], ReturnRefund::default()) }));
}
