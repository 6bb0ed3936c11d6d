//! The tax that the shop owes, by country and rate. An order counts by its documents, or else by its ledger, and never by both.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rusqlite::Connection;
use shop::Currency;
use shop::invoice::Invoicing;
use shopnode_api_types::report::{Period, TaxBasis, TaxFigures, TaxGroup, TaxReport, TaxRow, TaxTotal};

use super::entries::{self, Entry, Head, Sold, blob, currency, damaged};
use crate::books::{OrderFacts, add, get, parse};
use crate::ledger::Share;
use crate::tables::tax_group;
use crate::{Error, packed};

/// A document is a refund as far as the change of the sale that has caused it is one.
const DOCUMENTS: &str = "
    SELECT i.order_id, i.currency, i.total, t.taxes,
        (SELECT coalesce(sum(refunded), 0) FROM sale_changes WHERE order_id = i.order_id AND +at = i.issued_at)
    FROM invoices i CROSS JOIN document_taxes t ON t.invoice_id = i.id
    WHERE i.date BETWEEN ?1 AND ?2 AND NOT i.is_test";

/// Returns the tax of a period, with at most `limit` rows for each currency.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn tax(db: &Connection, invoicing: &Invoicing, period: Period, limit: usize) -> Result<TaxReport, Error> {
    let orders = OrderFacts { db, invoicing };
    let mut currencies = BTreeMap::<Currency, Sums>::new();

    let mut has_documents = false;
    let mut select = db.prepare(DOCUMENTS)?;
    let mut rows = select.query([period.from.as_str(), period.to.as_str()])?;
    while let Some(row) = rows.next()? {
        if orders.counts_by_documents(get(row, 0)?)? {
            has_documents = true;
            let refunded = Share::between(row.get(4)?, row.get(2)?);
            currencies.entry(get(row, 1)?).or_default().add_document(blob(row, 3)?, refunded)?;
        }
    }

    let mut has_orders = false;
    for sold in [Sold::Taxed, Sold::Imported] {
        entries::each(db, &period, sold, invoicing, "taxes", |entry| {
            if sold == Sold::Taxed && orders.counts_by_documents(parse(entry.order_id)?)? {
                return Ok(());
            }
            has_orders = true;
            let head = Head::unpack(entry.figures)?;
            currencies.entry(currency(head.currency)?).or_default().add_entry(entry, &head)
        })?;
    }

    let basis = TaxBasis::of(has_documents, has_orders, invoicing.settings.issue_on);
    let mut report = TaxReport { period, basis, data: Vec::new(), has_more: false, totals: Vec::new() };
    for (currency, sums) in currencies {
        report.totals.push(TaxTotal { currency, figures: TaxFigures::of(sums.total) });
        let rows = sums.rows(currency)?;
        report.has_more |= rows.len() > limit;
        report.data.extend(rows.into_iter().take(limit));
    }
    Ok(report)
}

/// The values of [`TaxFigures`] in one currency.
#[derive(Default)]
struct Sums {
    groups: BTreeMap<Vec<u8>, [i64; 6]>,
    /// An amount with several taxes counts once.
    total: [i64; 6],
}

impl Sums {
    fn add_document(&mut self, mut taxes: &[u8], refunded: Share) -> Result<(), Error> {
        while !taxes.is_empty() {
            let (key, [net, tax, position]) = packed::take(&mut taxes).ok_or_else(damaged)?;
            add_all(self.groups.entry(key.to_vec()).or_default(), refunded.tax_figures(net, tax))?;
            add_all(&mut self.total, refunded.tax_figures(if position == 0 { net } else { 0 }, tax))?;
        }
        Ok(())
    }

    fn add_entry(&mut self, entry: &Entry<'_>, head: &Head<'_>) -> Result<(), Error> {
        let mut taxes = entry.items;
        let mut refunds_tax = 0;
        while !taxes.is_empty() {
            let (key, values) = packed::take(&mut taxes).ok_or_else(damaged)?;
            let figures = TaxFigures::of(values);
            refunds_tax += figures.refunds_tax;
            add_all(self.groups.entry(key.to_vec()).or_default(), figures)?;
        }
        let (refunds, net, tax) = (head.figures.refunds, head.figures.net, head.figures.tax);
        let (sales, sales_tax) = (net + refunds, tax + refunds_tax);
        add_all(&mut self.total, TaxFigures { sales, sales_tax, refunds, refunds_tax, net, tax })
    }

    fn rows(self, currency: Currency) -> Result<Vec<TaxRow>, Error> {
        let mut rows = Vec::new();
        for (key, values) in self.groups.into_iter().filter(|(_, values)| *values != [0; 6]) {
            let group = tax_group(&key).ok_or_else(damaged)?;
            rows.push(TaxRow { group, currency, figures: TaxFigures::of(values) });
        }
        rows.sort_by_cached_key(|row| {
            let TaxGroup { country, area, name, percent, reason } = row.group.clone();
            (country.is_none(), country, reason, area, Reverse(percent.millionths()), name)
        });
        Ok(rows)
    }
}

fn add_all(sums: &mut [i64; 6], figures: TaxFigures) -> Result<(), Error> {
    sums.iter_mut().zip(figures.values()).try_for_each(|(sum, value)| add(sum, value))
}
