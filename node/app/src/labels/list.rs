//! Reads labels.

use shop::ids::{LabelId, RequestId};
use shop::label::{LabelsByTime, LabelsToCheck, not_found};
use shop::order::queries;
use shop::{Code, Timestamp};
use shopnode_api_types::label::{LabelView, LabelsQuery};
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_gateway::{App, Call, Problem, ReadResult};
use storage::{Read, Span, Table, View};

use crate::names::{Place, resolve};

/// How long a batch can get labels: its request can be repeated for seven days.
const BATCH_MILLIS: u64 = 8 * 24 * 60 * 60 * 1_000;
/// The most labels that one page of the newest reads. A filtered page may thus be short, and still have a cursor.
const MAX_READ: usize = 2_000;

/// Returns the id of a new batch. Its time says where to search for the labels, and is that of the newest label so far,
/// because this node's clock may be ahead of the log.
pub(super) fn new_batch(app: &App) -> Result<RequestId, Problem> {
    let newest =
        app.read_now(|view| Ok(view.scan::<LabelsByTime>(Span::all().reversed()).next().transpose()?));
    let since = newest?.value.map_or(0, |((at, _), _)| at.millis());
    let mut id = app.fresh_request()?;
    id.0[..6].copy_from_slice(&since.to_be_bytes()[2..]);
    Ok(id)
}

fn view_of(view: &View<'_>, id: LabelId) -> Result<LabelView, Problem> {
    let order = queries::get(view, id.order())?.ok_or_else(|| not_found(id))?;
    Ok(LabelView::of(id, order.label(id)?, &order))
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_label(call: &Call, id: LabelId) -> Result<ReadResult<LabelView>, Problem> {
    call.read_records(|view| view_of(view, id)).await
}

/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_labels(call: &Call, query: LabelsQuery) -> Result<ReadResult<Page<LabelView>>, Problem> {
    let after: Option<(Timestamp, LabelId)> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let batch = query.batch.as_deref().map(str::parse::<RequestId>).transpose();
    let batch = batch.map_err(|error| Problem::new(Code::InvalidParameter, format!("batch: {error}")))?;
    let order = match query.order.clone() {
        Some(name) => Some(resolve(call, name, Place::Query("order")).await?),
        None => None,
    };
    call.read(move |view| {
        let matches = |label: &LabelView| {
            query.state.is_none_or(|state| state == label.state)
                && query.needs_attention.is_none_or(|wanted| wanted == label.needs_attention)
                && (batch.is_none() || query.batch == label.batch)
        };
        let cut = |all: Vec<LabelView>| {
            Page::cut(all, |label| (label.created_at, label.id), matches, after, query.limit)
        };
        if let Some(id) = order {
            return Ok(cut(queries::get(view, id)?
                .map(|order| LabelView::all(id, &order))
                .unwrap_or_default()));
        }
        if let Some(batch) = batch {
            return Ok(cut(of_batch(view, batch)?));
        }
        let limit = query.limit.unwrap_or_default();
        if query.needs_attention == Some(true) {
            newest::<LabelsToCheck>(view, after, limit, &matches)
        } else {
            newest::<LabelsByTime>(view, after, limit, &matches)
        }
    })
    .await
}

/// Returns the labels of a batch, by the numbers of their orders.
fn of_batch(view: &View<'_>, batch: RequestId) -> Result<Vec<LabelView>, Problem> {
    let name = batch.to_string();
    let since = batch.created_at();
    let mut until = None;
    let mut labels = Vec::new();
    for entry in view.scan::<LabelsByTime>(Span::from(&(since, LabelId([0; 16])))) {
        let ((at, id), _) = entry?;
        // The batch began with the first label after its time, which may be much later.
        if at > since && at > *until.get_or_insert(at.plus_millis(BATCH_MILLIS)) {
            break;
        }
        labels.extend(Some(view_of(view, id)?).filter(|label| label.batch.as_ref() == Some(&name)));
    }
    labels.sort_by_key(|label| label.order_number);
    Ok(labels)
}

fn newest<Index: Table<Key = (Timestamp, LabelId)>>(
    view: &View<'_>,
    after: Option<Index::Key>,
    limit: Limit,
    matches: &dyn Fn(&LabelView) -> bool,
) -> Result<Page<LabelView>, Problem> {
    let mut page = Page { data: Vec::new(), next_cursor: None };
    let mut span = Span::<Index>::all().reversed();
    let mut last = None;
    if let Some(after) = &after {
        span = span.resume_after(after);
    }
    for (read, entry) in view.scan(span).enumerate() {
        if read == MAX_READ || page.data.len() == limit.get() {
            page.next_cursor = last;
            break;
        }
        let (key, _) = entry?;
        page.data.extend(Some(view_of(view, key.1)?).filter(matches));
        last = Some(Cursor::at(&key));
    }
    Ok(page)
}

/// Returns how many labels need attention, and whether there are more than that.
///
/// # Errors
/// As [`Call::read`].
pub async fn count_to_check(call: &Call) -> Result<(usize, bool), Problem> {
    let counted = call.read(|view| {
        let mut entries = view.scan::<LabelsToCheck>(Span::all()).take(MAX_READ + 1);
        Ok(entries.try_fold(0_usize, |count, entry| entry.map(|_| count + 1))?)
    });
    let count = counted.await?.value;
    Ok((count.min(MAX_READ), count > MAX_READ))
}
