//! What the shops of scenarios sell, and to whom.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::catalog::commands::fixtures::tea;
use crate::catalog::{Backorder, Content, CreateProduct, LineFieldValues, VariantContent, VariantDetails};
use crate::order::LineRequest;
use crate::order::testing::sku;
use crate::pricing::promotion::Promotion;
use crate::user::{CreateCustomer, Personal};
use crate::{Currency, Money, Private};

/// The variants of a product begin with the same three letters.
pub const SKUS: [&str; 10] =
    ["BAG-S", "BAG-L", "TEA-G", "TEA-B", "RING-S", "RING-M", "RING-L", "CLIP", "ALBUM", "GUIDE"];

/// Returns products with a group's prices, quantity breaks, fields, packs, a limited pre-order, and the file `guide`.
pub fn all() -> [CreateProduct; 6] {
    let trade = |price| json!({"price_rules": [{"list": "trade", "group": "trade", "price": eur(price)}]});
    let bulk = |price| {
        let rule = json!({"list": "bulk", "min_quantity": 100, "price": eur(price)});
        json!({"tax_category": "reduced", "price_rules": [rule]})
    };
    let field =
        |key: &str, price| json!({"key": key, "label": key, "type": "text", "surcharge": [eur(price)]});
    let fields = json!({"line_fields": [field("engraving", 1_000), field("wrap", 249)]});
    let rings = [("RING-S", 5_000, json!({})), ("RING-M", 5_000, json!({})), ("RING-L", 6_000, json!({}))];
    let pre_order = json!({"ships_from": "2099-04-01", "available_from": "2020-01-01T00:00:00.000Z", "max_per_customer": 30});
    [
        product("bag", json!({}), &[("BAG-S", 1_000, trade(900)), ("BAG-L", 3_600, trade(2_000))]),
        product("leaves", json!({}), &[("TEA-G", 590, bulk(490)), ("TEA-B", 777, bulk(701))]),
        product("ring", fields, &rings),
        product("clip", json!({}), &[("CLIP", 10, json!({"quantity_rules": [{"step": 6}]}))]),
        product("album", pre_order, &[("ALBUM", 2_499, json!({}))]),
        product(
            "guide",
            json!({}),
            &[("GUIDE", 1_299, json!({"needs_shipping": false, "downloads": ["guide"]}))],
        ),
    ]
}

/// Returns a promotion of each kind, which is also its name. All combine.
pub fn promotions() -> [Promotion; 8] {
    [
        json!({"kind": "product_price", "amounts": [eur(2_500)], "products": {"tags": ["ring"]}}),
        json!({"kind": "product_percentage", "percent": "12.5", "products": {"skus": ["BAG-L", "RING-S", "GUIDE"]}}),
        json!({"kind": "product_amount", "amounts": [eur(33)], "products": {"tags": ["leaves"]}, "min_quantity": 21}),
        json!({"kind": "order_percentage", "percent": "10", "code": "TEN"}),
        json!({"kind": "order_amount", "amounts": [eur(1_001)], "min_subtotals": [eur(3_000)]}),
        json!({"kind": "buy_x_get_y", "buy": 2, "get": 1, "products": {"tags": ["bag", "ring"]}}),
        json!({"kind": "quantity_tiers", "tiers": [{"from": 10, "percent": "3.5"}]}),
        json!({"kind": "free_shipping", "min_subtotals": [eur(10_000)]}),
    ]
    .map(|mut promotion| {
        promotion["name"] = promotion["kind"].clone();
        promotion["combines_with"] = json!(["product", "order", "shipping"]);
        of(promotion)
    })
}

pub fn buyer(is_member: bool) -> CreateCustomer {
    let personal = Personal {
        email: "ada@example.com".into(),
        name: None,
        phone: None,
        addresses: Vec::new(),
        details: Default::default(),
        terms: of(json!({"group": is_member.then_some("trade")})),
        internal: Default::default(),
    };
    CreateCustomer { owner: None, personal: Private(personal) }
}

/// Makes a line in which these fields are filled in.
pub fn line(name: &str, quantity: u32, fields: &[&str]) -> LineRequest {
    let fields = fields.iter().map(|key| (key.parse().unwrap(), "Ada".into()));
    LineRequest { sku: sku(name), quantity, recipient: None, fields: LineFieldValues(fields.collect()) }
}

pub fn eur(amount: i64) -> Money {
    Money::new(amount, Currency::EUR)
}

pub fn of<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn product(slug: &str, details: Value, variants: &[(&str, i64, Value)]) -> CreateProduct {
    let variants = variants.iter().map(|(name, price, details)| VariantContent {
        sku: sku(name),
        options: vec![(*name).to_owned()],
        prices: vec![eur(*price)],
        backorder: Backorder::Allow,
        details: VariantDetails { tracks_stock: false, ..of(details.clone()) },
    });
    let content = Content {
        title: slug.to_owned(),
        tags: vec![slug.to_owned()],
        variants: variants.collect(),
        details: of(details),
        ..tea(slug, slug)
    };
    CreateProduct { content }
}
