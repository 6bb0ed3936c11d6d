//! How version 11 matches the refunds from a provider's dashboard.

use crate::actor::Caller;
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::invoice::IssueOn;
use crate::invoice::tests::{buy, german_tax, sell, shop, to_berlin};
use crate::order::testing::{Desk, dashboard_refund, edit, lines, refund, refund_report};
use crate::order::{
    AdjustOrder, AdjustmentKind, CancelOrder, CancelUnits, ExemptionProof, FulfilOrder, Order, scenario,
};
use crate::payment::RefundState::{self, Created, Failed, Sending, Succeeded};
use crate::payment::{
    ClassifyRefund, MarkRefundSent, Operation, Refund, RefundClass, RefundOrder, RefundOrigin, RefundReport,
    RefundStatus, Report, RequestRefund, Source, has_failed_refund, not_given_back, queries,
};
use crate::returns::{CreateReturn, Receipt, ReturnRefund, WantedLine};
use crate::{Code, Command};

const VERSION: u32 = 11;

impl Order {
    /// Returns what the preview sends for canceling these units.
    fn refund_for_canceling(&self, lines: &[(u16, u32)]) -> i64 {
        let plan = refund(OrderId([0; 16]), &[], lines).plan(self, VERSION);
        plan.unwrap().refunds.iter().map(|(_, amount)| amount).sum()
    }
}

/// Returns a payment of 19.98.
fn paid() -> (Desk, PaymentId) {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSION;
    let order = buy(&mut desk, lines(&[("TEA-1", 2)]));
    (desk, PaymentId::of(order, 1))
}

/// Reports a refund twice. `ordinal` is that in its metadata.
fn hear(desk: &mut Desk, payment: PaymentId, ordinal: Option<u8>, object: &str, amount: i64) {
    let report = RefundReport {
        refund: ordinal.map(|ordinal| RefundId::of(payment.order(), ordinal)),
        ..dashboard_refund(payment, object, amount)
    };
    for _ in 0..2 {
        desk.observe(Report::Refund(report.clone()), Source::Webhook);
    }
}

#[track_caller]
fn check(desk: &Desk, payment: PaymentId, refunds: &[(i64, RefundState)], unmatched: usize) {
    let order = desk.order(payment.order());
    assert_eq!(Vec::from_iter(order.refunds.iter().map(|refund| (refund.amount, refund.state))), refunds);
    assert_eq!(queries::unmatched(&desk.harness.view(), None, 9).unwrap().items.len(), unmatched);
    assert!(!has_failed_refund(&order));
}

#[test]
fn a_refund_from_the_dashboard_counts_once() {
    let (mut desk, payment) = paid();
    hear(&mut desk, payment, None, "re_1", 500);
    hear(&mut desk, payment, None, "re_too_much", 1_499);
    desk.harness.ok(CancelOrder { order: payment.order(), caller: Caller::Staff });
    check(&desk, payment, &[(500, Succeeded), (1_498, Created)], 1);
}

#[test]
fn a_cancellation_refunds_what_a_lost_refund_has_left() {
    for was_sent in [false, true] {
        let (mut desk, payment) = paid();
        desk.harness.ok(CancelOrder { order: payment.order(), caller: Caller::Staff });
        if was_sent {
            desk.send(payment, Operation::Refund, 1);
        }
        hear(&mut desk, payment, Some(1), "re_1", 500);
        check(&desk, payment, &[(1_998, Failed), (500, Succeeded), (1_498, Created)], 0);
    }
}

#[test]
fn after_a_tax_correction_an_earlier_refund_pays_only_its_net_amount() {
    // The refund of 11.90 is the first line's price with tax, and the second's without.
    for (is_classified, line, sent) in [(false, 0, 0), (false, 1, 190), (true, 0, 0), (true, 1, 190)] {
        let mut desk = shop(IssueOn::Payment, german_tax(false));
        desk.harness.active_version = VERSION;
        sell(&mut desk, "CUP", 1_000, None);
        sell(&mut desk, "JUG", 1_190, None);
        let order = buy(&mut desk, to_berlin(&[("CUP", 1), ("JUG", 1), ("MUG", 1)]));
        hear(&mut desk, PaymentId::of(order, 1), None, "re_items", 1_190);
        hear(&mut desk, PaymentId::of(order, 1), None, "re_other", 595);
        if is_classified {
            desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Items });
        }
        desk.harness.ok(tax_correction(order));
        let before = desk.order(order);
        assert_eq!(before.refund_for_canceling(&[(line, 1)]), sent);
        desk.harness.ok(CancelUnits { order, lines: vec![(line, 1)] });
        assert_eq!(before.refundable() - desk.order(order).refundable(), sent, "{is_classified} {line}");
    }
}

#[test]
fn after_a_tax_correction_each_earlier_refund_finds_its_item() {
    let mut desk = shop(IssueOn::Payment, german_tax(false));
    desk.harness.active_version = VERSION;
    sell(&mut desk, "CUP", 1_000, None);
    let order = buy(&mut desk, to_berlin(&[("CUP", 4)]));
    for object in ["re_1", "re_2"] {
        hear(&mut desk, PaymentId::of(order, 1), None, object, 1_190);
    }
    let kind = AdjustmentKind::TaxCorrection(ExemptionProof::Certificate);
    desk.harness.ok(AdjustOrder { order, kind, note: None, expected: None, if_revision: None });
    for paid in [2_490, 2_490, 1_490] {
        desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
        assert_eq!(desk.order(order).refundable(), paid);
    }
}

/// The price with tax, the tax category and the quantity.
type Line = (i64, Option<&'static str>, u32);

const REDUCED: Option<&str> = Some("reduced");

/// Returns a paid order with these refunds from the dashboard.
fn refunded_outside(lines: [Line; 2], refunds: &[i64]) -> (Desk, OrderId) {
    let mut desk = shop(IssueOn::Payment, german_tax(true));
    desk.harness.active_version = VERSION;
    for (name, (price, category, _)) in ["CUP", "JUG"].into_iter().zip(lines) {
        sell(&mut desk, name, price, category);
    }
    let order = buy(&mut desk, to_berlin(&[("CUP", lines[0].2), ("JUG", lines[1].2)]));
    for (number, amount) in refunds.iter().enumerate() {
        hear(&mut desk, PaymentId::of(order, 1), None, &format!("re_{number}"), *amount);
    }
    (desk, order)
}

fn tax_correction(order: OrderId) -> AdjustOrder {
    let kind = AdjustmentKind::TaxCorrection(ExemptionProof::Certificate);
    AdjustOrder { order, kind, note: None, expected: None, if_revision: None }
}

/// Returns what the shop keeps of the money, apart from that for shipping.
fn kept(desk: &Desk, order: OrderId) -> i64 {
    let order = desk.order(order);
    order.refundable() - order.refundable_shipping()
}

#[test]
fn with_one_rate_refunds_find_their_items_after_a_tax_correction() {
    for (price, way) in (995..1_000).flat_map(|price| (0..5).map(move |way| (price, way))) {
        let (mut desk, order) = refunded_outside([(price, None, 2), (2_380, None, 1)], &[price, price]);
        if way > 2 {
            desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        }
        desk.harness.ok(tax_correction(order));
        // The tax of the refunds and that of the items are rounded separately.
        let corrected = kept(&desk, order);
        assert!((1_999..=2_001).contains(&corrected), "{price}: {corrected}");
        desk.harness.ok(take_back(way, order, (0, 1), 0));
        assert_eq!(kept(&desk, order), corrected, "{price} {way}");
        desk.harness.ok(take_back(way, order, (0, 1), i64::from(corrected > 2_000)));
        assert_eq!(kept(&desk, order), corrected.min(2_000), "{price} {way}");
    }
}

#[test]
fn a_refund_that_is_entered_as_a_price_reduction_after_a_tax_correction_is_not_sent_again() {
    for (is_classified, line) in [(false, Some(0)), (true, Some(0)), (true, None)] {
        let lines = [(2_380, None, 1), (1_190, None, 1)];
        let (mut desk, order) = corrected_after(lines, &[595, 238], if is_classified { 2 } else { 0 });
        let kind = AdjustmentKind::PriceReduction { line, amount: 595 };
        desk.harness.ok(AdjustOrder { order, kind, note: None, expected: Some(595), if_revision: None });
        assert_eq!(kept(&desk, order), 2_300, "{is_classified} {line:?}");
        let after = desk.order(order);
        assert_eq!(after.reducible(0), if line.is_some() { 1_500 } else { 2_000 }, "{is_classified}");
        assert_eq!(after.refund_for_canceling(&[(1, 1)]), if is_classified { 800 } else { 1_000 });
    }
}

/// Corrects the tax of an order, and then classifies its first `classified` refunds as for items.
fn corrected_after(lines: [Line; 2], refunds: &[i64], classified: u8) -> (Desk, OrderId) {
    let (mut desk, order) = refunded_outside(lines, refunds);
    desk.harness.ok(tax_correction(order));
    for ordinal in 1..=classified {
        desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, ordinal), class: RefundClass::Items });
    }
    (desk, order)
}

/// Reduces the price of a line. Returns what is sent, and what the line loses.
fn reduce(desk: &mut Desk, order: OrderId, line: u16, amount: i64) -> (i64, i64) {
    let before = desk.order(order);
    let kind = AdjustmentKind::PriceReduction { line: Some(line), amount };
    desk.harness.ok(AdjustOrder { order, kind, note: None, expected: Some(amount), if_revision: None });
    let after = desk.order(order);
    let invoiced: i64 = desk.documents(order).iter().map(|it| it.kind.sign() * it.total().amount).sum();
    assert_eq!(invoiced, after.refundable());
    (before.refundable() - after.refundable(), before.reducible(line) - after.reducible(line))
}

#[test]
fn with_two_rates_a_refund_that_is_entered_as_a_price_reduction_has_the_rate_of_its_line() {
    // At the average rate of 13 %, the correction leaves 4.73 of the first refund, and 5.27 of the second.
    for classified in 0..2 {
        for (line, refund, effect) in [(1, 535, (27, 500)), (0, 595, (0, 500)), (0, 11_900, (0, 10_000))] {
            let (mut desk, order) =
                corrected_after([(11_900, None, 1), (10_700, REDUCED, 1)], &[refund], classified);
            assert_eq!(reduce(&mut desk, order, line, refund), effect, "{classified} {refund}");
        }
    }
}

#[test]
fn refunds_are_entered_as_price_reductions_in_any_order() {
    for (classified, (refund, net)) in
        [0, 2].into_iter().flat_map(|it| [(333, 280), (2_000, 1_681), (1, 1)].map(|case| (it, case)))
    {
        for (refunds, first) in
            [([refund, 238], 0), ([refund, 238], 1), ([238, refund], 0), ([238, refund], 1)]
        {
            let (mut desk, order) =
                corrected_after([(2_380, None, 1), (1_190, None, 1)], &refunds, classified);
            for amount in [refunds[first], refunds[1 - first]] {
                let lost = if amount == refund { net } else { 200 };
                assert_eq!(
                    reduce(&mut desk, order, 0, amount),
                    (0, lost),
                    "{classified} {refunds:?} {first}"
                );
            }
            assert_eq!(reduce(&mut desk, order, 1, 238), (238, 238), "{classified} {refunds:?} {first}");
        }
    }
}

#[test]
fn a_classified_refund_does_not_keep_another_from_being_found_by_its_amount() {
    let lines = [(11_900, None, 2), (10_700, REDUCED, 2)];
    // The classified refund, the other one, and the steps: the line, the reduction, and what is sent.
    for (refunds, steps) in [
        ([1_190, 2_140], [(0, 1_190, 0), (1, 2_140, 106)]),
        ([1_070, 2_140], [(1, 2_140, 106), (1, 1_070, 53)]),
        ([2_140, 1_070], [(1, 1_070, 53), (1, 2_140, 106)]),
    ] {
        let (mut desk, order) = corrected_after(lines, &refunds, 1);
        let (mut taxed, other) = refunded_outside(lines, &refunds);
        taxed.harness.ok(ClassifyRefund { refund: RefundId::of(other, 1), class: RefundClass::Items });
        for (line, amount, sent) in steps {
            assert_eq!(reduce(&mut desk, order, line, amount).0, sent, "{refunds:?} {amount}");
            assert_eq!(reduce(&mut taxed, other, line, amount), (0, amount), "{refunds:?}");
        }
    }
    for way in 0..5 {
        let (mut desk, order) = refunded_outside(lines, &[11_900, 10_700]);
        desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Items });
        if way > 2 {
            desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        }
        for line in [1, 0] {
            desk.harness.ok(take_back(way, order, (line, 1), 0));
            assert_eq!(kept(&desk, order), 22_600, "{way} {line}");
        }
    }
}

#[test]
fn an_unclassified_refund_comes_before_a_classified_one_of_the_same_amount() {
    // The units of each step, and those of them that are sent. With three first, no refund matches, and two are deducted.
    for (way, steps) in
        (0..6).flat_map(|way| [[(2, 0), (1, 0), (1, 0)], [(3, 1), (2, 0), (1, 1)]].map(|it| (way, it)))
    {
        let (mut desk, order) = refunded_outside([(1_190, None, 7), (1_070, REDUCED, 1)], &[2_380, 2_380]);
        desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Items });
        if way > 2 {
            desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        }
        for (units, sent) in steps {
            let before = kept(&desk, order);
            if way == 5 {
                reduce(&mut desk, order, 0, 1_190 * i64::from(units));
            } else {
                desk.harness.ok(take_back(way, order, (0, units), 1_190 * sent));
            }
            assert_eq!(before - kept(&desk, order), 1_190 * sent, "{way} {steps:?} {units}");
        }
    }
}

#[test]
fn items_pass_to_the_classified_refunds_when_their_match_turns_out_to_be_goodwill() {
    // The classified refunds, and how many further units they pay for.
    let cases: [(&[i64], i64); 3] = [(&[2_380], 0), (&[1_190, 1_190], 0), (&[3_570], 1)];
    // The tax is corrected never, before the items are entered, or afterwards.
    for (way, corrected) in (0..5).flat_map(|way| [None, Some(0), Some(1)].map(|step| (way, step))) {
        for (classified, paid_units) in cases {
            let (mut desk, order) =
                refunded_outside([(1_190, None, 9), (1_190, None, 1)], &[&[2_380], classified].concat());
            let classify = |ordinal, class| ClassifyRefund { refund: RefundId::of(order, ordinal), class };
            for (ordinal, _) in (2..).zip(classified) {
                desk.harness.ok(classify(ordinal, RefundClass::Items));
            }
            if way > 2 {
                desk.harness.ok(FulfilOrder::new(order, Vec::new()));
            }
            if corrected == Some(0) {
                desk.harness.ok(tax_correction(order));
            }
            desk.harness.ok(take_back(way, order, (0, 2), 0));
            if corrected == Some(1) {
                desk.harness.ok(tax_correction(order));
            }
            desk.harness.ok(classify(1, RefundClass::Goodwill));
            assert_eq!(desk.harness.refused(classify(1, RefundClass::Goodwill)).code, Code::Conflict);
            let before = kept(&desk, order);
            let sent = (3 - paid_units) * if corrected.is_some() { 1_000 } else { 1_190 };
            desk.harness.ok(take_back(way, order, (0, 3), sent));
            assert_eq!(before - kept(&desk, order), sent, "{way} {corrected:?} {classified:?}");
        }
    }
}

#[test]
fn a_match_is_not_goodwill_if_the_classified_refunds_cannot_pay_for_its_items() {
    let (mut desk, order) = refunded_outside([(1_190, None, 9), (1_190, None, 1)], &[2_380, 1_190]);
    desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 2), class: RefundClass::Items });
    desk.harness.ok(CancelUnits { order, lines: vec![(0, 2)] });
    let goodwill = ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Goodwill };
    let detail = desk.harness.refused(goodwill).detail;
    assert!(detail.contains("classify those first"), "{detail:?}");
}

#[test]
fn only_a_match_that_classified_refunds_could_have_paid_passes_to_them() {
    for is_reduction in [false, true] {
        let (mut desk, order) = refunded_outside([(1_190, None, 9), (1_190, None, 1)], &[2_380, 2_380]);
        desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 2), class: RefundClass::Items });
        let goodwill = ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Goodwill };
        if is_reduction {
            reduce(&mut desk, order, 0, 2_380);
            desk.harness.ok(goodwill);
        } else {
            let mut plain = refund(order, &[], &[]);
            plain.refund.amount = Some(2_380);
            desk.harness.ok(plain);
            assert_eq!(desk.harness.refused(goodwill).code, Code::Conflict);
        }
        let sent = desk.order(order).refund_for_canceling(&[(1, 1)]);
        assert_eq!(sent, if is_reduction { 1_190 } else { 0 });
    }
}

#[test]
fn with_two_rates_a_tax_correction_waits_for_the_items_of_a_refund() {
    let cases: [([Line; 2], &[i64], i64); 5] = [
        ([(11_900, None, 1), (16_050, REDUCED, 1)], &[11_900], 15_000),
        ([(11_900, None, 1), (16_050, REDUCED, 1)], &[11_800], 15_000),
        ([(11_900, None, 1), (16_050, REDUCED, 1)], &[6_000, 5_900], 15_000),
        ([(10_700, REDUCED, 2), (11_900, None, 2)], &[10_700, 10_700], 20_000),
        ([(5_950, None, 2), (16_050, REDUCED, 1)], &[11_900], 15_000),
    ];
    for (lines, refunds, rest) in cases {
        let (mut desk, order) = refunded_outside(lines, refunds);
        for (ordinal, _) in (1..).zip(refunds) {
            desk.harness
                .ok(ClassifyRefund { refund: RefundId::of(order, ordinal), class: RefundClass::Items });
        }
        for _ in 0..lines[0].2 {
            assert_eq!(desk.harness.refused(tax_correction(order)).code, Code::Conflict);
            desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
        }
        desk.harness.ok(tax_correction(order));
        assert_eq!(kept(&desk, order), rest, "{lines:?} {refunds:?}");
    }
}

#[test]
fn a_refund_that_nobody_has_classified_counts_as_goodwill_in_a_tax_correction() {
    let corrected = |active_version, class: Option<RefundClass>| {
        let (mut desk, order) = refunded_outside([(11_900, None, 1), (16_050, REDUCED, 1)], &[11_900]);
        desk.harness.active_version = active_version;
        if let Some(class) = class {
            desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 1), class });
        }
        desk.harness.ok(tax_correction(order));
        desk.order(order)
    };
    // Clients of 0.4.0 cannot classify, and get what they got then.
    let released = corrected(10, None);
    let goodwill = corrected(VERSION, Some(RefundClass::Goodwill));
    assert_eq!(corrected(VERSION, None).refundable(), released.refundable());
    assert_eq!(goodwill.refundable(), released.refundable());
    assert_eq!(goodwill.refund_for_canceling(&[(0, 1)]), 10_000);
}

#[test]
fn with_two_rates_a_refund_finds_its_items_by_their_price_with_tax() {
    // Both lines cost 100.00 without tax. The average rate makes 107.00 worth less than that, and 119.00 more.
    for (line, refund, way) in (0..5).flat_map(|way| [(0, 11_900, way), (1, 10_700, way)]) {
        let (mut desk, order) = refunded_outside([(11_900, None, 1), (10_700, REDUCED, 1)], &[refund]);
        if way > 2 {
            desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        }
        desk.harness.ok(tax_correction(order));
        let before = desk.order(order);
        let corrected = kept(&desk, order);
        let sent = if line == 1 { corrected - 10_000 } else { 0 };
        assert_eq!(sent > 0, line == 1);
        if way == 0 {
            assert_eq!(before.refund_for_canceling(&[(line, 1)]), sent);
            // The other line has the same net price, but another price with tax.
            assert_eq!(before.refund_for_canceling(&[(1 - line, 1)]), 10_000.min(before.refundable()));
        }
        desk.harness.ok(take_back(way, order, (line, 1), sent));
        let after = desk.order(order);
        assert_eq!(before.refundable() - after.refundable(), sent, "{line} {way}");
        assert!(!after.refunds.iter().any(|it| it.is_unassigned()), "{line} {way}");
    }
}

#[test]
fn a_refund_does_not_pay_for_items_that_have_its_net_amount_at_the_average_rate() {
    for refund in 11_290..11_310 {
        let (mut desk, order) = refunded_outside([(11_900, None, 1), (10_700, REDUCED, 1)], &[refund]);
        desk.harness.ok(tax_correction(order));
        let after = desk.order(order);
        assert_eq!(after.refund_for_canceling(&[(0, 1)]), 10_000.min(after.refundable()), "{refund}");
    }
}

#[test]
fn two_refunds_with_one_id_stay_apart() {
    let (mut desk, payment) = paid();
    desk.harness.ok(RequestRefund { payment, amount: Some(300) });
    hear(&mut desk, payment, Some(1), "re_lost", 500);
    hear(&mut desk, payment, Some(1), "re_new", 300);
    check(&desk, payment, &[(300, Succeeded), (500, Succeeded)], 0);
}

#[test]
fn a_refund_that_may_still_succeed_is_not_replaced() {
    let (mut desk, payment) = paid();
    for _ in 0..2 {
        desk.harness.ok(RequestRefund { payment, amount: Some(900) });
    }
    desk.send(payment, Operation::Refund, 1);
    desk.send(payment, Operation::Refund, 2);
    hear(&mut desk, payment, None, "re_3", 500);
    check(&desk, payment, &[(900, Sending), (900, Sending)], 1);
    hear(&mut desk, payment, Some(1), "re_1", 900);
    hear(&mut desk, payment, None, "re_3", 500);
    check(&desk, payment, &[(900, Succeeded), (900, Failed), (500, Succeeded), (598, Created)], 0);
}

/// Returns one of five commands that give money back for units. The last two are for shipped ones.
fn take_back(way: u8, order: OrderId, (line, quantity): (u16, u32), sent: i64) -> Command {
    let units = vec![(line, quantity)];
    match way {
        0 => CancelUnits { order, lines: units }.into(),
        1 => edit(order, &[], &units).into(),
        2 => refund(order, &[], &units).into(),
        3 => refund(order, &units, &[]).into(),
        _ => CreateReturn {
            order,
            lines: vec![WantedLine { line, quantity, reason: None, note: None }],
            receipt: Some(Receipt { lines: Vec::new(), restock: true, location: None }),
            refund: Some(ReturnRefund { expected: Some(sent), ..ReturnRefund::default() }),
            message: None,
        }
        .into(),
    }
}

#[test]
fn items_of_the_same_value_are_not_refunded_twice() {
    for way in 0..5 {
        let (mut desk, _) = paid();
        desk.issue_invoices(IssueOn::Payment);
        let order = desk.place(lines(&[("TEA-1", 2), ("POT-1", 1)]));
        let payment = PaymentId::of(order, 1);
        let pot = vec![(1, 1)];
        desk.pay(order);
        if way >= 3 {
            desk.harness.ok(FulfilOrder::new(order, pot.clone()));
        }
        hear(&mut desk, payment, Some(1), "re_pot", 4_500);
        desk.harness.ok(take_back(way, order, pot[0], 0));
        hear(&mut desk, payment, Some(1), "re_pot", 4_500);
        desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
        check(&desk, payment, &[(4_500, Failed), (4_500, Succeeded), (999, Created)], 0);
        let purpose = desk.order(order).refunds[1].purpose.clone().unwrap();
        assert_eq!((purpose.lines[0].quantity, purpose.lines[0].amount), (1, 4_500), "{way}");
    }
}

/// Returns an order of two teas and two pots, for which a dashboard refund of one pot has failed.
fn failed_in_the_dashboard(has_shipped: bool) -> (Desk, OrderId) {
    let (mut desk, _) = paid();
    desk.issue_invoices(IssueOn::Payment);
    let order = desk.place(lines(&[("TEA-1", 2), ("POT-1", 2)]));
    desk.pay(order);
    if has_shipped {
        desk.harness.ok(FulfilOrder::new(order, Vec::new()));
    }
    for status in [RefundStatus::Pending, RefundStatus::Failed] {
        let report = RefundReport { status, ..dashboard_refund(PaymentId::of(order, 1), "re_failed", 4_500) };
        desk.observe(Report::Refund(report), Source::Webhook);
    }
    (desk, order)
}

/// Returns what has gone back or is on its way, what is still owed, and what credit notes have credited.
fn money_back(desk: &Desk, id: OrderId) -> (i64, i64, i64) {
    let order = desk.order(id);
    let invoiced: i64 = desk.documents(id).iter().map(|it| it.kind.sign() * it.total().amount).sum();
    (order.refunding(), not_given_back(&order, 0), order.captured() - invoiced)
}

#[test]
fn items_of_its_value_repeat_a_dashboard_refund_that_has_failed() {
    for way in 0..5 {
        let (mut desk, order) = failed_in_the_dashboard(way >= 3);
        desk.harness.ok(take_back(way, order, (0, 1), 999));
        assert_eq!(money_back(&desk, order), (999, 4_500, 5_499), "{way}");
        desk.harness.ok(take_back(way, order, (1, 1), 4_500));
        assert_eq!(money_back(&desk, order), (5_499, 0, 5_499), "{way}");
        desk.harness.ok(take_back(way, order, (1, 1), 4_500));
        assert_eq!(money_back(&desk, order), (9_999, 0, 9_999), "{way}");
    }
}

#[test]
fn a_failed_refund_that_was_repeated_in_the_dashboard_stays_paid_when_staff_enter_it() {
    for way in 0..6 {
        let (mut desk, order) = failed_in_the_dashboard(way >= 3);
        hear(&mut desk, PaymentId::of(order, 1), None, "re_again", 4_500);
        let plain = RefundOrder { order, amount: Some(4_500), items: Default::default() };
        desk.harness.ok(if way < 5 { take_back(way, order, (1, 1), 0) } else { plain.into() });
        assert_eq!(money_back(&desk, order), (4_500, 0, 4_500), "{way}");
    }
}

#[test]
fn a_failed_dashboard_refund_that_staff_have_repeated_still_finds_its_items() {
    for (way, retry) in (0..6).flat_map(|way| (0..6).map(move |retry| (way, retry))) {
        let (mut desk, order) = failed_in_the_dashboard(way >= 3);
        let payment = PaymentId::of(order, 1);
        let again = RequestRefund { payment, amount: Some(4_500) };
        desk.harness.ok(match retry {
            0 => RefundOrder { order, amount: Some(4_500), items: Default::default() }.into(),
            1 => MarkRefundSent { refund: RefundId::of(order, 1) }.into(),
            _ => Command::from(again.clone()),
        });
        match retry {
            2 => {
                _ = desk
                    .harness
                    .ok(ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Items })
            }
            3 => hear(&mut desk, payment, None, "re_again", 4_500),
            4 => {
                desk.observe(
                    refund_report(RefundId::of(order, 2), RefundStatus::Failed, 4_500),
                    Source::Webhook,
                );
                desk.harness.ok(again);
            }
            _ => {}
        }
        if way < 5 {
            desk.harness.ok(take_back(way, order, (1, 1), 0));
        } else {
            reduce(&mut desk, order, 1, 4_500);
        }
        assert_eq!(money_back(&desk, order), (4_500, 0, 4_500), "{way} {retry}");
        if way < 5 {
            desk.harness.ok(take_back(way, order, (1, 1), 4_500));
            assert_eq!(money_back(&desk, order), (9_000, 0, 9_000), "{way} {retry}");
        }
    }
}

#[test]
fn a_retry_need_not_have_the_amount_of_the_failed_dashboard_refund() {
    // The shop's own refund of a tea fails too.
    for (retries, owed) in [(&[5_499][..], 0), (&[2_000, 3_499], 0), (&[2_000], 3_499)] {
        let (mut desk, order) = failed_in_the_dashboard(true);
        desk.harness.ok(take_back(4, order, (0, 1), 999));
        desk.observe(refund_report(RefundId::of(order, 2), RefundStatus::Failed, 999), Source::Webhook);
        for &amount in retries {
            desk.harness.ok(RequestRefund { payment: PaymentId::of(order, 1), amount: Some(amount) });
        }
        desk.harness.ok(take_back(4, order, (1, 1), 0));
        assert_eq!(money_back(&desk, order), (5_499 - owed, owed, 5_499), "{retries:?}");
    }
}

#[test]
fn the_items_of_a_canceled_order_are_not_put_on_a_smaller_dashboard_refund() {
    let (mut desk, payment) = paid();
    desk.harness.ok(CancelOrder { order: payment.order(), caller: Caller::Staff });
    hear(&mut desk, payment, None, "re_1", 500);
    let units = |refund: &Refund| refund.purpose.iter().flat_map(|it| &it.lines).map(|it| it.quantity).sum();
    assert_eq!(Vec::<u32>::from_iter(desk.order(payment.order()).refunds[1..].iter().map(units)), [0, 2]);
}

#[test]
fn a_refund_is_assigned_once_and_only_to_items_of_its_value() {
    let (mut desk, _) = paid();
    let order = desk.place(lines(&[("TEA-1", 6)]));
    let payment = PaymentId::of(order, 1);
    desk.pay(order);
    hear(&mut desk, payment, None, "re_tea", 999);
    for (units, refunded) in [(2, 3), (1, 3), (1, 4)] {
        desk.harness.ok(CancelUnits { order, lines: vec![(0, units)] });
        assert_eq!(desk.order(order).refunding(), refunded * 999);
    }
}

#[test]
fn staff_say_what_a_refund_was_for() {
    use RefundClass::{Goodwill, Items};
    // The refunds in the dashboard; then the teas of each step, and what is sent for them.
    let cases = [
        (vec![(999, Items), (999, Items)], [(2, 0), (1, 999)]),
        (vec![(999, Goodwill)], [(1, 999), (1, 999)]),
        (vec![(999, Goodwill), (1_500, Items)], [(1, 0), (2, 1_497)]),
    ];
    for (way, (refunds, steps)) in (0..5).flat_map(|way| cases.iter().map(move |case| (way, case))) {
        let (mut desk, _) = paid();
        desk.issue_invoices(IssueOn::Payment);
        let order = desk.place(lines(&[("TEA-1", 6)]));
        desk.pay(order);
        if way >= 3 {
            desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        }
        for (ordinal, &(amount, class)) in (1..).zip(refunds) {
            hear(&mut desk, PaymentId::of(order, 1), None, &format!("re_{ordinal}"), amount);
            desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, ordinal), class });
        }
        let mut kept = 6;
        for &(units, sent) in steps {
            let before = desk.order(order).refunding();
            desk.harness.ok(take_back(way, order, (0, units), sent));
            kept -= units;
            let found = desk.order(order);
            assert_eq!(found.refunding() - before, sent, "{way} {refunds:?}");
            assert_eq!(found.priced_units(&found.lines[0]) - found.refunded_units(0), kept);
            let invoiced: i64 =
                desk.documents(order).iter().map(|it| it.kind.sign() * it.total().amount).sum();
            assert_eq!(invoiced, found.refundable());
        }
    }
}

#[test]
fn items_that_were_refunded_outside_do_not_pay_for_others() {
    for way in 0..3 {
        let (mut desk, payment) = paid();
        let mut order = payment.order();
        hear(&mut desk, payment, None, "re_tea", 999);
        desk.harness.ok(ClassifyRefund { refund: RefundId::of(order, 1), class: RefundClass::Items });
        if way == 0 {
            desk.harness.ok(edit(order, &[("POT-1", 1)], &[(0, 1)]));
        } else if way == 1 {
            desk.harness.ok(edit(order, &[("POT-1", 1)], &[]));
            desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
        } else {
            desk.mix_test_money();
            desk.harness.ok(FulfilOrder::new(order, Vec::new()));
            desk.harness.ok(scenario::take_back(
                order,
                (0, 1),
                Some(scenario::products::line("POT-1", 1, &[])),
            ));
            order = desk.order(order).returns[0].settlement.as_ref().unwrap().exchange.unwrap();
        }
        assert_eq!(
            (desk.order(order).due(), desk.order(payment.order()).refunds[0].deductible()),
            (4_500, 0),
            "{way}"
        );
    }
}

#[test]
fn an_unsent_refund_takes_a_lost_one_of_its_amount() {
    let (mut desk, payment) = paid();
    desk.harness.ok(CancelUnits { order: payment.order(), lines: vec![(0, 1)] });
    hear(&mut desk, payment, Some(2), "re_lost", 999);
    check(&desk, payment, &[(999, Succeeded)], 0);
}

#[test]
fn a_refund_that_the_dashboard_had_made_says_so_and_pays_for_nothing_else() {
    for (version, origin) in [(10, RefundOrigin::Shop), (VERSION, RefundOrigin::Provider)] {
        for has_items in [false, true] {
            let (mut desk, payment) = paid();
            desk.harness.active_version = version;
            let cancel = CancelUnits { order: payment.order(), lines: vec![(0, 1)] };
            let request = RequestRefund { payment, amount: Some(999) };
            desk.harness.ok(if has_items { Command::from(cancel.clone()) } else { request.into() });
            hear(&mut desk, payment, None, "re_1", 999);
            assert_eq!(desk.order(payment.order()).refunds[0].origin, origin);
            desk.harness.ok(cancel);
            check(&desk, payment, &[(999, Succeeded), (999, Created)], 0);
        }
    }
}

#[test]
fn a_sent_refund_takes_one_of_its_amount_that_has_left_no_room_for_it() {
    for (way, status) in
        (0..5).flat_map(|way| [RefundStatus::Succeeded, RefundStatus::Pending].map(|it| (way, it)))
    {
        let (mut desk, _) = paid();
        desk.issue_invoices(IssueOn::Payment);
        let order = desk.place(lines(&[("TEA-1", 2), ("POT-1", 1)]));
        let payment = PaymentId::of(order, 1);
        desk.pay(order);
        if way >= 3 {
            desk.harness.ok(FulfilOrder::new(order, vec![(1, 1)]));
        }
        desk.harness.ok(take_back(way, order, (1, 1), 4_500));
        desk.send(payment, Operation::Refund, 1);
        // The worker reports what it has found, and then the refusal.
        let found = RefundReport { status, ..dashboard_refund(payment, "re_pot", 4_500) };
        desk.observe(Report::Refund(found), Source::Poll);
        desk.refuse(payment, Operation::Refund, 1);
        assert!(!has_failed_refund(&desk.order(order)), "{way} {status:?}");
        hear(&mut desk, payment, None, "re_pot", 4_500);
        check(&desk, payment, &[(4_500, Succeeded)], 0);
        let invoiced: i64 = desk.documents(order).iter().map(|it| it.kind.sign() * it.total().amount).sum();
        assert_eq!((invoiced, desk.order(order).refundable()), (1_998, 1_998), "{way} {status:?}");
    }
}

#[test]
fn a_sent_refund_that_may_still_succeed_does_not_take_one_of_its_amount() {
    let (mut desk, payment) = paid();
    desk.harness.ok(RequestRefund { payment, amount: Some(999) });
    desk.send(payment, Operation::Refund, 1);
    hear(&mut desk, payment, None, "re_other", 999);
    check(&desk, payment, &[(999, Sending), (999, Succeeded)], 0);
}
