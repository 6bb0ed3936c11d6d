use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::{GiftCardId, OrderId};
use crate::lease::Fence;
use crate::money::Money;
use crate::order::lifecycle::complete_if_done;
use crate::order::record::Draft;
use crate::order::{self, GiftCardsChanged};
use crate::payment::gift_card::{self, GiftCard, GiftCode, Purchase};
use crate::{Code, Ctx, Event, Halt, Outcome, Rejection};

/// Issues all gift cards that a paid order has bought, and queues their emails. If the order has changed since the worker
/// read it, nothing happens, so no unit is issued twice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueGiftCards {
    pub fence: Fence,
    pub order: OrderId,
    pub if_revision: u64,
    /// One for each unit that is not issued, in the order of the lines.
    pub cards: Vec<SealedCode>,
}

/// A code that a node has made, and the sealed email that has it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedCode {
    pub code: GiftCode,
    pub mail: Vec<u8>,
}

impl Execute for IssueGiftCards {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        let mut draft = Draft::load(ctx, self.order)?;
        if draft.order.revision != self.if_revision || !draft.order.has_gift_cards_due() {
            return Ok(Outcome::Done);
        }
        let units: u32 = draft.order.gift_card_lines().map(|(_, line)| line.outstanding()).sum();
        if units as usize != self.cards.len() {
            let detail = format!("order {} needs {units} codes", self.order);
            return Err(Rejection::at(Code::InvalidValue, "/cards", detail).into());
        }
        let currency = draft.order.currency;
        let is_test = draft.order.is_test();
        let mut codes = self.cards.iter();
        let mut gift_card_ids = Vec::new();
        let mut sum = 0;
        for (position, line) in (0..=u16::MAX).zip(&mut draft.order.lines) {
            let units = line.outstanding() as usize;
            let amount = Money::new(line.unit_price, currency);
            let Some(issued) = &mut line.gift_cards else { continue };
            for SealedCode { code, mail } in codes.by_ref().take(units) {
                let id = GiftCardId::fresh(&mut ctx.ids);
                let purchase =
                    Purchase { order: self.order, line: position, is_test, revoked: 0, is_suspended: false };
                let card = GiftCard { purchase: Some(purchase), ..GiftCard::new(code.clone(), amount, None) };
                gift_card::store_with_new_code(ctx, id, card)?;
                gift_card::queue_mail(ctx, mail.clone())?;
                issued.push(id);
                gift_card_ids.push(id);
                sum += amount.amount;
            }
            line.allocations.iter_mut().for_each(|allocation| allocation.shipped = allocation.quantity);
        }
        let number = draft.order.number;
        let amount = Money::new(sum, currency);
        let changed = GiftCardsChanged { order_id: self.order, number, gift_card_ids, amount };
        ctx.emit(Event::Order(order::Event::GiftCardsIssued(changed)));
        complete_if_done(ctx, &mut draft);
        draft.save(ctx)?;
        Ok(Outcome::Done)
    }
}
