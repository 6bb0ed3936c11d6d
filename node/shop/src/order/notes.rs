//! The notes that staff keep about an order. They are a record of their own, so nothing that a customer reads can
//! contain them or change with them.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Since};

use crate::actor::Actor;
use crate::ids::{OrderId, PaymentId};
use crate::order::downloads::Access;
use crate::private::Private;
use crate::time::Timestamp;
use crate::{Code, Ctx, Halt, Rejection, detail, table};

/// The most notes of one order. A payment can still be recorded.
pub const MAX_NOTES: usize = 50;

table!(
    /// The notes of each order that has or had any. Erasing the order deletes them.
    OrderNotes: OrderId => Notes,
    audit: Named(|id| id.to_string()), secrets: None, files: None, personal: OfOrder;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notes {
    /// The id of the latest note. A deleted note's id is not used again.
    pub last_id: u32,
    /// Oldest first.
    pub notes: Vec<Note>,
}

storage::versioned!(Notes, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    pub id: u32,
    pub author: Actor,
    pub at: Timestamp,
    pub text: Private<String>,
    /// Set if the note records a payment. `text` is then its reference, and may be empty.
    pub receipt: Option<Receipt>,
    /// Whether the order is [on hold](RestoreHold) until the note is deleted. Only a restore writes such a note.
    #[serde(with = "Since::<12>")]
    pub is_hold: bool,
}

/// Marks an order whose later changes a restore has discarded. It does not ship, has no deadline for its payment, and gets no
/// reminders, because it may have been canceled, shipped or paid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreHold {
    /// The positions of the lines whose files the buyer had lost, and why.
    pub ended_downloads: Vec<(u16, Access)>,
}

/// A payment that arrived outside the shop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    pub payment: PaymentId,
    /// A date such as `2027-01-31`.
    pub received_on: Option<String>,
}

pub fn notes(read: &dyn ReadBytes, order: OrderId) -> Result<Notes, Fault> {
    Ok(read.get::<OrderNotes>(&order)?.unwrap_or_default())
}

/// Returns the id of a note that keeps the order from shipping.
pub fn hold(read: &dyn ReadBytes, order: OrderId) -> Result<Option<u32>, Fault> {
    Ok(notes(read, order)?.notes.iter().find(|note| note.is_hold).map(|note| note.id))
}

pub(crate) fn check_not_held(read: &dyn ReadBytes, order: OrderId) -> Result<(), Halt> {
    let Some(note) = hold(read, order)? else { return Ok(()) };
    let detail = detail!(
        "the order is on hold, because a restore has discarded changes to it: enter those that note {note} names again, and delete the note. Record a lost shipment right after that",
        note
    );
    Err(Rejection::new(Code::Conflict, detail).into())
}

/// Adds a note by the command's actor.
pub(super) fn add(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    text: Private<String>,
    receipt: Option<Receipt>,
) -> Result<(), Halt> {
    let mut all = notes(&*ctx.tx, order)?;
    if receipt.is_none() && all.notes.len() >= MAX_NOTES {
        let detail = format!("an order can have at most {MAX_NOTES} notes: delete one first");
        return Err(Rejection::new(Code::LimitReached, detail).into());
    }
    all.last_id = all.last_id.saturating_add(1);
    all.notes.push(Note { id: all.last_id, author: ctx.actor, at: ctx.now, text, receipt, is_hold: false });
    Ok(ctx.tx.put::<OrderNotes>(&order, &all)?)
}
