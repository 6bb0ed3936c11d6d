//! From active version 10, variants have quantity rules, and a product has a limit per customer.

use shop::catalog::{Backorder, CreateProduct, QuantityRule};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::PaymentId;
use shop::order::testing::report;
use shop::order::{ExpireOrder, Status, queries};
use shop::payment::{Observe, Operation, PaymentStatus, Provider, RefundCause, Source};
use shop::{Actor, Outcome, user};

use crate::Entry;
use crate::money::send;
use crate::script::{Player, content, customer_with, fence, fill, lines, order, placed, set_up};

const PRICE: i64 = 1_000;

fn hear(player: &mut Player, payment: PaymentId, status: PaymentStatus) {
    let report = report(payment, status, 2 * PRICE);
    player.ok(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report });
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let mut rare = content("rare", PRICE);
    rare.details.max_per_customer = Some(6);
    rare.variants[0].backorder = Backorder::Allow;
    rare.variants[0].details.quantity_rules =
        vec![QuantityRule { max_quantity: Some(4), step: Some(2), ..QuantityRule::default() }];
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    player.ok(CreateProduct { content: rare });
    let Outcome::User(user::Outcome::Customer { id: ada, .. }) = player.ok(customer_with("ada@example.com"))
    else {
        panic!("no customer")
    };
    let buy = |units| order(lines(&[("rare-1", units)]), Some(ada));
    player.sender = Some((Actor::Guest, None));
    player.refused(buy(2), "customer_required");
    player.sender = Some((Actor::Customer(ada), None));
    player.refused(buy(1), "quantity_below_minimum");
    player.refused(buy(3), "quantity_not_multiple");
    player.refused(buy(6), "quantity_above_maximum");

    let declined = [(); 2].map(|()| {
        let id = placed(player.play(buy(2), Dedupe::Request));
        send(&mut player, PaymentId::of(id, 1), Operation::Authorize, 1);
        hear(&mut player, PaymentId::of(id, 1), PaymentStatus::Declined);
        id
    });
    player.refused(buy(4), "customer_limit_exceeded");
    player.now_ms += 24 * 3_600_000;
    for order in declined {
        player.ok(ExpireOrder { fence: fence(), order });
    }
    player.ok(buy(4));
    // Both payments arrive after all, and the limit has room for one.
    let late = declined.map(|id| {
        hear(&mut player, PaymentId::of(id, 1), PaymentStatus::Captured);
        let order = queries::get(&player.view(), id).expect("a view").expect("the order");
        (order.status, order.refunds.first().map(|refund| refund.cause))
    });
    assert_eq!(late, [(Status::Open, None), (Status::Expired, Some(RefundCause::LateMoney))]);
    player.refused(buy(2), "customer_limit_exceeded");
    player.into_entries()
}
