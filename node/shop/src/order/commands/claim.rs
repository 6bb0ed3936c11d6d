use serde::{Deserialize, Serialize};
use storage::Read;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{CustomerId, OrderId};
use crate::order::guest_orders::has_postal_code;
use crate::order::record::{Draft, not_found};
use crate::order::{self, Order};
use crate::outcome::Outcome;
use crate::private::Private;
use crate::rejection::Halt;
use crate::user::{Customer, Customers, is_same_email_at};
use crate::version::NEW_LINKS_SINCE;

/// Assigns a guest's order to a customer. It needs the order's token, unless the order has the customer's
/// email address and no postal code. Claiming the order again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimOrder {
    pub order: OrderId,
    /// The customer who claims the order. Signing in has proven the customer's email address.
    pub customer: CustomerId,
    /// Whether the request had the order's token.
    pub has_token: bool,
}

impl Execute for ClaimOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let draft = Draft::load(ctx, self.order)?;
        let Some(customer) = claimant(ctx, self.customer)?.filter(|_| draft.order.owner.is_none()) else {
            return Err(not_found(self.order).into());
        };
        if draft.order.customer == Some(self.customer) {
            return Ok(order::Outcome::of(draft.unchanged()));
        }
        let is_right = self.has_token
            || has_same_address(&draft.order, &customer, ctx.active_version)
                && has_postal_code(&draft.order, "");
        if draft.order.customer.is_some() || !is_right {
            return Err(not_found(self.order).into());
        }
        Ok(order::Outcome::of(assign(ctx, draft, self.customer)?))
    }
}

/// Returns the customer, if it is one who signs in by themself.
pub(super) fn claimant(ctx: &Ctx<'_, '_>, id: CustomerId) -> Result<Option<Customer>, Halt> {
    let customer = ctx.tx.get::<Customers>(&id)?;
    Ok(customer.filter(|customer| customer.personal.is_some() && customer.owner.is_none()))
}

/// Assigns an order that belongs to nobody.
pub(super) fn assign(
    ctx: &mut Ctx<'_, '_>,
    mut draft: Draft,
    customer: CustomerId,
) -> Result<(OrderId, Order), Halt> {
    draft.order.customer = Some(customer);
    draft.order.is_claimed = ctx.active_version >= NEW_LINKS_SINCE;
    draft.save(ctx)
}

pub(super) fn has_same_address(order: &Order, customer: &Customer, active_version: u32) -> bool {
    let ordered_with = order.personal.as_ref().map(Private::reveal).map(|personal| &personal.email);
    let proven = customer.personal.as_ref().map(Private::reveal).map(|personal| &personal.email);
    ordered_with.zip(proven).is_some_and(|(one, other)| is_same_email_at(one, other, active_version))
}

#[cfg(test)]
mod tests {
    use super::ClaimOrder;
    use crate::ids::{CustomerId, OrderId};
    use crate::order::PlaceOrder;
    use crate::order::queries::list_of_owner;
    use crate::order::testing::{Desk, lines};
    use crate::user::EraseCustomer;
    use crate::user::commands::fixtures::create_customer;

    fn own(desk: &Desk, customer: CustomerId) -> Vec<OrderId> {
        let found = list_of_owner(&desk.harness.view(), None, Some(customer), false, None, 9).unwrap();
        found.items.into_iter().map(|(id, _)| id).collect()
    }

    #[test]
    fn a_claim_survives_only_a_correction_to_the_accounts_address() {
        use crate::order::{Contact, CorrectContact};

        let mut desk = Desk::new();
        desk.harness.active_version = crate::VERSIONS.most;
        let order = desk.place(lines(&[("TEA-1", 1)]));
        let customer = create_customer(&mut desk.harness, None, "eve@example.com");
        desk.harness.ok(ClaimOrder { order, customer, has_token: true });
        for (email, is_kept) in [("eve@example.com", true), ("eva@example.com", false)] {
            let contact = crate::Private(Contact {
                email: email.into(),
                phone: None,
                shipping_address: None,
                billing_address: None,
            });
            let if_revision = desk.order(order).revision;
            desk.harness.ok(CorrectContact { order, if_revision, contact, keep_amounts: false });
            assert_eq!(desk.order(order).customer.is_some(), is_kept);
            assert_eq!(own(&desk, customer).contains(&order), is_kept);
        }
    }

    #[test]
    fn an_order_goes_to_its_address_or_to_its_token_and_stays_there() {
        let mut desk = Desk::new();
        desk.harness.active_version = 8;
        let order = desk.place(lines(&[("TEA-1", 1)]));
        let address = desk.order(order).personal.unwrap().into_inner().email;
        let ada = create_customer(&mut desk.harness, None, &address);
        let eve = create_customer(&mut desk.harness, None, "eve@example.com");
        let claim = |customer, has_token| ClaimOrder { order, customer, has_token };
        assert_eq!(desk.harness.refused(claim(eve, false)).code.as_str(), "not_found");
        desk.harness.ok(claim(ada, false));
        desk.harness.ok(claim(ada, false));
        assert_eq!(desk.order(order).revision, 2);
        assert_eq!(desk.harness.refused(claim(eve, true)).code.as_str(), "not_found", "it is ada's now");
        assert_eq!((own(&desk, ada), own(&desk, eve)), (vec![order], vec![]));

        let given = desk.place(lines(&[("TEA-1", 1)]));
        desk.harness.ok(ClaimOrder { order: given, customer: eve, has_token: true });
        assert_eq!(own(&desk, eve), [given]);
        desk.harness.ok(EraseCustomer { id: eve, client: None, orders_after: None });
        assert!(desk.order(given).personal.is_none(), "what was claimed is erased with the customer");
        let late = desk.place(lines(&[("TEA-1", 1)]));
        let refused = ClaimOrder { order: late, customer: eve, has_token: true };
        assert_eq!(desk.harness.refused(refused).code.as_str(), "not_found");
    }

    #[test]
    fn an_order_of_a_client_is_the_client_s() {
        let mut desk = Desk::new();
        desk.harness.active_version = 8;
        let owner = Some(crate::user::commands::fixtures::create_client(
            &mut desk.harness,
            crate::user::Scopes::EVERY,
        ));
        let order = desk.place(PlaceOrder { owner, ..lines(&[("TEA-1", 1)]) });
        let customer = create_customer(&mut desk.harness, None, "eve@example.com");
        let refused = desk.harness.refused(ClaimOrder { order, customer, has_token: true });
        assert_eq!(refused.code.as_str(), "not_found");
    }
}
