//! The books of a period, from one snapshot, so that all their files agree. `docs/books.md` defines the figures.

mod account;
mod differences;
mod distance_sales;
mod gift_cards;
mod money;
mod one_stop_shop;
mod reconciliation;
mod replacements;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeMap;
use std::io;
use std::str::FromStr;

use rusqlite::{Connection, Row};
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{Invoicing, IssueOn};
use shop::{Currency, Timestamp};
use shopnode_api_types::books::{BooksReport, BooksTotals, GiftCardBalance, Movement};
use shopnode_api_types::report::Period;

pub use distance_sales::distance_sales;
pub use one_stop_shop::one_stop_shop;
pub use reconciliation::difference_orders;

use crate::Error;
use crate::reports::{self, too_large};

/// The summary, and what the other files list.
pub struct Books {
    pub report: BooksReport,
    /// In the order in which they were issued.
    pub documents: Vec<InvoiceId>,
    /// For the documents of a replacement, the date of the original invoice.
    pub tax_dates: BTreeMap<InvoiceId, String>,
    /// Oldest first.
    pub movements: Vec<Movement>,
    pub gift_cards: Vec<GiftCardBalance>,
}

/// Reads the books of a period.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn books(db: &Connection, period: Period, invoicing: &Invoicing, now: Timestamp) -> Result<Books, Error> {
    let is_over = period.ends_at <= now;
    let tax_dates = replacements::tax_dates(db, &period)?;
    let owed = reports::tax(db, invoicing, period.clone(), 0)?;
    let tax_basis = owed.basis;
    let report = BooksReport {
        period,
        is_over,
        orders_without_invoice: 0,
        test_records: 0,
        tax_basis,
        data: Vec::new(),
    };
    let mut books =
        Books { report, documents: Vec::new(), tax_dates, movements: Vec::new(), gift_cards: Vec::new() };
    let orders = OrderFacts { db, invoicing };
    let mut totals = Totals::default();
    money::list(&orders, &mut books, &mut totals)?;
    reconciliation::reconcile(&orders, &mut books.report, &mut totals)?;
    gift_cards::liabilities(&orders, now, &mut books, &mut totals)?;
    for total in owed.totals {
        totals.of(total.currency).tax.owed = total.figures.tax;
    }
    for mut sums in totals.0.into_values() {
        sums.tax.without_invoice = sums.tax.owed.checked_sub(sums.documents.tax).ok_or_else(too_large)?;
        books.report.data.push(sums);
    }
    Ok(books)
}

#[derive(Default)]
struct Totals(BTreeMap<Currency, BooksTotals>);

impl Totals {
    fn of(&mut self, currency: Currency) -> &mut BooksTotals {
        self.0.entry(currency).or_insert_with(|| {
            let (documents, money, difference, gift_cards, tax, reconciliation) = Default::default();
            BooksTotals { currency, documents, money, difference, gift_cards, tax, reconciliation }
        })
    }
}

/// Tells how an order counts.
pub(crate) struct OrderFacts<'a> {
    pub db: &'a Connection,
    pub invoicing: &'a Invoicing,
}

impl OrderFacts<'_> {
    /// The money of an order is left out with its documents. Without any, the setting says what they would be.
    fn is_test(&self, order: OrderId) -> Result<bool, Error> {
        let select = "SELECT coalesce((SELECT min(is_test) FROM invoices WHERE order_id = ?1),
            (SELECT is_test AND ?2 FROM orders WHERE id = ?1), 0)";
        let parameters = (order.to_string(), self.invoicing.settings.separate_test_orders);
        Ok(self.db.prepare_cached(select)?.query_one(parameters, |row| row.get(0))?)
    }

    fn first_document_at(&self, order: OrderId) -> Result<Option<Timestamp>, Error> {
        let mut select = self.db.prepare_cached("SELECT min(issued_at) FROM invoices WHERE order_id = ?")?;
        let at: Option<String> = select.query_one([order.to_string()], |row| row.get(0))?;
        at.as_deref().map(parse).transpose()
    }

    fn gets_invoice(&self, order: OrderId) -> bool {
        self.invoicing.settings.issue_on != IssueOn::Never && order.created_at() >= self.invoicing.since
    }

    /// Returns whether an order's tax is that of its documents, and not that of its ledger. An order from before invoices were
    /// switched on has counted since it was paid or shipped, so a later invoice does not count again.
    pub fn counts_by_documents(&self, order: OrderId) -> Result<bool, Error> {
        if self.gets_invoice(order) {
            return Ok(true);
        }
        let Some(at) = self.first_document_at(order)? else { return Ok(false) };
        let since = self.invoicing.since;
        Ok(at < since || order.created_at() >= since || self.taxed_from(order)?.is_none_or(|from| at < from))
    }

    /// Returns when an order was first paid or shipped.
    fn taxed_from(&self, order: OrderId) -> Result<Option<Timestamp>, Error> {
        let mut select = self.db.prepare_cached("SELECT min(+taxed_at) FROM ledger WHERE order_id = ?")?;
        let millis: Option<u64> = select.query_one([order.to_string()], |row| row.get(0))?;
        Ok(millis.map(Timestamp::from_millis))
    }
}

pub(crate) fn add(sum: &mut i64, amount: i64) -> Result<(), Error> {
    *sum = sum.checked_add(amount).ok_or_else(too_large)?;
    Ok(())
}

pub(crate) fn parse<T: FromStr>(text: &str) -> Result<T, Error> {
    text.parse().map_err(|_| io::Error::other("the read model has an invalid value").into())
}

/// Reads an id, a time or a currency.
pub(crate) fn get<T: FromStr>(row: &Row<'_>, column: usize) -> Result<T, Error> {
    parse(row.get_ref(column)?.as_str().unwrap_or_default())
}
