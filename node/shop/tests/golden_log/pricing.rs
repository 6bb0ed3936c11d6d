//! A shop gets prices, promotions, tax and shipping, and sells with each kind of them. Its records get their second form.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::actor::Caller;
use shop::catalog::CreateProduct;
use shop::cluster::RaiseActiveVersion;
use shop::order::{CancelOrder, CancelUnits, FulfilOrder, UpdateDetails};
use shop::payment::{Choice, Provider};
use shop::pricing::{DeletePromotion, PutPromotion, SetPrices, SetShipping, SetTax};
use shop::settings::{Settings, UpdateSettings};

use crate::Entry;
use crate::script::customer_with;
use crate::script::{Player, content, fill, lines, order, placed, set_up};

fn of<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("its type")
}

fn eur(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    let tax = SetTax {
        table: of(json!({"home": "AT", "prices_include_tax": true, "one_stop_shop": true, "same_net": true})),
    };
    player.refused(tax.clone(), "level_too_low");
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.ok(tax);
    player.ok(UpdateSettings {
        if_revision: None,
        settings: Settings { manual_payments: true, ..Settings::default() },
    });
    player.ok(SetShipping {
        table: of(json!({"methods": [{"name": "post", "zone": ["*"], "price": eur(490)}]})),
    });
    let mut content = content("pot", 2499);
    content.details = of(json!({"metadata": {"erp": 1}}));
    content.variants[0].details.tracks_stock = false;
    let sku = content.variants[0].sku.clone();
    player.ok(CreateProduct { content });
    player.ok(SetPrices { variants: of(json!([[sku, [{"list": "sale", "price": eur(1999)}]]])), list: None });
    let mut customer = customer_with("trade@example.com");
    customer.personal.0.details.metadata = of(json!({"erp": 2}));
    player.ok(customer);

    let mut wanted = order(lines(&[(sku.as_str(), 3), (sku.as_str(), 4)]), None);
    wanted.payment = Some(Choice { provider: Provider::Manual, method: String::new(), capture: None });
    wanted.checkout.shipping_method = of(json!("post"));
    for mut promotion in [
        json!({"kind": "product_price", "amounts": [eur(1777)]}),
        json!({"kind": "buy_x_get_y", "buy": 2, "get": 1}),
        json!({"kind": "quantity_tiers", "tiers": [{"from": 5, "percent": "3.5"}]}),
        json!({"kind": "product_percentage", "percent": "7", "max_uses": 2}),
        json!({"kind": "product_amount", "amounts": [eur(11)], "max_uses_per_customer": 1}),
        json!({"kind": "order_percentage", "percent": "10"}),
        json!({"kind": "order_amount", "amounts": [eur(100)]}),
        json!({"kind": "free_shipping", "amounts": [eur(200)]}),
    ] {
        promotion["name"] = promotion["kind"].clone();
        promotion["combines_with"] = json!(["product", "order", "shipping"]);
        player.ok(PutPromotion { promotion: of(promotion) });
        let order = placed(Ok(player.ok(wanted.clone())));
        player.ok(UpdateDetails {
            order,
            if_revision: 1,
            details: of(json!({"metadata": {"erp": 3}})),
            internal: Default::default(),
        });

        player.ok(CancelUnits { order, lines: vec![(0, 1)] });
        player.ok(FulfilOrder::new(order, Vec::new()));
    }
    let order = placed(Ok(player.ok(wanted)));
    player.ok(DeletePromotion { name: of(json!("order_amount")) });
    player.ok(CancelOrder { order, caller: Caller::Staff });
    player.into_entries()
}
