//! Plays random orders, and compares the amounts on their pages and in their emails with the bill.

use serde_json::json;
use shop::bill::Bill;
use shop::ids::OrderId;
use shop::order::scenario::products::line;
use shop::order::scenario::{Scenario, on_invoice};
use shop::order::{Order, PlaceOrder, queries};
use shop::testing::{assert_finds, plant_requested_bug};
use shop::{Currency, Money};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_workers::email::testing::emails;

use crate::Harness;
use crate::console_forms::owner;
use crate::storefront::hidden::{change, customer_in, open};
use crate::storefront::{Shop, between};

const CART: [(&str, u32); 3] = [("TEA-G", 100), ("CLIP", 3_000), ("BAG-L", 3)];

#[tokio::test]
async fn every_amount_equals_the_bill() {
    plant_requested_bug();
    for seed in 0..std::env::var("SCENARIOS").map_or(6, |count| count.parse().unwrap()) {
        Box::pin(play(seed)).await;
    }
}

#[test]
fn it_finds_its_planted_bug() {
    let test = "storefront::bill::oracle::every_amount_equals_the_bill";
    assert_finds("page-ignores-part-payment", test, "the order's page differs from the bill");
}

async fn play(seed: u64) {
    let shop = open().await;
    let mut scenario = Scenario::new(seed);
    for command in scenario.setup() {
        shop.harness.run(command);
    }
    let (mut staff, _) = owner(&shop.harness, "owner@example.com").await;
    let mut buyer = customer_in(&shop, "trade").await;
    let exemptions = if seed.is_multiple_of(2) { json!([{"area": "DE"}]) } else { json!([]) };
    let customer = change(&buyer, json!({"terms": {"tax_exemptions": exemptions}})).await;

    buyer.get(&format!("/cart/{}", CART.map(|(sku, units)| format!("{sku}:{units}")).join(","))).await;
    let pages = [buyer.page("/cart").await, buyer.page("/checkout").await];
    let same_items = on_invoice(customer, CART.map(|(sku, units)| line(sku, units, &[])).into());
    let charged = summary(&read(&shop, place(&shop, same_items)));
    for page in pages {
        assert_eq!(amounts(between(&page, "<ul class=\"lines", "</dl>")), charged, "seed {seed}: {page}");
    }

    let id = place(&shop, scenario.order(customer));
    for _ in 0..12 {
        let step = scenario.step(id, &read(&shop, id));
        if shop.harness.core.apply(&Harness::envelope(step)).result.is_err() {
            continue;
        }
        let order = read(&shop, id);
        let exchange = order.returns.last().and_then(|last| last.settlement.as_ref()?.exchange);
        for id in [id].into_iter().chain(exchange) {
            let page =
                buyer.page(&format!("/orders/{id}/{}", shop.harness.app.keys.guests.for_order(id))).await;
            check_page(seed, &page, &read(&shop, id));
        }
    }
    let order = read(&shop, id);
    check_console(seed, &staff.page(&format!("/console/orders/{id}")).await, &order);
    check_emails(seed, &shop, &order);
}

fn place(shop: &Shop, command: PlaceOrder) -> OrderId {
    match shop.harness.run(command) {
        shop::Outcome::Order(shop::order::Outcome::Order(id, _)) => id,
        other => panic!("no order: {other:?}"),
    }
}

fn read(shop: &Shop, id: OrderId) -> Order {
    queries::get(&shop.harness.core.store().view().in_scope(STORE), id).unwrap().unwrap()
}

/// Returns the amounts from the first line down to the total and its taxes. They have to multiply out and add up.
fn summary(order: &Order) -> Vec<String> {
    let bill = Bill::of_order(order);
    let mut expected = Vec::new();
    for (line, sold) in bill.lines.iter().zip(&order.lines).filter(|(_, sold)| order.priced_units(sold) > 0) {
        assert_eq!(line.unit_price.times(order.priced_units(sold)), line.subtotal);
        expected.push(line.unit_price.complete(decimal(line.unit_price.minor), bill.currency, "."));
        expected.push(decimal(line.subtotal));
    }
    let mut rows: Vec<i64> = vec![bill.lines.iter().map(|line| line.subtotal).sum()];
    rows.extend(bill.discounts(order.pricing.as_deref()).iter().map(|(_, amount)| -amount));
    rows.extend(unless_zero([bill.shipping]));
    let mut taxes = Vec::from_iter(bill.taxes(order.pricing.as_deref()).iter().map(|(_, amount)| *amount));
    if !bill.includes_tax {
        rows.append(&mut taxes);
    }
    assert_eq!(rows.iter().sum::<i64>(), order.totals.total, "{bill:?}");
    expected.extend(rows.into_iter().chain([bill.total]).chain(taxes).map(decimal));
    expected
}

fn check_page(seed: u64, page: &str, order: &Order) {
    let Bill { total, balance, .. } = Bill::of_order(order);
    let (requests, shown) = between(page, "<main", "</main>").split_once("<div class=\"summary\">").unwrap();
    assert!(amounts(requests).iter().all(|asked| *asked == decimal(balance.due)), "seed {seed}: {page}");
    let mut rows = unless_zero([-balance.adjusted, -balance.returned, -balance.paid]);
    if rows.is_empty() || balance.paid == total {
        rows.clear();
    } else {
        rows.push(total + rows.iter().sum::<i64>());
    }
    rows.extend(unless_zero([balance.refunded, balance.to_refund, balance.exchanged, balance.passed_back]));
    let expected = [summary(order), decimals(rows)].concat();
    assert_eq!(amounts(shown), expected, "seed {seed}: the order's page differs from the bill");
}

fn check_console(seed: u64, page: &str, order: &Order) {
    let bill = Bill::of_order(order);
    let mut expected = unless_zero([bill.subtotal, -bill.discount, bill.shipping]);
    expected.extend(unless_zero(if bill.includes_tax {
        [bill.total, bill.tax]
    } else {
        [bill.tax, bill.total]
    }));
    expected.extend(order.adjustments.iter().map(|adjustment| -adjustment.off_total()));
    assert_eq!(nonzero_amounts(between(page, "Why this price?", "</dl>")), decimals(expected), "seed {seed}");
}

/// An email shows the order as it is when the email is sent, which here is after the last step.
fn check_emails(seed: u64, shop: &Shop, order: &Order) {
    let bill = Bill::of_order(order);
    let mut totals = vec![bill.subtotal, -bill.discount, bill.shipping];
    totals.extend(bill.taxes(order.pricing.as_deref()).iter().map(|(_, amount)| *amount));
    totals.extend([bill.total, -bill.balance.adjusted]);
    let expected = decimals(unless_zero(bill.lines.iter().map(|line| line.subtotal).chain(totals)));
    let mut sent = emails(&shop.harness.core.store().view().in_scope(STORE), shop.harness.app.clock.now());
    sent.retain(|email| email.subject.contains(&order.number.to_string()));
    assert!(sent.iter().any(|email| email.text.contains("Subtotal")), "seed {seed}: no email has the bill");
    for text in sent.iter().flat_map(|email| [&email.text, &email.html]) {
        if text.contains("Subtotal") {
            assert!(nonzero_amounts(text).ends_with(&expected), "seed {seed}: no {expected:?} in {text}");
        }
        if let Some((request, _)) = text.split_once(" is due.") {
            assert_eq!(amounts(request).pop(), Some(decimal(bill.balance.due)), "seed {seed}: {text}");
        }
    }
}

/// Returns each amount in a text: `-€1,234.50` as `-1234.50`.
fn amounts(text: &str) -> Vec<String> {
    let number = |rest: &str| {
        let number = rest.split(|c: char| !c.is_ascii_digit() && !"-,.".contains(c)).next().unwrap();
        number.replace(',', "").trim_end_matches('.').to_owned()
    };
    text.replace("-€", "€-").split('€').skip(1).map(number).collect()
}

fn nonzero_amounts(text: &str) -> Vec<String> {
    amounts(text).into_iter().filter(|amount| amount != "0.00").collect()
}

fn unless_zero(amounts: impl IntoIterator<Item = i64>) -> Vec<i64> {
    amounts.into_iter().filter(|amount| *amount != 0).collect()
}

fn decimals(amounts: Vec<i64>) -> Vec<String> {
    amounts.into_iter().map(decimal).collect()
}

fn decimal(amount: i64) -> String {
    Money::new(amount, Currency::EUR).to_string().replace(" EUR", "")
}
