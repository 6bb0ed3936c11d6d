use serde::{Deserialize, Serialize};
use storage::Read;

use super::place::{find, keep_closed, keep_promises};
use crate::catalog::Sku;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::LocationId;
use crate::inventory::movement::{Cause, move_stock};
use crate::inventory::{self, Levels, Reason, Stock, StockLevel, StockRow};
use crate::outcome::Outcome;
use crate::rejection::{Halt, Rejection};

/// Sets the units on hand to a counted number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetStock {
    pub sku: Sku,
    /// The location; `None`: the default one.
    pub location: Option<LocationId>,
    /// The counted units, `0..=MAX_UNITS`.
    pub on_hand: i64,
    /// The units on hand that the change expects: rejected with `stock_changed` if there are others.
    pub if_on_hand: Option<i64>,
}

impl Execute for SetStock {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let place = find(ctx, &self.sku, self.location, "/location_id")?;
        let row = ctx.tx.get::<Stock>(&place)?.unwrap_or_default();
        let found = row.levels.on_hand;
        if let Some(expected) = self.if_on_hand
            && expected != found
        {
            let detail = format!("{} has {found} on hand, not {expected}", self.sku);
            return Err(Rejection::at(Code::StockChanged, "/if_on_hand", detail).into());
        }
        let row = set_row(ctx, &place, row, self.on_hand)?;
        let level = StockLevel { sku: place.0, location: place.1, row };
        Ok(Outcome::Inventory(inventory::Outcome::Stock(vec![level])))
    }
}

fn set_row(
    ctx: &mut Ctx<'_, '_>,
    place: &(Sku, LocationId),
    row: StockRow,
    on_hand: i64,
) -> Result<StockRow, Halt> {
    let change = Levels::new(on_hand.saturating_sub(row.levels.on_hand), 0, 0);
    keep_closed(ctx, place.1, change.on_hand, "/location_id")?;
    keep_promises(ctx, &place.0, &row, change, "/on_hand")?;
    if change.on_hand == 0 && row.last_movement != 0 {
        return Ok(row);
    }
    move_stock(ctx, place, row, change, Cause { reason: Reason::Set, order: None, note: None })
}

#[cfg(test)]
mod tests {
    use super::SetStock;
    use crate::catalog::commands::fixtures::tea;
    use crate::catalog::{Skus, UpdateProduct};
    use crate::codes::Code;
    use crate::inventory::{AdjustStock, Levels, Stock, queries};
    use crate::order::testing::{Desk, lines, sku};
    use storage::Read;

    fn set(on_hand: i64, if_on_hand: Option<i64>) -> SetStock {
        SetStock { sku: sku("TEA-1"), location: None, on_hand, if_on_hand }
    }

    #[test]
    fn it_compares_before_it_sets() {
        let mut desk = Desk::new();
        assert_eq!(desk.harness.refused(set(90, Some(11))).code, Code::StockChanged);
        desk.harness.ok(set(90, Some(10)));
        assert_eq!(desk.levels("TEA-1"), Levels::new(90, 0, 0));
    }

    #[test]
    fn what_orders_claim_stays() {
        let mut desk = Desk::new();
        desk.place(lines(&[("TEA-1", 4)]));
        assert_eq!(desk.harness.refused(set(3, None)).code, Code::StockNegative);
        desk.harness.ok(set(4, None));
        assert_eq!(desk.harness.refused(set(-1, None)).code, Code::StockNegative);
        assert_eq!(desk.harness.refused(set(i64::MAX, None)).code, Code::StockNegative);
        assert_eq!(desk.harness.refused(set(i64::MIN, None)).code, Code::StockNegative);
    }

    #[test]
    fn setting_what_is_there_writes_nothing_and_strangers_are_refused() {
        let mut desk = Desk::new();
        let before = desk.harness.store.digest();
        desk.harness.ok(set(10, None));
        assert_eq!(desk.harness.store.digest(), before);
        let stranger = SetStock { sku: sku("NONE-1"), ..set(1, None) };
        assert_eq!(desk.harness.refused(stranger).code, Code::NotFound);
        let nowhere = SetStock { location: Some(crate::ids::LocationId([9; 16])), ..set(1, None) };
        assert_eq!(desk.harness.refused(nowhere).code, Code::NotFound);
    }

    #[test]
    fn the_stock_of_a_variant_that_is_gone_is_still_counted() {
        let mut desk = Desk::new();
        let id = desk.harness.view().get::<Skus>(&sku("TEA-1")).unwrap().unwrap().product;
        desk.harness.ok(UpdateProduct { id, if_revision: 1, content: tea("tea-1", "TEA-2") });
        let adjust = || AdjustStock { sku: sku("TEA-1"), location: None, by: -3, reason: None };
        assert_eq!(desk.harness.refused(set(4, None)).code, Code::NotFound);
        assert_eq!(desk.harness.refused(adjust()).code, Code::NotFound);
        desk.harness.active_version = 8;
        desk.harness.ok(adjust());
        desk.harness.ok(set(0, Some(7)));
        assert_eq!(desk.levels("TEA-1"), Levels::default());
        assert_eq!(
            desk.harness.refused(SetStock { sku: sku("NONE-1"), ..set(1, None) }).code,
            Code::NotFound
        );
    }

    #[test]
    fn a_row_leads_through_its_movements() {
        let mut desk = Desk::new();
        for on_hand in [12, 7] {
            desk.harness.ok(set(on_hand, None));
        }
        let view = desk.harness.view();
        let row = view.get::<Stock>(&(sku("TEA-1"), desk.location)).unwrap().unwrap();
        let first = queries::movements(&view, row.last_movement, 2).unwrap();
        let changes = |found: &[(_, crate::inventory::Movement)]| -> Vec<i64> {
            found.iter().map(|(_, movement)| movement.change.on_hand).collect()
        };
        assert_eq!(changes(&first.items), [-5, 2]);
        let rest = queries::movements(&view, first.next.unwrap(), 2).unwrap();
        assert_eq!((changes(&rest.items), rest.next), (vec![10], None));
    }
}
