//! Keeps what was spent later from being spent again: the balances of gift cards, and the uses of promotions.

use shop::Timestamp;
use shop::ids::OrderId;
use shop::order::Orders;
use shop::payment::DisableGiftCard;
use shop::payment::gift_card::GiftCards;
use shop::payment::gift_card_history::{GiftCardHistory, Validity};
use shop::pricing::promotion::uses::PromotionUses;
use storage::{Fault, Read, Span, Txn, View};

use super::access::each_changed;
use super::later::Later;
use super::report::Section;

impl Later {
    pub fn compare_spent(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let mut cards = Vec::new();
        each_changed::<GiftCards>(then, end, |id, first, last| cards.push((id, first, last)))?;
        for (id, first, last) in cards {
            // The card may have spent that refund, and would get it once more when staff enter it again.
            if first.orders != last.orders && has_later_refund(&first.orders, then, end)? {
                self.add(DisableGiftCard { id });
                let advice =
                    "is disabled because it got a refund and paid again: check its balance and renew it";
                self.report.add(Section::GiftCards, id, advice);
            }
            if first.balance != last.balance {
                let line = format!("keeps the lower of {} and the later {}", first.balance, last.balance);
                self.report.add(Section::GiftCards, id, line);
            }
            self.gift_cards.push((id, last));
        }
        for record in end.scan::<PromotionUses>(Span::all()) {
            let (counter, last) = record?;
            let first = then.get::<PromotionUses>(&counter)?.unwrap_or_default();
            // The unpaid orders of the restored state count by themselves when they are paid.
            let used = last.used.saturating_sub(first.held);
            if used > first.used {
                self.promotion_uses.push((counter, used));
            }
        }
        Ok(())
    }

    pub fn carry_over_spent(&self, tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
        for (id, last) in &self.gift_cards {
            let Some(mut card) = tx.get::<GiftCards>(id)? else { continue };
            let validity = Validity::of(&card);
            let before = card.balance.amount + card.taken_back();
            card.balance.amount = card.balance.amount.min(last.balance.amount);
            // Otherwise the refund of its purchase would find the card spent, or take its amount off twice.
            if let Some((purchase, later)) = card.purchase.as_mut().zip(last.purchase) {
                purchase.revoked = purchase.revoked.max(later.revoked);
            }
            // The books derive a balance from the card's payments, and the later ones are gone.
            let unexplained = before - card.balance.amount - card.taken_back();
            card.discarded += unexplained;
            if Validity::of(&card) != validity {
                tx.put::<GiftCardHistory>(&(*id, now), &validity)?;
            }
            tx.put::<GiftCards>(id, &card)?;
        }
        for (counter, used) in &self.promotion_uses {
            let mut uses = tx.get::<PromotionUses>(counter)?.unwrap_or_default();
            uses.used = uses.used.max(*used);
            tx.put::<PromotionUses>(counter, &uses)?;
        }
        Ok(())
    }
}

fn has_later_refund(orders: &[OrderId], then: &View<'_>, end: &View<'_>) -> Result<bool, Fault> {
    for id in orders {
        let both = then.get::<Orders>(id)?.zip(end.get::<Orders>(id)?);
        if both.is_some_and(|(first, last)| last.refunding() > first.refunding()) {
            return Ok(true);
        }
    }
    Ok(false)
}
