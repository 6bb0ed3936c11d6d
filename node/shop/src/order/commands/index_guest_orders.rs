use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::order::guest_orders::listed_under;
use crate::order::{GuestOrders, GuestOrdersIndexed, backfill};
use crate::outcome::Outcome;
use crate::rejection::Halt;
use crate::tables::Present;

/// Adds older orders to the index of guests' orders, one step at a time. Each step begins where the last one ended. Once all
/// orders are read, the command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexGuestOrders {
    pub fence: Fence,
    /// The number of orders in the step: 1 to 150. A number outside of these bounds counts as the nearest one.
    pub orders: u32,
}

impl Execute for IndexGuestOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let step = backfill::next_orders::<GuestOrdersIndexed>(ctx, self.orders)?;
        for (id, order) in &step {
            if let Some(address) = listed_under(order) {
                ctx.tx.put::<GuestOrders>(&(address, *id), &Present)?;
            }
        }
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::IndexGuestOrders;
    use crate::ids::OrderId;
    use crate::order::testing::{Desk, fence, lines};
    use crate::order::{
        CancelOrder, EraseOrders, GuestOrders, PlaceOrder, guest_orders_are_indexed, unclaimed,
    };
    use crate::private::Private;
    use crate::user::commands::fixtures::create_customer;

    fn found(desk: &Desk, email: &str) -> Vec<OrderId> {
        let found = unclaimed(&desk.harness.view(), email, None, 9).unwrap();
        found.items.into_iter().map(|(id, _)| id).collect()
    }

    #[test]
    fn guests_orders_are_found_by_their_address_also_those_from_before_the_index() {
        let mut desk = Desk::new();
        let old = desk.place(lines(&[("TEA-1", 1)]));
        let erased = desk.place(lines(&[("TEA-1", 1)]));
        let ada = create_customer(&mut desk.harness, None, "ada@example.com");
        desk.place(PlaceOrder { customer: Some(ada), ..lines(&[("TEA-1", 1)]) });
        assert_eq!(desk.harness.view().scan::<GuestOrders>(Span::all()).count(), 0);

        desk.harness.active_version = 8;
        let new = desk.place(lines(&[("TEA-1", 1)]));
        let mut others = lines(&[("TEA-1", 1)]);
        let Private(personal) = &mut others.personal;
        personal.email = "eve@example.com".into();
        let of_eve = desk.place(others);
        assert_eq!(found(&desk, "ada@example.com"), [new]);
        desk.harness.ok(EraseOrders { orders: vec![erased] });
        for _ in 0..6 {
            assert!(!guest_orders_are_indexed(&desk.harness.view()).unwrap());
            desk.harness.ok(IndexGuestOrders { fence: fence(), orders: 1 });
        }
        assert!(guest_orders_are_indexed(&desk.harness.view()).unwrap());
        assert_eq!(found(&desk, "ada@example.com"), [new, old]);
        assert_eq!(found(&desk, "eve@example.com"), [of_eve]);

        desk.harness.ok(CancelOrder { order: old, caller: crate::actor::Caller::Staff });
        assert_eq!(found(&desk, "ada@example.com"), [new, old]);
        desk.harness.ok(EraseOrders { orders: vec![old, new, of_eve] });
        assert_eq!(desk.harness.view().scan::<GuestOrders>(Span::all()).count(), 0, "no hash is left");
    }
}
