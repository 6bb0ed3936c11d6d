//! `shopctl cache`: a node's response cache.

use serde::Deserialize;
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Show and clear the response cache of one node
#[derive(Debug, clap::Subcommand)]
pub enum Cache {
    /// Show the cache's size, hits and misses
    Show,
    /// Remove all cached responses. Only needed for troubleshooting: cached prices are never stale
    Empty,
}

/// The cache, as the API shows it.
#[derive(Debug, Deserialize)]
struct View {
    node: u64,
    #[serde(flatten)]
    shop: Part,
    collapsed: u64,
    #[serde(default)]
    storefront: Option<Part>,
}

#[derive(Debug, Deserialize)]
struct Part {
    entries: u64,
    bytes: u64,
    limit_bytes: u64,
    hits: u64,
    misses: u64,
}

impl Cache {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Show => {
                let answer = context.client.get(&op::GetCache.at([]), &()).await?;
                context.output.answer(&answer.body, |view: &View| vec![table(view)])
            }
            Self::Empty => {
                let answer = context.client.change(&op::EmptyCache.at([]), Payload::Nothing).await?;
                context.ended(&answer, "cleared the cache of this node")
            }
        }
    }
}

fn table(view: &View) -> Table {
    let mut details = vec![("node", Cell::number(view.node))];
    details.extend(view.shop.details(["responses", "memory", "hits", "misses"]));
    details.push(("waited for another", Cell::number(view.collapsed)));
    let names = ["storefront's responses", "storefront's memory", "storefront's hits", "storefront's misses"];
    details.extend(view.storefront.iter().flat_map(|storefront| storefront.details(names)));
    Table::details(details)
}

impl Part {
    fn details(&self, names: [&'static str; 4]) -> impl Iterator<Item = (&'static str, Cell)> + use<> {
        let memory = format!("{} of {} KiB", self.bytes.div_ceil(1024), self.limit_bytes.div_ceil(1024));
        let cells = [
            Cell::number(self.entries),
            Cell::text(memory),
            Cell::number(self.hits),
            Cell::number(self.misses),
        ];
        names.into_iter().zip(cells)
    }
}
