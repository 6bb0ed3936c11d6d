//! Examples of sales that go wrong, with their entries and documents. Delivery costs 4.90.

use serde_json::{from_value, json};

use super::Reason::{
    self, Cancellation, Dispute, Payment, PriceReduction, Refund, Return, Sale, TaxCorrection, WriteOff,
};
use super::{Posting, Subject, balance, by_class, entries, total};
use crate::actor::Caller;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::invoice::IssueOn;
use crate::invoice::tests::{buy, by_hand, german_tax, goodwill, sell, ship, shop, to_berlin};
use crate::money::{Currency, Money};
use crate::order::testing::{Desk, dashboard_refund, fence, refund_report};
use crate::order::{
    AdjustOrder, AdjustmentKind, CancelOrder, ExemptionProof, OpenLedgers, Order, PaymentStatus, PlaceOrder,
    RecordPayment, ledgers_are_opened,
};
use crate::payment::{
    self, DisputeStatus, MarkPaid, MarkRefundSent, ObserveDispute, Operation, Provider, RefundStatus, Report,
    Source,
};
use crate::pricing::SetShipping;
use crate::returns::{CreateReturn, Receipt, ReturnRefund, WantedLine};
use crate::version::LEDGER_SINCE;

const EXEMPTION: AdjustmentKind = AdjustmentKind::TaxCorrection(ExemptionProof::Certificate);

#[test]
fn a_refund_in_the_dashboard_gets_a_credit_note() {
    let (mut desk, order) = paid(5000);
    desk.observe(Report::Refund(dashboard_refund(PaymentId::of(order, 1), "re_1", 2000)), Source::Webhook);
    check(&desk, order, &[(Sale, 5490), (Refund, -2000)], &[5490, -2000]);
    desk.harness.ok(goodwill(order, Some(2000)));
    assert_eq!((money(&desk, order), desk.documents(order).len()), (vec![5490, -2000], 2));
    desk.harness.ok(goodwill(order, Some(2000)));
    assert_eq!(money(&desk, order), [5490, -2000, -2000]);
}

#[test]
fn untaxed_delivery_is_divided_as_on_the_invoice() {
    for (version, expected) in [(9, [6000, 5000]), (LEDGER_SINCE, [5500, 5500])] {
        let mut desk = shop(IssueOn::Payment, german_tax(true));
        desk.harness.active_version = version;
        let post = json!({"name": "post", "title": "Post", "zone": ["DE"], "price": Money::new(1000, Currency::EUR)});
        desk.harness.ok(SetShipping { table: from_value(json!({"methods": [post]})).unwrap() });
        sell(&mut desk, "PANEL", 5000, Some("zero"));
        sell(&mut desk, "STAMP", 5000, Some("exempt"));
        let order = buy(&mut desk, to_berlin(&[("PANEL", 1), ("STAMP", 1)]));
        desk.harness.active_version = LEDGER_SINCE;
        ship(&mut desk, order, &[]);
        check(&desk, order, &[(Sale, 11_000)], &[11_000]);
        let classes = by_class(&balance(&desk.order(order).ledger), Subject::Goodwill);
        assert_eq!(Vec::from_iter(classes.iter().map(|class| class.net)), expected);
        assert_eq!(Vec::from_iter(desk.documents(order)[0].groups.iter().map(|group| group.net)), expected);
    }
}

#[test]
fn a_lost_dispute_has_one_credit_note_whatever_happens_to_the_goods() {
    for ending in [Cancellation, Return] {
        let (mut desk, order) = paid(5000);
        if ending == Return {
            ship(&mut desk, order, &[]);
        }
        decide(&mut desk, order, DisputeStatus::Lost);
        take_back(&mut desk, order, ending);
        check(&desk, order, &[(Sale, 5490), (Dispute, -5490), (ending, 0)], &[5490, -5490]);
        assert_eq!(desk.documents(order)[1].reason, Some(Dispute));
        assert_eq!(money(&desk, order), [5490, -5490]);
    }
}

#[test]
fn a_dispute_that_is_won_after_all_restores_the_sale() {
    let (mut desk, order) = paid(5000);
    decide(&mut desk, order, DisputeStatus::Lost);
    decide(&mut desk, order, DisputeStatus::Won);
    check(&desk, order, &[(Sale, 5490), (Dispute, -5490), (Dispute, 5490)], &[5490, -5490, 5490]);
    assert_eq!(money(&desk, order), [5490, -5490, 5490]);
}

#[test]
fn a_canceled_order_is_refunded_when_its_dispute_is_won_after_all() {
    let (mut desk, order) = paid(5000);
    decide(&mut desk, order, DisputeStatus::Lost);
    take_back(&mut desk, order, Cancellation);
    decide(&mut desk, order, DisputeStatus::Won);
    assert_eq!(money(&desk, order), [5490, -5490, 5490, -5490]);
}

#[test]
fn an_older_dispute_is_credited_as_one_with_the_next_change() {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    let order = buy(&mut desk, to_berlin(&[("MUG", 1)]));
    ship(&mut desk, order, &[]);
    decide(&mut desk, order, DisputeStatus::Lost);
    desk.harness.active_version = LEDGER_SINCE;
    take_back(&mut desk, order, Return);
    check(&desk, order, &[(Sale, 1980), (Dispute, -1980)], &[1980, -1980]);
    assert!(desk.documents(order)[1].is_internal());
}

#[test]
fn a_reduced_line_is_credited_at_its_rate_and_can_still_come_back() {
    let mut desk = selling(2140, Some("reduced"));
    let order = buy(&mut desk, to_berlin(&[("ITEM", 1), ("MUG", 1)]));
    ship(&mut desk, order, &[]);
    adjust(&mut desk, order, AdjustmentKind::PriceReduction { line: Some(0), amount: 1070 });
    take_back(&mut desk, order, Return);
    check(&desk, order, &[(Sale, 4120), (PriceReduction, -1070), (Return, -1070)], &[4120, -1070, -1070]);
    assert_eq!([1, 2].map(|at| desk.documents(order)[at].tax()), [70, 70]);
    assert_eq!(money(&desk, order), [4120, -1070, -1070]);
}

#[test]
fn a_tax_correction_refunds_the_tax_once_and_leaves_the_net_price() {
    // A return leaves the delivery, which is 4.12 without tax.
    for (ending, net) in [(Cancellation, 11_042), (Return, 10_630)] {
        for was_refunded in [false, true] {
            let (mut desk, order) = paid(12_650);
            if ending == Return {
                ship(&mut desk, order, &[]);
            }
            if was_refunded {
                desk.harness.ok(goodwill(order, Some(2098)));
            }
            adjust(&mut desk, order, EXEMPTION);
            assert_eq!(taxes(&desk, order), [0, 0]);
            take_back(&mut desk, order, ending);
            if was_refunded {
                let sale = [(Sale, 13_140), (Refund, -2098), (TaxCorrection, 0), (ending, -net)];
                check(&desk, order, &sale, &[13_140, -2098, -11_042, 11_042, -net]);
            } else {
                let sale = [(Sale, 13_140), (TaxCorrection, -2098), (ending, -net)];
                check(&desk, order, &sale, &[13_140, -13_140, 11_042, -net]);
            }
            assert_eq!(money(&desk, order), [13_140, -2098, -net]);
        }
    }
}

#[test]
fn a_tax_correction_of_an_unpaid_invoice_lowers_what_is_due() {
    let (mut desk, order) = unpaid(12_650);
    adjust(&mut desk, order, EXEMPTION);
    desk.harness.ok(MarkPaid { order });
    check(&desk, order, &[(Sale, 13_140), (TaxCorrection, -2098)], &[13_140, -13_140, 11_042]);
    assert_eq!((money(&desk, order), taxes(&desk, order)), (vec![11_042], [0, 0]));
    assert_eq!(desk.documents(order)[2].lines[0].discount, 0);
}

#[test]
fn a_reduction_of_an_unpaid_invoice_lowers_what_is_due() {
    for line in [None, Some(0)] {
        let (mut desk, order) = unpaid(5000);
        adjust(&mut desk, order, AdjustmentKind::PriceReduction { line, amount: 1000 });
        desk.harness.ok(MarkPaid { order });
        check(&desk, order, &[(Sale, 5490), (PriceReduction, -1000)], &[5490, -1000]);
        assert_eq!(money(&desk, order), [4490]);
    }
}

#[test]
fn a_reduction_stays_with_the_last_unit_after_a_fee_and_a_failed_refund() {
    let mut desk = selling(2140, None);
    let order = buy(&mut desk, to_berlin(&[("ITEM", 2), ("MUG", 2)]));
    ship(&mut desk, order, &[(0, 1)]);
    adjust(&mut desk, order, AdjustmentKind::PriceReduction { line: Some(0), amount: 1070 });
    let mut with_fee = goodwill(order, Some(1640));
    with_fee.items.lines = vec![(0, 1)];
    desk.harness.ok(with_fee);
    let refund = RefundId::of(order, 2);
    let cancel = crate::order::CancelUnits { order, lines: vec![(0, 1)] };
    desk.observe(refund_report(refund, RefundStatus::Failed, 1640), Source::Webhook);
    assert!(desk.harness.refused(cancel.clone()).detail.contains("send it again"));
    desk.harness.ok(MarkRefundSent { refund });
    desk.harness.ok(cancel);
    assert_eq!(desk.order(order).refunding(), 1070 + 1640 + 1070);
}

#[test]
fn only_a_plain_refund_of_the_remaining_tax_counts_as_its_correction() {
    let (mut desk, order) = paid(11_410);
    desk.harness.ok(goodwill(order, Some(1190)));
    desk.harness.ok(goodwill(order, Some(1710)));
    adjust(&mut desk, order, EXEMPTION);
    assert_eq!(money(&desk, order), [11_900, -1190, -1710]);

    let (mut desk, order) = paid(11_410);
    adjust(&mut desk, order, AdjustmentKind::PriceReduction { line: None, amount: 1900 });
    adjust(&mut desk, order, EXEMPTION);
    assert_eq!(money(&desk, order), [11_900, -1900, -1597]);
}

#[test]
fn a_swap_after_a_tax_correction_costs_nothing() {
    let (mut desk, order) = paid(11_900);
    adjust(&mut desk, order, EXEMPTION);
    desk.harness.ok(crate::order::testing::edit(order, &[("ITEM", 1)], &[(0, 1)]));
    assert_eq!(
        (desk.order(order).due(), money(&desk, order), taxes(&desk, order)),
        (0, vec![12_390, -1978], [0, 0])
    );
}

#[test]
fn a_replacement_includes_an_earlier_reduction() {
    let (mut desk, order) = paid(5000);
    adjust(&mut desk, order, AdjustmentKind::PriceReduction { line: None, amount: 600 });
    desk.harness.ok(crate::invoice::IssueInvoice { order, replace: true });
    check(&desk, order, &[(Sale, 5490), (PriceReduction, -600)], &[5490, -600, -4890, 4890]);
    assert_eq!(desk.documents(order)[3].open_amount(), 0);
}

#[test]
fn a_return_during_a_dispute_keeps_its_credit_note() {
    let (mut desk, order) = paid(5000);
    ship(&mut desk, order, &[]);
    decide(&mut desk, order, DisputeStatus::NeedsResponse);
    take_back(&mut desk, order, Return);
    desk.observe(refund_report(RefundId::of(order, 1), RefundStatus::Failed, 5000), Source::Webhook);
    decide(&mut desk, order, DisputeStatus::Lost);
    check(&desk, order, &[(Sale, 5490), (Return, -5000), (Dispute, -490)], &[5490, -5000, -490]);
}

#[test]
fn a_dashboard_refund_from_before_a_tax_correction_reduces_a_line_by_its_net_amount() {
    let (mut desk, order) = paid(11_410);
    desk.observe(Report::Refund(dashboard_refund(PaymentId::of(order, 1), "re_1", 1190)), Source::Webhook);
    adjust(&mut desk, order, EXEMPTION);
    adjust(&mut desk, order, AdjustmentKind::PriceReduction { line: Some(0), amount: 1190 });
    assert_eq!(money(&desk, order), [11_900, -1190, -1710]);
    assert_eq!(total(&balance(&desk.order(order).ledger)), 9000);
}

#[test]
fn the_total_less_its_adjustments_is_the_net_payment_after_an_edit() {
    let (mut desk, id) = paid(11_900);
    adjust(&mut desk, id, EXEMPTION);
    desk.harness.ok(crate::order::testing::edit(id, &[("ITEM", 1)], &[(0, 1)]));
    let order = desk.order(id);
    assert_eq!((order.adjustments[0].amount, order.adjustments[0].off_total()), (1978, 78));
    assert_eq!(order.totals.total - 78, order.captured() - order.refunding());
}

#[test]
fn a_return_that_only_moves_a_write_off_between_rates_stays_internal() {
    let mut desk = selling(2140, Some("reduced"));
    let order = desk.place(PlaceOrder { payment: by_hand(), ..to_berlin(&[("ITEM", 1), ("MUG", 1)]) });
    ship(&mut desk, order, &[]);
    transfer(&mut desk, order, 1000);
    adjust(&mut desk, order, AdjustmentKind::WriteOff);
    take_back(&mut desk, order, Return);
    check(&desk, order, &[(Sale, 4120), (WriteOff, -3120), (Return, 0)], &[4120, -3120, 0]);
    assert!(desk.documents(order)[2].is_internal());
}

#[test]
fn an_overpaid_order_stays_paid_when_the_excess_is_returned() {
    let (mut desk, order) = unpaid(5000);
    transfer(&mut desk, order, 6000);
    desk.harness.ok(MarkRefundSent { refund: RefundId::of(order, 1) });
    assert_eq!(desk.order(order).payment_status(), PaymentStatus::Paid);
    desk.harness.ok(goodwill(order, Some(100)));
    desk.harness.ok(MarkRefundSent { refund: RefundId::of(order, 2) });
    assert_eq!(desk.order(order).payment_status(), PaymentStatus::PartiallyRefunded);
}

#[test]
fn a_return_is_refunded_when_its_dispute_is_won_after_all() {
    let (mut desk, order) = paid(5000);
    ship(&mut desk, order, &[]);
    decide(&mut desk, order, DisputeStatus::Lost);
    take_back(&mut desk, order, Return);
    for _ in 0..2 {
        decide(&mut desk, order, DisputeStatus::Won);
    }
    let sale = [(Sale, 5490), (Dispute, -5490), (Return, 0), (Dispute, 5490), (Refund, -5000)];
    check(&desk, order, &sale, &[5490, -5490, 5490, -5000]);
    assert_eq!(money(&desk, order), [5490, -5490, 5490, -5000]);
    assert_eq!([2, 3].map(|at| desk.documents(order)[at].is_internal()), [true, false]);
}

#[test]
fn a_late_payment_reverses_a_write_off() {
    let (mut desk, order) = unpaid(5000);
    adjust(&mut desk, order, AdjustmentKind::WriteOff);
    assert_eq!((desk.order(order).due(), taxes(&desk, order)), (0, [0, 0]));
    assert!(
        desk.harness
            .refused(crate::invoice::IssueInvoice { order, replace: true })
            .detail
            .contains("write-off")
    );
    transfer(&mut desk, order, 5490);
    check(&desk, order, &[(Sale, 5490), (WriteOff, -5490), (Payment, 5490)], &[5490, -5490, 5490]);
    assert_eq!(money(&desk, order), [5490]);
}

#[test]
fn a_failed_refund_is_transferred_without_a_second_credit_note() {
    let (mut desk, order) = paid(5000);
    let refund = RefundId::of(order, 1);
    desk.harness.ok(goodwill(order, Some(2000)));
    desk.send(PaymentId::of(order, 1), Operation::Refund, 1);
    desk.observe(refund_report(refund, RefundStatus::Failed, 2000), Source::Webhook);
    desk.harness.ok(MarkRefundSent { refund });
    check(&desk, order, &[(Sale, 5490), (Refund, -2000)], &[5490, -2000]);
    assert_eq!(money(&desk, order), [5490, -2000, 2000, -2000]);
}

#[test]
fn older_goodwill_gets_the_rates_of_its_credit_note() {
    let mut desk = shop(IssueOn::Shipment, german_tax(true));
    let [plain, order] = [(); 2].map(|()| buy(&mut desk, to_berlin(&[("COFFEE", 1), ("MUG", 1)])));
    ship(&mut desk, order, &[(0, 1)]);
    desk.harness.ok(goodwill(order, Some(1000)));
    ship(&mut desk, order, &[]);
    let [derived, documented] = taxes(&desk, order);
    assert!(derived < documented, "the mug was not invoiced yet, so it got none of the goodwill");

    let rest = |desk: &Desk| {
        let without_ledger = Order { ledger: Vec::new(), ..desk.order(order) };
        (without_ledger, desk.order(plain), desk.documents(order), desk.harness.event_kinds())
    };
    let before = rest(&desk);
    desk.harness.active_version = LEDGER_SINCE;
    for _ in 0..3 {
        assert!(!ledgers_are_opened(&desk.harness.view()).unwrap());
        desk.harness.ok(OpenLedgers { fence: fence(), orders: 1 });
    }
    assert!(ledgers_are_opened(&desk.harness.view()).unwrap());
    check(&desk, order, &[(Sale, 3760), (Refund, -1000)], &[2270, -1000, 1490]);
    assert_eq!(rest(&desk), before);
}

#[test]
fn a_new_shop_opens_its_ledgers_in_one_step() {
    let mut desk = selling(5000, None);
    desk.harness.ok(OpenLedgers { fence: fence(), orders: 1 });
    assert!(ledgers_are_opened(&desk.harness.view()).unwrap());
}

/// Checks the totals of the sale's entries and of the documents, and that both leave the same tax.
#[track_caller]
fn check(desk: &Desk, order: OrderId, sale: &[(Reason, i64)], documents: &[i64]) {
    let changes = desk.order(order).ledger.into_iter().filter(|entry| entry.money.is_none());
    assert_eq!(Vec::from_iter(changes.map(|entry| (entry.reason, total(&entry.postings)))), sale);
    let totals = desk.documents(order).into_iter().map(|it| it.kind.sign() * it.total().amount);
    assert_eq!(Vec::from_iter(totals), documents);
    let [recorded, documented] = taxes(desk, order);
    assert_eq!(recorded, documented);
}

/// Returns the tax that is owed by the entries, and by the documents.
fn taxes(desk: &Desk, order: OrderId) -> [i64; 2] {
    [
        balance(&entries(&desk.order(order))).iter().map(Posting::tax).sum(),
        desk.documents(order).iter().map(|it| it.kind.sign() * it.tax()).sum(),
    ]
}

fn money(desk: &Desk, order: OrderId) -> Vec<i64> {
    desk.order(order).ledger.iter().filter_map(|entry| entry.money).map(|money| money.amount).collect()
}

fn selling(price: i64, tax_category: Option<&str>) -> Desk {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    desk.harness.active_version = LEDGER_SINCE;
    sell(&mut desk, "ITEM", price, tax_category);
    desk
}

/// Returns an order of one item at 19 %, which is paid by card and has not shipped.
fn paid(price: i64) -> (Desk, OrderId) {
    let mut desk = selling(price, None);
    let order = buy(&mut desk, to_berlin(&[("ITEM", 1)]));
    (desk, order)
}

/// Returns an order of one item at 19 %, which has shipped with its invoice.
fn unpaid(price: i64) -> (Desk, OrderId) {
    let mut desk = selling(price, None);
    let order = desk.place(PlaceOrder { payment: by_hand(), ..to_berlin(&[("ITEM", 1)]) });
    ship(&mut desk, order, &[]);
    (desk, order)
}

fn transfer(desk: &mut Desk, order: OrderId, amount: i64) {
    desk.harness.ok(RecordPayment {
        order,
        reference: Default::default(),
        received_on: None,
        received_at: None,
        amount: Some(amount),
        rejects_excess: false,
    });
}

fn adjust(desk: &mut Desk, order: OrderId, kind: AdjustmentKind) {
    desk.harness.ok(AdjustOrder { order, kind, note: None, expected: None, if_revision: None });
}

/// Cancels the order, or returns its first item.
fn take_back(desk: &mut Desk, order: OrderId, how: Reason) {
    if how == Cancellation {
        desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
        return;
    }
    desk.harness.ok(CreateReturn {
        order,
        lines: vec![WantedLine { line: 0, quantity: 1, reason: None, note: None }],
        receipt: Some(Receipt { lines: Vec::new(), restock: false, location: None }),
        refund: Some(ReturnRefund::default()),
        message: None,
    });
}

/// Ends a dispute over the whole payment.
fn decide(desk: &mut Desk, order: OrderId, status: DisputeStatus) {
    let id = PaymentId::of(order, 1);
    let amount = desk.order(order).total();
    let dispute = payment::Dispute {
        object: "du_1".into(),
        status,
        amount,
        reason: "general".into(),
        respond_by: None,
    };
    desk.harness.ok(ObserveDispute {
        provider: Provider::Sandbox,
        payment: Some(id),
        payment_object: format!("obj_{id}"),
        dispute,
    });
}
