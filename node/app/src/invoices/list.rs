//! Lists documents. Their ids sort by time, so a period is a range of the table.

use shop::Timestamp;
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{Invoice, Invoices, Kind, queries};
use shop::pagination::Found;
use shop::settings::settings;
use shopnode_api_types::invoice::{InvoiceView, InvoicesQuery};
use shopnode_api_types::settings::time_zone;
use shopnode_api_types::{Cursor, Page, Sort};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::{Lane, lists};
use storage::{Fault, Read, Span, View};

use crate::names::{Nameable, Place, resolve};

/// The most records that one page of the state reads. With `kind`, a page can be short and still have a next one.
const MAX_SCANNED: usize = 2_000;

/// The documents that a query asks for.
#[derive(Clone)]
pub(super) struct Selection {
    first: InvoiceId,
    end: Option<InvoiceId>,
    kind: Option<Kind>,
    order: Option<OrderId>,
    number: Option<String>,
}

impl Selection {
    pub(super) async fn of(call: &Call, query: &InvoicesQuery) -> Result<Self, Problem> {
        let zone = call.read_records(|view| Ok(settings(view)?.time_zone)).await?.value;
        let (start, end) = query.period(&time_zone(zone.as_deref()), call.app.clock.now())?;
        let order = match query.order_id.clone() {
            Some(order) => Some(resolve(call, order, Place::Query("order_id")).await?),
            None => None,
        };
        Ok(Self {
            first: InvoiceId::least_at(start.unwrap_or(Timestamp::from_millis(0))),
            end: end.map(InvoiceId::least_at),
            kind: query.kind,
            order,
            number: query.q.as_deref().map(|text| text.trim().to_owned()),
        })
    }

    pub(super) fn page(
        &self,
        view: &View<'_>,
        sort: Sort,
        after: Option<InvoiceId>,
        limit: usize,
    ) -> Result<Found<(InvoiceId, Invoice), InvoiceId>, Fault> {
        let is_reversed = sort == Sort::NewestFirst;
        if let Some(mut named) = self.named(view)? {
            if is_reversed {
                named.reverse();
            }
            named.retain(|(id, _)| {
                after.is_none_or(|after| if is_reversed { *id < after } else { *id > after })
                    && *id >= self.first
                    && self.end.is_none_or(|end| *id < end)
            });
            return self.take(named.into_iter().map(Ok), limit);
        }
        let mut span = Span::<Invoices>::from(&self.first);
        if let Some(end) = &self.end {
            span = span.until(end);
        }
        if is_reversed {
            span = span.reversed();
        }
        if let Some(after) = &after {
            span = span.resume_after(after);
        }
        self.take(view.scan(span), limit)
    }

    /// As [`Selection::page`], for credit notes, which may be far apart. Returns `None` for other documents, and if the read
    /// model cannot answer.
    async fn indexed_page(
        &self,
        call: &Call,
        sort: Sort,
        after: Option<InvoiceId>,
        limit: usize,
    ) -> Result<Option<ReadResult<Page<InvoiceView>>>, Problem> {
        if self.kind != Some(Kind::CreditNote) || self.order.is_some() || self.number.is_some() {
            return Ok(None);
        }
        let ids = self.first..self.end.unwrap_or(InvoiceId([0xff; 16]));
        let found = call.try_query(Lane::Quick, move |db| lists::credit_notes(db, ids, sort, after, limit));
        let Some(ReadResult { value: found, index }) = found.await? else { return Ok(None) };
        let page = call.read_after(index, move |view| {
            let mut data = Vec::new();
            for id in found.items {
                data.extend(queries::invoice(view, id)?.map(|invoice| InvoiceView::of(id, &invoice)));
            }
            Ok(Page { data, next_cursor: found.next.as_ref().map(Cursor::at) })
        });
        Ok(Some(ReadResult { value: page.await?.value, index }))
    }

    /// Returns the documents that an order or a number names, oldest first. `None`: the query has neither.
    fn named(&self, view: &View<'_>) -> Result<Option<Vec<(InvoiceId, Invoice)>>, Fault> {
        let Some(number) = &self.number else {
            return self.order.map(|order| queries::of_order(view, order)).transpose();
        };
        let mut found = Vec::new();
        for order in OrderId::named(view, number)? {
            found.extend(queries::of_order(view, order)?);
        }
        for id in InvoiceId::named(view, number)? {
            found.extend(queries::invoice(view, id)?.map(|invoice| (id, invoice)));
        }
        found.retain(|(_, invoice)| self.order.is_none_or(|order| order == invoice.order));
        found.sort_by_key(|(id, _)| *id);
        found.dedup_by_key(|(id, _)| *id);
        Ok(Some(found))
    }

    fn take(
        &self,
        records: impl Iterator<Item = Result<(InvoiceId, Invoice), Fault>>,
        limit: usize,
    ) -> Result<Found<(InvoiceId, Invoice), InvoiceId>, Fault> {
        let mut items = Vec::new();
        let mut last = None;
        for (count, record) in records.enumerate() {
            let (id, invoice) = record?;
            let is_wanted = self.kind.is_none_or(|kind| kind == invoice.kind);
            if count == MAX_SCANNED || (is_wanted && items.len() == limit) {
                return Ok(Found { items, next: last });
            }
            last = Some(id);
            if is_wanted {
                items.push((id, invoice));
            }
        }
        Ok(Found { items, next: None })
    }
}

/// Returns a page of documents, for staff.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_invoices(
    call: &Call,
    query: &InvoicesQuery,
) -> Result<ReadResult<Page<InvoiceView>>, Problem> {
    let after = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let sort = query.sort.unwrap_or_default();
    let limit = query.limit.unwrap_or_default().get();
    let selection = Selection::of(call, query).await?;
    if let Some(page) = selection.indexed_page(call, sort, after, limit).await? {
        return Ok(page);
    }
    call.read(move |view| {
        Ok(Page::of(selection.page(view, sort, after, limit)?, |(id, invoice)| InvoiceView::of(id, &invoice)))
    })
    .await
}
