//! When gift cards were disabled, renewed or revoked. The books need it to tell what the cards were worth on a past day.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Span};

use crate::ctx::Ctx;
use crate::ids::GiftCardId;
use crate::payment::gift_card::GiftCard;
use crate::table;
use crate::time::Timestamp;
use crate::version::GIFT_CARD_HISTORY_SINCE;

table!(
    /// The validity that a card had until each change. Payments and their refunds have their own times, and are not here.
    GiftCardHistory: (GiftCardId, Timestamp) => Validity,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Validity {
    pub is_disabled: bool,
    pub expires_at: Option<Timestamp>,
    /// The minor units that refunds of its purchase, lost disputes and restores had taken off the card.
    pub revoked: i64,
}

storage::versioned!(Validity, 1);

impl Validity {
    pub fn of(card: &GiftCard) -> Validity {
        Validity { is_disabled: card.is_disabled, expires_at: card.expires_at, revoked: card.taken_back() }
    }
}

/// Records the validity of a card that is about to change.
pub(crate) fn record(ctx: &mut Ctx<'_, '_>, id: GiftCardId, card: &GiftCard) -> Result<(), Fault> {
    let key = (id, ctx.now);
    // After an earlier change in the same millisecond, the card's validity has lasted no time.
    if ctx.active_version >= GIFT_CARD_HISTORY_SINCE && !ctx.tx.contains::<GiftCardHistory>(&key)? {
        ctx.tx.put::<GiftCardHistory>(&key, &Validity::of(card))?;
    }
    Ok(())
}

/// Dates the changes that lie after the shop's time to now. Otherwise later changes would sort before them, and the books
/// would apply a wrong validity to past days.
pub(crate) fn rewind(ctx: &mut Ctx<'_, '_>) -> Result<(), Fault> {
    let mut misdated = Vec::new();
    for change in ctx.tx.scan::<GiftCardHistory>(Span::all()) {
        let ((id, at), validity) = change?;
        if at > ctx.now {
            misdated.push((id, at, validity));
        }
    }
    for (id, at, validity) in misdated {
        ctx.tx.delete::<GiftCardHistory>(&(id, at))?;
        // A card's first change has the validity from before all of them.
        let key = (id, ctx.now);
        if !ctx.tx.contains::<GiftCardHistory>(&key)? {
            ctx.tx.put::<GiftCardHistory>(&key, &validity)?;
        }
    }
    Ok(())
}
