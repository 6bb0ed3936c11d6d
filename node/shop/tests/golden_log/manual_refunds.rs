//! From active version 9, the refund of a manual payment waits for staff, and orders and customers have internal details.

use serde_json::json;
use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::RefundId;
use shop::inventory::SetStock;
use shop::order::{CancelOrder, CancelUnits, EraseOrders, PlaceOrder, UpdateDetails};
use shop::payment::{Choice, MarkPaid, MarkRefundSent, Provider};
use shop::settings::{Settings, UpdateSettings};
use shop::user::{self, EraseCustomer, InternalDetails};
use shop::{Outcome, Private};

use crate::Entry;
use crate::script::customer_with;
use crate::script::{Player, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let sku = "rooibos-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 1_000, if_on_hand: None });
    let settings = Settings { manual_payments: true, ..Settings::default() };
    player.ok(UpdateSettings { if_revision: None, settings: settings.clone() });

    let orders = [8, 9].map(|to| {
        player.ok(RaiseActiveVersion { to, program: "0.3.0".into() });
        let payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
        let place = PlaceOrder { payment, ..order(lines(&[("rooibos-1", 2)]), None) };
        let order = placed(player.play(place, Dedupe::Request));
        player.ok(MarkPaid { order });
        player.ok(CancelUnits { order, lines: vec![(0, 1)] });
        player.ok(CancelOrder { order, caller: Caller::Staff });
        order
    });
    let sent = |order, ordinal| MarkRefundSent { refund: RefundId::of(order, ordinal) };
    for (order, ordinal) in [(orders[0], 1), (orders[1], 2), (orders[1], 2), (orders[1], 1)] {
        player.ok(sent(order, ordinal));
    }
    player.refused(sent(orders[1], 3), "not_found");
    let settings = Settings { payment_instructions: Some("IBAN DE02".into()), ..settings };
    player.ok(UpdateSettings { if_revision: None, settings });

    let internal: InternalDetails =
        serde_json::from_value(json!({"tags": ["rush"], "metadata": {"erp": 7}})).expect("internal details");
    for order in orders {
        let if_revision = if order == orders[0] { 4 } else { 6 };
        player.ok(UpdateDetails {
            order,
            if_revision,
            details: Private::default(),
            internal: Private(internal.clone()),
        });
    }
    player.ok(EraseOrders { orders: vec![orders[0]] });
    let create = |email: &str| {
        let mut create = customer_with(email);
        create.personal.0.internal = internal.clone();
        create
    };
    player.ok(create("kept@example.com"));
    let Outcome::User(user::Outcome::Customer { id, .. }) = player.ok(create("erased@example.com")) else {
        panic!("no customer")
    };
    player.ok(EraseCustomer { id, client: None, orders_after: None });
    player.into_entries()
}
