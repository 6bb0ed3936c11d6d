//! `shopctl label`: buys, prints and cancels shipping labels.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde_json::json;
use shop::Code;
use shop::catalog::Slug;
use shop::ids::{LabelId, OrderId};
use shop::label::{ParcelStatus, State};
use shopnode_api_types::label::{
    CarrierServiceView, CarrierServicesQuery, LabelFileQuery, LabelInput, LabelResult, LabelView, LabelsQuery,
};
use shopnode_api_types::order::FulfilmentLineInput;
use shopnode_api_types::{Page, Reference};
use shopnode_operations::{self as op, Operation};

use super::invoice::save;
use super::order::{parse_line, shipping_doubts};
use super::product::weight;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table, word_of};

const POLL_EVERY: Duration = Duration::from_millis(500);
/// The wait ends when no label has changed for this long. A carrier's rate limit can pause a batch for a minute.
const MAX_STALL: Duration = Duration::from_secs(90);

/// Buy, print and cancel shipping labels
#[derive(Debug, clap::Subcommand)]
pub enum Label {
    /// List labels, newest first
    List {
        /// requested, bought, failed, canceling or canceled
        #[arg(long, value_parser = word::<State>)]
        state: Option<State>,
        /// Only those with a problem that nobody has acknowledged
        #[arg(long)]
        needs_attention: bool,
        /// Only those of this order, by number or id
        #[arg(long)]
        order: Option<Reference<OrderId>>,
        /// Only those of this batch
        #[arg(long)]
        batch: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one label
    Get {
        /// Label id
        id: LabelId,
    },
    /// List a carrier's services
    Services {
        /// Name of the carrier's connection, e.g. sendcloud
        connection: String,
        /// Only those to this country, e.g. DE
        #[arg(long)]
        country: Option<String>,
    },
    Buy(Buy),
    /// Download up to 250 labels as one PDF, in the order in which they are named
    Print {
        /// Label ids, or order numbers for the labels of parcels that the carrier does not have yet
        #[arg(required_unless_present = "batch", conflicts_with = "batch", value_delimiter = ',')]
        ids: Vec<String>,
        /// The bought labels of this batch, by order number
        #[arg(long)]
        batch: Option<String>,
        /// Download the customs forms instead
        #[arg(long)]
        customs: bool,
        /// File to write or replace (`-` for stdout)
        #[arg(long, short = 'f', default_value = "-")]
        file: PathBuf,
    },
    /// Cancel a label, and wait for the carrier. Exits with an error if it refuses
    Cancel {
        /// Label id
        id: LabelId,
        /// Cancel it only in the shop; the carrier may still bill it
        #[arg(long)]
        force: bool,
    },
    /// Record that you have dealt with a label's problem
    Acknowledge {
        /// Label id
        id: LabelId,
    },
    /// Have the shop ask the carrier about a label now
    Refresh {
        /// Label id
        id: LabelId,
    },
}

/// Buy one label for each of up to 250 orders, and wait for the carrier. Exits with an error if any is not bought
#[derive(Debug, clap::Args)]
pub struct Buy {
    /// Order numbers or ids
    #[arg(required = true, value_delimiter = ',')]
    orders: Vec<Reference<OrderId>>,
    /// Name of the carrier's connection (default: that of the shipping method, or the only one)
    #[arg(long)]
    connection: Option<Slug>,
    /// A code from `label services` (default: that of the shipping method)
    #[arg(long)]
    service: Option<String>,
    /// Grams, or a weight with its unit, e.g. 1.2kg (default: that of the items)
    #[arg(long, value_parser = weight)]
    weight: Option<u32>,
    /// Units in the parcel of one order, e.g. 0=2; repeatable (default: all unshipped goods)
    #[arg(long = "line", value_name = "LINE=UNITS", value_parser = parse_line)]
    lines: Vec<FulfilmentLineInput>,
    /// The street of one order, without the house number
    #[arg(long)]
    street: Option<String>,
    /// The house number, e.g. 12a
    #[arg(long, requires = "street")]
    house_number: Option<String>,
    /// Send to the shipping address, although the buyer chose a pickup point
    #[arg(long)]
    ignore_pickup_point: bool,
    /// Allow a carrier in test mode for real orders
    #[arg(long)]
    allow_test_label: bool,
    /// Do not wait for the carrier
    #[arg(long)]
    no_wait: bool,
    /// Buy without confirmation, even if a payment is disputed or not captured
    #[arg(long)]
    yes: bool,
}

impl Label {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { state, needs_attention, order, batch, paging } => {
                let query = |limit, cursor| LabelsQuery {
                    limit,
                    cursor,
                    state,
                    needs_attention: needs_attention.then_some(true),
                    batch: batch.clone(),
                    order: order.clone(),
                };
                paging::list(context, &op::ListLabels.at([]), paging, query, list).await
            }
            Self::Get { id } => {
                let answer = context.client.get(&op::GetLabel.at([&id]), &()).await?;
                context.output.answer(&answer.body, one)
            }
            Self::Services { connection, country } => {
                let query = CarrierServicesQuery { connection, country };
                let answer = context.client.get(&op::ListCarrierServices.at([]), &query).await?;
                context.output.answer(&answer.body, services)
            }
            Self::Buy(buy) => buy.run(context).await,
            Self::Print { ids, batch, customs, file } => {
                let ids = if batch.is_some() { printable(context, batch).await? } else { ids };
                let are_labels = ids.iter().any(|id| id.parse::<LabelId>().is_ok());
                let [labels, orders] =
                    [are_labels, !are_labels].map(|is_meant| is_meant.then(|| ids.join(",")));
                save(
                    context,
                    file,
                    &op::PrintLabels.at([]),
                    &LabelFileQuery { labels, orders, customs: customs.then_some(true) },
                )
                .await
            }
            Self::Cancel { id, force } => {
                let body = Payload::json(&json!({"force": force}))?;
                let answer = context.client.change(&op::CancelLabel.at([&id]), body).await?;
                let mut label: LabelView = output::read(&answer.body)?;
                let waited = wait(context, vec![&mut label]).await;
                context.output.answer(&json!(label).to_string(), one)?;
                if label.state == State::Bought {
                    Err(Failure::Failed("the label is not canceled".into()))
                } else {
                    waited
                }
            }
            Self::Acknowledge { id } => {
                let answer = context.client.change(&op::AcknowledgeLabel.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("{id} no longer needs attention"))
            }
            Self::Refresh { id } => {
                let answer = context.client.change(&op::RefreshLabel.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("the shop asks the carrier: see `shopctl label get {id}`"))
            }
        }
    }
}

impl Buy {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        if self.orders.len() > 1 && (self.street.is_some() || !self.lines.is_empty()) {
            return Err(Failure::Usage("--street and --line apply to one order only".into()));
        }
        let mut doubts = Vec::new();
        for order in if self.yes { &[][..] } else { &self.orders[..] } {
            doubts.extend(shipping_doubts(context, &order.to_string(), true).await);
        }
        if !doubts.is_empty() {
            context.doubt(&doubts.join("; "), "Buy anyway?").await?;
        }
        let label = LabelInput {
            connection: self.connection,
            service: self.service,
            lines: (!self.lines.is_empty()).then_some(self.lines),
            weight_grams: self.weight,
            street: self.street,
            house_number: self.house_number,
            ignore_pickup_point: self.ignore_pickup_point,
            allow_test_label: self.allow_test_label,
        };
        let orders = Vec::from_iter(self.orders.iter().map(|order| json!({"order": order, "label": label})));
        let answer =
            context.client.change(&op::BuyLabels.at([]), Payload::json(&json!({"orders": orders}))?).await?;
        let mut page: Page<LabelResult> = output::read(&answer.body)?;
        require_outcomes(&page.data, answer.key)?;
        let labels = Vec::from_iter(page.data.iter_mut().filter_map(|it| it.label.as_mut()));
        if let Some(batch) = labels.first().and_then(|label| label.batch.as_ref()) {
            context.output.say(&format!("requested {} in batch {batch}", labels.len()));
        }
        let waited = if self.no_wait { Ok(()) } else { wait(context, labels).await };
        context.output.answer(&json!(page).to_string(), results)?;
        waited?;
        let is_valid = |label: &LabelView| matches!(label.state, State::Requested | State::Bought);
        match page.data.iter().filter(|it| !it.label.as_ref().is_some_and(is_valid)).count() {
            0 => Ok(()),
            failed => Err(Failure::Failed(format!("{failed} of {} not bought", page.data.len()))),
        }
    }
}

/// Fails if a label may have been requested. Under a new key, a part of an order would get a second one.
fn require_outcomes(results: &[LabelResult], key: Option<String>) -> Result<(), Failure> {
    for LabelResult { order, error, .. } in results {
        if let Some(error) = error.as_ref().filter(|error| error.code == Code::OutcomeUnknown.as_str()) {
            return Err(Failure::Unknown { key, reason: format!("order {order}: {}", error.detail) });
        }
    }
    Ok(())
}

fn is_waiting(label: &LabelView) -> bool {
    matches!(label.state, State::Requested | State::Canceling) && !label.is_cancel_queued
}

/// Reads the labels again until the carrier has responded to each.
async fn wait(context: &Context, labels: Vec<&mut LabelView>) -> Result<(), Failure> {
    let mut end = Instant::now() + MAX_STALL;
    let mut is_late = false;
    let unfinished =
        |why: String| Failure::Failed(format!("{why}\nThe shop carries on: see `shopctl label list`"));
    for label in labels {
        loop {
            let answer = context.client.watch(&op::GetLabel.at([&label.id]), &()).await;
            *label = output::read(&answer.map_err(|failure| unfinished(failure.to_string()))?.body)?;
            is_late |= is_waiting(label) && Instant::now() >= end;
            if is_late || !is_waiting(label) {
                break;
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
        end = Instant::now() + MAX_STALL;
    }
    if is_late { Err(unfinished("the carrier has not responded yet".into())) } else { Ok(()) }
}

/// Returns the ids of a batch's labels, and names those that will never have a file.
async fn printable(context: &Context, batch: Option<String>) -> Result<Vec<String>, Failure> {
    let answer =
        context.client.get(&op::ListLabels.at([]), &LabelsQuery { batch, ..LabelsQuery::default() }).await?;
    let mut ids = Vec::new();
    for label in output::read::<Page<LabelView>>(&answer.body)?.data {
        let why = match label.state {
            State::Bought if label.fulfilment_id.is_none() => "its label was to be canceled",
            State::Requested | State::Bought => {
                ids.push(label.id.to_string());
                continue;
            }
            state => state.as_str(),
        };
        context.output.say(&format!("warning: order {} is left out ({why})", label.order_number));
    }
    if ids.is_empty() {
        Err(Failure::Failed("no bought label belongs to this batch".into()))
    } else {
        Ok(ids)
    }
}

const COLUMNS: &[&str] = &["ORDER", "ID", "STATE", "TRACKING", "NOTE"];

fn note(label: &LabelView) -> Cell {
    let reason = label.reason.as_ref().map(|reason| reason.reveal().as_str());
    let problem = label.problem.as_ref().map(|problem| problem.as_str());
    let returned = (label.parcel_status == Some(ParcelStatus::Returned)).then_some("the parcel is returning");
    let reason = problem.or(returned).filter(|_| label.state == State::Bought).or(reason);
    let queued =
        (label.state == State::Canceling && label.is_cancel_queued).then_some("the carrier decides later");
    Cell::maybe(reason.or(label.last_error.as_deref()).or(queued).or(label.is_test.then_some("test label")))
}

fn row(label: &LabelView) -> Vec<Cell> {
    let tracking = Cell::maybe(label.tracking.as_ref().map(|it| &it.number));
    vec![
        Cell::number(label.order_number),
        Cell::of(label.id),
        Cell::word(&label.state),
        tracking,
        note(label),
    ]
}

fn list(labels: &[LabelView]) -> Table {
    let mut table = Table::new(COLUMNS);
    labels.iter().for_each(|label| table.row(row(label)));
    table
}

fn results(page: &Page<LabelResult>) -> Vec<Table> {
    let mut table = Table::new(COLUMNS);
    for LabelResult { order, label, error } in &page.data {
        let reason = Cell::maybe(error.as_ref().map(|error| &error.detail));
        let rejected =
            || vec![Cell::number(order), Cell::text(""), Cell::state("rejected"), Cell::text(""), reason];
        table.row(label.as_ref().map_or_else(rejected, row));
    }
    vec![table]
}

fn services(page: &Page<CarrierServiceView>) -> Vec<Table> {
    let mut table = Table::new(&["CODE", "NAME", "DELIVERS TO"]);
    for service in &page.data {
        let to = if service.needs_point { "pickup point" } else { "address" };
        table.row(vec![Cell::text(&service.code), Cell::text(&service.name), Cell::text(to)]);
    }
    vec![table]
}

fn one(label: &LabelView) -> Vec<Table> {
    let lines = Vec::from_iter(label.lines.iter().map(|it| format!("{}={}", it.line, it.quantity)));
    vec![Table::details([
        ("id", Cell::of(label.id)),
        ("order", Cell::of(label.order_number)),
        ("state", Cell::word(&label.state)),
        ("note", note(label)),
        ("service", Cell::text(format!("{} {}", label.connection, label.service))),
        ("lines", Cell::text(lines.join(" "))),
        ("weight", Cell::text(format!("{} g", label.weight_grams))),
        ("tracking", Cell::maybe(label.tracking.as_ref().map(|it| format!("{} {}", it.carrier, it.number)))),
        ("parcel", Cell::maybe(label.parcel_status.as_ref().map(word_of))),
        ("id at the carrier", Cell::maybe(label.carrier_id.as_ref())),
        ("batch", Cell::maybe(label.batch.as_ref())),
        ("requested", Cell::time(label.created_at)),
    ])]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_outcome_in_a_batch_is_no_rejection() {
        let check = |code| {
            let result = json!({"order": "1001", "error": {"code": code, "detail": "no label"}});
            require_outcomes(&[serde_json::from_value(result).unwrap()], Some("k-1".into()))
        };
        assert!(check("conflict").is_ok());
        assert!(
            matches!(check("outcome_unknown"), Err(Failure::Unknown { key: Some(key), .. }) if key == "k-1")
        );
    }
}
