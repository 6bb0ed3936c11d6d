//! Credits, refunds from the dashboard and disputes all meet in one balance.

use storage::Read;

use super::account::{Bought, Way};
use crate::actor::Caller;
use crate::ids::RefundId;
use crate::invoice::tests::goodwill;
use crate::order::testing::{Desk, dashboard_refund, edit, fence, lines, refund, refund_report};
use crate::order::{CancelOrder, CancelUnits, PlaceOrder};
use crate::payment::DisputeStatus::{Lost, NeedsResponse, WarningNeedsResponse, Won};
use crate::payment::RefundClass::{Goodwill, Items};
use crate::payment::RefundState::{self, Canceled, Created, Sending, Succeeded};
use crate::payment::gift_card::{self, GiftCode};
use crate::payment::{
    self, Choice, IssueGiftCard, Operation, Provider, RefundReport, RefundStatus, Source, WaitingBalances,
    has_failed_refund,
};
use crate::{Code, Currency, Money, Outcome, VERSIONS};

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Returns an order of 104.90.
fn five_cups() -> Bought {
    Bought::new(&[("CUP", 5)])
}

fn refunds(bought: &Bought) -> Vec<(i64, RefundState)> {
    bought.order().refunds.iter().map(|refund| (refund.amount, refund.state)).collect()
}

fn is_listed(bought: &Bought) -> bool {
    bought.desk.harness.view().contains::<WaitingBalances>(&bought.id).unwrap()
}

#[test]
fn one_refund_in_the_dashboard_pays_for_two_returns() {
    for answered_after in 0..3 {
        let mut bought = five_cups().ship(&[]);
        let outside = bought.hear(4_000);
        for returned in 0..3 {
            if returned == answered_after {
                assert!(is_listed(&bought));
                bought.answer(outside, Items);
            }
            let plan = bought.take_back(0, Way::Card).unwrap();
            assert_eq!(plan.refund(), if returned == 2 { 2_000 } else { 0 });
            assert_eq!(plan.waiting, if returned < answered_after { 2_000 } else { 0 });
        }
        assert_eq!(
            (bought.order().refunding(), bought.invoiced(), is_listed(&bought)),
            (6_000, 4_490, false)
        );
    }
}

#[test]
fn a_refund_in_the_dashboard_leaves_nothing_for_a_gift_card_or_an_exchange() {
    for way in [Way::GiftCard, Way::Exchange] {
        let mut bought = five_cups().ship(&[]);
        bought.hear(2_000);
        bought.take_back(0, way).unwrap();
        assert_eq!((bought.given_back(), bought.order().balance().waiting), (0, 2_000));
    }
}

#[test]
fn goodwill_in_the_dashboard_has_no_credit_note_until_it_is_explained_and_then_frees_the_return() {
    let mut bought = five_cups().ship(&[]);
    let outside = bought.hear(2_000);
    let balance = bought.order().balance();
    assert_eq!((bought.invoiced(), balance.unexplained, bought.order().uncredited()), (10_490, 2_000, 2_000));
    assert!(bought.order().is_paid());
    bought.take_back(0, Way::Card).unwrap();
    bought.answer(outside, Goodwill);
    assert_eq!(refunds(&bought), [(2_000, Succeeded), (2_000, Created)]);
    assert_eq!(bought.order().refunds[1].purpose.as_ref().unwrap().lines[0].quantity, 1);
    assert_eq!(bought.invoiced(), 6_490);

    // Until the money has left, staff can correct their answer.
    bought.answer(outside, Items);
    assert_eq!(refunds(&bought), [(2_000, Succeeded), (0, Canceled)]);
    assert_eq!((bought.invoiced(), bought.order().due()), (8_490, 0));
}

#[test]
fn a_tax_correction_between_a_refund_and_its_item_sends_the_tax_of_what_is_kept() {
    let mut bought = Bought::new(&[("BOOK", 1), ("LAMP", 1)]).ship(&[]);
    let outside = bought.hear(11_900);
    bought.desk.harness.ok(bought.tax_correction());
    bought.take_back(1, Way::Card).unwrap();
    bought.answer(outside, Items);
    assert_eq!((bought.given_back(), bought.order().balance().waiting), (756, 0));
}

#[test]
fn a_return_during_a_dispute_waits_for_the_decision() {
    for (decision, sent) in [(Lost, 0), (Won, 2_000)] {
        let mut bought = five_cups().ship(&[]);
        bought.dispute(10_490, NeedsResponse);
        assert_eq!(bought.take_back(0, Way::GiftCard).unwrap().waiting, 2_000);
        assert!(is_listed(&bought) && bought.order().refunds.is_empty());
        bought.dispute(10_490, decision);
        assert_eq!((bought.given_back(), is_listed(&bought)), (sent, false));
    }
    let mut bought = five_cups().ship(&[]);
    bought.dispute(10_490, WarningNeedsResponse);
    assert_eq!(bought.take_back(0, Way::GiftCard).unwrap_err().code, Code::Conflict);
    assert_eq!(bought.take_back(0, Way::Card).unwrap().refund(), 2_000);
}

#[test]
fn an_amount_that_waits_is_credited_without_a_refund() {
    let mut bought = five_cups();
    bought.hear(5_245);
    // It is all that is left, but it may be the same refund again.
    let outcome = bought.desk.harness.ok(goodwill(bought.id, Some(5_245)));
    assert!(matches!(outcome, Outcome::Payment(payment::Outcome::Credited(..))), "{outcome:?}");
    assert_eq!((bought.given_back(), bought.order().balance().waiting), (0, 5_245));
}

#[test]
fn a_failed_refund_is_not_repeated_while_the_dashboard_or_a_dispute_may_have_paid_it() {
    for is_disputed in [false, true] {
        let mut bought = five_cups().ship(&[]);
        bought.take_back(0, Way::Card).unwrap();
        bought
            .desk
            .observe(refund_report(RefundId::of(bought.id, 1), RefundStatus::Failed, 2_000), Source::Webhook);
        if is_disputed {
            bought.dispute(10_490, NeedsResponse);
        } else {
            bought.hear(2_000);
        }
        let harness = &mut bought.desk.harness;
        assert_eq!(harness.refused(refund(bought.id, &[(0, 1)], &[])).code, Code::Conflict);
        assert_eq!(harness.refused(goodwill(bought.id, Some(2_000))).code, Code::Conflict);
    }
}

#[test]
fn a_refund_that_proves_absent_is_sent_again_only_within_the_balance() {
    let mut bought = five_cups();
    bought.desk.harness.ok(CancelUnits { order: bought.id, lines: vec![(0, 1)] });
    let call = payment::Call { payment: bought.payment(), operation: Operation::Refund, sequence: 1 };
    bought.desk.send(call.payment, call.operation, call.sequence);
    bought.desk.harness.ok(payment::ReportKeptError { fence: fence(), call });
    bought.hear(500);
    bought.desk.harness.pass_millis(payment::ABSENT_CERTAIN_MILLIS);
    bought.desk.harness.ok(payment::ReportAbsent { fence: fence(), call });
    assert_eq!(refunds(&bought), [(0, Canceled), (500, Succeeded), (1_500, Created)]);
    assert_eq!(bought.order().balance().waiting, 500);
}

#[test]
fn a_refund_in_the_dashboard_lowers_what_is_not_sent_yet() {
    for is_sent in [false, true] {
        let mut bought = five_cups();
        bought.desk.harness.ok(CancelOrder { order: bought.id, caller: Caller::Staff });
        if is_sent {
            bought.desk.send(bought.payment(), Operation::Refund, 1);
        }
        bought.hear(490);
        assert_eq!(refunds(&bought), [(0, Canceled), (490, Succeeded), (10_000, Created)]);
        assert!(!is_listed(&bought));
    }
    let mut bought = five_cups();
    bought.desk.harness.ok(goodwill(bought.id, Some(2_000)));
    bought.desk.send(bought.payment(), Operation::Refund, 1);
    bought.hear(2_000);
    assert_eq!(refunds(&bought), [(2_000, Sending), (2_000, Succeeded)]);
    assert_eq!(bought.order().uncredited(), 2_000);
}

#[test]
fn two_refunds_with_one_id_stay_apart() {
    let mut bought = five_cups();
    bought.desk.harness.ok(goodwill(bought.id, Some(300)));
    bought.desk.send(bought.payment(), Operation::Refund, 1);
    for (object, amount) in [("re_lost", 500), ("re_new", 300)] {
        let refund = Some(RefundId::of(bought.id, 1));
        bought.report(&RefundReport { refund, ..dashboard_refund(bought.payment(), object, amount) });
    }
    assert_eq!(refunds(&bought), [(300, Succeeded), (500, Succeeded)]);
}

#[test]
fn a_failed_refund_keeps_its_credit_and_is_repeated_by_its_items() {
    let mut bought = Bought::new(&[("CUP", 2), ("LAMP", 1)]).ship(&[]);
    for (ordinal, line, amount) in [(1, 0, 2_000), (2, 1, 11_900)] {
        bought.take_back(line, Way::Card).unwrap();
        let failure = refund_report(RefundId::of(bought.id, ordinal), RefundStatus::Failed, amount);
        bought.desk.observe(failure, Source::Webhook);
    }
    let documents = bought.desk.documents(bought.id);
    for (line, owed) in [(1, 2_000), (0, 0)] {
        bought.desk.harness.ok(refund(bought.id, &[(line, 1)], &[]));
        assert_eq!(bought.order().balance().owed, owed);
    }
    assert_eq!((bought.given_back(), bought.desk.documents(bought.id)), (13_900, documents));
}

#[test]
fn an_item_that_was_refunded_in_the_dashboard_does_not_pay_for_another() {
    let mut bought = five_cups();
    let outside = bought.hear(2_000);
    bought.answer(outside, Items);
    bought.desk.harness.ok(edit(bought.id, &[("MUG", 1)], &[(0, 1)]));
    assert_eq!((bought.order().due(), bought.given_back()), (1_490, 0));
}

#[test]
fn goodwill_in_the_dashboard_beyond_the_first_order_comes_off_its_exchange() {
    let mut bought = Bought::new(&[("CUP", 1)]).ship(&[]);
    bought.take_back(0, Way::Exchange).unwrap();
    bought.desk.send(bought.payment(), Operation::Refund, 2);
    let outside = bought.hear(1_000);
    bought.answer(outside, Goodwill);
    let new = bought.order().returns[0].settlement.as_ref().unwrap().exchange.unwrap();
    assert_eq!(bought.desk.order(new).refunding(), 510);
    assert_eq!((bought.order().refunding(), bought.order().uncredited()), (2_490, 0));
}

#[test]
fn an_order_from_version_11_keeps_its_documents_and_its_open_question() {
    let mut bought = Bought::at_version(11, &[("CUP", 5)]);
    let outside = bought.hear(4_000);
    let documents = bought.desk.documents(bought.id);
    bought.desk.harness.active_version = VERSIONS.most;
    assert!(!bought.order().balance().needs_answer);
    for _ in 0..2 {
        bought.desk.harness.ok(CancelUnits { order: bought.id, lines: vec![(0, 1)] });
    }
    assert!(is_listed(&bought) && !has_failed_refund(&bought.order()));
    bought.answer(outside, Items);
    assert_eq!((bought.given_back(), bought.desk.documents(bought.id)), (0, documents));
}

/// Returns an order of 104.90 from version 11, whose refund for a cup of 20.00 has failed.
fn with_failed_refund_from_version_11(before_failure: impl FnOnce(&mut Bought)) -> Bought {
    let mut bought = Bought::at_version(11, &[("CUP", 5)]).ship(&[]);
    bought.take_back(0, Way::Card).unwrap();
    let report = |status| refund_report(RefundId::of(bought.id, 1), status, 2_000);
    let succeeded = report(RefundStatus::Succeeded);
    let failed = report(RefundStatus::Failed);
    bought.desk.observe(succeeded, Source::Webhook);
    before_failure(&mut bought);
    bought.desk.observe(failed, Source::Webhook);
    bought.desk.harness.active_version = VERSIONS.most;
    bought
}

#[test]
fn an_older_refund_in_the_dashboard_that_pays_a_failed_one_lowers_the_sale_once() {
    for (was_answered, answer, price) in
        [(false, Items, 8_490), (true, Items, 8_490), (true, Goodwill, 7_990)]
    {
        let mut bought = with_failed_refund_from_version_11(|bought| {
            let outside = bought.hear(500);
            if was_answered {
                bought.answer(outside, Items);
            }
        });
        assert_eq!(bought.invoiced(), 7_990);
        bought.answer(RefundId::of(bought.id, 2), answer);
        bought.desk.harness.ok(goodwill(bought.id, Some(bought.order().balance().owed)));
        assert_eq!((10_490 - bought.order().refunding(), bought.invoiced()), (price, price));
    }
}

#[test]
fn an_appeal_that_is_won_does_not_add_to_an_older_failed_refund() {
    for lost in [500, 9_000] {
        let mut bought = with_failed_refund_from_version_11(|_| {});
        bought.desk.harness.active_version = 11;
        bought.dispute(lost, Lost);
        bought.desk.harness.active_version = VERSIONS.most;
        bought.dispute(lost, Won);
        assert_eq!((bought.given_back() + bought.order().balance().owed, bought.invoiced()), (2_000, 8_490));
    }
}

#[test]
fn money_that_a_dispute_has_taken_does_not_pay_for_added_items() {
    for status in [NeedsResponse, Lost] {
        let mut bought = five_cups();
        bought.dispute(10_490, status);
        bought.desk.harness.ok(edit(bought.id, &[("CUP", 1)], &[(0, 1)]));
        bought.desk.harness.ok(CancelUnits { order: bought.id, lines: vec![(0, 1)] });
        assert_eq!(bought.desk.harness.refused(edit(bought.id, &[("CUP", 1)], &[])).code, Code::InvalidValue);
    }
}

#[test]
fn a_gift_card_pays_on_all_of_its_last_day() {
    let mut desk = Desk::new();
    desk.harness.active_version = 11;
    let code = GiftCode { hash: "ab".repeat(32), ending: "WXYZ".into() };
    let payment = Some(Choice { provider: Provider::GiftCard, method: code.hash.clone(), capture: None });
    let buy = || PlaceOrder { payment: payment.clone(), ..lines(&[("TEA-1", 1)]) };
    let expires_at = Some(desk.harness.now().plus_millis(DAY_MILLIS / 24));
    desk.harness.ok(IssueGiftCard { code, amount: Money::new(4_500, Currency::EUR), expires_at });
    desk.harness.pass_millis(DAY_MILLIS - 60_000);
    assert!(desk.try_place(buy()).is_err());
    desk.harness.active_version = VERSIONS.most;
    desk.place(buy());
    desk.harness.pass_millis(60_000);
    assert!(desk.try_place(buy()).is_err());
}

#[test]
fn a_refund_to_an_expired_gift_card_can_be_spent() {
    let mut desk = Desk::new();
    desk.harness.active_version = VERSIONS.most;
    let code = GiftCode { hash: "ab".repeat(32), ending: "WXYZ".into() };
    let payment = Some(Choice { provider: Provider::GiftCard, method: code.hash.clone(), capture: None });
    let expires_at = Some(desk.harness.now().plus_millis(DAY_MILLIS));
    desk.harness.ok(IssueGiftCard { code, amount: Money::new(4_500, Currency::EUR), expires_at });
    let order = desk.place(PlaceOrder { payment: payment.clone(), ..lines(&[("POT-1", 1)]) });
    desk.harness.pass_millis(30 * DAY_MILLIS);
    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
    desk.harness.pass_millis(89 * DAY_MILLIS);
    let next = desk.place(PlaceOrder { payment, ..lines(&[("POT-1", 1)]) });
    let card = desk.order(next).attempts[0].method.parse().unwrap();
    assert!(desk.order(next).is_paid());
    assert_eq!(gift_card::get(&desk.harness.view(), card).unwrap().balance.amount, 0);
}
