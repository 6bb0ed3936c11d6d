//! Closes a received return, and gives its value back.
//!
//! The value first lowers what the order has not paid yet. Then it pays for the new order of an exchange. The rest is
//! refunded, to the original payments or to a new gift card.

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::{GiftCardId, ReturnId};
use crate::money::Money;
use crate::order::Order;
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::outcome::Outcome;
use crate::payment::gift_card::{GiftCard, GiftCards, GiftCode};
use crate::payment::gift_card_details::Details;
use crate::payment::{self, Destination, GiveGiftCard, GivenCard, IssueGiftCard, RefundCause};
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

        let first = draft.order.refunds.len() as u8;
        let mut rest = plan.purpose.clone();
        let worthless = Vec::from_iter(rest.lines.iter().filter(|line| line.amount == 0).copied());
        let mut credit = rest.take(plan.credit);
        credit.lines.extend(worthless);
        if plan.deducted > 0 {
            payment::deduct(ctx, draft, plan.deducted, RefundCause::Requested, &mut rest)?;
        } else {
            payment::assign(ctx, draft, plan.matched, RefundCause::Requested, &mut rest)?;
        }
        if let Some((exchange, (new, _))) = self.exchange.as_ref().zip(placed) {
            let part = rest.take(plan.exchanged);
            payment::refund_to(ctx, draft, plan.exchanged, Some(Destination::Order(new)), part)?;
            exchange.pay(ctx, (id, &draft.order), new, plan.exchanged)?;
        }
        let card = self.gift_card.as_ref().filter(|_| plan.refund() > 0);
        let gift_card = card.map(|card| card.issue(ctx, &draft.order)).transpose()?;
        payment::refund_to(ctx, draft, plan.refund(), gift_card.map(Destination::GiftCard), rest)?;

        draft.order.returns[id.position()].settlement = Some(Settlement {
            at: ctx.now,
            credit,
            refunds: first..draft.order.refunds.len() as u8,
            deduction: self.deduction,
            gift_card,
            exchange: placed.map(|(new, _)| new),
            withheld: plan.withheld,
        });
        payment::ask_for_less(ctx, draft);
        complete_if_done(ctx, draft);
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

impl NewGiftCard {
    fn issue(&self, ctx: &mut Ctx<'_, '_>, order: &Order) -> Result<GiftCardId, Halt> {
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
