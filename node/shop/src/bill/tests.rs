use serde_json::{Value, from_value, json};

use super::{Balance, Bill, UnitPrice};
use crate::ids::OrderId;
use crate::invoice::IssueOn;
use crate::invoice::testing::address;
use crate::invoice::tests::{buy, german_tax, goodwill, sell, shop, to_berlin};
use crate::money::{Currency, Money};
use crate::order::CancelUnits;
use crate::order::testing::Desk;
use crate::pricing::SetShipping;
use crate::user::Address;
use crate::version::BILL_SINCE;

/// Sells 100 teas at 4.90, with 10 % off, to a place outside Germany.
fn sell_abroad(tax: Value, country: &str, active_version: u32) -> (Desk, OrderId) {
    let mut desk = shop(IssueOn::Payment, tax);
    desk.harness.active_version = active_version;
    let post = json!({"name": "post", "zone": [country], "price": Money::new(490, Currency::EUR)});
    desk.harness.ok(SetShipping { table: from_value(json!({"methods": [post]})).unwrap() });
    sell(&mut desk, "SENCHA", 490, None);
    let mut command = to_berlin(&[("SENCHA", 100)]);
    command.personal.0.shipping_address = Some(address("Ada", country, "1010"));
    command.checkout.codes = vec!["TEN".into()];
    let order = buy(&mut desk, command);
    (desk, order)
}

fn same_net() -> Value {
    let mut tax = german_tax(true);
    tax["same_net"] = true.into();
    tax
}

#[test]
fn a_unit_price_has_the_decimals_that_it_needs() {
    let check = |amount, quantity, code: &str, expected: &str| {
        let price = UnitPrice::of(amount, quantity);
        let currency = code.parse().unwrap();
        assert_eq!(price.complete(Money::new(price.minor, currency).to_string(), currency, "."), expected);
        assert_eq!(price.times(quantity), amount);
    };
    check(49_000, 100, "EUR", "4.90 EUR");
    check(41_177, 100, "EUR", "4.1177 EUR");
    check(84_033, 10_000, "EUR", "0.084033 EUR");
    check(1_000, 3, "JPY", "333.33 JPY");
}

#[test]
fn a_net_buyers_documents_have_the_amounts_of_the_bill() {
    let (mut desk, order) = sell_abroad(same_net(), "CH", BILL_SINCE);
    let bill = Bill::of_order(&desk.order(order));
    assert_eq!([bill.subtotal, bill.discount, bill.shipping, bill.total], [41_177, 4_118, 412, 37_471]);
    assert_eq!([490, 1_900].map(|price| bill.shipping_price(price, false)), [412, 1_597]);

    desk.harness.ok(CancelUnits { order, lines: vec![(0, 40)] });
    let line = Bill::of_order(&desk.order(order)).lines[0];
    assert_eq!([line.unit_price.times(60), line.subtotal, line.discount], [24_706, 24_706, 2_471]);
    let documents = desk.documents(order);
    let lines = documents.iter().map(|document| (document.lines[0].discount, document.lines[0].net));
    assert_eq!(Vec::from_iter(lines), [(4_118, 37_059), (1_647, 14_824)]);

    let (desk, order) = sell_abroad(same_net(), "CH", BILL_SINCE - 1);
    assert_eq!(desk.documents(order)[0].lines[0].discount, 0);
}

#[test]
fn net_shipping_beside_gross_prices_is_shown_with_its_tax() {
    let mut tax = german_tax(true);
    tax["net_shipping"] = true.into();
    let (desk, order) = sell_abroad(tax, "AT", BILL_SINCE);
    let bill = Bill::of_order(&desk.order(order));
    assert_eq!([bill.subtotal, bill.discount, bill.shipping, bill.total], [49_000, 4_900, 583, 44_683]);
    assert!(bill.includes_tax);
    assert_eq!(bill.shipping_price(1_000, true), 1_190);
}

#[test]
fn a_refund_in_flight_is_not_refunded() {
    let (mut desk, order) = sell_abroad(same_net(), "CH", BILL_SINCE);
    desk.harness.ok(goodwill(order, Some(500)));
    let expected = Balance { paid: 37_471, net_payment: 36_971, to_refund: 500, ..Balance::default() };
    assert_eq!(Balance::of(&desk.order(order)), expected);
}

#[test]
fn two_taxes_stay_apart_after_a_cancellation() {
    let mut desk = shop(IssueOn::Payment, json!({"home": "CA-QC", "prices_include_tax": false}));
    let mut command = to_berlin(&[("MUG", 3), ("COFFEE", 1)]);
    command.personal.0.shipping_address =
        Some(Address { region: Some("QC".into()), ..address("Ada", "CA", "H3Z 2Y7") });
    let id = buy(&mut desk, command);
    desk.harness.ok(CancelUnits { order: id, lines: vec![(0, 1)] });
    let order = desk.order(id);
    let documents = desk.documents(id);
    let invoiced =
        |at: usize| documents[0].groups[0].taxes[at].amount - documents[1].groups[0].taxes[at].amount;
    let taxes = Bill::of_order(&order).taxes(order.pricing.as_deref());
    let taxes = Vec::from_iter(taxes.into_iter().map(|(rate, amount)| (rate.unwrap().name.as_str(), amount)));
    assert_eq!(taxes, [("GST", invoiced(0)), ("QST", invoiced(1))]);
}
