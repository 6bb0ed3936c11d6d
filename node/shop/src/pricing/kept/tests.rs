//! The prices are those of [`products::all`], and the buyer is a member.

use serde_json::json;

use crate::catalog::commands::fixtures::upload_file;
use crate::catalog::{self, SaveProduct};
use crate::ids::OrderId;
use crate::order::scenario::products::{self, eur, line, of};
use crate::order::scenario::{on_invoice, take_back};
use crate::order::testing::{Desk, edit, sku};
use crate::order::{CorrectFields, EditOrder, FulfilOrder, LineRequest, PlaceOrder, Wanted};
use crate::payment::MarkPaid;
use crate::pricing::{DeletePromotion, PutPromotion, SetPrices};
use crate::{Code, Command, Outcome, user};

/// Returns a shop with these promotions, and an order for it.
fn shop(promotions: &[&str], wanted: LineRequest) -> (Desk, PlaceOrder) {
    let mut desk = Desk::new();
    desk.harness.active_version = crate::VERSIONS.most;
    let promotions = products::promotions().into_iter().filter(|it| promotions.contains(&it.name.as_str()));
    let mut commands = Vec::from_iter(upload_file("guide").into_iter().map(Command::Catalog));
    commands.extend(products::all().map(Command::from));
    commands.extend(promotions.map(|promotion| PutPromotion { promotion }.into()));
    for command in commands {
        desk.harness.ok(command);
    }
    let Outcome::User(user::Outcome::Customer { id, .. }) = desk.harness.ok(products::buyer(true)) else {
        panic!("no buyer")
    };
    (desk, PlaceOrder { payment: None, ..on_invoice(id, vec![wanted]) })
}

fn buy(desk: &mut Desk, order: PlaceOrder) -> OrderId {
    let order = desk.place(order);
    desk.harness.ok(MarkPaid { order });
    order
}

/// Replaces the last line, and returns the order's total.
fn swap(desk: &mut Desk, order: OrderId, new: LineRequest) -> i64 {
    let last = desk.order(order).lines.len() as u16 - 1;
    desk.harness.ok(EditOrder { add: vec![new], ..edit(order, &[], &[(last, 1)]) });
    desk.order(order).totals.total
}

fn ring(fields: &[&str]) -> LineRequest {
    line("RING-S", 1, fields)
}

#[test]
fn edits_and_exchanges_charge_what_the_buyer_is_quoted() {
    let plain = |name, quantity| line(name, quantity, &[]);
    for (old, removed, new, cost) in [
        (plain("BAG-S", 10), 10, plain("BAG-L", 10), 20_000),
        (plain("BAG-L", 10), 10, plain("BAG-S", 10), 9_000),
        (plain("TEA-G", 100), 1, plain("TEA-G", 21), 21 * 490),
        (plain("TEA-G", 100), 100, plain("TEA-B", 100), 100 * 701),
        (ring(&[]), 1, ring(&["engraving"]), 3_500),
        (ring(&["engraving"]), 1, ring(&[]), 2_500),
        (plain("RING-L", 1), 1, ring(&[]), 2_500),
        (plain("BAG-S", 2), 1, ring(&[]), 2_500),
    ] {
        let (mut desk, order) = shop(&["product_price"], old);
        let [edited, order] = [order.clone(), order].map(|order| buy(&mut desk, order));
        desk.harness.ok(EditOrder { add: vec![new.clone()], ..edit(edited, &[], &[(0, removed)]) });
        assert_eq!(desk.order(edited).lines[1..].iter().map(|line| line.total).sum::<i64>(), cost, "{new:?}");

        desk.harness.ok(FulfilOrder::new(order, Vec::new()));
        desk.harness.ok(take_back(order, (0, removed), Some(new.clone())));
        let exchange = desk.order(order).returns[0].settlement.as_ref().unwrap().exchange.unwrap();
        assert_eq!(desk.order(exchange).totals.total, cost, "{new:?}");
    }
}

#[test]
fn a_field_has_its_full_price_beside_a_discount_that_is_not_repeated() {
    for (name, paid) in [("product_price", 2_500), ("order_amount", 3_999)] {
        let (mut desk, order) = shop(&[name], ring(&[]));
        let order = buy(&mut desk, order);
        desk.harness.ok(DeletePromotion { name: of(json!(name)) });
        assert_eq!(swap(&mut desk, order, ring(&["engraving"])), paid + 1_000);
        assert_eq!(swap(&mut desk, order, ring(&[])), paid);
    }
}

#[test]
fn a_sale_that_has_ended_is_kept_in_proportion_but_not_on_top_of_another() {
    let sale = |name: &str, price| SetPrices {
        variants: of(json!([[name, [{"list": "sale", "price": eur(price)}]]])),
        list: None,
    };
    for (large, cost) in [(6_000, 4_800), (4_500, 4_500)] {
        let (mut desk, order) = shop(&[], ring(&[]));
        desk.harness.ok(sale("RING-S", 4_000));
        let order = buy(&mut desk, order);
        desk.harness.ok(sale("RING-S", 5_000));
        desk.harness.ok(sale("RING-L", large));
        assert_eq!(swap(&mut desk, order, line("RING-L", 1, &[])), cost);
    }
}

#[test]
fn an_agreed_price_pays_for_its_fields_once() {
    let agreed =
        json!({"sku": "RING-S", "quantity": 1, "unit_price": eur(4_500), "fields": {"engraving": "Ada"}});
    for (promotions, paid) in [(&[][..], 4_500), (&["product_price"], 3_500)] {
        let (mut desk, mut order) = shop(promotions, ring(&[]));
        order.wanted = Wanted::Agreed(of(json!({"currency": "EUR", "lines": [agreed]})));
        let order = buy(&mut desk, order);
        assert_eq!(swap(&mut desk, order, ring(&["engraving", "wrap"])), paid + 249);
        assert_eq!(swap(&mut desk, order, ring(&[])), paid - 1_000);
    }
}

#[test]
fn a_paid_field_that_has_become_free_is_only_removed_with_its_price() {
    let (mut desk, order) = shop(&[], ring(&["engraving"]));
    let order = buy(&mut desk, order);
    let id = catalog::sku(&desk.harness.view(), &sku("RING-S")).unwrap().unwrap().product;
    let mut content = catalog::product(&desk.harness.view(), id).unwrap().unwrap().content();
    content.details.line_fields[0].surcharge.clear();
    content.details.line_fields[1].surcharge = vec![eur(0)];
    desk.harness.ok(SaveProduct {
        replaces: Some((id, 1)),
        content,
        stock: Vec::new(),
        renamed: Vec::new(),
        unchanged: Vec::new(),
    });
    let correct = |values| CorrectFields { order, line: Some(0), values: of(values), if_revision: None };
    desk.harness.ok(correct(json!({"wrap": "Red"})));
    assert_eq!(desk.harness.refused(correct(json!({"engraving": ""}))).code, Code::Conflict);
    assert_eq!(swap(&mut desk, order, ring(&[])), 5_000);
}
