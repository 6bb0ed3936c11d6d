//! What the customer and staff wrote about a return. It is personal data, and is erased with the order.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Txn};

use crate::ids::{OrderId, ReturnId};
use crate::order::Order;
use crate::order::record::erased;
use crate::private::Private;
use crate::rejection::Halt;
use crate::returns::Status;
use crate::table;

/// The longest note on a line, in characters.
pub const MAX_NOTE_CHARS: usize = 500;
/// The longest message from staff, in characters.
pub const MAX_MESSAGE_CHARS: usize = 2_000;

table!(
    /// The texts of the returns that have any.
    ReturnTexts: ReturnId => Texts,
    audit: None, secrets: None, files: None, personal: OfOrder;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Texts {
    /// The position of a line in the order, and the note on its units.
    pub notes: Vec<(u16, Private<String>)>,
    /// Staff's messages to the customer, oldest first, each with the status that the return got with it.
    pub messages: Vec<(Status, Private<String>)>,
}

storage::versioned!(Texts, 1);

impl Texts {
    pub fn note(&self, position: u16) -> Option<&Private<String>> {
        self.notes.iter().find(|(line, _)| *line == position).map(|(_, note)| note)
    }

    /// Returns the message that came with a status.
    pub fn message(&self, status: Status) -> Option<&Private<String>> {
        self.messages.iter().find(|(with, _)| *with == status).map(|(_, message)| message)
    }
}

pub fn get(read: &dyn ReadBytes, id: ReturnId) -> Result<Texts, Fault> {
    Ok(read.get::<ReturnTexts>(&id)?.unwrap_or_default())
}

/// Adds texts to a return of this order.
pub(super) fn add(tx: &mut Txn<'_>, order: &Order, id: ReturnId, added: Texts) -> Result<(), Halt> {
    if added == Texts::default() {
        return Ok(());
    }
    if order.personal.is_none() {
        return Err(erased(order).into());
    }
    let mut texts = get(&*tx, id)?;
    texts.notes.extend(added.notes);
    texts.messages.extend(added.messages);
    Ok(tx.put::<ReturnTexts>(&id, &texts)?)
}

/// Adds staff's message about the status that a return has now.
pub(super) fn add_message(
    tx: &mut Txn<'_>,
    order: &Order,
    id: ReturnId,
    message: Option<&Private<String>>,
) -> Result<(), Halt> {
    let status = order.find_return(id)?.status;
    let messages = Vec::from_iter(message.map(|message| (status, message.clone())));
    add(tx, order, id, Texts { messages, ..Texts::default() })
}

pub(crate) fn erase(tx: &mut Txn<'_>, id: OrderId, order: &Order) -> Result<(), Fault> {
    order.returns_with_ids(id).try_for_each(|(id, _)| tx.delete::<ReturnTexts>(&id).map(drop))
}
