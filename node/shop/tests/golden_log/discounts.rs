//! Single-use codes, excluded products, free shipping for one method, and the details of gift cards.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::catalog::CreateProduct;
use shop::cluster::RaiseActiveVersion;
use shop::payment::gift_card::GiftCode;
use shop::payment::gift_card_details::Details;
use shop::payment::{self, GiveGiftCard, GivenCard, IssueGiftCard, RenewGiftCard, SetGiftCardDetails};
use shop::pricing::{AddCodes, DeleteCodes, DeletePromotion, PutPromotion, PutPromotionIf, SetShipping};
use shop::user::{self, EraseCustomer};
use shop::{Currency, Money, Outcome, Private};

use crate::Entry;
use crate::script::{Player, content, customer_with, lines, order, set_up};

fn of<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("its type")
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    for name in ["pot", "cup"] {
        let mut content = content(name, 2499);
        content.variants[0].details.tracks_stock = false;
        player.ok(CreateProduct { content });
    }
    let method =
        |name, amount| json!({"name": name, "zone": ["*"], "price": {"amount": amount, "currency": "EUR"}});
    player.ok(SetShipping { table: of(json!({"methods": [method("post", 490), method("express", 990)]})) });
    let add = AddCodes { name: of(json!("free")), codes: vec!["A".into(), "B".into()] };
    player.refused(add.clone(), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });

    let promotion = json!({"name": "free", "kind": "free_shipping", "single_use_codes": true,
        "shipping_methods": ["post"], "excluded": {"skus": ["cup-1"]}});
    let create = PutPromotionIf { revision: 0, put: PutPromotion { promotion: of(promotion) } };
    player.ok(create.clone());
    player.refused(create, "precondition_failed");
    player.ok(add.clone());
    player.refused(add.clone(), "conflict");
    let place = |sku, method: &str, codes: &[&str]| {
        let mut order = order(lines(&[(sku, 1)]), None);
        order.checkout.shipping_method = of(json!(method));
        order.checkout.codes = of(json!(codes));
        order
    };
    player.refused(place("cup-1", "post", &["A"]), "coupon_not_applicable");
    player.refused(place("pot-1", "express", &["A"]), "coupon_not_applicable");
    player.ok(place("pot-1", "post", &["A", "B"]));
    player.refused(place("pot-1", "post", &["A"]), "coupon_held");
    player.ok(place("pot-1", "post", &["B"]));
    player.refused(DeletePromotion { name: add.name.clone() }, "conflict");
    player.ok(DeleteCodes { name: add.name.clone() });
    player.ok(DeletePromotion { name: add.name });
    give_a_card(&mut player);
    player.into_entries()
}

fn give_a_card(player: &mut Player) {
    let Outcome::User(user::Outcome::Customer { id: customer, .. }) =
        player.ok(customer_with("gift@example.com"))
    else {
        panic!("no customer")
    };
    let code = |hash: &str| GiftCode { hash: hash.into(), ending: "H6WN".into() };
    let issue =
        IssueGiftCard { code: code("first"), amount: Money::new(500, Currency::EUR), expires_at: None };
    let details = Details { customer: Some(customer), note: Some(Private("Late parcel".into())) };
    let give = GiveGiftCard { card: GivenCard::New(issue, details.clone()), mail: Some(vec![1]) };
    let Outcome::Payment(payment::Outcome::GiftCard(id, _)) = player.ok(give) else { panic!("no gift card") };
    let renew = RenewGiftCard { id, code: code("second"), expires_at: None };
    player.ok(GiveGiftCard { card: GivenCard::Renewed(renew), mail: Some(vec![2]) });
    let set = |if_revision| SetGiftCardDetails {
        id,
        if_revision,
        details: Details { note: None, ..details.clone() },
    };
    player.refused(set(Some(0)), "precondition_failed");
    player.ok(set(Some(1)));
    player.ok(EraseCustomer { id: customer, client: None, orders_after: None });
    player.refused(set(None), "not_found");
}
