//! From version 10, lines and the checkout have fields, which are priced, corrected and erased.

use serde_json::{from_value, json};
use shop::actor::Caller;
use shop::cart::{self, AddItem, CreateCart};
use shop::catalog::{CreateProduct, LineFieldValues};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::order::{CorrectFields, EditOrder, EraseOrders, LineRequest, OrderFields, PlaceOrder, Wanted};
use shop::payment::MarkPaid;
use shop::pricing::PutPromotion;
use shop::settings::{UpdateSettings, settings};
use shop::{Currency, Outcome};

use crate::Entry;
use crate::script::{Player, content, fill, line, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=10 {
        player.ok(RaiseActiveVersion { to, program: format!("0.{to}.0") });
    }
    let mut field =
        json!({"key": "name", "label": "Name", "type": "text", "required": true, "max_length": 3});
    let mut settings = settings(&player.view()).expect("the settings");
    settings.checkout_fields = from_value(json!([field])).expect("fields");
    player.ok(UpdateSettings { if_revision: None, settings });
    field["surcharge"] = json!([{"amount": 250, "currency": "EUR"}]);
    let mut tin = content("tin", 1_000);
    tin.details.line_fields = from_value(json!([field])).expect("fields");
    tin.variants[0].backorder = shop::catalog::Backorder::Allow;
    player.ok(CreateProduct { content: tin });

    let tin = |name| LineRequest { fields: values(name), ..line("tin-1", 1) };
    let created = player.ok(CreateCart { owner: None, currency: Currency::EUR, items: vec![tin("Ada")] });
    let Outcome::Cart(cart::Outcome::Cart(cart, _)) = created else { panic!("no cart") };
    let add = |name| AddItem { cart, caller: Caller::Shopper(None), revision: None, item: tin(name) };
    for name in ["", "Grace", "A\nB"] {
        player.refused(add(name), "invalid_value");
    }
    for name in ["Ada", "Bo", "Cy"] {
        player.ok(add(name));
    }
    let mut place = PlaceOrder { payment: None, ..order(Wanted::Cart { cart, revision: None }, None) };
    player.refused(place.clone(), "invalid_value");
    place.personal.0.fields = OrderFields::entered(values("Eve"));
    let order = placed(player.play(place, Dedupe::Request));
    player.ok(MarkPaid { order });
    player.ok(EditOrder {
        order,
        add: vec![tin("Di")],
        remove: vec![(1, 1)],
        expected_total: None,
        if_revision: None,
    });

    let correct = |line, name| CorrectFields { order, line, values: values(name), if_revision: None };
    player.ok(correct(Some(0), "Ava"));
    player.ok(correct(None, "Eva"));
    player.refused(correct(Some(0), ""), "conflict");
    player.ok(EraseOrders { orders: vec![order] });
    player.into_entries()
}

/// From version 11, an edit counts the units that stay, and adds a field in full to a fixed price.
pub fn play_with_requotes() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=10 {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let eur = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    let field = json!({"key": "name", "label": "Name", "type": "text", "surcharge": [eur(250)]});
    let rule = json!({"list": "bulk", "min_quantity": 3, "price": eur(800)});
    let promotion = json!({"name": "five", "kind": "product_price", "amounts": [eur(500)]});
    let mut tin = content("tin", 1_000);
    tin.details.line_fields = from_value(json!([field])).expect("fields");
    tin.variants[0].details.price_rules = from_value(json!([rule])).expect("rules");
    tin.variants[0].backorder = shop::catalog::Backorder::Allow;
    player.ok(CreateProduct { content: tin });
    player.ok(PutPromotion { promotion: from_value(promotion).expect("a promotion") });
    let order = placed(Ok(player.ok(PlaceOrder { payment: None, ..order(lines(&[("tin-1", 3)]), None) })));
    player.ok(MarkPaid { order });
    let add = vec![LineRequest { fields: values("Ada"), ..line("tin-1", 2) }];
    let edit = EditOrder { order, add, remove: vec![(0, 1)], expected_total: None, if_revision: None };
    player.ok(edit.clone());
    player.ok(RaiseActiveVersion { to: 11, program: "0.5.0".into() });
    player.ok(edit);
    player.into_entries()
}

fn values(name: &str) -> LineFieldValues {
    from_value(json!({"name": name})).expect("values")
}
