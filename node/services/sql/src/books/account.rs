//! Sums the sale, the documents and the money of each order, in a period and before it.

use std::collections::BTreeMap;

use rusqlite::{Row, params};
use shop::Currency;
use shop::ids::OrderId;
use shopnode_api_types::report::Period;

use super::money::MOVEMENTS;
use super::{OrderFacts, get};
use crate::Error;

/// What an order's records add up to. Amounts are with tax, and negative if they lower the sale or leave the shop.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Account {
    /// Whether the sale has an entry. An order that was never confirmed has none.
    pub is_sale: bool,
    pub sale: i64,
    /// The part of `sale` that is not for gift cards, and so is in the sales report.
    pub goods: i64,
    /// The part of `sale` that the buyer is to get back.
    pub refunded: i64,
    /// The part of `sale` that disputes have cost.
    pub charged_back: i64,
    pub written_off: i64,
    pub documents: i64,
    /// The part of `documents` that is not credit notes.
    pub invoices: i64,
    pub money: i64,
    /// A part of `money`, as are the next three. It includes what an exchange moves between its orders.
    pub payments: i64,
    pub disputes: i64,
    /// The refunds that were made at the provider.
    pub provider_refunds: i64,
    pub store_credit: i64,
}

/// An order that has changed in a period.
pub(super) struct History {
    pub order: OrderId,
    pub currency: Currency,
    /// Whether it had no document by the end of the period, and gets none automatically.
    pub is_without_invoice: bool,
    pub before: Account,
    pub during: Account,
}

/// Selects the rows for [`Account::add`].
fn records(times: &str, dates: &str) -> String {
    format!(
        "SELECT order_id, currency, 'sale', reason, total, goods, refunded FROM sale_changes WHERE {times}
        UNION ALL SELECT order_id, currency, 'document', kind, total, 0, 0 FROM invoices WHERE {dates} AND NOT is_test
        UNION ALL SELECT order_id, currency, 'money', source, amount, is_store_credit, 0 FROM ({MOVEMENTS}) WHERE {times}"
    )
}

/// Calls `visit` with each order that has changed in the period, oldest first. Test orders are left out.
pub(super) fn each(
    orders: &OrderFacts<'_>,
    period: &Period,
    visit: &mut dyn FnMut(&History) -> Result<(), Error>,
) -> Result<(), Error> {
    let [start, end] = [period.starts_at, period.ends_at].map(|at| at.to_string());
    let mut changed = BTreeMap::<OrderId, (Currency, Account)>::new();
    let mut select = orders.db.prepare(&records("at >= ?1 AND at < ?2", "date BETWEEN ?3 AND ?4"))?;
    let mut rows = select.query(params![start, end, period.from, period.to])?;
    while let Some(row) = rows.next()? {
        let (_, account) = changed.entry(get(row, 0)?).or_insert((get(row, 1)?, Account::default()));
        account.add(row)?;
    }

    let mut earlier =
        orders.db.prepare(&records("order_id = ?1 AND +at < ?2", "order_id = ?1 AND +date < ?3"))?;
    for (order, (currency, during)) in changed {
        if orders.is_test(order)? {
            continue;
        }
        let mut before = Account::default();
        if order.created_at() < period.starts_at {
            let mut rows = earlier.query(params![order.to_string(), start, period.from])?;
            while let Some(row) = rows.next()? {
                before.add(row)?;
            }
        }
        let is_without_invoice = during.documents == 0
            && !orders.gets_invoice(order)
            && orders.first_document_at(order)?.is_none_or(|at| at >= period.ends_at);
        visit(&History { order, currency, is_without_invoice, before, during })?;
    }
    Ok(())
}

impl Account {
    fn add(&mut self, row: &Row<'_>) -> Result<(), Error> {
        let kind = row.get_ref(3)?.as_str().unwrap_or_default();
        let amount: i64 = row.get(4)?;
        let of_kind = |wanted: &str| if kind == wanted { amount } else { 0 };
        let record = match row.get_ref(2)?.as_str().unwrap_or_default() {
            "sale" => Self {
                is_sale: true,
                sale: amount,
                goods: row.get(5)?,
                refunded: row.get(6)?,
                charged_back: of_kind("dispute"),
                written_off: of_kind("write_off"),
                ..Self::default()
            },
            "document" => Self { documents: amount, invoices: of_kind("invoice"), ..Self::default() },
            _ => Self {
                money: amount,
                payments: of_kind("payment"),
                disputes: of_kind("dispute"),
                provider_refunds: of_kind("provider_refund"),
                store_credit: if row.get::<_, bool>(5)? { amount } else { 0 },
                ..Self::default()
            },
        };
        *self = self.plus(record);
        Ok(())
    }

    pub fn plus(self, other: Self) -> Self {
        Self {
            is_sale: self.is_sale || other.is_sale,
            sale: self.sale + other.sale,
            goods: self.goods + other.goods,
            refunded: self.refunded + other.refunded,
            charged_back: self.charged_back + other.charged_back,
            written_off: self.written_off + other.written_off,
            documents: self.documents + other.documents,
            invoices: self.invoices + other.invoices,
            money: self.money + other.money,
            payments: self.payments + other.payments,
            disputes: self.disputes + other.disputes,
            provider_refunds: self.provider_refunds + other.provider_refunds,
            store_credit: self.store_credit + other.store_credit,
        }
    }
}
