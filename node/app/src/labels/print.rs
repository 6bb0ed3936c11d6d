//! Prints labels. They show addresses, so their files are fetched from the carrier each time, and never stored.

use std::time::Duration;

use futures::StreamExt;
use shop::ids::LabelId;
use shop::label::{Label, ParcelStatus, not_found};
use shop::order::queries;
use shop::rejection::At;
use shop::{Code, Detail, Rejection, detail};
use shopnode_api_types::label::LabelFileQuery;
use shopnode_api_types::order::MAX_BATCH;
use shopnode_documents::{Joined, NotJoined};
use shopnode_gateway::{Call, File, Problem, ReadResult};
use shopnode_integrations::carrier::{CarrierError, Document};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout_at};

use super::carrier_of;
use crate::invoices::files::{not_rendered, render};
use crate::orders::packing::named_orders;

const MAX_FILE_BYTES: usize = 64 << 20;
const PARALLEL_CALLS: usize = 12;
const MAX_RETRY_WAIT: Duration = Duration::from_secs(5);
/// Limits the memory of a node. A single label does not wait for it.
static BATCHES: Semaphore = Semaphore::const_new(2);

pub enum Printed {
    File(File),
    /// There is no file, because a gap would put labels on the wrong parcels.
    Incomplete {
        missing: Vec<Missing>,
        others: Vec<LabelId>,
    },
}

pub struct Missing {
    pub order_number: u64,
    pub label: Option<LabelId>,
    pub problem: Problem,
}

#[derive(Clone, Copy)]
struct Wanted {
    order_number: u64,
    /// `None` for an order that has no label to print.
    label: Option<LabelId>,
    needs_customs: bool,
}

impl Printed {
    /// # Errors
    /// One error for each missing label.
    pub fn into_file(self) -> Result<File, Problem> {
        let missing = match self {
            Self::File(file) => return Ok(file),
            Self::Incomplete { missing, .. } => missing,
        };
        let error = |Missing { order_number, label, problem }: &Missing| At {
            pointer: label.map_or_else(|| format!("/orders/{order_number}"), |id| format!("/labels/{id}")),
            code: problem.code(),
            detail: format!("order {order_number}: {}", problem.detail()).into(),
        };
        let may_pass = missing.iter().all(|it| it.problem.status().is_server_error());
        let code = if may_pass { Code::CarrierUnavailable } else { Code::Conflict };
        let detail =
            format!("nothing was printed, because {} of the files cannot be included", missing.len());
        Err(Rejection { code, detail: detail.into(), errors: missing.iter().map(error).collect() }.into())
    }
}

/// Returns labels, or their customs forms, as one PDF in the order in which the query names them.
///
/// # Errors
/// `invalid_parameter`, `not_found`, `overloaded`, and as [`Call::read`].
pub async fn print_labels(call: &Call, query: LabelFileQuery) -> Result<Printed, Problem> {
    let document = if query.customs == Some(true) { Document::Customs } else { Document::Label };
    let ReadResult { value: wanted, index } = select(call, query).await?;
    // The rest of the request's time is for joining the files, and for naming those that are late.
    let deadline = Instant::now() + Instant::from(call.deadline).duration_since(Instant::now()) * 5 / 6;
    let busy = |_| {
        Problem::new(Code::Overloaded, detail!("other batches are being printed: try again")).retry_after(5)
    };
    let _place = timeout_at(deadline, BATCHES.acquire_many((wanted.len() > 1).into())).await.map_err(busy)?;
    let kind = if document == Document::Label { "labels" } else { "customs" };
    let name = format!("{kind}-{}.pdf", wanted.first().map_or(0, |first| first.order_number));
    let late = || {
        unavailable(detail!("the carrier did not send the file in time: try again, or print fewer labels"))
    };
    let calls = futures::stream::iter(wanted).map(|it| async move {
        if Instant::now() >= deadline {
            return (it, Err(late()));
        }
        (it, timeout_at(deadline, fetch(call, it, document)).await.unwrap_or_else(|_| Err(late())))
    });
    let mut files = calls.buffered(PARALLEL_CALLS).boxed();
    let mut joined = Joined::new(MAX_FILE_BYTES);
    let mut missing = Vec::new();
    let mut others = Vec::new();
    while let Some((Wanted { order_number, label, .. }, file)) = files.next().await {
        let added;
        (added, joined) = match file {
            Ok(Some(file)) => render(call, move || (joined.add(&file).map_err(not_joined), joined)).await?,
            Ok(None) => continue,
            Err(problem) => (Err(problem), joined),
        };
        match added {
            Ok(()) => others.extend(label),
            Err(problem) => missing.push(Missing { order_number, label, problem }),
        }
    }
    if !missing.is_empty() {
        return Ok(Printed::Incomplete { missing, others });
    }
    if others.is_empty() {
        return Err(conflict(detail!("none of these parcels has a customs form")));
    }
    let bytes = render(call, move || joined.finish()).await?.map_err(not_rendered)?;
    Ok(Printed::File(File { content_type: "application/pdf", name, bytes, index }))
}

async fn select(call: &Call, query: LabelFileQuery) -> Result<ReadResult<Vec<Wanted>>, Problem> {
    let invalid = |detail: String| Problem::new(Code::InvalidParameter, detail);
    let mut named = Vec::new();
    match (query.labels, query.orders) {
        (None, Some(orders)) => {
            named.extend(named_orders(call, &orders).await?.into_iter().map(|id| (id, None)))
        }
        (Some(labels), None) => {
            for name in labels.split(',') {
                let id: LabelId = name.trim().parse().map_err(|error| invalid(format!("labels: {error}")))?;
                if named.len() <= MAX_BATCH && !named.contains(&(id.order(), Some(id))) {
                    named.push((id.order(), Some(id)));
                }
            }
        }
        _ => return Err(invalid("pass either `labels` or `orders`".into())),
    }
    call.read(move |view| {
        let mut wanted = Vec::new();
        for (id, only) in named {
            let unknown = || {
                only.map_or_else(
                    || Rejection::new(Code::NotFound, format!("there is no order {id}")),
                    not_found,
                )
            };
            let order = queries::get(view, id)?.ok_or_else(unknown)?;
            let is_at_the_desk =
                |label: &Label| label.is_in_use() && label.parcel <= Some(ParcelStatus::Announced);
            let labels = match only {
                Some(id) => vec![(id, order.label(id)?)],
                None => order.labels_with_ids(id).filter(|(_, label)| is_at_the_desk(label)).collect(),
            };
            let of = |label, needs_customs| Wanted { order_number: order.number, label, needs_customs };
            wanted.extend(labels.iter().map(|(id, label)| of(Some(*id), label.needs_customs)));
            wanted.extend(labels.is_empty().then(|| of(None, false)));
        }
        if wanted.len() > MAX_BATCH {
            return Err(invalid(format!("at most {MAX_BATCH} labels can be printed at once")));
        }
        Ok(wanted)
    })
    .await
}

/// Returns `None` for the customs form of a parcel that needs none.
async fn fetch(call: &Call, wanted: Wanted, document: Document) -> Result<Option<Vec<u8>>, Problem> {
    let none = || conflict(detail!("the order has no label, or the carrier already has its parcels"));
    let (carrier, id) = carrier_of(call, wanted.label.ok_or_else(none)?).await?;
    let mut file = carrier.file(&id, document).await;
    // Among hundreds of calls, one often fails.
    let wait = match &file {
        Err(CarrierError::RateLimited(wait)) => Some(wait.unwrap_or(MAX_RETRY_WAIT)),
        Err(CarrierError::Unknown(_)) => Some(Duration::ZERO),
        _ => None,
    };
    if let Some(wait) = wait.filter(|wait| *wait <= MAX_RETRY_WAIT) {
        sleep(wait).await;
        file = carrier.file(&id, document).await;
    }
    match file {
        Ok(None) if document == Document::Label || wanted.needs_customs => {
            Err(conflict(detail!("the carrier has no such file")))
        }
        Ok(file) => Ok(file),
        Err(error) => {
            Err(unavailable(detail!("the carrier did not send the file: {cause}", cause = error.to_string())))
        }
    }
}

fn not_joined(cause: NotJoined) -> Problem {
    conflict(match cause {
        NotJoined::Unreadable => {
            detail!("the shop cannot read the carrier's file: print it in your account at the carrier")
        }
        NotJoined::Full => detail!("the PDF would be too large: print this label separately"),
    })
}

fn conflict(detail: &str) -> Problem {
    Problem::new(Code::Conflict, detail)
}

fn unavailable(detail: impl Into<Detail>) -> Problem {
    Problem::new(Code::CarrierUnavailable, detail)
}
