//! Accounts at an outside OpenID provider, with which customers sign in.
//!
//! The provider names a person by its issuer and a subject (OpenID Connect Core 1.0, section 5.7). The state
//! keeps both as one SHA-256. An email address never connects a customer with an account: the customer signs
//! in with an emailed code once, in the browser that comes from the provider.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::ids::CustomerId;
use crate::table;
use crate::time::Timestamp;

/// The maximum number of accounts of one customer.
pub const MAX_OUTSIDE_ACCOUNTS: usize = 5;

table!(
    /// Customers by the account's hash.
    OutsideAccounts: [u8; 32] => CustomerId,
    audit: None, secrets: Delete, files: None, personal: Index;

    /// The accounts of each customer.
    OutsideAccountsByCustomer: (CustomerId, [u8; 32]) => OutsideAccount,
    audit: None, secrets: Delete, files: None, personal: OfCustomer;
);

/// An account at an identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutsideAccount {
    pub issuer: String,
    pub linked_at: Timestamp,
}

storage::versioned!(OutsideAccount, 1);

/// Returns the accounts of a customer: at most [`MAX_OUTSIDE_ACCOUNTS`].
pub fn outside_accounts(
    read: &dyn ReadBytes,
    customer: CustomerId,
) -> Result<Vec<([u8; 32], OutsideAccount)>, Fault> {
    let found = read.scan(Span::<OutsideAccountsByCustomer>::prefix(&customer)).take(MAX_OUTSIDE_ACCOUNTS);
    found.map(|record| record.map(|((_, hash), account)| (hash, account))).collect()
}

pub(super) fn unlink(tx: &mut Txn<'_>, customer: CustomerId, account: [u8; 32]) -> Result<(), Fault> {
    if tx.delete::<OutsideAccountsByCustomer>(&(customer, account))? {
        tx.delete::<OutsideAccounts>(&account)?;
    }
    Ok(())
}

/// Removes all accounts of a customer.
pub(super) fn unlink_all(tx: &mut Txn<'_>, customer: CustomerId) -> Result<(), Fault> {
    for (account, _) in outside_accounts(tx, customer)? {
        unlink(tx, customer, account)?;
    }
    Ok(())
}
