//! `shopctl view`: lists, saves and deletes the console's saved views.

use shopnode_api_types::Page;
use shopnode_api_types::views::{SavedView, SavedViewInput};
use shopnode_operations::{self as op, Operation, Target};

use super::lookup::Lookup;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum List {
    Orders,
    Products,
    Customers,
    Sql,
}

impl List {
    fn views(self) -> Target {
        match self {
            Self::Orders => op::ListOrdersViews.at([]),
            Self::Products => op::ListProductsViews.at([]),
            Self::Customers => op::ListCustomersViews.at([]),
            Self::Sql => op::ListSqlViews.at([]),
        }
    }
}

/// Manage the saved filters and SQL queries of the console
#[derive(Debug, clap::Subcommand)]
pub enum View {
    /// List the saved views of a list
    List {
        /// The list
        #[arg(value_enum)]
        list: List,
    },
    /// Show one view
    Get {
        /// The list
        #[arg(value_enum)]
        list: List,
        #[command(flatten)]
        view: Lookup,
    },
    /// Create or replace a view
    Save {
        /// The list
        #[arg(value_enum)]
        list: List,
        /// The name of its tab
        name: String,
        /// The query of the list's URL in the console, e.g. country=DE. For sql, the text of the query
        query: String,
    },
    /// Delete a view
    Delete {
        /// The list
        #[arg(value_enum)]
        list: List,
        /// The name of its tab
        name: String,
    },
}

impl View {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get { list, view } => view.run(context, &list.views()).await,
            Self::List { list } => {
                let answer = context.client.get(&list.views(), &()).await?;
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
                let target = match list {
                    List::Orders => op::SaveOrdersView.at([&name]),
                    List::Products => op::SaveProductsView.at([&name]),
                    List::Customers => op::SaveCustomersView.at([&name]),
                    List::Sql => op::SaveSqlView.at([&name]),
                };
                let answer = context.client.change(&target, body).await?;
                context.ended(&answer, &format!("saved the view {name}"))
            }
            Self::Delete { list, name } => {
                let target = match list {
                    List::Orders => op::DeleteOrdersView.at([&name]),
                    List::Products => op::DeleteProductsView.at([&name]),
                    List::Customers => op::DeleteCustomersView.at([&name]),
                    List::Sql => op::DeleteSqlView.at([&name]),
                };
                let answer = context.client.change(&target, Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted the view {name}"))
            }
        }
    }
}
