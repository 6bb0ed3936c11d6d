use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CustomerId, OrderId};
use crate::order;
use crate::order::commands::claim::{assign, claimant, has_same_address};
use crate::order::guest_orders::{has_postal_code, listed_under};
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};

/// The maximum number of orders that one command assigns.
pub const MAX_CLAIMED: usize = 100;

/// Assigns to a customer those of these guests' orders that have the customer's email address and this postal
/// code. Another person may get an email address later; the postal code keeps the addresses of the orders
/// from them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimByPostalCode {
    /// The customer who claims the orders. Signing in has proven the customer's email address.
    pub customer: CustomerId,
    /// At most [`MAX_CLAIMED`].
    pub orders: Vec<OrderId>,
    pub postal_code: Private<String>,
}

impl Execute for ClaimByPostalCode {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let customer = claimant(ctx, self.customer)?;
        let mut claimed = Vec::new();
        for id in self.orders.iter().take(MAX_CLAIMED) {
            let Some(draft) = Draft::find(ctx, *id)? else { continue };
            let order = &draft.order;
            let is_free = listed_under(order).is_some();
            let is_right = customer
                .as_ref()
                .is_some_and(|customer| has_same_address(order, customer, ctx.active_version));
            if is_free && is_right && has_postal_code(order, self.postal_code.reveal()) {
                claimed.push((*id, order.number, order.created_at));
                assign(ctx, draft, self.customer)?;
            }
        }
        if claimed.is_empty() {
            let detail = "no order placed with your email address has this postal code";
            return Err(Rejection::at(Code::NotFound, "/postal_code", detail).into());
        }
        Ok(Outcome::Order(order::Outcome::Claimed(claimed)))
    }
}

#[cfg(test)]
mod tests {
    use super::ClaimByPostalCode;
    use crate::order::testing::{Desk, lines};
    use crate::order::{self, PlaceOrder, unclaimed};
    use crate::outcome::Outcome;
    use crate::private::Private;
    use crate::user::Address;
    use crate::user::commands::fixtures::create_customer;

    /// Returns an order that goes to this postal code.
    fn to(postal_code: &str) -> PlaceOrder {
        let mut order = lines(&[("TEA-1", 1)]);
        let Private(personal) = &mut order.personal;
        personal.shipping_address = Some(Address {
            name: "Ada".into(),
            line1: "1 Main St".into(),
            line2: None,
            city: "London".into(),
            region: None,
            postal_code: Some(postal_code.into()),
            country: "GB".into(),
            phone: None,
            company: None,
            district: None,
        });
        order
    }

    #[test]
    fn address_and_postal_code_have_to_be_right_together() {
        let mut desk = Desk::new();
        desk.harness.active_version = 8;
        let first = desk.place(to("SW1A 1AA"));
        let elsewhere = desk.place(to("E1 6AN"));
        let without = desk.place(lines(&[("TEA-1", 1)]));
        let ada = create_customer(&mut desk.harness, None, "ada@example.com");
        let eve = create_customer(&mut desk.harness, None, "eve@example.com");
        let claim = |customer, postal_code: &str| ClaimByPostalCode {
            customer,
            orders: vec![first, elsewhere, first],
            postal_code: Private(postal_code.into()),
        };
        for wrong in [claim(eve, "SW1A 1AA"), claim(ada, "10115"), claim(ada, "")] {
            assert_eq!(desk.harness.refused(wrong).errors[0].pointer, "/postal_code");
        }
        let claimed = |outcome| match outcome {
            Outcome::Order(order::Outcome::Claimed(claimed)) => {
                claimed.into_iter().map(|(id, number, _)| (id, number)).collect::<Vec<_>>()
            }
            other => panic!("{other:?}"),
        };
        let outcome = desk.harness.ok(claim(ada, "sw1a1aa"));
        assert_eq!(claimed(outcome), [(first, 1001)]);
        assert_eq!((desk.order(first).customer, desk.order(elsewhere).customer), (Some(ada), None));
        desk.harness.refused(claim(ada, "SW1A 1AA"));

        let nothing_to_hide = ClaimByPostalCode { orders: vec![without], ..claim(ada, "") };
        let outcome = desk.harness.ok(nothing_to_hide);
        assert_eq!(claimed(outcome), [(without, 1003)]);
        let left = unclaimed(&desk.harness.view(), "ada@example.com", None, 9).unwrap();
        assert_eq!(left.items.iter().map(|(id, _)| *id).collect::<Vec<_>>(), [elsewhere]);
    }
}
