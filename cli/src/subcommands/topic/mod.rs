//! `shopctl topic`: topics and their events.

pub(super) mod tail;

use shopnode_api_types::Page;
use shopnode_api_types::broker::{TopicInput, TopicView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

/// List and create topics, and follow their events
#[derive(Debug, clap::Subcommand)]
pub enum Topic {
    /// List topics
    List,
    Get(Lookup),
    /// Create a topic to which partners can publish
    Create {
        name: String,
        /// Number of partitions
        #[arg(long, value_name = "N")]
        partitions: Option<u16>,
        /// Days for which events are kept (default: as for the shop's topics)
        #[arg(long, value_name = "DAYS")]
        retention_days: Option<u32>,
    },
    Tail(tail::Tail),
}

impl Topic {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get(lookup) => lookup.run(context, &op::ListTopics.at([])).await,
            Self::List => {
                let answer = context.client.get(&op::ListTopics.at([]), &()).await?;
                context.output.answer(&answer.body, |page: &Page<TopicView>| vec![list(&page.data)])
            }
            Self::Create { name, partitions, retention_days } => {
                let body = Payload::json(&TopicInput { name, partitions, retention_days })?;
                let answer = context.client.change(&op::CreateTopic.at([]), body).await?;
                context.changed(&answer, |topic: &TopicView| {
                    (format!("created the topic {}", topic.name), vec![list(std::slice::from_ref(topic))])
                })
            }
            Self::Tail(verb) => verb.run(context).await,
        }
    }
}

fn list(topics: &[TopicView]) -> Table {
    let mut table = Table::new(&["TOPIC", "PARTITIONS", "KEPT", "WRITTEN BY", "CREATED"]);
    for topic in topics {
        let kept = topic.retention_days.map_or("shop default".into(), |days| format!("{days} days"));
        table.row(vec![
            Cell::text(&topic.name),
            Cell::number(topic.partitions),
            Cell::text(kept),
            Cell::text(if topic.standard { "the shop" } else { "partners" }),
            Cell::time(topic.created_at),
        ]);
    }
    table
}
