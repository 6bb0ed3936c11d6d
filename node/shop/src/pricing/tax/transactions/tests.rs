use serde_json::{from_value, json};
use storage::Read;

use super::{TaxCall, TaxCallError, TaxCalls, TaxRequest};
use crate::ids::{OrderId, PaymentId, RefundId};
use crate::order::testing::{Desk, fence, lines, refund_report};
use crate::payment::{Operation, RefundOrder, RefundStatus, Source};
use crate::pricing::tax::problems::{TaxProblemKind, recent};
use crate::pricing::tax::{ExternalTax, TaxLine};
use crate::pricing::{ReportTaxCall, RulesCache, SetTax};

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Places an order of 45.00 with a tax of 4.50 at this active version, and pays it by card at version 9 or later.
fn sell(version: u32) -> (Desk, OrderId) {
    let mut shop = Desk::new();
    shop.harness.active_version = version;
    let table = json!({"home": "DE", "prices_include_tax": false, "provider": "outside"});
    shop.harness.ok(SetTax { table: from_value(table).unwrap() });
    let mut order = lines(&[("POT-1", 1)]);
    let rules = RulesCache::default().get(&shop.harness.view()).unwrap();
    let question = order
        .quote(
            &shop.harness.view(),
            &rules,
            crate::pricing::Occasion {
                now: shop.harness.now(),
                active_version: shop.harness.active_version,
                actor: crate::Actor::Guest,
            },
        )
        .unwrap()
        .tax_question
        .unwrap()
        .hash();
    let tax: TaxLine =
        from_value(json!({"name": "VAT", "percent": "10", "area": "DE", "net": 4500, "amount": 450}))
            .unwrap();
    let id = "taxcalc_1".to_owned();
    let taxes = vec![tax];
    order.checkout.outside_tax =
        Some(ExternalTax { id, question, lines: vec![450], shipping: 0, taxes, shipping_excess: 0 });
    let order = shop.place(order);
    shop.harness.active_version = version.max(9);
    assert_eq!(call(&shop, order), None);
    shop.pay(order);
    (shop, order)
}

fn call(shop: &Desk, order: OrderId) -> Option<TaxCall> {
    shop.harness.view().get::<TaxCalls>(&order).unwrap()
}

fn report(shop: &mut Desk, order: OrderId, result: Result<&str, TaxCallError>) -> ReportTaxCall {
    let TaxCall { number, failures, .. } = call(shop, order).unwrap();
    let report = ReportTaxCall { fence: fence(), order, number, failures, result: result.map(str::to_owned) };
    shop.harness.ok(report.clone());
    report
}

fn error(is_refusal: bool) -> Result<&'static str, TaxCallError> {
    Err(TaxCallError { detail: "status 400".into(), is_refusal, is_stored: true })
}

#[test]
fn orders_of_earlier_versions_are_not_recorded() {
    let (shop, order) = sell(8);
    assert_eq!(call(&shop, order), None);
}

#[test]
fn a_sandbox_order_is_not_recorded_while_test_money_is_separate() {
    let (mut shop, order) = sell(10);
    assert_eq!(call(&shop, order), None);
    shop.mix_test_money();
    shop.harness.ok(crate::order::FulfilOrder::new(order, Vec::new()));
    assert!(call(&shop, order).is_some());

    // A sale that is already recorded is still reversed.
    let (mut shop, order) = sell(9);
    report(&mut shop, order, Ok("tax_1"));
    shop.harness.active_version = 10;
    shop.harness.ok(crate::order::CancelOrder { order, caller: crate::actor::Caller::Staff });
    assert_eq!(call(&shop, order).unwrap().request, TaxRequest::Cancel { transaction: "tax_1".into() });
}

#[test]
fn only_a_refund_that_succeeded_is_reversed() {
    let (mut shop, order) = sell(9);
    let sale = report(&mut shop, order, Ok("tax_1"));
    for (ordinal, status) in [(1, RefundStatus::Failed), (2, RefundStatus::Succeeded)] {
        shop.harness.ok(RefundOrder { order, amount: Some(1100), items: Default::default() });
        assert_eq!(call(&shop, order), None);
        shop.send(PaymentId::of(order, 1), Operation::Refund, ordinal.into());
        shop.observe(refund_report(RefundId::of(order, ordinal), status, 1100), Source::Answer);
    }
    // A repeated report is not taken for that of the next call.
    shop.harness.ok(sale);
    let TaxRequest::Reverse { shares, .. } = call(&shop, order).unwrap().request else {
        panic!("no reversal")
    };
    assert_eq!((shares[0].total, shares[0].tax), (1100, 100));
    report(&mut shop, order, Ok("tax_2"));
    assert_eq!(call(&shop, order), None);
}

#[test]
fn a_reversal_that_no_longer_holds_is_canceled() {
    let (shop, id) = sell(9);
    let order = shop.order(id);
    let reversals = vec![("tax_2".to_owned(), vec![1100, 0])];
    let mut record = super::TaxRecord { sale: Some("tax_1".into()), reversals, calls: 2 };
    let cancel = TaxRequest::Cancel { transaction: "tax_2".into() };
    assert_eq!(record.next(&order), Some(cancel.clone()));
    record.add(&order, cancel, "tax_3".into());
    assert_eq!(record.next(&order), None);
}

#[test]
fn a_refused_call_is_given_up_after_three_days() {
    let (mut shop, order) = sell(9);
    let first = report(&mut shop, order, error(true));
    shop.harness.ok(first);
    assert_eq!(call(&shop, order).map(|call| (call.failures, call.spent_keys)), Some((1, 1)));
    shop.harness.pass_millis(3 * DAY_MILLIS);
    report(&mut shop, order, error(false));
    report(&mut shop, order, error(true));
    assert_eq!(call(&shop, order), None);
    let problems = recent(&shop.harness.view(), shop.harness.now()).unwrap();
    assert_eq!(
        (problems[0].kind, &problems[0].orders),
        (TaxProblemKind::TransactionFailed, &vec![shop.order(order).number])
    );
    shop.harness.pass_millis(DAY_MILLIS);
    assert_eq!(recent(&shop.harness.view(), shop.harness.now()).unwrap(), []);
}

#[test]
fn reversals_follow_the_ledger_in_which_a_failed_refund_stays_owed() {
    for status in [RefundStatus::Succeeded, RefundStatus::Failed] {
        let (mut shop, order) = sell(9);
        report(&mut shop, order, Ok("tax_1"));
        shop.harness.active_version = crate::version::LEDGER_SINCE;
        shop.harness.ok(RefundOrder { order, amount: Some(1100), items: Default::default() });
        shop.observe(refund_report(RefundId::of(order, 1), status, 1100), Source::Webhook);
        let TaxRequest::Reverse { shares, .. } = call(&shop, order).unwrap().request else {
            panic!("no reversal")
        };
        assert_eq!((shares[0].total, shares[0].tax), (1100, 100));
        report(&mut shop, order, Ok("tax_2"));
        assert_eq!(call(&shop, order), None);
    }
}
