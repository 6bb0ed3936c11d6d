//! What staff note on a gift card. It has no bearing on who can pay with the card, and is erased with its customer.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::codes::Code;
use crate::ids::{CustomerId, GiftCardId};
use crate::private::Private;
use crate::rejection::{Halt, Rejection, check_revision};
use crate::table;
use crate::tables::Present;
use crate::user::Customers;

/// One command erases the details of all of them.
const MAX_CARDS_OF_A_CUSTOMER: usize = 500;

table!(
    /// The details of the gift cards that have any.
    GiftCardDetails: GiftCardId => StoredDetails,
    audit: Compared(|id| id.to_string(), crate::audit::fields::of_gift_card, |stored| {
        stored.details.note = None;
    }),
    secrets: None, files: None, personal: OfCustomer;

    /// Gift cards by their customer.
    GiftCardsByCustomer: (CustomerId, GiftCardId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Details {
    pub customer: Option<CustomerId>,
    pub note: Option<Private<String>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredDetails {
    pub details: Details,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(StoredDetails, 1);

pub fn get(read: &dyn ReadBytes, id: GiftCardId) -> Result<StoredDetails, Fault> {
    Ok(read.get::<GiftCardDetails>(&id)?.unwrap_or_default())
}

/// Returns a customer's cards, oldest first.
pub fn cards_of(read: &dyn ReadBytes, customer: CustomerId) -> Result<Vec<GiftCardId>, Fault> {
    let cards = read.scan::<GiftCardsByCustomer>(Span::prefix(&customer)).take(MAX_CARDS_OF_A_CUSTOMER);
    cards.map(|entry| entry.map(|((_, card), _)| card)).collect()
}

pub(super) fn set(
    tx: &mut Txn<'_>,
    id: GiftCardId,
    details: &Details,
    if_revision: Option<u64>,
) -> Result<(), Halt> {
    let before = get(&*tx, id)?;
    check_revision(if_revision, before.revision, format_args!("gift card {id}"))?;
    if before.details == *details {
        return Ok(());
    }
    if let Some(customer) = before.details.customer {
        tx.delete::<GiftCardsByCustomer>(&(customer, id))?;
    }
    if let Some(customer) = details.customer {
        if tx.get::<Customers>(&customer)?.is_none_or(|found| found.erased_at.is_some()) {
            return Err(Rejection::at(
                Code::NotFound,
                "/customer_id",
                format!("there is no customer {customer}"),
            )
            .into());
        }
        if cards_of(&*tx, customer)?.len() == MAX_CARDS_OF_A_CUSTOMER {
            let detail = format!("a customer can have at most {MAX_CARDS_OF_A_CUSTOMER} gift cards");
            return Err(Rejection::at(Code::LimitReached, "/customer_id", detail).into());
        }
        tx.put::<GiftCardsByCustomer>(&(customer, id), &Present)?;
    }
    let after = StoredDetails { details: details.clone(), revision: before.revision + 1 };
    Ok(tx.put::<GiftCardDetails>(&id, &after)?)
}

/// Clears the details of a customer's cards. The cards keep their balances.
pub(crate) fn erase(tx: &mut Txn<'_>, customer: CustomerId) -> Result<(), Halt> {
    cards_of(&*tx, customer)?.into_iter().try_for_each(|id| set(tx, id, &Details::default(), None))
}
