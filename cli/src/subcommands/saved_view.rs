//! `shopctl view`: lists, saves and deletes the console's saved views.

use shopnode_api_types::Page;
use shopnode_api_types::views::{SavedView, SavedViewInput};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

const LISTS: [&str; 4] = ["orders", "products", "customers", "sql"];

/// Manage the saved filters and SQL queries of the console
#[derive(Debug, clap::Subcommand)]
pub enum View {
    /// List the saved views of a list
    List {
        /// The list
        #[arg(value_parser = LISTS)]
        list: String,
    },
    /// Create or replace a view
    Save {
        /// The list
        #[arg(value_parser = LISTS)]
        list: String,
        /// The name of its tab
        name: String,
        /// The query of the list's URL in the console, e.g. country=DE. For sql, the text of the query
        query: String,
    },
    /// Delete a view
    Delete {
        /// The list
        #[arg(value_parser = LISTS)]
        list: String,
        /// The name of its tab
        name: String,
    },
}

impl View {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { list } => {
                let answer = context.client.get(&["admin", "v1", "views", &list], &()).await?;
                context.output.answer(&answer.body, |page: &Page<SavedView>| {
                    let mut table = Table::new(&["NAME", "QUERY"]);
                    for view in &page.data {
                        table.row(vec![Cell::text(&view.name), Cell::text(&view.query)]);
                    }
                    vec![table]
                })
            }
            Self::Save { list, name, query } => {
                let body = Payload::json(&SavedViewInput { query })?;
                let answer = context.client.put(&["admin", "v1", "views", &list, &name], body).await?;
                context.ended(&answer, &format!("saved the view {name}"))
            }
            Self::Delete { list, name } => {
                let answer = context.client.delete(&["admin", "v1", "views", &list, &name]).await?;
                context.ended(&answer, &format!("deleted the view {name}"))
            }
        }
    }
}
