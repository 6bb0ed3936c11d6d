//! Draft orders, which staff prepare for a buyer. A draft reserves nothing, and is priced anew until it is placed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::catalog::Sku;
use crate::codes::Code;
use crate::ids::{CustomerId, DraftId, OrderId};
use crate::order::{Agreement, Orders, Personal, PlaceOrder, Wanted};
use crate::pagination::Found;
use crate::pricing::Checkout;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::time::Timestamp;
use crate::user::is_same_email;

/// The maximum number of drafts. It bounds the search for those of one person, which has no index.
pub const MAX_DRAFTS: usize = 1_000;

table!(
    /// Drafts that are not placed yet.
    Drafts: DraftId => DraftOrder,
    audit: None, secrets: None, files: None, personal: OfCustomer + OfAddress;

    /// The order that each placed draft has become. The draft itself is gone, with its personal data.
    PlacedDrafts: DraftId => OrderId,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftOrder {
    pub content: DraftContent,
    /// Counts the changes from 1.
    pub revision: u64,
    pub updated_at: Timestamp,
}

storage::versioned!(DraftOrder, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DraftContent {
    pub agreement: Agreement,
    pub customer: Option<CustomerId>,
    /// The email address is empty until it is known.
    pub personal: Private<Personal>,
    /// Only the codes and the shipping method.
    pub checkout: Checkout,
}

impl DraftContent {
    /// Returns the order without a payment. It is quoted, or executed by [`PlaceDraft`](super::PlaceDraft), and never proposed.
    pub fn order(self) -> PlaceOrder {
        PlaceOrder {
            wanted: Wanted::Agreed(Box::new(self.agreement)),
            owner: None,
            customer: self.customer,
            personal: self.personal,
            expected_total: None,
            payment: None,
            checkout: self.checkout,
        }
    }
}

/// Returns a draft, if it has this revision. Rejects with `not_found`, `precondition_failed`, or `conflict` once it is placed.
pub fn open(read: &dyn ReadBytes, id: DraftId, if_revision: Option<u64>) -> Result<DraftOrder, Halt> {
    let rejection = match read.get::<Drafts>(&id)? {
        Some(draft) if if_revision.is_none_or(|revision| revision == draft.revision) => return Ok(draft),
        Some(draft) => {
            Rejection::new(Code::PreconditionFailed, format!("draft {id} is at revision {}", draft.revision))
        }
        None => match order_of(read, id)?.map(|order| read.get::<Orders>(&order)).transpose()?.flatten() {
            Some(order) => Rejection::new(
                Code::Conflict,
                format!("the draft was already placed as order #{}", order.number),
            ),
            None => Rejection::new(Code::NotFound, format!("there is no draft {id}")),
        },
    };
    Err(rejection.into())
}

/// Returns the order that a draft has become.
pub fn order_of(read: &dyn ReadBytes, id: DraftId) -> Result<Option<OrderId>, Fault> {
    read.get::<PlacedDrafts>(&id)
}

/// Returns drafts, newest first.
pub fn list(
    read: &dyn ReadBytes,
    after: Option<DraftId>,
    limit: usize,
) -> Result<Found<(DraftId, DraftOrder), DraftId>, Fault> {
    let span = Span::<Drafts>::all().reversed();
    let span = match after {
        Some(after) => span.resume_after(&after),
        None => span,
    };
    Found::of(read.scan(span), limit)
}

/// Replaces old SKUs with new ones. The drafts keep their revisions, because they sell the same goods.
pub(crate) fn follow_skus(tx: &mut Txn<'_>, renamed: &BTreeMap<&Sku, &Sku>) -> Result<(), Fault> {
    let all = tx.scan::<Drafts>(Span::all()).take(MAX_DRAFTS).collect::<Result<Vec<_>, _>>()?;
    for (id, mut draft) in all {
        let mut is_changed = false;
        for sku in draft.content.agreement.lines.iter_mut().filter_map(|line| line.sku.as_mut()) {
            if let Some(new) = renamed.get(&*sku).copied().cloned() {
                *sku = new;
                is_changed = true;
            }
        }
        if is_changed {
            tx.put::<Drafts>(&id, &draft)?;
        }
    }
    Ok(())
}

/// Returns the drafts for one of these customers, or with this email address.
pub fn of_person(
    read: &dyn ReadBytes,
    customers: &[CustomerId],
    email: Option<&str>,
) -> Result<Vec<(DraftId, DraftOrder)>, Fault> {
    let mut found = Vec::new();
    for entry in read.scan::<Drafts>(Span::all()).take(MAX_DRAFTS) {
        let (id, draft) = entry?;
        let DraftContent { customer, personal, .. } = &draft.content;
        if customer.is_some_and(|id| customers.contains(&id))
            || email.is_some_and(|email| is_same_email(email, &personal.reveal().email))
        {
            found.push((id, draft));
        }
    }
    Ok(found)
}

/// Deletes the drafts for a customer who is erased.
pub(crate) fn erase(tx: &mut Txn<'_>, customer: CustomerId) -> Result<(), Fault> {
    for (id, _) in of_person(&*tx, &[customer], None)? {
        tx.delete::<Drafts>(&id)?;
    }
    Ok(())
}
