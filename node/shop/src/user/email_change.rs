//! Customers change the email address with which they sign in.
//!
//! 1. The customer requests a code for the new address, like a sign-in code.
//! 2. [`ChangeEmail`](crate::user::ChangeEmail) compares the code, and stores an [`EmailChange`]. The owner of the old address gets
//!    an email with a link.
//! 3. For a week that link undoes the change: [`UndoEmailChange`](crate::user::UndoEmailChange). So nobody can take an account for
//!    good with a stolen session. The old address stays reserved for that time.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::ids::{AccountMailId, CustomerId};
use crate::private::Private;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::{AccountMails, Customers, CustomersByEmail};

/// How long a change can be undone: 7 days.
pub const UNDO_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// The maximum number of changes of one customer within that time. Each reserves an address.
pub(super) const MAX_CHANGES: usize = 10;

table!(
    /// Changes that can be undone, under the id of the email to the old address.
    EmailChanges: AccountMailId => EmailChange,
    audit: None, secrets: None, files: None, personal: OfCustomer;

    /// The changes by customer, oldest first.
    EmailChangesByCustomer: (CustomerId, AccountMailId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// A change of a customer's email address. Its id contains the time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmailChange {
    pub customer: CustomerId,
    /// The address before the change.
    pub from: Private<String>,
}

storage::versioned!(EmailChange, 1);

/// Returns the changes of a customer's email address that can still be undone, oldest first.
pub fn changes_of(
    read: &dyn ReadBytes,
    customer: CustomerId,
) -> Result<Vec<(AccountMailId, EmailChange)>, Fault> {
    let mut changes = Vec::new();
    for entry in read.scan(Span::<EmailChangesByCustomer>::prefix(&customer)).take(MAX_CHANGES) {
        let ((_, id), _) = entry?;
        changes.extend(read.get::<EmailChanges>(&id)?.map(|change| (id, change)));
    }
    Ok(changes)
}

/// Returns the changes that can no longer be undone, oldest first.
pub(super) fn old_changes(
    read: &dyn ReadBytes,
    now: Timestamp,
    limit: usize,
) -> Result<Vec<(AccountMailId, EmailChange)>, Fault> {
    let oldest = read.scan::<EmailChanges>(Span::all()).take(limit);
    let is_old = |id: &AccountMailId| now.since(id.created_at()) >= UNDO_MILLIS;
    oldest.take_while(|entry| entry.as_ref().map_or(true, |(id, _)| is_old(id))).collect()
}

/// Removes a change, and its email if that is still to be sent. Its old address becomes [`free`].
pub(super) fn remove_change(tx: &mut Txn<'_>, id: AccountMailId, change: &EmailChange) -> Result<(), Fault> {
    let EmailChange { customer, from } = change;
    tx.delete::<EmailChanges>(&id)?;
    tx.delete::<EmailChangesByCustomer>(&(*customer, id))?;
    tx.delete::<AccountMails>(&id)?;
    free(tx, *customer, from.reveal())
}

/// Frees an address that the customer holds in the index, unless it is the current one or a change reserves it.
pub(super) fn free(tx: &mut Txn<'_>, customer: CustomerId, email: &str) -> Result<(), Fault> {
    let Some(record) = tx.get::<Customers>(&customer)? else { return Ok(()) };
    let is_current = record.personal.is_some_and(|personal| personal.reveal().email == email);
    let is_reserved = changes_of(tx, customer)?.iter().any(|(_, change)| change.from.reveal() == email);
    if is_current || is_reserved {
        return Ok(());
    }
    let key = (email.to_owned(), record.owner);
    if tx.get::<CustomersByEmail>(&key)? == Some(customer) {
        tx.delete::<CustomersByEmail>(&key)?;
    }
    Ok(())
}
