use serde::{Deserialize, Serialize};

use super::SealedCode;
use crate::calendar::Calendar;
use crate::command::Execute;
use crate::ids::GiftCardId;
use crate::order::record::{Draft, erased};
use crate::order::{self, GiftCardsChanged};
use crate::payment::gift_card::{self, GiftCard};
use crate::private::Private;
use crate::{Code, Ctx, Event, Halt, Outcome, Rejection};

/// Emails a bought gift card again. The shop does not keep codes, so the card gets a new one, and the old one stops working.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendGiftCard {
    pub id: GiftCardId,
    pub sealed: SealedCode,
    /// The corrected address of the line's recipient.
    pub to: Option<Private<String>>,
}

impl Execute for ResendGiftCard {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let card = gift_card::get(&*ctx.tx, self.id)?;
        let purchase = card.bought()?;
        if let Some(why) = card.obstacle(&Calendar::of(ctx)?, ctx.now) {
            return Err(Rejection::new(Code::Conflict, why).into());
        }
        let mut draft = Draft::load(ctx, purchase.order)?;
        let Some(Private(personal)) = &mut draft.order.personal else {
            return Err(erased(&draft.order).into());
        };
        if let Some(Private(to)) = &self.to {
            personal.recipients.entry(purchase.line).or_default().email = Some(to.clone());
        }
        ctx.emit(Event::Order(order::Event::GiftCardResent(GiftCardsChanged {
            order_id: purchase.order,
            number: draft.order.number,
            gift_card_ids: vec![self.id],
            amount: card.balance,
        })));
        draft.save(ctx)?;
        gift_card::queue_mail(ctx, self.sealed.mail.clone())?;
        let card = GiftCard { code: self.sealed.code.clone(), ..gift_card::get(&*ctx.tx, self.id)? };
        gift_card::store_with_new_code(ctx, self.id, card)
    }
}
