//! Applications for a business account. A customer has at most one, and it changes nothing about them until staff approve it.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::catalog::Slug;
use crate::ids::{CustomerId, NoticeId};
use crate::pagination::Found;
use crate::pricing::tax::VatCheck;
use crate::subscriber::store_notice;
use crate::tables::Present;
use crate::user::Personal;
use crate::{Private, Timestamp, table};

table!(
    /// The latest application of each customer.
    Applications: CustomerId => Application,
    audit: None, secrets: None, files: None, personal: OfCustomer;

    /// Applications by status, oldest first.
    ApplicationsByStatus: ListKey => Present,
    audit: None, secrets: None, files: None, personal: None;
);

pub type ListKey = (u8, Timestamp, CustomerId);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Application {
    pub business: Private<Business>,
    /// The language of the email with the decision.
    pub language: String,
    pub vat_check: Option<VatCheck>,
    pub created_at: Timestamp,
    pub decision: Option<Decision>,
    /// Its emails. Erasure would not find them by address after the customer has changed it.
    pub notices: Vec<NoticeId>,
}

storage::versioned!(Application, 1);

/// What the applicant has stated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Business {
    pub company: String,
    pub vat_id: Option<String>,
    pub phone: Option<String>,
    pub message: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    pub at: Timestamp,
    /// `None`: declined.
    pub group: Option<Slug>,
    /// The applicant sees it.
    pub reason: Option<Private<String>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ApplicationStatus {
    Pending = 0,
    Approved = 1,
    Declined = 2,
}

impl Application {
    pub fn status(&self) -> ApplicationStatus {
        match &self.decision {
            None => ApplicationStatus::Pending,
            Some(Decision { group: Some(_), .. }) => ApplicationStatus::Approved,
            Some(_) => ApplicationStatus::Declined,
        }
    }

    /// Returns whether another application can replace this one. Staff must decide on the one that they have read.
    pub fn allows_another(&self, customer: &Personal) -> bool {
        match self.status() {
            ApplicationStatus::Pending => false,
            ApplicationStatus::Approved => customer.terms.group.is_none(),
            ApplicationStatus::Declined => true,
        }
    }

    pub(super) fn list_key(&self, customer: CustomerId) -> ListKey {
        (self.status() as u8, self.created_at, customer)
    }

    pub(super) fn store(&self, tx: &mut Txn<'_>, customer: CustomerId) -> Result<(), Fault> {
        tx.put::<ApplicationsByStatus>(&self.list_key(customer), &Present)?;
        tx.put::<Applications>(&customer, self)
    }
}

/// Deletes a customer's application with its emails.
pub(super) fn erase(tx: &mut Txn<'_>, customer: CustomerId) -> Result<(), Fault> {
    let Some(found) = tx.get::<Applications>(&customer)? else { return Ok(()) };
    tx.delete::<ApplicationsByStatus>(&found.list_key(customer))?;
    tx.delete::<Applications>(&customer)?;
    found.notices.into_iter().try_for_each(|id| store_notice(tx, id, None))
}

/// Returns the customers whose application has this status, oldest application first.
pub fn applicants(
    read: &dyn ReadBytes,
    status: ApplicationStatus,
    after: Option<ListKey>,
    limit: usize,
) -> Result<Found<CustomerId, ListKey>, Fault> {
    let mut span = Span::<ApplicationsByStatus>::prefix(&(status as u8));
    if let Some((_, at, customer)) = after {
        span = span.resume_after(&(status as u8, at, customer));
    }
    Ok(Found::of(read.scan::<ApplicationsByStatus>(span), limit)?.map(|((_, _, customer), _)| customer))
}
