//! `shopctl group`: consumer groups, and their positions in the feed.

mod view;

use serde::de::IgnoredAny;
use shopnode_api_types::Page;
use shopnode_api_types::broker::{EpochView, GroupView, GroupsQuery, PositionInput};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};

/// Show consumer groups and reset their offsets
#[derive(Debug, clap::Subcommand)]
pub enum Group {
    /// List consumer groups
    List {
        /// List the groups of Kafka consumers instead
        #[arg(long)]
        kafka: bool,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show a group's members and its offset in each partition
    Get {
        /// Group name, as shown by `list`
        group: String,
    },
    /// Set a group's offset in a partition, forwards or backwards
    ///
    /// Work that the group's members have in flight is fenced off. They are notified on their next heartbeat.
    Reset {
        /// Group name, as shown by `list`
        group: String,
        /// Topic name, e.g. orders
        topic: String,
        /// Partition number, starting at 0
        #[arg(long, value_name = "N")]
        partition: u16,
        /// Last sequence number that counts as processed (0: start at the oldest retained event)
        #[arg(long, value_name = "SEQ")]
        to: u64,
    },
}

impl Group {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { kafka, paging } => {
                let query = |limit, cursor| GroupsQuery { limit, cursor };
                if kafka {
                    paging::list(context, &op::ListKafkaGroups.at([]), paging, query, view::kafka).await
                } else {
                    paging::list(context, &op::ListGroups.at([]), paging, query, view::list).await?;
                    point_to_kafka(context).await;
                    Ok(())
                }
            }
            Self::Get { group } => {
                let answer = context.client.get(&op::GetGroup.at([&group]), &()).await;
                if matches!(&answer, Err(Failure::Refused(refusal)) if refusal.status == 404) {
                    point_to_kafka(context).await;
                }
                context.output.answer(&answer?.body, |group: &GroupView| view::one(group))
            }
            Self::Reset { group, topic, partition, to } => {
                let sentence = format!("{group} resumes partition {partition} of {topic} after {to}");
                let body = Payload::json(&PositionInput { topic, partition, seq: to })?;
                let answer = context.client.change(&op::ResetOffset.at([&group]), body).await?;
                context.changed(&answer, |now: &EpochView| {
                    (format!("{sentence}; epoch {}", now.epoch), Vec::new())
                })
            }
        }
    }
}

/// Mentions the groups of Kafka consumers, if there are any. This is only a hint, so it ignores errors.
async fn point_to_kafka(context: &Context) {
    if context.output.is_json() {
        return;
    }
    let answer = context.client.get(&op::ListKafkaGroups.at([]), &()).await;
    let page = answer.and_then(|answer| output::read::<Page<IgnoredAny>>(&answer.body));
    if page.is_ok_and(|page| !page.data.is_empty()) {
        context.output.say("groups of Kafka consumers are listed separately: shopctl group list --kafka");
    }
}
