//! Measures how long pricing a cart of 100 lines takes, with 50 promotions whose conditions it all meets, shipping and tax.

#![allow(clippy::disallowed_methods, reason = "a benchmark reads the clock")]

use std::error::Error;
use std::hint::black_box;
use std::time::Instant;

use serde_json::{Value, from_value, json};
use shop::catalog::{Sku, VariantDetails};
use shop::pricing::promotion::{Candidate, Promotion};
use shop::pricing::{Basket, Checkout, Item, Rules, price};
use shop::{Currency, Timestamp};

fn main() -> Result<(), Box<dyn Error>> {
    let skus: Vec<Sku> = (0..100).map(|at| format!("SKU-{at}").parse()).collect::<Result<_, _>>()?;
    let (details, destination) = (VariantDetails::default(), "FR".parse()?);
    let items = (0..).zip(&skus).map(|(at, sku)| Item {
        sku,
        quantity: at % 4 + 1,
        base_price: i64::from(999 + at * 37),
        surcharge: 0,
        details: &details,
        is_gift_card: false,
        categories: &[],
        tags: &[],
    });
    let basket = Basket {
        now: Timestamp::default(),
        active_version: shop::VERSIONS.most,
        currency: Currency::EUR,
        items: items.collect(),
        destination: Some(&destination),
        residence: None,
        group: None,
        exemptions: &[],
        checkout: &Checkout::default(),
    };
    let rules = Rules {
        kept: Default::default(),
        advisers: Vec::new(),
        expects_live_rates: false,
        collections: Default::default(),
        tax: from_value(json!({"home": "DE", "prices_include_tax": true, "one_stop_shop": true}))?,
        shipping: from_value(
            json!({"methods": [{"name": "post", "zone": ["*"], "price": {"amount": 490, "currency": "EUR"}}]}),
        )?,
        automatic: Vec::new(),
    };
    for (name, of_three) in [("none", 0), ("some", 2), ("all", 3)] {
        let promotions: Vec<Promotion> =
            from_value((0..50).map(|at| promotion(at, &skus, at % 3 < of_three)).collect())?;
        let candidates: Vec<_> =
            promotions.iter().map(|promotion| Candidate { promotion, barred: None }).collect();
        let mut times = Vec::new();
        for _ in 0..501 {
            let began = Instant::now();
            black_box(price(black_box(&basket), &rules, &candidates).map_err(|rejection| rejection.detail)?);
            times.push(began.elapsed().as_micros());
        }
        times.sort_unstable();
        println!("{name} {}", times[250]);
    }
    Ok(())
}

fn promotion(at: usize, skus: &[Sku], combines: bool) -> Value {
    let products = json!({"skus": skus[at..at + 20]});
    let mut promotion = match at % 5 {
        0 => json!({"kind": "buy_x_get_y", "buy": 5, "get": 1, "products": products}),
        1 => json!({"kind": "product_percentage", "percent": "2", "products": products}),
        2 => json!({"kind": "product_percentage", "percent": "1"}),
        3 => json!({"kind": "order_percentage", "percent": "1.5"}),
        _ => json!({"kind": "free_shipping", "percent": "10"}),
    };
    promotion["name"] = json!(format!("p{at}"));
    promotion["combines_with"] = if combines { json!(["product", "order", "shipping"]) } else { json!([]) };
    promotion
}
