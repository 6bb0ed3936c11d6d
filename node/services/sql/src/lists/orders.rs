//! The list of orders. An order's number is its `rowid`, and grows with `created_at` unless the time was set back.

use rusqlite::{Connection, OptionalExtension, params_from_iter};
use serde::Serialize;
use shop::Timestamp;
use shop::ids::{OrderId, PaymentId};
use shop::order::{FulfilmentStatus, PaymentStatus, Status};
use shopnode_api_types::order::{OrderSort, OrdersQuery, OrdersView};
use shopnode_api_types::{AnyOf, CountedPage};

use super::plan::{COVERED, JOINED, Keys, List, SCATTERED, Source, all_of, indexed};
use super::search::{Index, rowids, text_of};
use super::{country, invalid, parse};
use crate::Error;
use crate::schema::json;
use crate::tables::lists::{
    LOST_AFTER_EXCHANGE, ON_HOLD, OPEN_TEST, PAYMENT_PROBLEM, provider_mark, refund_mark, tracking_mark,
};

/// The indexes of `orders`, which are named by their position.
const BY_CUSTOMER: &str = "orders_2";
const BY_NUMBER: &str = "orders_3";
const BY_STATE: &str = "orders_4";
const BY_COUNTRY: &str = "orders_5";
const BY_TOTAL: &str = "orders_6";
const BY_UPDATE: &str = "orders_7";
const JOIN: &str = "CROSS JOIN orders INDEXED BY orders_3 ON number = at";
/// Finds the currencies with one seek each.
const CURRENCIES: &str = "WITH RECURSIVE used (code) AS (
    SELECT min(currency) FROM orders INDEXED BY orders_4 UNION ALL
    SELECT (SELECT min(currency) FROM orders INDEXED BY orders_4 WHERE currency > code) FROM used WHERE code IS NOT NULL
) SELECT code FROM used";

const WORDS: Index = Index { words: "order_words", terms: "order_terms", join: JOIN, identify };
/// The start of a tracking number finds orders if at most this many orders share it. A carrier's numbers all start alike.
const MAX_TRACKED: usize = 100;

/// Selects the numbers of the orders with a mark, and of all exchanges that followed from them.
fn exchanges_of(mark: &str) -> String {
    format!(
        "WITH RECURSIVE chain (link) AS (
            SELECT order_id FROM order_marks INDEXED BY order_marks_0 WHERE mark = {mark} UNION
            SELECT exchange_order_id FROM chain CROSS JOIN returns ON returns.order_id = link
        ) SELECT linked.number FROM chain CROSS JOIN orders AS linked INDEXED BY orders_0 ON linked.id = link"
    )
}

/// Lists the variants of an enum, and fails to compile if one is missing.
macro_rules! every {
    ($type:ident: $($variant:ident)*) => {{
        let _ = |($($type::$variant)|*): $type| ();
        [$($type::$variant),*]
    }};
}

/// Returns a page of orders.
pub fn orders(db: &Connection, query: &OrdersQuery) -> Result<CountedPage<OrderId>, Error> {
    list(db, query)?.page(db, (query.limit, query.cursor.as_ref(), query.count), |keys| id(db, keys))
}

/// Calls `each` for all orders that match, in order.
pub fn each_order(
    db: &Connection,
    query: &OrdersQuery,
    mut each: impl FnMut(OrderId) -> Result<(), Error>,
) -> Result<(), Error> {
    list(db, query)?.each(db, |keys| each(id(db, keys)?))
}

fn id(db: &Connection, keys: &Keys) -> Result<OrderId, Error> {
    let mut select = db.prepare_cached("SELECT id FROM orders WHERE number = ?")?;
    parse(Some(&select.query_one(params_from_iter(keys.last()), |row| row.get(0))?))
}

fn list(db: &Connection, query: &OrdersQuery) -> Result<List, Error> {
    let sort = query.sort.unwrap_or_default();
    let keys: &[&str] = match sort {
        OrderSort::OldestFirst
        | OrderSort::NewestFirst
        | OrderSort::LowestNumber
        | OrderSort::HighestNumber => &["at"],
        OrderSort::LowestTotal | OrderSort::HighestTotal => &["total", "at"],
        OrderSort::LeastRecentlyUpdated | OrderSort::MostRecentlyUpdated => &["updated_at", "at"],
    };
    let by_number = keys == ["at"];
    let by_total = keys == ["total", "at"];
    let mut list = List { table: "orders", keys, is_descending: sort.is_descending(), ..List::default() };
    let joined = |rows| Some(Source { rows, join: JOIN.to_owned(), cost: JOINED, is_sorted: by_number });

    if let Some(customer) = query.customer_id {
        let test = format!("customer_id = {}", list.bind(customer));
        list.filter_by(BY_CUSTOMER, test, SCATTERED, by_number);
    }
    let problems = (query.view == Some(OrdersView::PaymentProblems)).then_some(PAYMENT_PROBLEM);
    for mark in query.refund.map(refund_mark).into_iter().chain(problems) {
        let mark = list.bind(mark);
        let rows =
            format!("(SELECT number AS at FROM order_marks INDEXED BY order_marks_0 WHERE mark = {mark})");
        list.filter(format!("+at IN {rows}"), joined(rows));
    }
    let holds: &[&'static str] = match query.view {
        Some(OrdersView::ToShip) if query.holds_test_orders => &[ON_HOLD, OPEN_TEST],
        Some(OrdersView::ToShip) => &[ON_HOLD],
        _ => &[],
    };
    for hold in holds {
        let mark = list.bind(*hold);
        let held = format!(
            "SELECT 1 FROM order_marks AS held INDEXED BY order_marks_0 WHERE mark = {mark} AND held.number = at"
        );
        list.filter(format!("NOT EXISTS ({held})"), None);
    }
    if query.view == Some(OrdersView::ToShip) {
        let mark = list.bind(LOST_AFTER_EXCHANGE);
        list.filter(format!("+at NOT IN ({})", exchanges_of(&mark)), None);
    }
    if let Some(test) = state(&mut list, query) {
        // The index is sorted for each state. With a limit, SQLite leaves a state at its first order that is too late.
        list.filter_by(BY_STATE, test, COVERED, by_number);
    }
    if let Some(typed) = &query.country {
        let test = format!("country = {}", list.bind(country(typed)?));
        let rows = format!("(SELECT number AS at FROM orders INDEXED BY {BY_COUNTRY} WHERE {test})");
        list.filter(test, joined(rows));
    }
    let totals = totals(&mut list, query)?;
    if !totals.is_empty() {
        list.filter_by(BY_TOTAL, all_of(&totals), SCATTERED, by_total);
    }
    if query.was_time_rewound {
        let dates = list.compare([("created_at >=", query.from), ("created_at <", query.until)]);
        if !dates.is_empty() {
            let rows =
                format!("(SELECT number AS at FROM orders INDEXED BY orders_1 WHERE {})", all_of(&dates));
            let source = Source { rows: rows.clone(), join: JOIN.to_owned(), cost: JOINED, is_sorted: false };
            list.filter(format!("+at IN {rows}"), Some(source));
        }
    } else {
        let first_at = |time: Option<Timestamp>| time.map(|time| first_number(db, time)).transpose();
        let from = first_at(query.from)?;
        let until = first_at(query.until)?;
        list.bounds = list.compare([("at >=", from), ("at <", until)]);
    }
    let period = all_of(&list.bounds);
    if !list.bounds.is_empty() {
        list.filter_by(BY_NUMBER, period.clone(), COVERED, by_number);
    }
    if let Some(text) = text_of(query.q.as_ref().map(|q| q.reveal()))? {
        match text.strip_prefix('#').and_then(|digits| digits.parse::<i64>().ok()) {
            Some(number) => {
                let test = format!("number = {}", list.bind(number));
                list.filter_by(BY_NUMBER, test, COVERED, true);
            }
            None => WORDS.search(db, &mut list, text, by_number)?,
        }
    }
    let has_status = query.status.is_some()
        || query.payment_status.is_some()
        || query.fulfilment_status.is_some()
        || query.view.is_some();
    if let Some(currency) =
        query.currency.filter(|_| !totals.is_empty() && !has_status && list.filters.len() == 2)
    {
        // The index of totals answers both filters. It goes first to win a tie, because most orders share one currency.
        let test = format!("currency = {}", list.bind(currency));
        list.filters[0].test = test;
        list.filters.truncate(1);
        list.filter_by(BY_TOTAL, all_of(&totals), COVERED, by_total);
        list.filters.reverse();
    }
    list.sorted = if by_number {
        indexed("orders", BY_NUMBER, &period)
    } else {
        indexed("orders", BY_TOTAL, &all_of(&totals))
    };
    list.filter_by_update(BY_UPDATE, query.updated_from, query.updated_before);
    Ok(list)
}

/// Returns the condition on the currency and the statuses, if there is any. It lists the values of all four columns, so that
/// their index can be used for any of them.
fn state(list: &mut List, query: &OrdersQuery) -> Option<String> {
    let status = query.status.map(|status| AnyOf(vec![status]));
    let payment = query.payment_status.as_ref();
    let fulfilment = query.fulfilment_status.as_ref();
    let view = query.view.filter(|view| *view != OrdersView::PaymentProblems);
    if query.currency.is_none()
        && status.is_none()
        && payment.is_none()
        && fulfilment.is_none()
        && view.is_none()
    {
        return None;
    }
    let mut statuses = Status::ALL.to_vec();
    let mut payments = every!(PaymentStatus: None Processing Authorized PartiallyPaid Paid PartiallyRefunded Refunded Disputed).to_vec();
    let mut fulfilments = every!(FulfilmentStatus: Unfulfilled Partial Fulfilled Delivered).to_vec();
    let mut rest = "";
    match view {
        Some(OrdersView::ToShip) => {
            statuses = vec![Status::Open];
            payments.retain(|status| !matches!(status, PaymentStatus::Refunded | PaymentStatus::Disputed));
            fulfilments = vec![FulfilmentStatus::Unfulfilled, FulfilmentStatus::Partial];
        }
        Some(OrdersView::Unpaid) => {
            statuses = vec![Status::PendingPayment, Status::Open];
            payments = vec![
                PaymentStatus::None,
                PaymentStatus::Processing,
                PaymentStatus::Authorized,
                PaymentStatus::PartiallyPaid,
            ];
            // A free order has no payment.
            rest = " AND +total > 0";
        }
        Some(OrdersView::PaymentProblems) | None => {}
    }
    Some(format!(
        "currency IN ({}) AND status IN ({}) AND payment_status IN ({}) AND fulfilment_status IN ({}){rest}",
        query.currency.map_or_else(|| CURRENCIES.to_owned(), |currency| list.bind(currency)),
        names(&statuses, status.as_ref()),
        names(&payments, payment),
        names(&fulfilments, fulfilment),
    ))
}

/// Returns the wanted variants of an enum as SQL literals. SQLite cannot use an index for an empty list, so that has one
/// value that nothing has.
fn names<T: Serialize + PartialEq>(all: &[T], wanted: Option<&AnyOf<T>>) -> String {
    let wanted = all.iter().filter(|value| wanted.is_none_or(|wanted| wanted.0.contains(value)));
    format!("'{}'", wanted.filter_map(json).collect::<Vec<_>>().join("', '"))
}

fn totals(list: &mut List, query: &OrdersQuery) -> Result<Vec<String>, Error> {
    let conditions = list.compare([("total >=", query.min_total), ("total <=", query.max_total)]);
    if !conditions.is_empty() && query.currency.is_none() {
        return Err(invalid(
            "currency",
            "a filter by total requires the currency of its amount, such as currency=EUR",
        ));
    }
    if query.min_total.zip(query.max_total).is_some_and(|(least, most)| least > most) {
        return Err(invalid("total[gte]", "the lowest total is above the highest, so no order can match"));
    }
    Ok(conditions)
}

/// Returns the number of the first order that was placed at this time or later.
fn first_number(db: &Connection, time: Timestamp) -> Result<i64, Error> {
    let select = "SELECT number FROM orders INDEXED BY orders_1 WHERE created_at >= ? ORDER BY created_at, number LIMIT 1";
    let number = db.prepare_cached(select)?.query_one([time.to_string()], |row| row.get(0)).optional()?;
    Ok(number.unwrap_or(i64::MAX))
}

/// Finds orders by id, number, tracking number, or a provider's id.
fn identify(db: &Connection, word: &str) -> Result<Vec<i64>, Error> {
    let mut found = rowids(db, "SELECT number FROM orders WHERE id = lower(?)", word)?;
    // It is the invoice ID that PayPal shows.
    if let Ok(payment) = word.parse::<PaymentId>() {
        found.extend(rowids(db, "SELECT number FROM orders WHERE id = ?", &payment.order().to_string())?);
    }
    let digits = word.trim_prefix('#');
    // A leading zero belongs to a postal code.
    if !digits.starts_with('0') && digits.bytes().all(|byte| byte.is_ascii_digit()) {
        found.extend(rowids(db, "SELECT number FROM orders WHERE number = ?", digits)?);
    }
    let select = "SELECT number FROM order_marks INDEXED BY order_marks_0 WHERE mark";
    found.extend(rowids(db, &format!("{select} = ?"), &provider_mark(word))?);
    if let Some(mark) = tracking_mark(word) {
        let by_start = format!("{select} BETWEEN ?1 AND ?1 || char(0x10ffff) LIMIT {MAX_TRACKED} + 1");
        let tracked = rowids(db, &by_start, &mark)?;
        found.extend(if tracked.len() > MAX_TRACKED {
            rowids(db, &format!("{select} = ?"), &mark)?
        } else {
            tracked
        });
    }
    Ok(found)
}
