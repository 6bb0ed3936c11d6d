//! What staff say that a refund at the provider was for. Without their answer, `adopt.rs` guesses it from the amount.
//!
//! Staff refund 20.00 twice in the dashboard, and classify both as for items. Items worth 45.00 come back, so 5.00 is sent.
//! The two refunds stay as the provider knows them. A third one of 0.00 moves their 40.00 from goodwill to the items.

use serde::{Deserialize, Serialize};

use crate::order::Order;
use crate::order::record::Draft;
use crate::payment::settle::{append, check_room};
use crate::payment::{Purpose, Refund, RefundCause, RefundOrigin, RefundState};
use crate::{Ctx, Halt};

// Append-only.
/// What a refund at the payment provider was for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundClass {
    /// It is deducted from the refunds of the next returns, cancellations and price reductions.
    Items,
    /// It is deducted from nothing.
    Goodwill,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Classification {
    pub class: RefundClass,
    /// The minor units that were deducted so far.
    pub used: i64,
}

impl Refund {
    /// Returns the minor units of a classified refund that no items have used.
    pub fn unused(&self) -> i64 {
        self.classification.map_or(0, |classification| self.amount - classification.used)
    }

    /// Returns the minor units that are still to be deducted. A failed refund counts too, because it stays owed.
    pub fn deductible(&self) -> i64 {
        let is_for_items = self.classification.is_some_and(|it| it.class == RefundClass::Items);
        if is_for_items { self.unused() } else { 0 }
    }

    /// Returns the minor units that it moves from earlier refunds to its own lines and shipping.
    pub(super) fn deducted(&self) -> i64 {
        let purpose = self.purpose.as_ref().filter(|_| self.origin == RefundOrigin::Assigned);
        purpose.map_or(0, |purpose| (-purpose.goodwill).max(0))
    }
}

pub(super) fn deductible(order: &Order) -> i64 {
    order.refunds.iter().map(Refund::deductible).sum()
}

/// Lets classified refunds pay for `purpose`, oldest first. The caller has checked that they suffice.
pub(super) fn deduct(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    cause: RefundCause,
    mut purpose: Purpose,
) -> Result<(), Halt> {
    check_room(&draft.order, cause)?;
    let (mut missing, mut payment) = (purpose.total(), None);
    purpose.goodwill -= missing;
    for refund in &mut draft.order.refunds {
        let part = refund.deductible().min(missing);
        if let Some(classification) = refund.classification.as_mut().filter(|_| part > 0) {
            classification.used += part;
            missing -= part;
            payment = Some(refund.payment);
        }
    }
    if let Some(payment) = payment {
        let refund = Refund::new(ctx, payment, 0, cause, RefundState::Succeeded);
        append(ctx, draft, Refund { purpose: Some(purpose), origin: RefundOrigin::Assigned, ..refund });
    }
    Ok(())
}
