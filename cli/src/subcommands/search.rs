//! `shopctl search`.

use shop::private::Private;
use shopnode_api_types::Limit;
use shopnode_api_types::find::{FindQuery, Matches};
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Search orders, customers, products, promotions and pages
#[derive(Debug, clap::Args)]
pub struct Search {
    /// A name, an order number, an email address, a SKU, a barcode, a tracking number or a code
    #[arg(required = true)]
    words: Vec<String>,
    /// Maximum number of results of each type
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=100))]
    limit: Option<u16>,
}

impl Search {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let query = FindQuery { q: Private(self.words.join(" ")), limit: self.limit.and_then(Limit::new) };
        let answer = context.client.get(&op::SearchEverything.at([]), &query).await?;
        let matches: serde_json::Value = output::read(&answer.body)?;
        if matches["is_incomplete"] == true {
            context.output.say("warning: the read model is unavailable, so results may be missing");
        }
        if matches["has_more"].get(0).is_some() {
            context.output.say("there are more results: add words, or raise --limit");
        }
        context.output.answer(&answer.body, |matches: &Matches| vec![table(matches)])
    }
}

fn table(matches: &Matches) -> Table {
    let mut table = Table::new(&["TYPE", "TITLE", "DETAIL", "ID"]);
    for found in &matches.data {
        table.row(vec![
            Cell::word(&found.kind),
            Cell::text(found.title.reveal()),
            Cell::text(found.detail.as_ref().map_or("-", |detail| detail.reveal().as_str())),
            Cell::text(&found.id),
        ]);
    }
    table
}
