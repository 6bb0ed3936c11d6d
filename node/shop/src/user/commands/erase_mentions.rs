use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::Read;

use crate::cart::{Carts, ItemInputs};
use crate::command::Execute;
use crate::ids::{AccountMailId, CartId, DraftId, OrderId};
use crate::order::Recipient;
use crate::order::drafts::Drafts;
use crate::order::record::Draft;
use crate::user::{AccountMails, ascii_email};
use crate::views::Views;
use crate::{Ctx, Halt, Outcome, Private};

/// Erases a person from records other than their account and their orders. Records that are gone are skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EraseMentions {
    /// A hash of the email address, so that the log gets no new copy of it.
    address: [u8; 32],
    /// At most 100.
    mentions: Vec<Mention>,
}

/// A record that names a person. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mention {
    /// The recipient of gift cards is removed. Cards that are not issued yet go to the buyer.
    OrderRecipient(OrderId),
    DraftRecipient(DraftId),
    CartRecipient(CartId),
    /// The person's own draft is deleted.
    Draft(DraftId),
    /// An email that is not sent yet is deleted.
    Email(AccountMailId),
    /// The saved view with this list and name is deleted.
    View(Private<(String, String)>),
}

impl Execute for EraseMentions {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for mention in &self.mentions {
            match mention {
                Mention::OrderRecipient(id) => self.erase_in_order(ctx, *id)?,
                Mention::DraftRecipient(id) => self.erase_in_draft(ctx, *id)?,
                Mention::CartRecipient(id) => self.erase_in_cart(ctx, *id)?,
                Mention::Draft(id) => _ = ctx.tx.delete::<Drafts>(id)?,
                Mention::Email(id) => _ = ctx.tx.delete::<AccountMails>(id)?,
                Mention::View(key) => _ = ctx.tx.delete::<Views>(key.reveal())?,
            }
        }
        Ok(Outcome::Done)
    }
}

impl EraseMentions {
    /// `email` is normalised.
    pub fn new(email: &str, mentions: Vec<Mention>) -> Self {
        Self { address: hash_of(email), mentions }
    }

    fn names(&self, recipient: &Recipient) -> bool {
        recipient.email.as_deref().map(hash_of) == Some(self.address)
    }

    fn erase_in_order(&self, ctx: &mut Ctx<'_, '_>, id: OrderId) -> Result<(), Halt> {
        let Some(mut draft) = Draft::find(ctx, id)? else { return Ok(()) };
        let Some(Private(personal)) = &mut draft.order.personal else { return Ok(()) };
        if personal.recipients.values().any(|recipient| self.names(recipient)) {
            for (position, line) in (0..=u16::MAX).zip(&draft.order.lines) {
                if !personal.recipients.get(&position).is_some_and(|recipient| self.names(recipient)) {
                    continue;
                }
                if line.issued_cards().is_empty() {
                    personal.recipients.remove(&position);
                } else {
                    // Without a recipient, the order would say that the buyer got these cards.
                    personal.recipients.insert(position, Recipient::default());
                }
            }
            draft.save(ctx)?;
        }
        Ok(())
    }

    fn erase_in_draft(&self, ctx: &mut Ctx<'_, '_>, id: DraftId) -> Result<(), Halt> {
        let Some(mut draft) = ctx.tx.get::<Drafts>(&id)? else { return Ok(()) };
        let mut has_changed = false;
        for line in &mut draft.content.agreement.lines {
            has_changed |= line.recipient.take_if(|recipient| self.names(recipient.reveal())).is_some();
        }
        if has_changed {
            draft.revision += 1;
            draft.updated_at = ctx.now;
            ctx.tx.put::<Drafts>(&id, &draft)?;
        }
        Ok(())
    }

    fn erase_in_cart(&self, ctx: &mut Ctx<'_, '_>, id: CartId) -> Result<(), Halt> {
        let Some(mut cart) = ctx.tx.get::<Carts>(&id)? else { return Ok(()) };
        let mut inputs = ItemInputs::of(&*ctx.tx, id)?;
        if inputs.recipients.iter().any(|(_, recipient)| self.names(recipient.reveal())) {
            inputs.recipients.retain(|(_, recipient)| !self.names(recipient.reveal()));
            inputs.store(ctx, id)?;
            cart.revision += 1;
            ctx.tx.put::<Carts>(&id, &cart)?;
        }
        Ok(())
    }
}

fn hash_of(email: &str) -> [u8; 32] {
    Sha256::digest(ascii_email(email)).into()
}
