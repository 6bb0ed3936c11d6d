//! `shopctl label`: buys, prints and cancels shipping labels.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde_json::json;
use shop::Code;
use shop::catalog::Slug;
use shop::ids::{LabelId, OrderId};
use shop::label::{ParcelStatus, State};
use shopnode_api_types::label::{LabelResult, LabelView};
use shopnode_api_types::order::FulfilmentLineInput;
use shopnode_api_types::{Page, Reference};
use shopnode_operations::{self as op, Operation};

use super::export;
use super::input::word;
use super::order::{confirm_shipping, parse_line};
use super::product::weight;
use crate::client::Answer;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::PAGING;
use crate::table::{Cell, Tone};
use crate::verb::{Arguments, Layout, Request, Verb};

const POLL_EVERY: Duration = Duration::from_millis(500);

/// The wait ends when no label has changed for this long. A carrier's rate limit can pause a batch for a minute.
const MAX_STALL: Duration = Duration::from_secs(90);

const LABEL: Arguments = arguments! {
    /// Label id
    id: LabelId => path,
};

pub const NOUN: Verb = noun! {
    /// Buy, print and cancel shipping labels
    "label":

    /// List labels, newest first
    "list"(
        /// requested, bought, failed, canceling or canceled
        --state: Option<State> = word => "status",
        /// Only those with a problem that nobody has acknowledged
        --needs_attention: bool => "needs_attention",
        /// Only those of this order, by number or id
        --order: Option<Reference<OrderId>> => "order",
        /// Only those of this batch
        --batch: Option<String> => "batch",
        ..PAGING,
    ) => list(op::ListLabels, &LIST);
    /// Show one label
    "get"(..LABEL) => read(op::GetLabel).shows(&[ONE]);
    /// List a carrier's services
    "services"(
        /// Name of the carrier's connection, e.g. sendcloud
        connection: String => "connection",
        /// Only those to this country, e.g. DE
        --country: Option<String> => "country",
    ) => read(op::ListCarrierServices).shows(&[SERVICES.of("data")]);
    /// Buy one label for each of up to 250 orders, and wait for the carrier. Exits with an error if any is not bought
    "buy"(
        /// Order numbers or ids
        orders: Vec<Reference<OrderId>> [Required, Commas],
        /// Name of the carrier's connection (default: that of the shipping method, or the only one)
        --connection: Option<Slug> => "orders.0.label.connection",
        /// A code from `label services` (default: that of the shipping method)
        --service: Option<String> => "orders.0.label.service",
        /// Grams, or a weight with its unit, e.g. 1.2kg (default: that of the items)
        --weight: Option<u32> = weight => "orders.0.label.weight_grams",
        /// Units in the parcel of one order, e.g. 0=2; repeatable (default: all unshipped goods)
        --lines "LINE=UNITS": Vec<FulfilmentLineInput> [Long("line")] = parse_line => "orders.0.label.lines",
        /// The street of one order, without the house number
        --street: Option<String> => "orders.0.label.street",
        /// The house number, e.g. 12a
        --house_number: Option<String> [Requires("street")] => "orders.0.label.house_number",
        /// Send to the shipping address, although the buyer chose a pickup point
        --ignore_pickup_point: bool => "orders.0.label.ignore_pickup_point",
        /// Allow a carrier in test mode for real orders
        --allow_test_label: bool => "orders.0.label.allow_test_label",
        /// Allow a live carrier for orders that were paid with test money
        --allow_test_order: bool => "orders.0.label.allow_test_order",
        /// Buy although an edit is unpaid, the authorization has ended, or a dispute is lost
        --allow_unpaid: bool => "orders.0.label.allow_unpaid",
        /// Do not wait for the carrier
        --no_wait: bool,
        /// Buy without confirmation, even if a payment is disputed or not captured
        --yes: bool,
    ) => change(op::BuyLabels).shows(&[RESULTS.of("data")]) via buy(orders, no_wait);
    /// Download up to 250 labels as one PDF, in the order in which they are named
    "print"(
        /// Label ids, or order numbers for the labels of parcels that the carrier does not have yet
        ids: Vec<String> [RequiredUnless("batch"), Excludes(&["batch"]), Commas],
        /// The bought labels of this batch, by order number
        --batch: Option<String>,
        /// Download the customs forms instead
        --customs: bool => "customs",
        /// File to write or replace (`-` for stdout)
        --file: PathBuf [Short('f'), Default("-")],
    ) => download(op::PrintLabels) via print(ids, batch);
    /// Cancel a label, and wait for the carrier. Exits with an error if it refuses
    "cancel"(
        ..LABEL,
        /// Cancel it only in the shop; the carrier may still bill it
        --force: bool => "force",
    ) => change(op::CancelLabel).shows(&[ONE]) via cancel();
    /// Record that you have dealt with a label's problem
    "acknowledge"(..LABEL) => change(op::AcknowledgeLabel).says("{$id} no longer needs attention");
    /// Have the shop ask the carrier about a label now
    "refresh"(..LABEL) => change(op::RefreshLabel)
        .says("the shop asks the carrier: see `shopctl label get {$id}`");
};

const LIST: Layout = table! {
    "ORDER": number("order_number"),
    "ID": text("id"),
    "STATE": word("state"),
    "TRACKING": text("tracking.number") | dash(),
    "NOTE": with("", typed!(note)),
};

const RESULTS: Layout = table! {
    "ORDER": number("label.order_number") | with("order", typed!(|order: &str| Cell::number(order))),
    "ID": text("label.id") | fixed(""),
    "STATE": word("label.state") | state("rejected"),
    "TRACKING": text("label.tracking.number") | present("label", "-").tone(Tone::Faint) | fixed(""),
    "NOTE": with("label", typed!(note)) | text("error.detail") | dash(),
};

const SERVICES: Layout = table! {
    "CODE": text("code"),
    "NAME": text("name"),
    "DELIVERS TO": choice("needs_point", "pickup point", "address"),
};

const ONE: Layout = details! {
    "id": text("id"),
    "order": text("order_number"),
    "state": word("state"),
    "note": with("", typed!(note)),
    "service": template("{connection} {service}"),
    "lines": list("lines").item("{line}={quantity}").joined_by(" "),
    "weight": template("{weight_grams} g"),
    "tracking": template("{tracking.carrier} {tracking.number}") | dash(),
    "parcel": text("parcel_status") | dash(),
    "id at the carrier": text("carrier_id") | dash(),
    "batch": text("batch") | dash(),
    "requested": time("created_at"),
};

fn note(label: &LabelView) -> Cell {
    let reason = label.reason.as_ref().map(|reason| reason.reveal().as_str());
    let problem = label.problem.as_ref().map(|problem| problem.as_str());
    let returned = (label.parcel_status == Some(ParcelStatus::Returned)).then_some("the parcel is returning");
    let reason = problem.or(returned).filter(|_| label.state == State::Bought).or(reason);
    let queued =
        (label.state == State::Canceling && label.is_cancel_queued).then_some("the carrier decides later");
    Cell::maybe(reason.or(label.last_error.as_deref()).or(queued).or(label.is_test.then_some("test label")))
}

async fn print(mut request: Request<'_>, ids: Vec<String>, batch: Option<String>) -> Result<(), Failure> {
    let ids = if batch.is_some() { printable(request.context, batch).await? } else { ids };
    let are_labels = ids.iter().any(|id| id.parse::<LabelId>().is_ok());
    request.set(&[if are_labels { "labels" } else { "orders" }], ids.join(",").into());
    export::binary(request, "this file").await
}

async fn cancel(request: Request<'_>) -> Result<(), Failure> {
    let answer = request.send().await?;
    let mut label: LabelView = output::read(&answer.body)?;
    let waited = wait(request.context, vec![&mut label]).await;
    request.report(&Answer { body: json!(label).to_string(), ..answer })?;
    if label.state == State::Bought {
        Err(Failure::Failed("the label is not canceled".into()))
    } else {
        waited
    }
}

async fn buy(
    mut request: Request<'_>,
    orders: Vec<Reference<OrderId>>,
    no_wait: bool,
) -> Result<(), Failure> {
    let context = request.context;
    if orders.len() > 1 && (request.is_given("street") || request.is_given("lines")) {
        return Err(Failure::Usage("--street and --line apply to one order only".into()));
    }
    let names = Vec::from_iter(orders.iter().map(ToString::to_string));
    confirm_shipping(&request, &names, true, "Buy anyway?").await?;
    // The options are declared for the first order, and hold for all.
    let label = request.fields.pointer("/orders/0/label").cloned().unwrap_or_else(|| json!({}));
    request.set(&["orders"], orders.iter().map(|order| json!({"order": order, "label": label})).collect());
    let answer = request.send().await?;
    let mut page: Page<LabelResult> = output::read(&answer.body)?;
    require_outcomes(&page.data, answer.key.clone())?;
    let labels = Vec::from_iter(page.data.iter_mut().filter_map(|it| it.label.as_mut()));
    if let Some(batch) = labels.first().and_then(|label| label.batch.as_ref()) {
        context.output.say(&format!("requested {} in batch {batch}", labels.len()));
    }
    let waited = if no_wait { Ok(()) } else { wait(context, labels).await };
    request.report(&Answer { body: json!(page).to_string(), ..answer })?;
    waited?;
    let is_valid = |label: &LabelView| matches!(label.state, State::Requested | State::Bought);
    match page.data.iter().filter(|it| !it.label.as_ref().is_some_and(is_valid)).count() {
        0 => Ok(()),
        failed => Err(Failure::Failed(format!("{failed} of {} not bought", page.data.len()))),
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
    let answer = context.client.get(&op::ListLabels.at([]), &json!({"batch": batch})).await?;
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
