//! `shopctl stock`: shows and changes stock.

mod view;

use shop::catalog::Sku;
use shop::ids::LocationId;
use shopnode_api_types::Reference;
use shopnode_api_types::inventory::{
    AdjustStockInput, MovementsQuery, SetStockInput, StockChangeInput, StockChanges, StockQuery, StockView,
    ThresholdsInput, TransferStockInput,
};
use shopnode_operations::{self as op, Operation, Target};

use super::input::pair;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Counting, Paging};

/// Show and change stock
#[derive(Debug, clap::Subcommand)]
pub enum Stock {
    /// Show the stock of a SKU at each location
    Get {
        #[arg(value_parser = word::<Sku>)]
        sku: Sku,
    },
    /// List, search or count the stock of all SKUs
    List {
        #[command(flatten)]
        filters: StockFilters,
        #[command(flatten)]
        counting: Counting,
    },
    /// Increase or decrease the quantity on hand
    Adjust {
        #[arg(value_parser = word::<Sku>)]
        sku: Sku,
        /// Units to add (12) or remove (-3)
        #[arg(allow_negative_numbers = true)]
        by: i64,
        /// Short reason, e.g. damaged. It appears in events, so do not include personal data
        #[arg(long)]
        reason: Option<String>,
        #[command(flatten)]
        place: Place,
    },
    /// Set the quantity on hand, e.g. after a stock count
    Set {
        #[arg(value_parser = word::<Sku>)]
        sku: Sku,
        on_hand: i64,
        /// Only if the current quantity on hand equals this; otherwise fail with stock_changed
        #[arg(long, value_name = "UNITS")]
        if_on_hand: Option<i64>,
        #[command(flatten)]
        place: Place,
    },
    /// Book a delivery: all of its lines, or none
    Receive {
        /// Delivered units, e.g. TEA-1=24
        #[arg(required = true, value_name = "SKU=UNITS", value_parser = delivered)]
        lines: Vec<(Sku, u32)>,
        #[command(flatten)]
        place: Place,
    },
    /// Move units to another location
    Move {
        #[arg(value_parser = word::<Sku>)]
        sku: Sku,
        quantity: i64,
        #[arg(long, value_name = "NAME|ID")]
        from: Reference<LocationId>,
        #[arg(long, value_name = "NAME|ID")]
        to: Reference<LocationId>,
    },
    /// Set when the stock of a SKU is low, and how much of it is withheld from sale
    Thresholds {
        #[arg(value_parser = word::<Sku>)]
        sku: Sku,
        /// The stock is low at this many available units or fewer
        #[arg(long, value_name = "UNITS", required_unless_present = "safety")]
        low_at: Option<i64>,
        /// Units withheld from sale
        #[arg(long, value_name = "UNITS")]
        safety: Option<i64>,
        #[command(flatten)]
        place: Place,
    },
    /// List the stock movements of a SKU, newest first
    Movements {
        #[arg(value_parser = word::<Sku>)]
        sku: Sku,
        #[command(flatten)]
        place: Place,
        #[command(flatten)]
        paging: Paging,
    },
}

#[derive(Debug, clap::Args)]
pub struct StockFilters {
    /// Only SKUs that contain these words
    #[arg(long, short = 'q', value_name = "WORDS")]
    search: Option<String>,
    /// Only stock whose available quantity is at or below its low-stock threshold
    #[arg(long)]
    low: bool,
}

impl StockFilters {
    pub fn query(self) -> StockQuery {
        StockQuery { q: self.search, low: self.low.then_some(true), ..StockQuery::default() }
    }
}

/// Where.
#[derive(Debug, clap::Args)]
pub struct Place {
    /// Location name or id (default: the shop's first location)
    #[arg(long, value_name = "NAME|ID")]
    location: Option<Reference<LocationId>>,
}

impl Stock {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get { sku } => get(context, sku).await,
            Self::List { filters, counting } => {
                let filters = filters.query();
                let query = |limit, cursor, count| StockQuery { limit, cursor, count, ..filters.clone() };
                paging::list_or_count(context, &op::ListStock.at([]), counting, query, view::levels).await
            }
            Self::Adjust { sku, by, reason, place } => {
                let body = AdjustStockInput { sku, location_id: place.location, by, reason };
                change(context, &op::AdjustStock.at([]), Payload::json(&body)?).await
            }
            Self::Set { sku, on_hand, if_on_hand, place } => {
                let body = SetStockInput { sku, location_id: place.location, on_hand, if_on_hand };
                change(context, &op::SetStock.at([]), Payload::json(&body)?).await
            }
            Self::Receive { lines, place } => {
                let line = |(sku, units): (Sku, u32)| {
                    let location_id = place.location.clone();
                    let reason = Some("delivery".to_owned());
                    StockChangeInput::Adjust(AdjustStockInput { sku, location_id, by: units.into(), reason })
                };
                let body = StockChanges { changes: lines.into_iter().map(line).collect() };
                change_several(context, &op::ChangeStock.at([]), Payload::json(&body)?, "booked the delivery")
                    .await
            }
            Self::Move { sku, quantity, from, to } => {
                let body = TransferStockInput { sku, from_location_id: from, to_location_id: to, quantity };
                change_several(context, &op::TransferStock.at([]), Payload::json(&body)?, "moved the stock")
                    .await
            }
            Self::Thresholds { sku, low_at, safety, place } => {
                let body = ThresholdsInput { sku, location_id: place.location, safety, low_at };
                change(context, &op::SetStockThresholds.at([]), Payload::json(&body)?).await
            }
            Self::Movements { sku, place, paging } => {
                let query = |limit, cursor| MovementsQuery {
                    sku: sku.clone(),
                    location_id: place.location.clone(),
                    limit,
                    cursor,
                };
                paging::list(context, &op::ListMovements.at([]), paging, query, view::movements).await
            }
        }
    }
}

async fn get(context: &Context, sku: Sku) -> Result<(), Failure> {
    let shown = sku.to_string();
    let query = StockQuery { sku: Some(sku), ..StockQuery::default() };
    let answer = context.client.get(&op::ListStock.at([]), &query).await?;
    let page: shopnode_api_types::Page<Box<serde_json::value::RawValue>> =
        crate::output::read_raw(&answer.body)?;
    if context.output.is_json() {
        context.output.line(&answer.body)?;
    } else if !page.data.is_empty() {
        context.output.rows(&page.data, view::levels)?;
    }
    if page.data.is_empty() {
        return Err(Failure::Failed(format!("no stock found for SKU {shown}")));
    }
    Ok(())
}

async fn change(context: &Context, target: &Target, body: Payload) -> Result<(), Failure> {
    let answer = context.client.change(target, body).await?;
    context.changed(&answer, |level: &StockView| {
        let sentence = format!(
            "{}: {} on hand, {} available at {}",
            level.sku, level.on_hand, level.available, level.location_id
        );
        (sentence, vec![view::levels(std::slice::from_ref(level))])
    })
}

async fn change_several(
    context: &Context,
    target: &Target,
    body: Payload,
    sentence: &str,
) -> Result<(), Failure> {
    let answer = context.client.change(target, body).await?;
    context.changed(&answer, |page: &shopnode_api_types::Page<StockView>| {
        (sentence.to_owned(), vec![view::levels(&page.data)])
    })
}

fn delivered(text: &str) -> Result<(Sku, u32), String> {
    let (sku, units) = pair(text)?;
    Ok((word(&sku)?, units.parse().map_err(|_| "expected a SKU, `=` and a number of units")?))
}
