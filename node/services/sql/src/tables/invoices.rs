//! Invoices and credit notes. They outlast the erasure of their buyers, so no row says who those are.

use rusqlite::types::Value;
use shop::ids::InvoiceId;
use shop::invoice::{Invoice, Invoices, Line, Tax, TaxGroup};
use shop::pricing::tax::TaxReason;
use shop::user::Scope;

use super::sales::tax_key;
use crate::ledger::document_group;
use crate::packed::pack;
use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

impl Projected for Invoices {
    const TABLES: &'static [&'static Table] = &[&INVOICES, &INVOICE_LINES, &INVOICE_TAXES, &DOCUMENT_TAXES];

    fn owner(id: &InvoiceId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(&id: &InvoiceId, invoice: &Invoice, rows: &mut Rows) {
        let sign = invoice.kind.sign();
        add_invoice(rows, id, invoice, sign);
        for (position, line) in invoice.lines.iter().enumerate() {
            add_line(rows, id, invoice, sign, position, line);
        }
        let mut reported = Vec::new();
        for (number, group) in invoice.groups.iter().enumerate() {
            let untaxed = group.taxes.is_empty().then_some(None);
            for (position, tax) in group.taxes.iter().map(Some).chain(untaxed).enumerate() {
                add_tax(rows, id, invoice, (number, position), group, tax);
                // A gift card becomes a sale when it is spent.
                if group.reason != Some(TaxReason::GiftCard) {
                    let amounts = [sign * group.net, sign * tax.map_or(0, |tax| tax.amount), position as i64];
                    reported.push((tax_key(&document_group(invoice, number, tax)), amounts));
                }
            }
        }
        add_reported(rows, id, pack(reported));
    }
}

table! {
    /// Invoices and credit notes, without their buyers. The amounts of a credit note are negative in this table and the next
    /// two, so a sum is net of them.
    INVOICES {
        name: "invoices",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["id"],
        key: &["id"],
        // `lists` refers to these by their position.
        indexes: &["(date)", "(order_id)", "(id) WHERE kind = 'credit_note'"],
    }
    fn add_invoice(id: InvoiceId, invoice: &Invoice, sign: i64) {
        id TEXT = id,
        /// `invoice` or `credit_note`
        kind TEXT = invoice.kind.as_str(),
        number TEXT = &invoice.number,
        /// 1 if it is in the series of test orders, which the books leave out
        is_test INTEGER = invoice.is_test,
        /// The day on the document, such as `2026-11-30`
        date TEXT = invoice.date.to_string(),
        issued_at TEXT = invoice.issued_at,
        order_id TEXT = invoice.order,
        order_number INTEGER = invoice.order_number,
        /// The day of the latest shipment, or of the payment if there is nothing to ship
        supplied_on TEXT = invoice.supplied_on.map(|day| day.to_string()),
        /// The deadline for what was not paid yet
        due_on TEXT = invoice.due_on.map(|day| day.to_string()),
        /// The invoices that a credit note corrects, as a JSON array of their ids
        corrects TEXT = Some(Vec::from_iter(invoice.corrects.iter().map(|other| other.id)))
            .filter(|ids| !ids.is_empty())
            .and_then(|ids| json(&ids)),
        /// The country of the shipping address, or else of the billing address
        country TEXT = invoice.destination.as_ref(),
        currency TEXT = invoice.currency,
        net INTEGER = sign * invoice.net(),
        tax INTEGER = sign * invoice.tax(),
        /// `net + tax`
        total INTEGER = sign * invoice.total().amount,
        /// The currency of the country that levies the tax, if the document also states its tax in it
        tax_currency TEXT = invoice.local_tax().map(|tax| tax.currency),
        /// `tax` in minor units of `tax_currency`
        local_tax INTEGER = invoice.local_tax().map(|tax| sign * tax.amount),
    }
}

table! {
    /// The lines of invoices and credit notes.
    INVOICE_LINES {
        name: "invoice_lines",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["invoice_id"],
        key: &["invoice_id", "line"],
    }
    fn add_line(id: InvoiceId, invoice: &Invoice, sign: i64, position: usize, line: &Line) {
        invoice_id TEXT = id,
        /// The position in the document, from 0
        line INTEGER = position,
        /// `item`, `shipping`, `goodwill` or `deduction`
        kind TEXT = json(&line.kind),
        sku TEXT = line.sku.as_ref(),
        /// The title of the product or the shipping method
        title TEXT = Some(&line.title).filter(|title| !title.is_empty()),
        /// Negative on a credit note. 0 for shipping, for goodwill, and where only a price changes
        quantity INTEGER = sign * i64::from(line.quantity),
        currency TEXT = invoice.currency,
        /// After discounts
        net INTEGER = sign * line.net,
        tax INTEGER = sign * line.tax,
        /// Leads to the line's rates in `invoice_taxes`
        tax_group INTEGER = u32::from(line.group),
    }
}

table! {
    /// The tax of invoices and credit notes by rate, and their untaxed amounts by reason. An amount that bears several taxes
    /// is in the row of each: add `net` only where `position` is 0.
    INVOICE_TAXES {
        name: "invoice_taxes",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["invoice_id"],
        key: &["invoice_id", "tax_group", "position"],
    }
    fn add_tax(id: InvoiceId, invoice: &Invoice, key: (usize, usize), group: &TaxGroup, tax: Option<&Tax>) {
        invoice_id TEXT = id,
        /// The same for all lines that are taxed alike
        tax_group INTEGER = key.0,
        /// Tells the taxes of a group apart, from 0
        position INTEGER = key.1,
        /// The country that levies the tax. For untaxed amounts, the buyer's country
        country TEXT = tax
            .filter(|tax| !tax.area.is_everywhere())
            .map(|tax| tax.area.country())
            .or(invoice.destination.as_deref()),
        /// The jurisdiction that levies the tax, such as `DE` or `US-CA`
        area TEXT = tax.map(|tax| tax.area.to_string()),
        /// The name of the tax
        name TEXT = tax.map(|tax| &tax.name),
        /// The rate, such as 19 or 8.875
        percent REAL = tax.map_or(0, |tax| tax.percent.millionths()) as f64 / 10_000.0,
        /// The tax treatment, such as `destination`, `export` or `reverse_charge`. Null if tax was not set up
        reason TEXT = json(&group.reason),
        currency TEXT = invoice.currency,
        net INTEGER = invoice.kind.sign() * group.net,
        tax INTEGER = invoice.kind.sign() * tax.map_or(0, |tax| tax.amount),
        /// The part of `net` that is for services. 0 for orders from before the upgrade to 0.4
        services_net INTEGER = invoice.kind.sign() * group.services.0,
        services_tax INTEGER = invoice.kind.sign() * group.services.1.get(key.1).copied().unwrap_or(0),
    }
}

table! {
    /// What each document adds to the tax report.
    DOCUMENT_TAXES { name: "document_taxes", owner: &["invoice_id"], key: &["invoice_id"] }
    fn add_reported(id: InvoiceId, packed: Value) {
        invoice_id TEXT = id,
        /// Under the key of each row of the report: the net amount, the tax, and its position among the taxes on that amount
        taxes BLOB = packed,
    }
}
