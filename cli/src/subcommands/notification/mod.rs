//! `shopctl notification`: order emails.

mod view;

use shop::email::Status;
use shopnode_api_types::email::{NotificationText, NotificationsQuery};
use shopnode_operations::{self as op, Operation};

use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};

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
                paging::list(context, &op::ListNotifications.at([]), paging, query, view::list).await
            }
            Self::Get { seq } => {
                let answer = context.client.get(&op::GetNotificationText.at([&seq]), &()).await?;
                if context.output.is_json() {
                    return context.output.line(&answer.body);
                }
                let NotificationText { to, subject, text, .. } = output::read(&answer.body)?;
                let whole = format!("To: {}\nSubject: {subject}\n\n{}", to.reveal(), text.reveal());
                whole.lines().try_for_each(|line| context.output.line(&output::clean(line)))
            }
            Self::Retry { seq } => {
                let answer =
                    context.client.change(&op::RetryNotification.at([&seq]), Payload::Nothing).await?;
                context.ended(&answer, &format!("notification {seq} is queued for retry"))
            }
        }
    }
}
