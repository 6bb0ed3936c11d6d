//! Finds the customers whom staff have added with a phone number instead of an email address.
//!
//! Such a customer keeps the entry after getting an email address, so that an old file still finds them. Other customers have
//! none: they type their own number, and could claim a stranger's past orders with it.

use storage::{Fault, Read, Txn};

use super::Personal;
use crate::codes::Code;
use crate::ids::CustomerId;
use crate::rejection::{Halt, Rejection};
use crate::{detail, table};

table!(
    /// By the number in E.164 form. It is empty below [`crate::version::PHONE_CUSTOMERS_SINCE`].
    CustomersByPhone: String => CustomerId,
    audit: None, secrets: None, files: None, personal: Index;
);

fn key(personal: &Personal) -> Option<&String> {
    personal.phone.as_ref().filter(|_| personal.email.is_empty())
}

/// Refuses a number that identifies another customer than `own`.
pub(super) fn check_free(tx: &Txn<'_>, own: Option<CustomerId>, personal: &Personal) -> Result<(), Halt> {
    if let Some(number) = key(personal)
        && tx.get::<CustomersByPhone>(number)?.is_some_and(|holder| Some(holder) != own)
    {
        let detail = detail!("a customer with this phone number already exists");
        return Err(Rejection::at(Code::AlreadyExists, "/phone", detail).into());
    }
    Ok(())
}

pub(super) fn relist(
    tx: &mut Txn<'_>,
    id: CustomerId,
    before: Option<&Personal>,
    after: Option<&Personal>,
) -> Result<(), Fault> {
    let [old, new] = [before, after].map(|personal| personal.and_then(|personal| personal.phone.as_ref()));
    if let Some(number) = old.filter(|_| old != new)
        && tx.get::<CustomersByPhone>(number)? == Some(id)
    {
        tx.delete::<CustomersByPhone>(number)?;
    }
    if let Some(number) = after.and_then(key) {
        tx.put::<CustomersByPhone>(number, &id)?;
    }
    Ok(())
}
