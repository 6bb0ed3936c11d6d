//! The console's orders: a search, the refunds that staff have to send, and one order with its timeline and traces.

use axum::response::Response;
use axum::routing::{get, post};
use http::Uri;
use serde::Deserialize;
use serde_json::{Value, json};
use shop::Code;
use shop::ids::{OrderId, RefundId};
use shop::order::{Deliveries, Delivery, Order, Status, queries, unclaimed};
use shop::payment::MarkRefundSent;
use shop::user::{self, Scope};
use shopnode_api_types::order::{OrderView, TimelineStepView};
use shopnode_api_types::{Cursor, Page};
use shopnode_app::telemetry::parameters::{SearchQuery, order_id};
use shopnode_app::telemetry::traces;
use shopnode_base::terms::STORE;
use shopnode_gateway::{Call, PathId, Policy, Problem, Routes};
use storage::{Fault, View};

use super::frame::{asked, framed};
use crate::progress::progress;
use crate::{Form, see_other};

const PER_PAGE: usize = 50;
const MAX_REFUNDS_LISTED: usize = 10;
/// Each client may have a customer with the same address.
const MAX_CUSTOMERS: usize = 10;

/// How long before an order its request may have begun, by the clock of any node.
const EARLIER_MS: u64 = 10 * 60 * 1_000;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::only(Scope::OrdersRead);
    routes
        .page("/console/orders", &["find", "status", "cursor"], get(list), policy)
        .page("/console/orders/{id}", &[], get(show), policy)
        .page("/console/refunds/sent", &[], post(mark_refund_sent), Policy::only(Scope::PaymentsWrite).form())
}

#[derive(Deserialize)]
struct Asked {
    find: Option<String>,
    status: Option<Status>,
    cursor: Option<Cursor>,
}

async fn list(call: Call, uri: Uri) -> Result<Response, Problem> {
    framed(&call, &uri, "console/orders.html", search(&call, &uri).await)
}

async fn search(call: &Call, uri: &Uri) -> Result<Value, Problem> {
    let Asked { find, status, cursor } = asked(uri)?;
    let filter = queries::Filter { status, newest_first: true, ..queries::Filter::default() };
    let after = cursor.as_ref().map(Cursor::key).transpose()?;
    let text = find.unwrap_or_default().trim().to_owned();
    let id = order_id(&call.app, &text).await?;
    let seen = call.read(move |view| {
        let shown = |(id, order)| OrderView::of(id, &order);
        let mut found = match id {
            Some(id) => Vec::from_iter(queries::get(view, id)?.map(|order| (id, order))),
            None if text.is_empty() => {
                return Ok(Page::of(queries::list(view, filter, after, PER_PAGE)?, shown));
            }
            None => by_email(view, &text)?,
        };
        found.retain(|(_, order)| status.is_none_or(|status| order.status == status));
        Ok(Page { data: found.into_iter().take(PER_PAGE).map(shown).collect(), next_cursor: None })
    });
    let Page { data, next_cursor } = seen.await?.value;
    let to_send = call.read(|view| {
        let filter = queries::Filter { refund_to_send: true, ..queries::Filter::default() };
        Ok(Page::of(queries::list(view, filter, None, MAX_REFUNDS_LISTED)?, |(id, order)| {
            OrderView::of(id, &order)
        }))
    });
    Ok(json!({"data": data, "next_cursor": next_cursor, "to_send": to_send.await?.value}))
}

/// Returns the recent orders of guests and customers with an email address, newest first.
fn by_email(view: &View<'_>, text: &str) -> Result<Vec<(OrderId, Order)>, Fault> {
    let Ok(email) = user::normalize_email(text) else { return Ok(Vec::new()) };
    let mut found = unclaimed(view, &email, None, PER_PAGE)?.items;
    let filter = user::Filter { email: Some(email), owner: None, newest_first: true };
    for (id, customer) in user::customers(view, &filter, None, MAX_CUSTOMERS)?.items {
        found.extend(queries::list_of_owner(view, customer.owner, Some(id), true, None, PER_PAGE)?.items);
    }
    found.sort_by_key(|(_, order)| std::cmp::Reverse(order.number));
    Ok(found)
}

async fn show(call: Call, uri: Uri, PathId(id): PathId<OrderId>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let order =
            queries::get(view, id)?.ok_or_else(|| Problem::new(Code::NotFound, "no order has this id"))?;
        let steps = Vec::from_iter(
            queries::timeline(view, id, &order)?.iter().map(|step| TimelineStepView::of(STORE.0, step)),
        );
        let deliveries = Deliveries::of(view, &order)?;
        Ok(json!({
            "order": OrderView::for_staff(id, &order),
            "progress": progress(&order, deliveries.of_order()),
            "is_goods": Vec::from_iter(deliveries.0.iter().map(|delivery| *delivery != Delivery::Nothing)),
            "due": order.manual_payment_due(),
            "steps": steps,
        }))
    });
    let mut content = seen.await?.value;
    // The page repeats this search, so it leaves out the files from before the order.
    let since = Some(id.created_at().minus_millis(EARLIER_MS).to_string());
    let of_order = SearchQuery {
        order: Some(id.to_string()),
        since,
        oldest_first: Some(true),
        ..SearchQuery::default()
    };
    let spans = match call.principal.has(Scope::LogsRead) {
        true => Some(traces::search(&call.app, &of_order, &Default::default()).await?),
        false => None,
    };
    let missing = Vec::from_iter(spans.iter().flat_map(|spans| &spans.missing));
    content["missing"] = json!(missing);
    content["spans"] = json!(spans);
    content["may_record"] = json!(call.principal.has(Scope::PaymentsWrite));
    framed(&call, &uri, "console/order.html", Ok(content))
}

async fn mark_refund_sent(call: Call, form: Form) -> Result<Response, Problem> {
    let refund: RefundId = form.parse("refund")?;
    call.execute(MarkRefundSent { refund }, form.fingerprint()).await?;
    Ok(see_other(&format!("/console/orders/{}", refund.order())))
}
