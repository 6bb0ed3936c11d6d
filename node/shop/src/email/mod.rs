//! Notifications: the emails that follow from events, and the result of each. A worker in the node writes and
//! sends the email; this slice holds what all replicas must agree on.

mod commands;
mod event;
mod model;
pub mod pre_orders;
pub mod queries;
mod queue;
mod restored;
mod settings;
#[cfg(test)]
mod tests;

pub use commands::*;
pub use event::Event;
pub use model::{
    Cursor, IndexProgress, Kind, MailedFindings, MailedFindingsTable, NO_ORDER, Notification, Notifications,
    NotificationsByStatus, NotificationsDue, PaymentReminders, State, Status, StatusesIndexed,
};
pub use queue::{merchant_addresses, recipient_key};
pub(crate) use queue::{queue, queue_for_merchant};
pub use restored::{SentBeforeRestore, SentEmails, was_sent_before_restore};
pub use settings::{
    EmailSender, EmailSettings, EmailSettingsRecord, EmailSettingsTable, EmailText, email_settings,
};

/// The queue whose lease the notification worker holds.
pub const QUEUE: &str = "notifications";
