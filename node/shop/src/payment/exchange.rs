//! The payment of an exchange: the value of a return pays for a new order.
//!
//! No money moves. The first order has a refund whose destination is the new one, and the new order has a manual payment
//! whose method is the return's id. `pass_back.rs` refunds that payment.

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::ReturnId;
use crate::money::Money;
use crate::order::payment_id;
use crate::order::record::Draft;
use crate::payment::settle::settle;
use crate::payment::{self, Attempt, CaptureMode, Provider, State};
use crate::rejection::{Halt, Rejection};

impl Attempt {
    /// Returns the return whose value made this payment.
    pub fn of_return(&self) -> Option<ReturnId> {
        (self.provider == Provider::Manual).then(|| self.method.parse().ok()).flatten()
    }

    /// Returns whether the shop itself held the value: a gift card, or a return.
    pub fn is_store_credit(&self) -> bool {
        self.provider == Provider::GiftCard || self.of_return().is_some()
    }
}

/// Records a payment of `amount` minor units; 0 records none.
pub(crate) fn pay_with_return(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    from: ReturnId,
    amount: i64,
    is_test: bool,
) -> Result<(), Halt> {
    if amount == 0 {
        return Ok(());
    }
    // As for a payment with a gift card: the new card would outlive a dispute of the first order.
    if draft.order.has_gift_cards() {
        let detail = "a return cannot be exchanged for a gift card: refund it to a gift card instead";
        return Err(Rejection::new(Code::InvalidValue, detail).into());
    }
    let position = draft.order.attempts.len();
    let unsent = Attempt::new(ctx.now, Provider::Manual, from.to_string(), CaptureMode::Automatic, amount);
    draft.order.attempts.push(Attempt {
        state: State::Captured,
        authorized: amount,
        captured: amount,
        is_test,
        ..unsent
    });
    ctx.emit(Event::Payment(payment::Event::Captured {
        order_id: draft.id,
        payment_id: payment_id(draft.id, position),
        amount: Money::new(amount, draft.order.currency),
    }));
    settle(ctx, draft, position, amount)
}
