use crate::ids::{LabelId, OrderId};
use crate::inventory::{self, UpdateLocation};
use crate::invoice::IssueOn;
use crate::invoice::tests::{buy, german_tax, sell, shop, to_berlin};
use crate::label::{Bought, CancelLabel, Purchase, Report, ReportLabel, RequestLabel, Rules};
use crate::order::testing::{Desk, edit, fence, refund};
use crate::order::{AdjustOrder, AdjustmentKind, CancelUnits, FulfilOrder};
use crate::payment::{RefundItems, RefundOrder};
use crate::providers::{Account, Connection, SetConnection};
use crate::{VERSIONS, ledger};

/// Returns a paid order of a mug, and of cups whose price is without tax.
fn paid(price: i64, cups: u32) -> (Desk, OrderId) {
    let mut desk = shop(IssueOn::Payment, german_tax(false));
    desk.harness.active_version = VERSIONS.most;
    sell(&mut desk, "CUP", price, None);
    sell(&mut desk, "SPOON", 100, None);
    let mut connection = Connection::new("post".parse().unwrap(), "extension", "Post", Account::default());
    connection.shipping = Some(Rules {
        key_lifetime_seconds: 0,
        calls_per_minute: 60,
        needs_house_number: false,
        has_pickup_points: false,
    });
    desk.harness.ok(SetConnection { if_revision: None, connection: Box::new(connection) });
    let place = to_berlin(&[("CUP", cups), ("MUG", 1)]);
    let id = inventory::queries::locations(&desk.harness.view()).unwrap().locations[0].id;
    let address = place.personal.reveal().shipping_address.clone();
    desk.harness.ok(UpdateLocation { id, if_revision: 0, name: "Main".into(), address, is_closed: false });
    let order = buy(&mut desk, place);
    (desk, order)
}

fn buy_label(desk: &mut Desk, order: OrderId) -> LabelId {
    desk.harness.ok(RequestLabel {
        order,
        connection: "post".parse().ok(),
        service: Some("parcel".into()),
        lines: vec![(0, 1)],
        weight_grams: Some(500),
        street: None,
        ignore_pickup_point: false,
        allow_test_label: true,
        batch: None,
        safeguards: Default::default(),
    });
    let label = LabelId::of(order, 1);
    let report = Report::Found(Purchase::Bought(Bought { id: "1".into(), tracking: None }));
    desk.harness.ok(ReportLabel { fence: fence(), label, purchases: 0, report });
    label
}

/// Refunds the cups that are left, in one of three ways.
fn take_back_the_rest(desk: &mut Desk, order: OrderId, way: u8) {
    let units = vec![(0, desk.order(order).lines[0].outstanding())];
    match way {
        0 => desk.harness.ok(CancelUnits { order, lines: units }),
        1 => desk.harness.ok(edit(order, &[("SPOON", 1)], &units)),
        _ => {
            desk.harness.ok(FulfilOrder::new(order, units.clone()));
            desk.harness.ok(refund(order, &units, &[]))
        }
    };
}

/// Checks that the shop keeps `fee` of the cups' price, and that the ledger has what it keeps.
#[track_caller]
fn check_kept(desk: &Desk, order: OrderId, fee: i64, case: &str) {
    let order = desk.order(order);
    let others = order.lines[1..].iter().map(|line| line.total).sum::<i64>() + order.refundable_shipping();
    assert_eq!(order.refundable(), others + fee, "{case}");
    assert_eq!(ledger::total(&ledger::balance(&order.ledger)), order.refundable(), "{case}");
}

#[test]
fn the_refunds_of_a_line_add_up_to_its_price() {
    for (price, way) in (948..954).flat_map(|price| (0..3).map(move |way| (price, way))) {
        for canceled_before in [0, 1] {
            let (mut desk, order) = paid(price, 2 + canceled_before);
            if canceled_before > 0 {
                desk.harness.ok(CancelUnits { order, lines: vec![(0, canceled_before)] });
            }
            let label = buy_label(&mut desk, order);
            desk.harness.ok(refund(order, &[(0, 1)], &[]));
            desk.harness.ok(CancelLabel { label, force: true });
            let case = format!("{price} {way} {canceled_before}");
            assert!(canceled_before > 0 || !desk.order(order).any_shipped(), "{case}");
            take_back_the_rest(&mut desk, order, way);
            check_kept(&desk, order, 0, &case);
        }
    }
}

#[test]
fn a_fee_stays_in_the_ledger() {
    for (fee, reduction, way) in (0..3).flat_map(|way| [(1, 0, way), (200, 0, way), (200, 300, way)]) {
        let (mut desk, order) = paid(1_000, 2);
        if reduction > 0 {
            let kind = AdjustmentKind::PriceReduction { line: Some(0), amount: reduction };
            desk.harness.ok(AdjustOrder { order, kind, note: None, expected: None, if_revision: None });
        }
        let label = buy_label(&mut desk, order);
        let items = RefundItems { lines: vec![(0, 1)], shipping: 0 };
        desk.harness.ok(RefundOrder { order, amount: Some(1_190 - fee), items });
        desk.harness.ok(CancelLabel { label, force: true });
        take_back_the_rest(&mut desk, order, way);
        check_kept(&desk, order, fee, &format!("{fee} {reduction} {way}"));
    }
}
