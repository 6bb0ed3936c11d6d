use serde::{Deserialize, Serialize};
use storage::Since;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::{OrderId, RefundId};
use crate::money::Money;
use crate::order::Order;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::adopt::assign_matching;
use crate::payment::refundable::Refundable;
use crate::payment::repetition::{self, Repeat};
use crate::payment::settle::{give_back_of_all, refundable_of_all};
use crate::payment::{self, Purpose, RefundCause, RefundItems, RefundReason, assign};
use crate::rejection::{Halt, Rejection};
use crate::version::PAYMENT_CORRECTIONS_SINCE;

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
        self.issue(ctx, None)
    }
}

impl RefundOrder {
    pub(super) fn issue(&self, ctx: &mut Ctx<'_, '_>, reason: Option<RefundReason>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        let left = refundable_of_all(&draft);
        let first = draft.order.refunds.len();
        let has_items = self.items != RefundItems::default();
        let wanted = self.with_delivery(&draft.order, left)?;
        let mut items = has_items.then(|| Purpose::of_items(&draft.order, &wanted)).transpose()?;
        let amount = self.amount.or(items.as_ref().map(Purpose::total)).unwrap_or(left);
        let assigned = match &mut items {
            Some(items) => assign(ctx, &mut draft, amount, RefundCause::Requested, items)?,
            None if self.amount.is_some() && draft.order.has_unassigned_refund(amount) => {
                let mut plain = Purpose::default();
                let found =
                    Refundable::of(&draft.order, ctx.active_version).by_amount().assign(amount, &plain);
                assign_matching(ctx, &mut draft, found, RefundCause::Requested, &mut plain)?
            }
            None => 0,
        };
        if !(1..=left + assigned).contains(&amount) {
            let detail = detail!(
                "for order {order}, only {left} can be refunded",
                order = self.order.to_string(),
                left = Money::new(left, draft.order.currency)
            );
            return Err(Rejection::at(Code::AmountExceeded, "/amount", detail).into());
        }
        let owed: i64 = repetition::still_owed(&draft.order).iter().map(Purpose::total).sum();
        // Goodwill comes on top of what failed refunds owe, as long as the payments can cover both.
        let is_on_top = reason == Some(RefundReason::Goodwill)
            && ctx.active_version >= PAYMENT_CORRECTIONS_SINCE
            && (1..=left - amount).contains(&owed);
        let (purpose, how) = match items {
            Some(items) => (Some(items), Repeat::Items),
            None if is_on_top => (Some(Purpose::default()), Repeat::Goodwill),
            None => (Purpose::of_amount(&draft.order, amount, amount == left), Repeat::Amount),
        };
        give_back_of_all(ctx, &mut draft, amount - assigned, RefundCause::Requested, purpose)?;
        repetition::record(&mut draft.order, first, how);
        let (id, order) = draft.save(ctx)?;
        Ok(Outcome::Payment(payment::Outcome::Refund(RefundId::of(id, order.refunds.len() as u8), order)))
    }

    /// Returns the items. The last units of a withdrawn order bring its delivery, as far as the payments have money `left`,
    /// unless staff name an amount.
    pub(super) fn with_delivery(&self, order: &Order, left: i64) -> Result<RefundItems, Rejection> {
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
