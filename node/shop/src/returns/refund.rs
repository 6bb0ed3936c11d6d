//! Closes a received return, and gives its value back.
//!
//! The value first lowers what the order has not paid yet. Then it pays for the new order of an exchange. The rest is
//! refunded, to the original payments or to a new gift card.

use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::{GiftCardId, OrderId, ReturnId};
use crate::money::Money;
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::order::{Order, Orders};
use crate::outcome::Outcome;
use crate::payment::gift_card::{GiftCard, GiftCards, GiftCode};
use crate::payment::gift_card_details::Details;
use crate::payment::{self, Destination, GiveGiftCard, GivenCard, IssueGiftCard, Purpose, RefundCause};
use crate::rejection::{Halt, Rejection};
use crate::returns::{Exchange, Plan, Settlement, Status, advance};

/// How the value of a return goes back. Amounts are in minor units, with tax.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReturnRefund {
    /// `None`: standard delivery if a whole order is withdrawn, else nothing.
    pub shipping: Option<i64>,
    /// What the shop keeps for a loss of value, or as a fee.
    pub deduction: i64,
    /// `None`: to the original payments.
    pub gift_card: Option<NewGiftCard>,
    pub exchange: Option<Exchange>,
    /// The [`Plan::amount`] that staff were shown.
    pub expected: Option<i64>,
}

/// A gift card for a refund. The node has made its code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewGiftCard {
    pub code: GiftCode,
    /// The minor units that the email names. They must be the [`Plan::refund`].
    pub amount: i64,
    /// The email with the code, as the node has sealed it.
    pub mail: Option<Vec<u8>>,
}

impl ReturnRefund {
    /// `received → closed`.
    pub(super) fn apply(&self, ctx: &mut Ctx<'_, '_>, draft: &mut Draft, id: ReturnId) -> Result<(), Halt> {
        advance(ctx, draft, id, Status::Closed, false)?;
        let placed =
            self.exchange.as_ref().map(|exchange| exchange.place(ctx, &draft.order, id)).transpose()?;
        let plan =
            Plan::of(&draft.order, id, self, placed.map_or(0, |(_, total)| total), ctx.active_version)?;
        self.check(&plan, &draft.order)?;

        match draft.order.account {
            Some(_) => self.settle(ctx, draft, id, placed.map(|(new, _)| new), &plan)?,
            None => self.settle_without_account(ctx, draft, id, placed, &plan)?,
        }
        payment::ask_for_less(ctx, draft);
        complete_if_done(ctx, draft);
        Ok(())
    }

    /// `exchange` is the new order.
    fn settle(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        id: ReturnId,
        exchange: Option<OrderId>,
        plan: &Plan,
    ) -> Result<(), Halt> {
        let card = self.gift_card.as_ref().filter(|_| plan.refund() > 0);
        if card.is_some() || plan.exchanged > 0 {
            check_store_credit(&*ctx.tx, &draft.order)?;
        }
        let first = draft.order.refunds.len() as u8;
        let payout = plan.credit_to(&mut draft.order, id);
        let mut label = plan.purpose.clone();
        let credit = label.take(plan.credit);
        if let Some((exchange, new)) = self.exchange.as_ref().zip(exchange) {
            payout.pay_exchange(ctx, draft, new, &mut label)?;
            exchange.pay(ctx, (id, &draft.order), new, plan.exchanged)?;
        }
        let gift_card = card.map(|card| card.issue(ctx, &draft.order)).transpose()?;
        payout.send_to(ctx, draft, RefundCause::Requested, gift_card.map(Destination::GiftCard), label)?;
        draft.order.returns[id.position()].settlement = Some(Settlement {
            at: ctx.now,
            credit,
            refunds: first..draft.order.refunds.len() as u8,
            deduction: self.deduction,
            gift_card,
            exchange,
            withheld: Purpose::default(),
        });
        Ok(())
    }

    fn check(&self, plan: &Plan, order: &Order) -> Result<(), Rejection> {
        let on_card = self.gift_card.as_ref().map(|card| card.amount);
        for (expected, found) in [(self.expected, plan.amount()), (on_card, plan.refund())] {
            if let Some(expected) = expected.filter(|expected| *expected != found) {
                let [found, expected] = [found, expected].map(|minor| Money::new(minor, order.currency));
                let detail = detail!("the refund is {total}, not {expected}", total = found, expected);
                return Err(Rejection::at(Code::TotalChanged, "/refund/expected_amount", detail));
            }
        }
        Ok(())
    }
}

/// Rejects a gift card or an exchange while the money may still go back in a way that the order's balance does not show: through
/// an inquiry, or on an order whose return has paid for this one.
fn check_store_credit(read: &dyn ReadBytes, order: &Order) -> Result<(), Halt> {
    let mut is_in_doubt = order.disputes().any(|dispute| dispute.status.is_inquiry());
    let mut next = order.exchange_of;
    while let Some(from) = next
        && let Some(earlier) = read.get::<Orders>(&from.order())?
    {
        is_in_doubt |=
            earlier.disputes().any(|dispute| dispute.status.is_adverse()) || earlier.paid_in_advance() > 0;
        next = earlier.exchange_of;
    }
    if is_in_doubt {
        let detail = detail!(
            "the payment is disputed or was refunded at its provider, so a gift card or an exchange could pay twice: refund to the original payment"
        );
        return Err(Rejection::at(Code::Conflict, "/refund", detail).into());
    }
    Ok(())
}

impl NewGiftCard {
    pub(crate) fn issue(&self, ctx: &mut Ctx<'_, '_>, order: &Order) -> Result<GiftCardId, Halt> {
        let amount = Money::new(self.amount, order.currency);
        let issue = IssueGiftCard { code: self.code.clone(), amount, expires_at: None };
        let details = Details { customer: order.customer.filter(|_| order.personal.is_some()), note: None };
        match (GiveGiftCard { card: GivenCard::New(issue, details), mail: self.mail.clone() }).execute(ctx)? {
            Outcome::Payment(payment::Outcome::GiftCard(id, card)) => {
                if order.is_test() && payment::test_money::is_separate(&*ctx.tx, ctx.active_version)? {
                    ctx.tx.put::<GiftCards>(&id, &GiftCard { is_test_refund: true, ..card })?;
                }
                Ok(id)
            }
            _ => Err(Rejection::new(Code::Internal, "the gift card was not issued").into()),
        }
    }
}
