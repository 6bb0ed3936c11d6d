//! The same orders at versions 8 and 9: territories, postal codes, and email addresses that are not proven.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::catalog::CreateProduct;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::order::PlaceOrder;
use shop::pricing::{PutPromotion, SetShipping, SetTax};
use shop::user::{self, ChangeEmail, RequestSignInCode, SignIn};
use shop::{Actor, Outcome, Private};

use crate::Entry;
use crate::script::customer_with;
use crate::script::{Player, content, lines, order, set_up};

fn of<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("its type")
}

fn shipping(zones: &[&str]) -> SetShipping {
    let method = |(amount, zone)| json!({"name": "post", "zone": [zone], "price": {"amount": amount, "currency": "EUR"}});
    SetShipping { table: of(json!({"methods": (1..).zip(zones).map(method).collect::<Vec<_>>()})) }
}

fn to(country: &str, postal_code: &str) -> PlaceOrder {
    let mut order = order(lines(&[("pot-1", 1)]), None);
    let address = order.personal.0.shipping_address.as_mut().expect("an address");
    address.country = country.into();
    address.postal_code = Some(postal_code.into());
    order
}

fn promotion(guests: Option<&str>) -> PutPromotion {
    let promotion = json!({"name": "first", "code": "FIRST", "kind": "order_percentage", "percent": "10", "first_order": true, "guests": guests});
    PutPromotion { promotion: of(promotion) }
}

fn with_code() -> PlaceOrder {
    let mut order = to("GB", "E1 6AN");
    order.checkout.codes = vec!["FIRST".into()];
    order
}

fn everywhere(player: &mut Player) {
    for (country, postal_code) in [
        ("GB", "PA6 7LN"),
        ("GB", "PA67 6DA"),
        ("GB", "JE3 8DB"),
        ("IM", "IM1 1AA"),
        ("XI", "BT1 1AA"),
        ("LI", "9490"),
        ("CH", "7563"),
        ("DE", "78266"),
        ("DE", "25990"),
    ] {
        player.ok(to(country, postal_code));
    }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    let mut content = content("pot", 2499);
    content.variants[0].details.tracks_stock = false;
    player.ok(CreateProduct { content });
    let tax = json!({"home": "GB", "prices_include_tax": false, "registrations": [{"area": "CH"}]});
    player.ok(SetTax { table: of(tax) });
    player.ok(shipping(&["*", "GB/PA67", "JE"]));
    let ranges = shipping(&["*", "GB/PA67", "GB/PA6 7", "DE/25980-25999"]);
    player.ok(promotion(None));
    let customer = customer_with("new@example.com");

    player.sender = Some((Actor::Guest, None));
    everywhere(&mut player);
    player.ok(to("GB", ""));
    player.ok(with_code());
    player.refused(with_code(), "coupon_held");
    player.ok(customer.clone());
    player.refused(customer.clone(), "already_exists");

    player.sender = Some((Actor::System, None));
    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });
    everywhere(&mut player);
    player.ok(ranges);
    player.sender = Some((Actor::Guest, None));
    everywhere(&mut player);
    player.refused(to("GB", ""), "invalid_value");
    player.ok(with_code());
    player.ok(customer);
    player.sender = Some((Actor::System, None));
    player.ok(promotion(Some("refused")));
    player.sender = Some((Actor::Guest, None));
    player.refused(with_code(), "coupon_not_applicable");

    let device = [1; 16];
    let tag = [1; 32];
    let email = Private("eve@example.com".to_owned());
    let code = |address| RequestSignInCode { address, device, is_known: false, tag, mail: vec![1; 9] };
    player.ok(code([1; 32]));
    let sign_in =
        SignIn { address: [1; 32], device, tag, email: email.clone(), user_agent: Private("Browser".into()) };
    let Ok(Outcome::User(user::Outcome::SignedIn { customer, session })) =
        player.play(sign_in, Dedupe::Request)
    else {
        panic!("not signed in")
    };
    player.sender = Some((Actor::Customer(customer), None));
    let own = PlaceOrder { customer: Some(customer), ..with_code() };
    player.ok(own.clone());
    player.refused(own, "coupon_held");
    player.ok(code([2; 32]));
    let to = Private("new@example.com".into());
    player.ok(ChangeEmail {
        customer,
        session,
        from: email,
        to,
        address: [2; 32],
        device,
        tag,
        notice: vec![1; 9],
    });
    player.into_entries()
}
