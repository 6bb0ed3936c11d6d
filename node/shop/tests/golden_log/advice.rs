//! From active version 10, an order needs the current advice of each extension, for exactly its cart.

use serde_json::{Value, from_value, json};
use shop::actor::Caller;
use shop::advice::{AdviceSettings, GivenAdvice, OnFailure};
use shop::cluster::RaiseActiveVersion;
use shop::inventory::SetStock;
use shop::order::PlaceOrder;
use shop::payment::{Choice, OpenAttempt, Provider};
use shop::pricing::{Occasion, RulesCache, SetShipping};
use shop::providers::{Account, Connection, RemoveConnection, SetConnection};
use shop::{Actor, Currency, Money, Timestamp};

use crate::Entry;
use crate::script::{Player, fill, lines, order, placed, set_up};

fn connect(on_failure: OnFailure, is_offered: bool) -> SetConnection {
    let new = Connection::new("rates".parse().expect("a slug"), "extension", "Rates", Account::default());
    let advice = Some(AdviceSettings { shipping_rates: true, on_failure, ..Default::default() });
    SetConnection { if_revision: None, connection: Box::new(Connection { advice, is_offered, ..new }) }
}

fn unadvised() -> PlaceOrder {
    PlaceOrder { payment: None, ..order(lines(&[("sencha-1", 1)]), None) }
}

/// Returns an order of one unit at 10.99, with a response that counts for a minute. Null is a failure.
fn advised(player: &Player, response: Value) -> PlaceOrder {
    let mut order = unadvised();
    let view = player.view();
    let now = Timestamp::from_millis(player.now_ms);
    let rules = RulesCache::default().get(&view).expect("the rules");
    let cart = order.advice_cart(&view, &rules, Occasion { now, active_version: 10, actor: Actor::Guest });
    order.checkout.advice = vec![GivenAdvice {
        extension: "rates".parse().expect("a slug"),
        cart: cart.ok().flatten().and_then(|cart| cart.hash().ok()).expect("a cart"),
        expires_at: now.plus_millis(60_000),
        advice: from_value(response).expect("advice"),
    }];
    order
}

fn costs(amount: i64, order: PlaceOrder) -> PlaceOrder {
    PlaceOrder { expected_total: Some(Money::new(amount, Currency::EUR)), ..order }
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
    player.ok(connect(OnFailure::Continue, false));
    player.ok(costs(1099, unadvised()));
    player.ok(connect(OnFailure::Continue, true));
    let rate = |amount: i64| {
        json!({
            "rates": [{
                "name": "live", "title": "Live", "price": {"amount": amount, "currency": "EUR"},
                "min_days": 1, "max_days": 2, "service": "parcel", "carrier": "post",
            }],
            "hidden_shipping_methods": ["post"], "hidden_payment_methods": ["sandbox"],
        })
    };
    let good = advised(&player, rate(700));
    let id = placed(Ok(player.ok(costs(1799, good.clone()))));
    let card = Choice { provider: Provider::Sandbox, method: "card_ok".into(), capture: None };
    player.refused(PlaceOrder { payment: Some(card.clone()), ..good.clone() }, "provider_not_enabled");
    let pay = |caller| OpenAttempt { order: id, caller, choice: card.clone() };
    player.refused(pay(Caller::Shopper(None)), "provider_not_enabled");
    player.ok(pay(Caller::Staff));

    let mut moved = good.clone();
    moved.personal.0.shipping_address.as_mut().expect("an address").postal_code = Some("27498".into());
    let larger = PlaceOrder { wanted: lines(&[("sencha-1", 2)]), ..good.clone() };
    for wrong in [unadvised(), moved, larger, advised(&player, rate(-1)), advised(&player, Value::Null)] {
        player.refused(wrong, "advice_unavailable");
    }
    player.now_ms += 60_000;
    player.refused(good, "advice_unavailable");
    player.refused(advised(&player, json!({"refusal": "No."})), "order_refused");

    // Nothing makes shipping free while the only rates are live.
    let remove = RemoveConnection { name: "rates".parse().expect("a slug") };
    player.refused(advised(&player, json!({})), "no_delivery");
    player.refused(remove.clone(), "conflict");
    player.ok(connect(OnFailure::Continue, false));
    player.refused(unadvised(), "no_delivery");
    player.refused(remove.clone(), "conflict");

    let post = json!({"name": "post", "zone": ["DE"], "price": {"amount": 490, "currency": "EUR"}});
    player.ok(SetShipping { table: from_value(json!({"methods": [post]})).expect("a table") });
    player.ok(costs(1589, unadvised()));
    player.ok(connect(OnFailure::Continue, true));
    player.refused(unadvised(), "advice_unavailable");
    player.ok(costs(1589, advised(&player, Value::Null)));
    player.ok(costs(1799, advised(&player, rate(700))));
    player.ok(connect(OnFailure::Reject, true));
    player.refused(advised(&player, Value::Null), "advice_unavailable");
    player.ok(remove);
    player.ok(costs(1589, unadvised()));
    player.into_entries()
}
