//! `shopctl sms`: SMS messages about shipments.

mod view;

use shop::sms::Status;
use shopnode_api_types::sms::SmsQuery;
use shopnode_operations::{self as op, Operation};

use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};

/// List SMS messages about shipments, and retry failed ones
#[derive(Debug, clap::Subcommand)]
pub enum Sms {
    /// List SMS messages, newest event first
    List {
        /// Filter by status: pending, sending (possibly sent, and being checked), sent or failed
        #[arg(long, value_parser = word::<Status>)]
        status: Option<Status>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Retry a failed SMS. If the outcome of the earlier attempt is unknown, it may arrive twice
    Retry {
        /// Sequence number of the event that triggered the SMS, as shown by `sms list`
        seq: u64,
    },
}

impl Sms {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { status, paging } => {
                let query = |limit, cursor| SmsQuery { limit, cursor, status };
                paging::list(context, &op::ListSms.at([]), paging, query, view::list).await
            }
            Self::Retry { seq } => {
                let answer = context.client.change(&op::RetrySms.at([&seq]), Payload::Nothing).await?;
                context.ended(&answer, &format!("SMS {seq} is queued for retry"))
            }
        }
    }
}
