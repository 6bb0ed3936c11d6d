//! Customers: who an order is for, when it is more than an email address.

use serde::{Deserialize, Serialize};
use storage::{Fault, Txn};

use crate::extended::extended;
use crate::ids::{ClientId, CustomerId};
use crate::metadata::{self, Holder};
use crate::private::Private;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::{Address, BuyerDetails, CustomerTerms, InternalDetails};

table!(
    /// Customers.
    Customers: CustomerId => Customer,
    audit: Compared(|id| id.to_string(), crate::audit::fields::of_customer, |customer| {
        customer.personal = None;
    }),
    secrets: None, files: None, personal: OfAddress;

    /// Customers by normalised email address and owner: an address is unique for each owner, so that no
    /// client learns of another one's customers.
    CustomersByEmail: (String, Option<ClientId>) => CustomerId,
    audit: None, secrets: None, files: None, personal: Index;

    /// Customers by owner, in the order of their creation.
    CustomersByOwner: (Option<ClientId>, CustomerId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// A customer. All that is personal is in one field, so that erasing is setting it to `None`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Customer {
    /// The client that created the customer and may read and change it; `None`: only the shop's staff may.
    pub owner: Option<ClientId>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// Set once the customer was erased; then `personal` is `None`.
    pub erased_at: Option<Timestamp>,
    /// Counts the changes from 1.
    pub revision: u64,
    pub personal: Option<Private<Personal>>,
}

storage::versioned!(Customer, 1);

/// The personal data of a customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Personal {
    /// Normalised before it is proposed: see `user::http`. Empty if the customer has only a phone number.
    pub email: String,
    pub name: Option<String>,
    pub phone: Option<String>,
    /// At most [`MAX_ADDRESSES`]; the first is the default.
    pub addresses: Vec<Address>,
    pub details: BuyerDetails,
    pub terms: CustomerTerms,
    pub internal: InternalDetails,
}

extended!(Personal: email name [phone: details terms] addresses; internal since 9);

impl Personal {
    /// Returns the email address, unless the customer has only a phone number.
    pub fn email_address(&self) -> Option<&String> {
        (!self.email.is_empty()).then_some(&self.email)
    }
}

/// The maximum number of addresses that a customer has.
pub const MAX_ADDRESSES: usize = 20;

/// Updates the indexes of phone numbers and metadata for a customer whose personal data changes.
pub(super) fn relist(
    tx: &mut Txn<'_>,
    id: CustomerId,
    before: Option<&Private<Personal>>,
    after: Option<&Private<Personal>>,
) -> Result<(), Fault> {
    let both = [before, after].map(|personal| personal.map(Private::reveal));
    super::by_phone::relist(tx, id, both[0], both[1])?;
    let [before, after] = both.map(|personal| personal.map(|personal| &personal.details.metadata));
    metadata::relist(tx, Holder::Customer, id.0, before, after)?;
    let [before, after] = both.map(|personal| personal.map(|personal| &personal.internal.metadata));
    metadata::relist(tx, Holder::InternalCustomer, id.0, before, after)
}
