use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::GiftCardId;
use crate::outcome::Outcome;
use crate::payment::gift_card_details::{self, Details};
use crate::payment::{self, gift_card};
use crate::rejection::Halt;

/// Replaces the customer and the note of a gift card.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetGiftCardDetails {
    pub id: GiftCardId,
    /// Rejected with `precondition_failed` if it is not the revision of the details; `None` accepts any.
    pub if_revision: Option<u64>,
    pub details: Details,
}

impl Execute for SetGiftCardDetails {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let card = gift_card::get(&*ctx.tx, self.id)?;
        gift_card_details::set(ctx.tx, self.id, &self.details, self.if_revision)?;
        Ok(Outcome::Payment(payment::Outcome::GiftCard(self.id, card)))
    }
}
