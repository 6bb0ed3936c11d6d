//! From active version 10, an order can go to a pickup point of its method's service, and is taxed there.

use serde_json::{from_value, json};
use shop::cluster::RaiseActiveVersion;
use shop::inventory::SetStock;
use shop::order::{EraseOrders, PickupPoint, PlaceOrder};
use shop::pricing::shipping::CarrierService;
use shop::pricing::{SetShipping, SetTax};
use shop::providers::{Account, Connection, SetConnection};
use shop::{Actor, Currency, Money, label};

use crate::Entry;
use crate::script::{Player, fill, lines, order, placed, set_up};

fn service(code: &str) -> CarrierService {
    CarrierService { connection: "post".parse().expect("a slug"), code: code.into(), needs_point: true }
}

fn shipping(code: &str) -> SetShipping {
    let method = json!({"name": "point", "zone": ["DE"], "price": Money::new(101, Currency::EUR), "service": service(code)});
    SetShipping { table: from_value(json!({"methods": [method]})).expect("a table") }
}

fn to_locker(postal_code: &str, total: i64) -> PlaceOrder {
    let mut order = order(lines(&[("sencha-1", 1)]), None);
    order.expected_total = Some(Money::new(total, Currency::EUR));
    order.checkout.point_service = Some(service("locker"));
    order.personal.0.pickup_point = Some(Box::new(PickupPoint {
        id: "7".into(),
        name: "Locker".into(),
        line1: "Weg 1".into(),
        postal_code: postal_code.into(),
        city: "Town".into(),
        region: None,
        country: "DE".into(),
        needs_post_number: true,
        post_number: Some("123456".into()),
    }));
    order
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    player.sender = Some((Actor::System, None));
    let sku = "sencha-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 100, if_on_hand: None });
    player.ok(SetTax {
        table: from_value(json!({"home": "DE", "prices_include_tax": false})).expect("a table"),
    });
    let mut connection = Connection::new(service("").connection, "extension", "Post", Account::default());
    for has_pickup_points in [false, true] {
        player.refused(shipping("locker"), "invalid_value");
        connection.shipping = Some(label::Rules {
            key_lifetime_seconds: 0,
            calls_per_minute: 1,
            needs_house_number: false,
            has_pickup_points,
        });
        player.ok(SetConnection { if_revision: None, connection: Box::new(connection.clone()) });
    }
    player.ok(shipping("locker"));
    player.refused(order(lines(&[("sencha-1", 1)]), None), "invalid_value");
    let mut orders = Vec::new();
    for (postal_code, total) in [("10115", 1_428), ("27498", 1_200), ("78266", 1_200)] {
        let mut unresolved = to_locker(postal_code, total);
        unresolved.checkout.point_service = None;
        player.refused(unresolved, "invalid_value");
        orders.push(placed(Ok(player.ok(to_locker(postal_code, total)))));
        // The merchant changes the service between the look-up and the order.
        player.ok(shipping("shop"));
        player.refused(to_locker(postal_code, total), "invalid_value");
        player.ok(shipping("locker"));
    }
    player.ok(EraseOrders { orders });
    player.into_entries()
}
