//! `shopctl export`: downloads lists as CSV files, and the SQL tables as an SQLite database.

mod images;
mod partial;

use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;

use indicatif::HumanBytes;
use serde::Serialize;
use shop::payment::State;
use shopnode_api_types::subscriber::{ExportedSubscribers, SubscribersExportQuery};
use shopnode_operations::{self as op, Operation, Target};

use super::customer::CustomerFilters;
use super::order::OrderFilters;
use super::product::ProductFilters;
use super::stock::StockFilters;
use super::words::word;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::clean;
use partial::PartialFile;
use shopnode_files::export::PaymentsExportQuery;

/// Export lists as CSV, or all SQL tables as an SQLite database
#[derive(Debug, clap::Subcommand)]
pub enum Export {
    /// Export orders as CSV
    Orders {
        #[command(flatten)]
        to: Destination,
        /// Write one row for each line of an order
        #[arg(long)]
        lines: bool,
        #[command(flatten)]
        filters: OrderFilters,
    },
    /// Export customers as CSV
    Customers {
        #[command(flatten)]
        to: Destination,
        #[command(flatten)]
        filters: CustomerFilters,
    },
    /// Export everybody who accepts marketing emails as CSV, with their unsubscribe links
    Subscribers {
        #[command(flatten)]
        to: Destination,
        /// Export those who must get no marketing instead
        #[arg(long)]
        unsubscribed: bool,
    },
    /// Export products as CSV in Shopify's format, to edit them for `shopctl product import`
    Products {
        #[command(flatten)]
        to: Destination,
        #[command(flatten)]
        filters: ProductFilters,
    },
    /// Export collections as CSV, to edit them for `shopctl category import`
    Collections {
        #[command(flatten)]
        to: Destination,
    },
    /// The images of all products. `product image DIR/*` uploads them to another shop
    Images {
        /// Directory to write them to
        #[arg(value_name = "DIR")]
        directory: PathBuf,
    },
    /// Export stock by SKU and location as CSV, to edit it for `shopctl product import`
    Stock {
        #[command(flatten)]
        to: Destination,
        #[command(flatten)]
        filters: StockFilters,
    },
    /// Export payments as CSV
    Payments {
        #[command(flatten)]
        to: Destination,
        /// Filter by status, e.g. authorized, captured or declined
        #[arg(long, value_parser = word::<State>)]
        status: Option<State>,
    },
    /// Export gift cards as CSV, without their codes
    GiftCards {
        #[command(flatten)]
        to: Destination,
    },
    /// Export a consistent copy of the SQL tables, for DuckDB, DBeaver or sqlite3
    ///
    /// The node builds the whole copy before the download begins.
    Sqlite {
        /// File to write or replace (`-` for stdout)
        file: PathBuf,
    },
}

#[derive(Debug, clap::Args)]
pub struct Destination {
    /// File to write or replace (`-` for stdout)
    #[arg(default_value = "-")]
    pub(super) file: PathBuf,
}

impl Export {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Orders { to, lines, filters } => {
                let target = if lines { op::ExportOrderLines.at([]) } else { op::ExportOrders.at([]) };
                to.download(context, &target, &filters.query()?).await
            }
            Self::Customers { to, filters } => {
                to.download(context, &op::ExportCustomers.at([]), &filters.query()).await
            }
            Self::Subscribers { to, unsubscribed } => {
                let query = SubscribersExportQuery {
                    status: unsubscribed.then_some(ExportedSubscribers::Unsubscribed),
                };
                to.download(context, &op::ExportSubscribers.at([]), &query).await
            }
            Self::Products { to, filters } => {
                to.download(context, &op::ExportProducts.at([]), &filters.query()).await
            }
            Self::Collections { to } => to.download(context, &op::ExportCollections.at([]), &()).await,
            Self::Images { directory } => images::run(context, &directory).await,
            Self::Stock { to, filters } => {
                to.download(context, &op::ExportStock.at([]), &filters.query()).await
            }
            Self::Payments { to, status } => {
                to.download(context, &op::ExportPayments.at([]), &PaymentsExportQuery { status }).await
            }
            Self::GiftCards { to } => to.download(context, &op::ExportGiftCards.at([]), &()).await,
            Self::Sqlite { file } if file.as_os_str() == "-" && io::stdout().is_terminal() => {
                Err(Failure::Usage("a database cannot be shown in a terminal: name a file".into()))
            }
            Self::Sqlite { file } => {
                Destination { file }.download(context, &op::ExportSqlite.at([]), &()).await
            }
        }
    }
}

impl Destination {
    pub(super) async fn download(
        self,
        context: &Context,
        target: &Target,
        query: &impl Serialize,
    ) -> Result<(), Failure> {
        context.output.has_no_json();
        if self.file.as_os_str() == "-" {
            let is_terminal = io::stdout().is_terminal();
            let mut pending = Vec::new();
            let print = |part: &[u8]| {
                if is_terminal { show(&mut pending, part) } else { Ok(io::stdout().write_all(part)?) }
            };
            context.client.download(target, query, print).await?;
            return Ok(io::stdout().flush()?);
        }
        let cannot = |error: io::Error| format!("cannot write {}: {error}", self.file.display());
        let mut partial = PartialFile::create(&self.file).map_err(|error| Failure::Usage(cannot(error)))?;
        let mut bytes = 0;
        let write = |part: &[u8]| {
            bytes += part.len() as u64;
            partial.file.write_all(part).map_err(|error| Failure::Failed(cannot(error)))
        };
        context.client.download(target, query, write).await?;
        partial.finish().map_err(|error| Failure::Failed(cannot(error)))?;
        context.output.say(&format!("wrote {} ({})", self.file.display(), HumanBytes(bytes)));
        Ok(())
    }
}

/// Prints the complete lines without characters that could control the terminal. A part may end within a character.
fn show(pending: &mut Vec<u8>, part: &[u8]) -> Result<(), Failure> {
    pending.extend_from_slice(part);
    let end = pending.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
    for line in String::from_utf8_lossy(&pending[..end]).lines() {
        writeln!(io::stdout(), "{}", clean(line.trim_start_matches('\u{feff}')))?;
    }
    pending.drain(..end);
    Ok(())
}
