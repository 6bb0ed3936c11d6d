//! What customers and guests have bought. A guest is an email address, found by the words of orders.

use rusqlite::{Connection, Row};
use shop::ids::{CustomerId, OrderId};
use shop::user::is_same_email;
use shop::{Money, Private};
use shopnode_api_types::Limit;
use shopnode_api_types::order::OrdersQuery;
use shopnode_api_types::user::{GuestView, Purchases};

use super::{orders, parse};
use crate::Error;
use crate::tables::lists::recipient_mark;

/// The most orders that are read to sum up one buyer, or to find guests.
const MAX_READ: usize = 500;
/// In a list, each guest is a search of its own.
const MAX_READ_IN_LIST: usize = 100;
const MAX_GUESTS: usize = 20;
const MAX_ORDER_IDS: usize = 20;
const COLUMNS: &str = "id, email, name, status IN ('open', 'completed'), \
                       captured - refunded, currency, created_at, customer_id";

struct Bought {
    id: OrderId,
    /// `None` after an erasure.
    email: Option<String>,
    customer: Option<CustomerId>,
    name: Option<String>,
    is_confirmed: bool,
    spent: Money,
    at: shop::Timestamp,
}

impl Bought {
    fn of(row: &Row<'_>) -> Result<Bought, Error> {
        Ok(Bought {
            id: parse(Some(&row.get(0)?))?,
            email: row.get(1)?,
            customer: row.get::<_, Option<String>>(7)?.map(|id| parse(Some(&id.into()))).transpose()?,
            name: row.get(2)?,
            is_confirmed: row.get(3)?,
            spent: Money::new(row.get(4)?, parse(Some(&row.get(5)?))?),
            at: parse(Some(&row.get(6)?))?,
        })
    }

    fn has_email(&self, email: &str) -> bool {
        self.email.as_deref().is_some_and(|own| is_same_email(own, email))
    }
}

/// Sums up a customer's latest orders, and their past orders.
pub fn purchases(db: &Connection, customer: CustomerId) -> Result<Purchases, Error> {
    let select = format!(
        "SELECT {COLUMNS} FROM orders INDEXED BY orders_2 WHERE customer_id = ? ORDER BY number DESC LIMIT {MAX_READ} + 1"
    );
    let mut statement = db.prepare_cached(&select)?;
    let mut found =
        statement.query_and_then([customer.to_string()], Bought::of)?.collect::<Result<Vec<_>, _>>()?;
    let is_capped = found.len() > MAX_READ;
    found.truncate(MAX_READ);
    let mut sum = sum(&found, is_capped);
    let mut past = db.prepare_cached(
        "SELECT count(*), CAST(total(total - refunded) AS INTEGER), currency, max(created_at) FROM past_orders
         WHERE customer_id = ? AND is_sale GROUP BY currency",
    )?;
    let mut rows = past.query([customer.to_string()])?;
    while let Some(row) = rows.next()? {
        sum.orders += u64::from(row.get::<_, u32>(0)?);
        add_spent(&mut sum, Money::new(row.get(1)?, parse(Some(&row.get(2)?))?));
        sum.last_order_at = sum.last_order_at.max(Some(parse(Some(&row.get(3)?))?));
    }
    Ok(sum)
}

/// Returns the guests of the latest orders that match the words.
pub fn guests(db: &Connection, words: Option<&str>) -> Result<Vec<GuestView>, Error> {
    let mut emails = Vec::<String>::new();
    let of_guests = matching(db, words, MAX_READ)?.0.into_iter().filter(|order| order.customer.is_none());
    for email in of_guests.filter_map(|order| order.email) {
        if emails.len() < MAX_GUESTS && !emails.iter().any(|known| is_same_email(known, &email)) {
            emails.push(email);
        }
    }
    emails.iter().filter_map(|email| view(db, email, MAX_READ_IN_LIST).transpose()).collect()
}

/// Returns the guest with a normalised email address.
pub fn guest(db: &Connection, email: &str) -> Result<Option<GuestView>, Error> {
    view(db, email, MAX_READ)
}

/// Returns the orders among the latest `most` with an address, except those of some customers, and whether there are more.
pub fn orders_with_email(
    db: &Connection,
    email: &str,
    except: &[CustomerId],
    most: usize,
) -> Result<(Vec<OrderId>, bool), Error> {
    let (mut found, is_capped) = matching(db, Some(email), most)?;
    found.retain(|order| order.has_email(email) && order.customer.is_none_or(|id| !except.contains(&id)));
    Ok((found.iter().map(|order| order.id).collect(), is_capped))
}

/// Returns up to `most` orders that may have a gift card for an address.
pub fn orders_for_recipient(db: &Connection, email: &str, most: usize) -> Result<Vec<OrderId>, Error> {
    let mut select =
        db.prepare_cached("SELECT order_id FROM order_marks INDEXED BY order_marks_0 WHERE mark = ?")?;
    let id = |row: &Row<'_>| -> Result<OrderId, Error> { parse(Some(&row.get(0)?)) };
    select.query_and_then([recipient_mark(email)], id)?.take(most).collect()
}

fn view(db: &Connection, email: &str, most: usize) -> Result<Option<GuestView>, Error> {
    let (found, is_capped) = of_guest(db, email, most)?;
    Ok((!found.is_empty()).then(|| GuestView {
        email: Private(email.to_owned()),
        name: found.iter().find_map(|order| order.name.clone()).map(Private),
        purchases: sum(&found, is_capped),
        order_ids: found.iter().take(MAX_ORDER_IDS).map(|order| order.id).collect(),
    }))
}

fn of_guest(db: &Connection, email: &str, most: usize) -> Result<(Vec<Bought>, bool), Error> {
    let (mut found, is_capped) = matching(db, Some(email), most)?;
    found.retain(|order| order.customer.is_none() && order.has_email(email));
    Ok((found, is_capped))
}

/// Returns about `most` of the latest orders that match the words, and whether there are more.
fn matching(db: &Connection, words: Option<&str>, most: usize) -> Result<(Vec<Bought>, bool), Error> {
    let q = words.map(|words| Private(words.to_owned()));
    let mut query = OrdersQuery { q, limit: Limit::new(100), ..OrdersQuery::default() };
    let mut select = db.prepare_cached(&format!("SELECT {COLUMNS} FROM orders WHERE id = ?"))?;
    let mut found = Vec::new();
    loop {
        let page = orders(db, &query)?;
        for id in &page.data {
            for order in select.query_and_then([id.to_string()], Bought::of)? {
                found.push(order?);
            }
        }
        if page.next_cursor.is_none() || found.len() >= most {
            return Ok((found, page.next_cursor.is_some()));
        }
        query.cursor = page.next_cursor;
    }
}

fn sum(orders: &[Bought], is_capped: bool) -> Purchases {
    let mut sum = Purchases { is_capped, ..Purchases::default() };
    for order in orders {
        if order.is_confirmed {
            sum.orders += 1;
            sum.last_order_at = sum.last_order_at.max(Some(order.at));
        }
        add_spent(&mut sum, order.spent);
    }
    sum
}

fn add_spent(sum: &mut Purchases, more: Money) {
    match sum.spent.iter_mut().find(|spent| spent.currency == more.currency) {
        Some(spent) => spent.amount = spent.amount.saturating_add(more.amount),
        None => sum.spent.push(more),
    }
}
