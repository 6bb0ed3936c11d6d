//! What the API's tests cannot bring about: money that comes late, and a response of a provider to another
//! cart.

use serde_json::{from_value, json};
use storage::{Read, Span};

use super::promotion::uses::{self, PromotionUses, Uses};
use super::tax::ExternalTax;
use super::{AddCodes, DeleteCodes, DeletePromotion, Occasion, PutPromotion, RulesCache, SetTax};
use crate::catalog::Backorder;
use crate::codes::Code;
use crate::order::testing::{Desk, fence, lines};
use crate::order::{EraseOrders, ExpireOrder, PlaceOrder, Status, payment_id};
use crate::payment::{Operation, PaymentStatus};

fn shop() -> Desk {
    let mut shop = Desk::new();
    shop.harness.active_version = 8;
    shop.sell("MUG", 1000, 10, Backorder::Refuse);
    shop
}

#[test]
fn late_money_reopens_an_order_only_if_its_use_is_still_free() {
    for is_taken in [false, true] {
        let mut shop = shop();
        let promotion =
            from_value(json!({"name": "once", "kind": "order_percentage", "percent": "10", "max_uses": 1}))
                .unwrap();
        shop.harness.ok(PutPromotion { promotion });
        let order = shop.place(lines(&[("MUG", 1)]));
        let payment = payment_id(order, 0);
        shop.send(payment, Operation::Authorize, 1);
        shop.refuse(payment, Operation::Authorize, 1);
        shop.harness.pass_millis(31 * 60_000);
        shop.harness.ok(ExpireOrder { fence: fence(), order });
        if is_taken {
            let other = shop.place(lines(&[("MUG", 1)]));
            shop.pay(other);
        }
        shop.see(payment, PaymentStatus::Captured);
        let expected = if is_taken { (Status::Expired, 900) } else { (Status::Open, 0) };
        assert_eq!((shop.order(order).status, shop.order(order).refunding()), expected);
        assert_eq!(
            uses::of(&shop.harness.view(), &"once".parse().unwrap()).unwrap(),
            Uses { held: 0, used: 1 }
        );
    }
}

#[test]
fn an_erasure_leaves_only_the_count_of_all_uses() {
    let mut shop = shop();
    shop.harness.active_version = crate::VERSIONS.most;
    shop.harness.actor = crate::Actor::Guest;
    let once = json!({"name": "once", "kind": "order_percentage", "percent": "10", "first_order": true, "guests": "allowed"});
    shop.harness.ok(PutPromotion { promotion: from_value(once).unwrap() });
    let order = shop.place(lines(&[("MUG", 1)]));
    let counters = |shop: &Desk| shop.harness.view().scan::<PromotionUses>(Span::all()).count();
    assert_eq!(counters(&shop), 2);
    shop.harness.actor = crate::Actor::System;
    shop.harness.ok(EraseOrders { orders: vec![order] });
    assert_eq!((counters(&shop), shop.order(order).promotion_uses.len()), (1, 1));
}

#[test]
fn a_provider_s_answer_is_void_once_the_price_has_changed() {
    let mut shop = shop();
    shop.harness.ok(SetTax {
        table: from_value(json!({"home": "DE", "prices_include_tax": true, "provider": "outside"})).unwrap(),
    });
    let mut order = lines(&[("MUG", 1)]);
    let rules = RulesCache::default().get(&shop.harness.view()).unwrap();
    let occasion = Occasion { now: shop.harness.now(), active_version: 8, actor: crate::Actor::Guest };
    let question = order.quote(&shop.harness.view(), &rules, occasion).unwrap().tax_question.unwrap().hash();
    order.checkout.outside_tax = Some(ExternalTax {
        id: "1".into(),
        question,
        lines: vec![0],
        shipping: 0,
        taxes: Vec::new(),
        shipping_excess: 0,
    });
    shop.place(order.clone());
    shop.harness.ok(PutPromotion {
        promotion: from_value(json!({"name": "ten", "kind": "order_percentage", "percent": "10"})).unwrap(),
    });
    assert_eq!(shop.harness.refused(order).code, Code::TaxUnavailable);
}

#[test]
fn a_single_use_code_pays_for_one_order_even_if_money_comes_late() {
    let mut shop = shop();
    shop.harness.active_version = 9;
    let promotion = json!({"name": "once", "kind": "order_percentage", "percent": "10", "single_use_codes": true,
        "combines_with": ["order"]});
    shop.harness.ok(PutPromotion { promotion: from_value(promotion).unwrap() });
    let name = || "once".parse().unwrap();
    shop.harness.ok(AddCodes { name: name(), codes: vec!["A".into(), "B".into()] });
    let with = |codes: &[&str]| -> PlaceOrder {
        let mut order = lines(&[("MUG", 1)]);
        order.checkout.codes = codes.iter().map(|code| (*code).to_owned()).collect();
        order
    };
    let plain = shop.place(with(&[]));
    let late = shop.place(with(&["A", "B"]));
    assert_eq!([plain, late].map(|order| shop.order(order).totals.total), [1000, 900]);
    assert_eq!(shop.harness.refused(with(&["A"])).code, Code::CouponHeld);

    let payment = payment_id(late, 0);
    shop.send(payment, Operation::Authorize, 1);
    shop.refuse(payment, Operation::Authorize, 1);
    shop.harness.pass_millis(31 * 60_000);
    shop.harness.ok(ExpireOrder { fence: fence(), order: late });
    let other = shop.place(with(&["A"]));
    shop.pay(other);
    shop.see(payment, PaymentStatus::Captured);
    assert_eq!((shop.order(late).status, shop.order(late).refunding()), (Status::Expired, 900));
    assert_eq!(shop.harness.refused(with(&["A"])).code, Code::CouponExhausted);

    assert_eq!(uses::of_code(&shop.harness.view(), &name(), "B").unwrap(), Uses::default());
    assert_eq!(shop.harness.refused(DeletePromotion { name: name() }).code, Code::Conflict);
    shop.harness.ok(DeleteCodes { name: name() });
    assert_eq!(shop.harness.refused(with(&["B"])).code, Code::CouponNotApplicable);
    shop.harness.ok(DeletePromotion { name: name() });
}
