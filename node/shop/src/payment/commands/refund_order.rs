use serde::{Deserialize, Serialize};
use storage::Since;

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::Order;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::request::Request;
use crate::payment::{self, Purpose, RefundItems};
use crate::rejection::{Halt, Rejection};

/// Refunds an amount from all payments of an order. Gift cards get what the others cannot take.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundOrder {
    pub order: OrderId,
    /// Minor units, at least 1; `None`: the price of the items, or without items all that can be refunded.
    pub amount: Option<i64>,
    #[serde(with = "Since::<9>")]
    pub items: RefundItems,
}

impl Execute for RefundOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        if draft.order.account.is_none() {
            return self.issue_without_account(ctx, None);
        }
        let earlier = draft.order.refunds.len();
        Request::of(&draft.order, self, None)?.send(ctx, &mut draft)?;
        Ok(payment::Outcome::of_refund(draft.save(ctx)?, earlier))
    }
}

impl RefundOrder {
    /// Returns the items. The last units of a withdrawn order bring its delivery, as far as the payments have money `left`,
    /// unless staff name an amount.
    pub(crate) fn with_delivery(&self, order: &Order, left: i64) -> Result<RefundItems, Rejection> {
        let mut items = self.items.clone();
        if order.has_withdrawal && self.amount.is_none() && items.shipping == 0 && !items.lines.is_empty() {
            let room = left - Purpose::of_items(order, &items)?.total();
            // Units whose failed refund is repeated have come back already.
            let further = |&(line, units): &(u16, u32)| {
                (line, units.saturating_sub(order.units_of_failed_returns(line)))
            };
            items.shipping =
                room.clamp(0, order.delivery_with(&Vec::from_iter(items.lines.iter().map(further))));
        }
        Ok(items)
    }
}
