//! Gives an order from before active version 12 its account, so that its ledger, what is due and what is owed stay as they are.

use super::repetition::owed_after;
use super::standing::with_debts;
use crate::ledger::Standing;
use crate::order::Order;
use crate::payment::{
    Account, Attempt, Credit, CreditSource, OutsideRefund, Purpose, Refund, RefundClass, RefundState,
};

pub(crate) fn account(order: &Order) -> Account {
    if order.refunds.is_empty() && order.reductions_of_due().next().is_none() && order.edits.is_empty() {
        return Account::default();
    }
    let mut outside = Vec::from_iter((0..=u8::MAX).zip(&order.refunds).filter_map(outside_refund));
    if order.is_ended() {
        return Account { credits: Vec::from_iter(credits(order)), outside };
    }
    // A failed refund's items stay credited.
    let whole = with_debts(order, |_| 0);
    let mut credits = Vec::from_iter(credits(&whole));
    let owed: i64 = owed_after(order, Attempt::lost).iter().map(Purpose::total).sum();
    let is_due = order.due() > 0 && order.due() >= owed;
    let without_loss = Standing::after(&whole, whole.refunding()).goodwill;
    let standing = if is_due {
        // What a lost dispute has returned must not pay for what is due now.
        let owing = with_debts(order, Attempt::lost);
        Standing::after(&owing, owing.refunding()).goodwill
    } else if owed > 0 {
        // Nor must the loss pay a debt that the buyer is owed in spite of it.
        Standing::of_version_11(order).goodwill
    } else {
        without_loss
    };
    let loss = if is_due { 0 } else { standing - without_loss };
    let settlements = order.returns.iter().filter_map(|one| one.settlement.as_ref()).filter(|_| !is_due);
    let withheld: i64 = settlements.map(|settlement| settlement.withheld.total()).sum();
    let mut goodwill = standing - order.bad_debt();
    if !is_due {
        goodwill = goodwill.max(0);
    }
    let has_failure = order.refunds.iter().any(Refund::has_failed);
    let mut unbooked = (without_loss - order.bad_debt()).max(0);
    for refund in &mut outside {
        // It may have made up for a failed refund, so staff are asked again.
        refund.answer.take_if(|class| *class == RefundClass::Items && whole.refunding() > order.refunding());
        // One that has repeated a failed refund has not lowered the sale again.
        refund.is_booked = refund.unused() <= unbooked || !has_failure;
        if refund.is_booked {
            unbooked -= refund.unused();
            goodwill -= refund.unused();
        }
    }
    let sale = (Standing::of_items(&whole).goodwill - goodwill - withheld).max(0);
    let goodwill = order.totals.total - credits.iter().map(Credit::amount).sum::<i64>() - sale;
    for (source, goodwill) in [(CreditSource::Provider, goodwill - loss), (CreditSource::Dispute, loss)] {
        let purpose = Purpose { goodwill, ..Purpose::default() };
        credits.extend((goodwill != 0).then_some(Credit { source, purpose, returns: 0 }));
    }
    Account { credits, outside }
}

/// Returns the items of the refunds, returns and adjustments. Of a failed refund, only its restocked units count.
pub(crate) fn credits(order: &Order) -> impl Iterator<Item = Credit> {
    let settlements =
        || (0..=u8::MAX).zip(&order.returns).filter_map(|(at, one)| Some((at, one.settlement.as_ref()?)));
    let of_refunds = (0..=u8::MAX).zip(&order.refunds).filter_map(move |(at, refund)| {
        let purpose = refund.purpose.as_ref()?;
        let purpose = match refund.state {
            RefundState::Failed => Purpose { restocked: purpose.restocked.clone(), ..Purpose::default() },
            _ => purpose.clone(),
        };
        let of_return = settlements().find(|(_, settlement)| settlement.refunds.contains(&at));
        let returns = order.returns.iter().filter(|one| one.earlier_refunds <= at).count() as u8;
        Some((of_return.map_or(CreditSource::Request, |(at, _)| CreditSource::Return(at)), purpose, returns))
    });
    let of_returns = settlements().map(|(at, it)| (CreditSource::Return(at), it.credit.clone(), 0));
    let of_adjustments = order.adjustments.iter().map(|it| (CreditSource::Request, it.credit.clone(), 0));
    of_refunds.chain(of_returns).chain(of_adjustments).map(|(source, purpose, returns)| Credit {
        source,
        purpose: Purpose { goodwill: 0, ..purpose },
        returns,
    })
}

/// Returns the purposes by which the sale is lower.
pub(crate) fn purposes(order: &Order) -> impl Iterator<Item = &Purpose> {
    let counted = order.refunds.iter().filter(|refund| refund.state != RefundState::Failed);
    counted.filter_map(|refund| refund.purpose.as_ref()).chain(order.reductions_of_due())
}

fn outside_refund((at, refund): (u8, &Refund)) -> Option<OutsideRefund> {
    let (amount, answer) = match refund.classification {
        Some(classification) => (refund.unused(), Some(classification.class)),
        None if refund.is_unassigned() => (refund.amount - refund.corrected_tax, None),
        None => return None,
    };
    (amount > 0).then_some(OutsideRefund {
        refund: at,
        amount,
        answer,
        used: 0,
        is_booked: true,
        has_failed: false,
    })
}
