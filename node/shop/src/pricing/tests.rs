//! What the API's tests cannot bring about: money that comes late, and a response of a provider to another
//! cart.

use serde_json::{from_value, json};

use super::promotion::uses::{self, Uses};
use super::tax::ExternalTax;
use super::{Occasion, PutPromotion, RulesCache, SetTax};
use crate::catalog::Backorder;
use crate::codes::Code;
use crate::order::testing::{Desk, fence, lines};
use crate::order::{ExpireOrder, Status, payment_id};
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
