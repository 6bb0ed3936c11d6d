//! A bought gift card exists once, and is never worth more than the shop has kept for it.

use serde_json::{from_value, json};
use storage::Read;

use crate::actor::Caller;
use crate::catalog::CreateProduct;
use crate::catalog::commands::fixtures::tea;
use crate::ids::{OrderId, PaymentId};
use crate::order::testing::{Desk, card, edit, fence, lines, refund};
use crate::order::{
    CancelOrder, FulfilOrder, FulfilmentStatus, IssueGiftCards, PlaceOrder, SealedCode, Status, gift_cards,
};
use crate::payment::gift_card::{self, GiftCode};
use crate::payment::{
    CaptureMode, Choice, Dispute, DisputeStatus, ObserveDispute, Operation, PaymentStatus, Provider,
    RefundOrder,
};
use crate::pricing::tax::transactions::TaxCalls;
use crate::pricing::tax::{ExternalTax, TaxReason};
use crate::pricing::{Occasion, RulesCache, SetTax};
use crate::{Actor, Code, Currency, Money};

/// Sells `GIFT` at 50.00.
fn shop() -> Desk {
    let mut shop = Desk::new();
    shop.harness.active_version = 9;
    let mut content = tea("gift", "GIFT");
    content.details.is_gift_card = true;
    content.variants[0].prices = vec![Money::new(5000, Currency::EUR)];
    shop.harness.ok(CreateProduct { content });
    shop
}

/// Returns the command that a worker would send now. The hashes of the codes are `0`, `1` and so on.
fn issue(shop: &Desk, order: OrderId) -> IssueGiftCards {
    let found = shop.order(order);
    let units = found.gift_card_lines().map(|(_, line)| line.quantity).sum();
    let sealed = |unit: u32| SealedCode {
        code: GiftCode { hash: unit.to_string(), ending: "H6WN".into() },
        mail: vec![1],
    };
    IssueGiftCards {
        fence: fence(),
        order,
        if_revision: found.revision,
        cards: (0..units).map(sealed).collect(),
    }
}

fn bought(wanted: &[(&str, u32)]) -> (Desk, OrderId) {
    let mut shop = shop();
    let order = shop.place(lines(wanted));
    shop.pay(order);
    shop.harness.ok(issue(&shop, order));
    (shop, order)
}

/// Returns the balance of each of the order's cards, and whether it is disabled.
fn cards(shop: &Desk, order: OrderId) -> Vec<(i64, bool)> {
    let order = shop.order(order);
    let view = shop.harness.view();
    let found =
        order.lines.iter().flat_map(|line| line.issued_cards()).map(|id| gift_card::get(&view, *id).unwrap());
    found.map(|card| (card.balance.amount, card.is_disabled)).collect()
}

fn with_first_card(wanted: &[(&str, u32)]) -> PlaceOrder {
    let payment = Some(Choice { provider: Provider::GiftCard, method: "0".into(), capture: None });
    PlaceOrder { payment, ..lines(wanted) }
}

fn amount(order: OrderId, amount: Option<i64>) -> RefundOrder {
    RefundOrder { order, amount, items: Default::default() }
}

#[test]
fn each_unit_is_issued_once_and_only_after_the_capture() {
    let mut shop = shop();
    let order = shop.place(PlaceOrder { payment: Some(card(CaptureMode::Manual)), ..lines(&[("GIFT", 2)]) });
    let payment = PaymentId::of(order, 1);
    shop.send(payment, Operation::Authorize, 1);
    shop.see(payment, PaymentStatus::Authorized);
    let early = issue(&shop, order);
    shop.harness.ok(early.clone());
    assert_eq!((shop.order(order).status, cards(&shop, order)), (Status::Open, vec![]));
    assert_eq!(shop.harness.refused(FulfilOrder::new(order, vec![])).code, Code::Conflict);

    shop.see(payment, PaymentStatus::Captured);
    shop.harness.ok(early);
    assert_eq!(gift_cards::to_issue(&shop.harness.view(), 9).unwrap(), [order]);
    let command = issue(&shop, order);
    shop.harness.ok(command.clone());
    shop.harness.ok(command);
    shop.harness.ok(issue(&shop, order));
    assert_eq!(cards(&shop, order), [(5000, false); 2]);
    let done = shop.order(order);
    let view = shop.harness.view();
    assert_eq!((done.status, done.fulfilment_status()), (Status::Completed, FulfilmentStatus::Delivered));
    assert_eq!(crate::user::account_mails(&view, 9).unwrap().len(), 2);
    assert!(gift_cards::to_issue(&view, 9).unwrap().is_empty());
}

#[test]
fn a_refund_before_the_issue_leaves_no_card() {
    let mut shop = shop();
    let order = shop.place(lines(&[("GIFT", 1)]));
    shop.pay(order);
    shop.harness.ok(amount(order, None));
    shop.harness.ok(issue(&shop, order));
    assert!(
        cards(&shop, order).is_empty() && gift_cards::to_issue(&shop.harness.view(), 9).unwrap().is_empty()
    );
}

#[test]
fn only_what_is_not_spent_can_be_refunded() {
    let (mut shop, order) = bought(&[("GIFT", 2)]);
    let spent = shop.place(with_first_card(&[("POT-1", 1)]));
    assert!(shop.order(spent).is_test());
    shop.harness.ok(refund(order, &[(0, 1)], &[]));
    assert_eq!(cards(&shop, order), [(500, false), (0, true)]);
    for refused in
        [shop.harness.refused(refund(order, &[(0, 1)], &[])), shop.harness.refused(amount(order, None))]
    {
        assert!(
            refused.code == Code::AmountExceeded && refused.detail.starts_with("45.00 EUR"),
            "{refused:?}"
        );
    }
    shop.harness.ok(amount(order, Some(500)));
    assert_eq!(cards(&shop, order), [(0, true); 2]);
}

#[test]
fn goodwill_reaches_the_card_last_and_a_cancellation_takes_the_rest() {
    let (mut shop, order) = bought(&[("GIFT", 1), ("POT-1", 1)]);
    assert_eq!(shop.order(order).fulfilment_status(), FulfilmentStatus::Unfulfilled);
    assert_eq!(shop.harness.refused(edit(order, &[("GIFT", 1)], &[])).code, Code::InvalidValue);
    shop.harness.ok(amount(order, Some(4600)));
    assert_eq!(cards(&shop, order), [(4900, false)]);

    let spent = shop.place(with_first_card(&[("TEA-1", 1)]));
    let cancel = |order| CancelOrder { order, caller: Caller::Staff };
    assert_eq!(shop.harness.refused(cancel(order)).code, Code::AmountExceeded);
    shop.harness.ok(cancel(spent));
    shop.harness.ok(cancel(order));
    assert_eq!(cards(&shop, order), [(0, true)]);
}

#[test]
fn a_dispute_disables_the_card_until_it_is_won() {
    for (end, expected) in [(DisputeStatus::Won, (500, false)), (DisputeStatus::Lost, (0, true))] {
        let (mut shop, order) = bought(&[("GIFT", 1)]);
        shop.place(with_first_card(&[("POT-1", 1)]));
        let payment = PaymentId::of(order, 1);
        for (status, expected) in [(DisputeStatus::NeedsResponse, (500, true)), (end, expected)] {
            let amount = Money::new(5000, Currency::EUR);
            let reason = "fraudulent".into();
            shop.harness.ok(ObserveDispute {
                provider: Provider::Sandbox,
                payment: Some(payment),
                payment_object: format!("obj_{payment}"),
                dispute: Dispute { object: "du_1".into(), status, amount, reason, respond_by: None },
            });
            assert_eq!(cards(&shop, order), [expected]);
        }
    }
}

#[test]
fn a_gift_card_buys_no_gift_card_and_an_order_has_a_limit() {
    let (mut shop, _) = bought(&[("GIFT", 1)]);
    assert_eq!(
        shop.harness.refused(with_first_card(&[("GIFT", 1), ("TEA-1", 1)])).code,
        Code::GiftCardNotUsable
    );
    assert_eq!(shop.harness.refused(lines(&[("GIFT", 50), ("GIFT", 1)])).code, Code::InvalidValue);
    shop.place(lines(&[("GIFT", 50)]));
}

#[test]
fn the_tax_provider_learns_nothing_of_a_card_or_its_refund() {
    let mut shop = shop();
    let table = json!({"home": "DE", "prices_include_tax": false, "provider": "outside"});
    shop.harness.ok(SetTax { table: from_value(table).unwrap() });
    let mut place = lines(&[("GIFT", 1), ("POT-1", 1)]);
    let rules = RulesCache::default().get(&shop.harness.view()).unwrap();
    let occasion = Occasion { now: shop.harness.now(), active_version: 9, actor: Actor::Guest };
    let question = place.quote(&shop.harness.view(), &rules, occasion).unwrap().tax_question.unwrap();
    assert_eq!(Vec::from_iter(question.lines.iter().map(|line| line.amount)), [0, 4500]);
    let id = "taxcalc_1".to_owned();
    let question = question.hash();
    place.checkout.outside_tax = Some(ExternalTax {
        id,
        question,
        lines: vec![0, 0],
        shipping: 0,
        taxes: Vec::new(),
        shipping_excess: 0,
    });
    let order = shop.place(place);
    assert_eq!(shop.order(order).pricing.unwrap().lines[0].tax_reason, Some(TaxReason::GiftCard));
    shop.pay(order);
    shop.harness.ok(crate::pricing::ReportTaxCall {
        fence: fence(),
        order,
        number: 0,
        failures: 0,
        result: Ok("tax_1".into()),
    });
    shop.harness.ok(issue(&shop, order));
    shop.harness.ok(refund(order, &[(0, 1)], &[]));
    shop.send(PaymentId::of(order, 1), Operation::Refund, 1);
    let report = crate::order::testing::refund_report(
        crate::ids::RefundId::of(order, 1),
        crate::payment::RefundStatus::Succeeded,
        5000,
    );
    shop.observe(report, crate::payment::Source::Answer);
    assert_eq!(shop.order(order).refunds[0].state, crate::payment::RefundState::Succeeded);
    assert_eq!(shop.harness.view().get::<TaxCalls>(&order).unwrap(), None);
}
