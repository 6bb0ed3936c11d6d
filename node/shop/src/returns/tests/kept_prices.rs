use serde_json::{Value, from_value, json};

use super::*;
use crate::catalog::VariantContent;
use crate::catalog::commands::fixtures::{create, tea};
use crate::inventory::SetStock;
use crate::invoice::testing::address;
use crate::money::{Currency, Money};
use crate::order::testing::{edit, sku};
use crate::pricing::{PutPromotion, SetTax};

/// Returns a paid order of three shirts in S and a tea. S and M cost 50.00, and XL costs 60.00.
fn shirts(is_gross: bool, promotion: &Value) -> (Desk, OrderId) {
    let mut desk = open_shop();
    let rates = json!([{"area": "DE", "name": "VAT", "percent": "19"}]);
    let tax = json!({"home": "DE", "prices_include_tax": is_gross, "rates": rates});
    desk.harness.ok(SetTax { table: from_value(tax).unwrap() });
    desk.harness.ok(PutPromotion { promotion: from_value(promotion.clone()).unwrap() });
    let mut content = tea("shirt", "S");
    let sizes = [("S", 5_000), ("M", 5_000), ("XL", 6_000)];
    let plain = content.variants.remove(0);
    for (size, price) in sizes {
        let prices = vec![Money::new(price, Currency::EUR)];
        content.variants.push(VariantContent {
            sku: sku(size),
            options: vec![size.into()],
            prices,
            ..plain.clone()
        });
    }
    create(&mut desk.harness, content);
    for (size, _) in sizes {
        desk.harness.ok(SetStock { sku: sku(size), location: None, on_hand: 9, if_on_hand: None });
    }
    let mut command = lines(&[("S", 3), ("TEA-1", 1)]);
    command.personal.0.shipping_address = Some(address("Ada", "DE", "10115"));
    command.checkout.codes.extend(promotion["code"].as_str().map(str::to_owned));
    let order = desk.place(command);
    desk.pay(order);
    (desk, order)
}

#[test]
fn another_size_at_the_same_list_price_costs_exactly_what_was_paid() {
    let promotions = [
        json!({"name": "off", "kind": "order_percentage", "percent": "17.77", "code": "OFF"}),
        json!({"name": "off", "kind": "order_percentage", "percent": "20"}),
        json!({"name": "off", "kind": "order_amount", "amounts": [Money::new(1_001, Currency::EUR)]}),
    ];
    for (promotion, is_gross) in promotions.iter().flat_map(|it| [(it, true), (it, false)]) {
        let (mut desk, order) = shirts(is_gross, promotion);
        let before = desk.order(order).totals;
        desk.harness.ok(edit(order, &[("M", 1)], &[(0, 1)]));
        assert_eq!(desk.order(order).totals, before, "{promotion}");
        ship(&mut desk, order, &[]);
        for (line, size) in [(0, "M"), (0, "M"), (2, "S")] {
            let even = ReturnRefund { expected: Some(0), ..exchange(size, 1) };
            let id = run(&mut desk, at_once(order, &[(line, 1)], even));
            let new = desk.order(new_order(&desk, id));
            assert_eq!((new.due(), new.promotion_uses.len()), (0, 0), "{promotion}");
            assert_eq!(new.pricing.unwrap().taxes[0].amount, new.totals.tax);
        }
    }
}

#[test]
fn a_dearer_size_keeps_the_rate_and_further_units_do_not() {
    let promotion = json!({"name": "off", "kind": "order_percentage", "percent": "20", "code": "OFF"});
    let (mut desk, order) = shirts(true, &promotion);
    ship(&mut desk, order, &[]);
    let id = run(&mut desk, at_once(order, &[(0, 1)], exchange("XL", 2)));
    let new = desk.order(new_order(&desk, id));
    assert_eq!(Vec::from_iter(new.lines.iter().map(|line| line.total)), [4_800, 6_000]);
}
