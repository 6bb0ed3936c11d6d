//! The sender of emails, and the merchant's own words in them. Structs are stored by position: append only.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};
use utoipa::ToSchema;

use crate::table;
use crate::time::Timestamp;

table!(
    /// The settings of emails: one record.
    EmailSettingsTable: () => EmailSettingsRecord,
    audit: Whole(|()| "email".into()), secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmailSettingsRecord {
    pub settings: EmailSettings,
    pub updated_at: Timestamp,
    /// Counts the changes; 0: never set.
    pub revision: u64,
}

storage::versioned!(EmailSettingsRecord, 1);

/// The settings of emails. Every field has a default.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EmailSettings {
    pub sender: EmailSender,
    /// Your own words, keyed by the kind of email, such as `confirmed`, and by language.
    pub texts: BTreeMap<String, BTreeMap<String, EmailText>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EmailSender {
    #[schema(max_length = 100)]
    pub name: Option<String>,
    /// `mail.from` in a node's configuration file takes precedence.
    pub address: Option<String>,
    /// The address that replies go to.
    pub reply_to: Option<String>,
}

/// Plain texts, in which `{number}`, `{name}` and `{shop}` stand for the order's number, the customer's name and the shop's.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EmailText {
    /// Replaces the subject.
    #[schema(max_length = 200)]
    pub subject: Option<String>,
    /// Replaces the heading.
    #[schema(max_length = 200)]
    pub heading: Option<String>,
    /// Follows the email's first sentence. Each line is a paragraph.
    #[schema(max_length = 2000)]
    pub message: Option<String>,
}

pub fn email_settings(read: &dyn ReadBytes) -> Result<EmailSettingsRecord, Fault> {
    Ok(read.get::<EmailSettingsTable>(&())?.unwrap_or_default())
}
