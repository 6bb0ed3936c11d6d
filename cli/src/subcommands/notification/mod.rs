//! `shopctl notification`: order emails.

mod view;

use shop::email::Status;
use shopnode_api_types::email::{NotificationText, NotificationsQuery};

use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};

const NOTIFICATIONS: [&str; 3] = ["admin", "v1", "notifications"];

/// List order emails, and retry failed ones
#[derive(Debug, clap::Subcommand)]
pub enum Notification {
    /// List notifications, newest event first
    List {
        /// Filter by status: pending, sent or failed
        #[arg(long, value_parser = word::<Status>)]
        status: Option<Status>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show the text of an email, as it would be sent now
    Get {
        /// Sequence number of the event that triggered the email, as shown by `notification list`
        seq: u64,
    },
    /// Retry a failed email. Its attempt count is reset
    Retry {
        /// Sequence number of the event that triggered the email, as shown by `notification list`
        seq: u64,
    },
}

impl Notification {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { status, paging } => {
                let query = |limit, cursor| NotificationsQuery { limit, cursor, status };
                paging::list(context, &NOTIFICATIONS, paging, query, view::list).await
            }
            Self::Get { seq } => {
                let [admin, version, notifications] = NOTIFICATIONS;
                let answer = context
                    .client
                    .get(&[admin, version, notifications, &seq.to_string(), "text"], &())
                    .await?;
                if context.output.is_json() {
                    return context.output.line(&answer.body);
                }
                let NotificationText { to, subject, text, .. } = output::read(&answer.body)?;
                let whole = format!("To: {}\nSubject: {subject}\n\n{}", to.reveal(), text.reveal());
                whole.lines().try_for_each(|line| context.output.line(&output::clean(line)))
            }
            Self::Retry { seq } => {
                let [admin, version, notifications] = NOTIFICATIONS;
                let path = [admin, version, notifications, &seq.to_string(), "retry"];
                let answer = context.client.post(&path, &(), Payload::Nothing).await?;
                context.ended(&answer, &format!("notification {seq} is queued for retry"))
            }
        }
    }
}
