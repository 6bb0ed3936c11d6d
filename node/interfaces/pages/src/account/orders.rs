//! The customer's orders. An order that was placed as a guest can be added.

use std::sync::Arc;

use axum::response::Response;
use http::Uri;
use serde::Serialize;
use shop::Timestamp;
use shop::bill::Bill;
use shop::calendar::Calendar;
use shop::ids::OrderId;
use shop::money::Money;
use shop::order::{Deliveries, MAX_CLAIMED, queries};
use shop::past_order::PastOrder;
use shop::private::Private;
use shop::settings::settings;
use shopnode_api_types::order::{ClaimInput, MyOrdersQuery, UnclaimedOrderView};
use shopnode_api_types::past_order::MyPastOrdersQuery;
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_app::customer::orders::{claim, claim_by_postal_code, own_orders, unclaimed_orders};
use shopnode_app::past_orders::own_past_orders;
use shopnode_gateway::get;
use shopnode_languages::Texts;
use shopnode_theme::format::deadline;

use super::{Call, Form, Policy, Problem, Routes, see_other};
use crate::form::parameter;
use crate::language::{entry_page, entry_texts};
use crate::progress::progress;
use crate::response::refused_page;
use crate::storefront::{downloads, order_link};

const LIST: &str = "/account/orders";
const PAST_ORDERS_PER_PAGE: u16 = 100;

pub fn routes(routes: Routes) -> Routes {
    routes.page(LIST, &["cursor", "past", "language"], get(show).post(add), Policy::customer().form())
}

/// The content of `account/orders.html`. One form has the fields `postal_code` and `number`, the other `order`.
#[derive(Serialize)]
struct List {
    orders: Vec<Row>,
    /// How to pay what is due.
    instructions: Option<String>,
    /// The cursor of the next page.
    next: Option<Cursor>,
    /// Orders from the shop's previous system. They follow the last page.
    past: Vec<PastOrder>,
    /// The cursor of their next page.
    next_past: Option<Cursor>,
    /// What was ordered as a guest with the customer's email address.
    unclaimed: Vec<UnclaimedOrderView>,
    form: Form,
}

#[derive(Serialize)]
struct Row {
    number: u64,
    /// The order's page in the storefront.
    url: Option<String>,
    created_at: Timestamp,
    total: Money,
    /// The name of a text in `[order]`.
    status: &'static str,
    due: Option<Money>,
    /// As on the order's page.
    refunded: Option<Money>,
    to_refund: Option<Money>,
    pay_by: Option<String>,
    /// Whether a return is in progress.
    has_return: bool,
    may_return: bool,
    may_reorder: bool,
    downloads: Vec<downloads::Link>,
}

/// The list in which a page begins, and where.
enum Start {
    Own(Option<Cursor>),
    Past(Cursor),
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    let start = match parameter(&uri, "past") {
        Some(cursor) => Start::Past(Cursor::from_text(cursor)),
        None => Start::Own(parameter(&uri, "cursor").map(Cursor::from_text)),
    };
    let content = list(&call, entry_texts(&call, &uri), start, Form::default()).await?;
    entry_page(&call, &uri, "account/orders.html", &content)
}

/// Adds an order that the customer placed as a guest.
async fn add(call: Call, form: Form) -> Result<Response, Problem> {
    let added = if form.has("postal_code") {
        add_by_postal_code(&call, &form).await
    } else {
        add_by_link(&call, &form).await
    };
    let Err(problem) = added else { return Ok(see_other(LIST)) };
    let content = list(&call, call.texts(), Start::Own(None), form.refused(&problem)).await?;
    refused_page(&call, &problem, "account/orders.html", &content)
}

/// Adds the order whose link is in the field `order`. A merchant's own form can send an id there, with a `token`.
async fn add_by_link(call: &Call, form: &Form) -> Result<(), Problem> {
    let typed = form.text("order");
    let mut parts = typed.split_once("/orders/").map_or(typed, |(_, rest)| rest).split(['/', '?', '#']);
    let order: OrderId = Form::of([("order", parts.next().unwrap_or_default())]).parse("order")?;
    let token = parts.next().or(form.optional("token"));
    claim(call, order, token).await.map(drop)
}

/// Adds one or all of the orders that were placed as a guest with the customer's email address.
async fn add_by_postal_code(call: &Call, form: &Form) -> Result<(), Problem> {
    let number = form.optional("number").map(|_| form.parse::<u64>("number")).transpose()?;
    let postal_code = form.optional("postal_code").map(|code| Private(code.to_owned()));
    claim_by_postal_code(call, ClaimInput { postal_code, number }, form.fingerprint()).await.map(drop)
}

async fn list(call: &Call, texts: Arc<Texts>, start: Start, form: Form) -> Result<List, Problem> {
    let mut found = Page { data: Vec::new(), next_cursor: None };
    let mut past_cursor = None;
    match start {
        Start::Own(cursor) => {
            found = own_orders(call, &MyOrdersQuery { cursor, ..MyOrdersQuery::default() }).await?.value;
        }
        Start::Past(cursor) => past_cursor = Some(cursor),
    }
    let unclaimed = unclaimed_orders(call, None, MAX_CLAIMED).await?.value.data;
    let ids = Vec::from_iter(found.data.iter().map(|order| order.id));
    let link = order_link(&call.app, texts.language)?;
    let now = call.app.clock.now();
    let app = call.app.clone();
    let seen = call.read(move |view| {
        let days = shop::returns::settings(view)?.settings.window_days;
        let calendar = Calendar::at(view, app.health.active_version())?;
        let mut rows = Vec::new();
        let settings = settings(view)?;
        for id in ids {
            let Some(order) = queries::get(view, id)? else { continue };
            let lines = downloads::of_order(&app, &texts, view, id, &order)?;
            let bill = Bill::of_order(&order);
            let if_any = |amount: i64| (amount > 0).then(|| bill.money(amount));
            rows.push(Row {
                downloads: lines.into_iter().flat_map(|line| line.files).collect(),
                number: order.number,
                url: link(id, order.link_generation),
                created_at: order.created_at,
                total: order.total(),
                status: match progress(&order, Deliveries::of(view, &order)?.of_order()) {
                    "open" if order.awaits_prepayment() => "awaiting_payment",
                    other => other,
                },
                due: order.manual_payment_due(),
                refunded: if_any(bill.balance.refunded),
                to_refund: if_any(bill.balance.to_refund),
                pay_by: order.pay_by().map(|at| deadline(at, settings.time_zone.as_deref(), &texts)),
                has_return: order.returns.iter().any(|one| one.status.is_open()),
                may_return: (0..)
                    .zip(&order.lines)
                    .any(|(at, _)| order.requestable_units(at, &calendar, days, now) > 0),
                may_reorder: order.status != shop::order::Status::PendingPayment,
            });
        }
        let is_due = rows.iter().any(|row| row.due.is_some());
        Ok((rows, settings.payment_instructions.filter(|_| is_due)))
    });
    let (orders, instructions) = seen.await?.value;
    let mut past = Page { data: Vec::new(), next_cursor: None };
    if found.next_cursor.is_none() {
        let query = MyPastOrdersQuery { limit: Limit::new(PAST_ORDERS_PER_PAGE), cursor: past_cursor };
        past = own_past_orders(call, query).await?.value;
    }
    Ok(List {
        orders,
        instructions,
        next: found.next_cursor,
        past: past.data,
        next_past: past.next_cursor,
        unclaimed,
        form,
    })
}
