//! The Stripe account, the mail server and the connections that staff have entered. The node seals their secrets, and prefers the values of
//! its configuration file.

mod connection;
pub mod health;
mod report_connection;
mod set_connection;
mod set_mail_server;
mod set_stripe;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};
use utoipa::ToSchema;

use crate::table;
use crate::time::Timestamp;

pub use connection::{Account, Connection, ConnectionTable, connection, connections};
pub use health::ReportStripe;
pub use report_connection::{Failure, ReportConnection};
pub use set_connection::{RemoveConnection, SetConnection};
pub use set_mail_server::SetMailServer;
pub use set_stripe::SetStripe;

table!(
    /// The Stripe account: one record.
    StripeTable: () => StripeRecord,
    audit: Redacted(|()| "providers/stripe".into(), |record| {
        if let Some(connection) = &mut record.connection {
            connection.sealed_key.clear();
            connection.sealed_webhook_secret.iter_mut().for_each(Vec::clear);
        }
    }),
    secrets: Delete, files: None, personal: None;

    /// The mail server: one record.
    MailServerTable: () => MailServerRecord,
    audit: Redacted(|()| "providers/smtp".into(), |record| {
        record.server.iter_mut().flat_map(|server| &mut server.sealed_password).for_each(Vec::clear);
    }),
    secrets: Delete, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StripeRecord {
    pub connection: Option<StripeConnection>,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(StripeRecord, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StripeConnection {
    pub account: StripeAccount,
    pub sealed_key: Vec<u8>,
    pub sealed_webhook_secret: Option<Vec<u8>>,
    pub publishable_key: Option<String>,
}

/// The Stripe account that a key belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StripeAccount {
    #[schema(example = "acct_1032D82eZvKYlo2C")]
    pub id: String,
    pub name: Option<String>,
    /// Whether the key charges real cards.
    pub is_live: bool,
}

impl StripeAccount {
    /// Test mode has the id of the live account, but none of its payments or idempotency keys.
    pub fn is_same(&self, other: &StripeAccount) -> bool {
        self.id == other.id && self.is_live == other.is_live
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailServerRecord {
    pub server: Option<MailServer>,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(MailServerRecord, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailServer {
    pub host: String,
    pub port: u16,
    pub security: MailSecurity,
    pub user: Option<String>,
    /// Sealed for [`MailServer::login`].
    pub sealed_password: Option<Vec<u8>>,
}

impl MailServer {
    /// Names where the password may be sent. It cannot be opened for another host, port or user.
    pub fn login(&self) -> String {
        format!("smtp {} {} {}", self.host, self.port, self.user.as_deref().unwrap_or_default())
    }
}

/// The encryption of the connection to the mail server.
// Stored by position: append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MailSecurity {
    /// STARTTLS, usually on port 587.
    #[default]
    Starttls,
    /// TLS from the first byte, usually on port 465.
    Tls,
    /// No encryption. Only for a server on the node's machine, without a password.
    None,
}

pub fn stripe(read: &dyn ReadBytes) -> Result<StripeRecord, Fault> {
    Ok(read.get::<StripeTable>(&())?.unwrap_or_default())
}

pub fn mail_server(read: &dyn ReadBytes) -> Result<MailServerRecord, Fault> {
    Ok(read.get::<MailServerTable>(&())?.unwrap_or_default())
}
