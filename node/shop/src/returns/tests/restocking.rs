use super::*;
use crate::inventory::{self, SetStock};
use crate::order::testing::sku;

#[test]
fn units_go_back_to_the_locations_that_shipped_them() {
    // Each step has its units, and whether they are refunded on the order.
    for steps in
        [&[(12, false)][..], &[(12, true)], &[(1, true), (10, false), (1, false)], &[(9, false), (3, true)]]
    {
        let mut desk = open_shop();
        let Outcome::Inventory(inventory::Outcome::LocationCreated(outlet)) =
            desk.harness.ok(CreateLocation { name: "Outlet".into() })
        else {
            panic!("no location")
        };
        desk.harness.ok(SetStock {
            sku: sku("TEA-1"),
            location: Some(outlet.id),
            on_hand: 2,
            if_on_hand: None,
        });
        let order = desk.place(lines(&[("TEA-1", 12)]));
        desk.pay(order);
        ship(&mut desk, order, &[]);
        for &(units, is_on_order) in steps {
            if is_on_order {
                desk.harness.ok(IssueRefund { restock: Some(true), ..refund(order, &[(0, units)], &[]) });
            } else {
                desk.harness.ok(at_once(order, &[(0, units)], ReturnRefund::default()));
            }
        }
        let stock = inventory::queries::stock_of(&desk.harness.view(), &sku("TEA-1")).unwrap();
        let at_outlet = stock.iter().find(|level| level.location == outlet.id).unwrap().row.levels.on_hand;
        assert_eq!((desk.levels("TEA-1").on_hand, at_outlet), (10, 2), "{steps:?}");
    }
}
