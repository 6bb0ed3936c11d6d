//! From active version 10, a cart lasts until its order is paid, keeps its checkout, and follows its customer.

use shop::cart::{
    self, CheckoutInput, ClaimCart, CreateCart, EraseCarts, RefillCart, ResumeCart, SaveCheckout,
};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::CartId;
use shop::order::Wanted;
use shop::{Currency, Outcome, Private, user};

use crate::Entry;
use crate::script::{Player, customer_with, fill, line, order, placed, set_up};

fn create(player: &mut Player, sku: &str) -> CartId {
    let created = player.ok(CreateCart { owner: None, currency: Currency::EUR, items: vec![line(sku, 1)] });
    let Outcome::Cart(cart::Outcome::Cart(cart, _)) = created else { panic!("{created:?}") };
    let input = CheckoutInput {
        email: Some("ada@example.com".into()),
        fields: [("city".into(), "Berlin".into())].into(),
    };
    player.ok(SaveCheckout { cart, input: Some(Private(input)), sealed_codes: Some(vec![1, 2]) });
    cart
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let Outcome::User(user::Outcome::Customer { id: customer, .. }) =
        player.ok(customer_with("ada@example.com"))
    else {
        panic!("no customer")
    };
    let cart = create(&mut player, "sencha-1");
    player.ok(ClaimCart { cart, customer });
    player.ok(RefillCart { cart, currency: Currency::EUR, items: vec![line("assam-1", 3)] });
    // Each order needs the last units, which the one before holds.
    let place = |cart| order(Wanted::Cart { cart, revision: None }, None);
    for _ in 0..2 {
        placed(player.play(place(cart), Dedupe::Request));
        player.refused(place(cart), "conflict");
        player.ok(ResumeCart { cart });
    }
    let cart = create(&mut player, "sencha-1");
    player.ok(ClaimCart { cart, customer });
    placed(player.play(place(cart), Dedupe::Request));

    let cart = create(&mut player, "sencha-1");
    player.ok(EraseCarts { carts: vec![cart] });
    player.refused(place(cart), "not_found");
    player.into_entries()
}
