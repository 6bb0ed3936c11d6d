//! A connected service that takes payments, sells labels or gives advice at the checkout.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};
use utoipa::ToSchema;

use super::Failure;
use crate::advice::AdviceSettings;
use crate::catalog::Slug;
use crate::{Timestamp, label, payment, table};

table!(
    /// The connected services, by name.
    ConnectionTable: String => Connection,
    audit: Redacted(|key| format!("connections/{key}"), |connection| {
        connection.sealed.clear();
        connection.failures.clear();
    }),
    secrets: Delete, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connection {
    /// Payments, labels and shipping methods refer to it, so it never changes.
    pub name: Slug,
    /// Names the client that the node uses.
    pub adapter: String,
    /// What shoppers and staff see.
    pub title: String,
    pub account: Account,
    /// Whether it gets new work. Work that has begun continues either way.
    pub is_offered: bool,
    pub sees_personal_data: bool,
    /// The adapter's own values. The API shows them, so none is a secret.
    pub settings: BTreeMap<String, String>,
    /// The adapter's credentials, sealed for [`Connection::place`].
    pub sealed: Vec<u8>,
    pub payments: Option<payment::Rules>,
    pub shipping: Option<label::Rules>,
    pub advice: Option<AdviceSettings>,
    /// The last failure of each kind of call. Like the next two fields, apply maintains it.
    pub failures: BTreeMap<String, Failure>,
    /// Counts the changes, but no failures; 0: not stored yet.
    pub revision: u64,
    pub updated_at: Timestamp,
}

storage::versioned!(Connection, 1);

/// The merchant's account at a connected service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ConnectedAccount)]
pub struct Account {
    /// Empty for an extension whose manifest has not been read.
    pub id: String,
    pub name: Option<String>,
    /// False in test mode.
    pub is_live: bool,
}

impl Account {
    /// Test mode may have the id of the live account, but has none of its payments, labels or keys.
    pub fn is_same(&self, other: &Account) -> bool {
        self.id == other.id && self.is_live == other.is_live
    }
}

impl Connection {
    /// Returns an offered connection that has no credentials, and can do nothing yet.
    pub fn new(name: Slug, adapter: &str, title: &str, account: Account) -> Self {
        Self {
            name,
            adapter: adapter.to_owned(),
            title: title.to_owned(),
            account,
            is_offered: true,
            sees_personal_data: true,
            settings: BTreeMap::new(),
            sealed: Vec::new(),
            payments: None,
            shipping: None,
            advice: None,
            failures: BTreeMap::new(),
            revision: 0,
            updated_at: Timestamp::default(),
        }
    }

    /// Names the place of the credentials. No other connection can open them.
    pub fn place(&self) -> String {
        format!("connection {} {}", self.adapter, self.name)
    }

    /// Returns one of the adapter's values, or an empty string.
    pub fn setting(&self, name: &str) -> &str {
        self.settings.get(name).map_or("", String::as_str)
    }

    /// Returns whether `other` knows the payments, labels and keys of this connection.
    pub fn is_same_account(&self, other: &Connection) -> bool {
        self.adapter == other.adapter && self.account.is_same(&other.account)
    }
}

pub fn connection(read: &dyn ReadBytes, name: &str) -> Result<Option<Connection>, Fault> {
    read.get::<ConnectionTable>(&name.to_owned())
}

/// Returns all connections, ordered by name.
pub fn connections(read: &dyn ReadBytes) -> Result<Vec<Connection>, Fault> {
    read.scan::<ConnectionTable>(Span::all()).map(|entry| Ok(entry?.1)).collect()
}
