//! The money, the ledger and the documents of each order agree to the cent, and the reports and the books are their sums.
//!
//! A cup at 10.70 with 7 % VAT is paid, and 2.14 are refunded. The shop keeps 8.56. So the order's ledger has 8.00 + 0.56 at
//! that rate, as have its invoice less its credit note. `money_conserved` has compared the payments with the processor's.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Evidence, Funds, balance_kept, each, edits, is_added, number};
use crate::trade::{History, text};

/// The net amount and the tax for each percentage. Rates without an amount are left out.
#[derive(Debug, Default, PartialEq, Eq)]
struct Rates(BTreeMap<String, (i64, i64)>);

/// What the shop has recorded of one order.
#[derive(Debug, Default)]
struct Records {
    /// The sum of the movements in its ledger.
    money: i64,
    has_reversal: bool,
    ledger: Rates,
    ledger_in_sql: Rates,
    documents: Rates,
    documents_in_sql: Rates,
    /// Whether its documents are tests, if it has any.
    is_test: Option<bool>,
}

pub fn check_at_rest(evidence: &Evidence, history: &History) -> Result<()> {
    let mut all = records(evidence);
    let mut sold = Rates::default();
    let mut invoiced = Rates::default();
    let mut real = Vec::new();
    for order in &evidence.orders {
        let records = all.remove(text(order, "id")).unwrap_or_default();
        let had_label = evidence
            .labels
            .iter()
            .any(|label| label["order_id"] == order["id"] && label["carrier_id"].is_string());
        check_order(order, &records, had_label, balance_kept::uncredited(order, history))?;
        let is_test = history.separates_test_orders && order["is_test"] == true;
        ensure!(
            records.is_test.is_none_or(|own| own == is_test),
            "the documents of {order} are in the wrong series"
        );
        if !is_test {
            sold.extend(&records.ledger);
            invoiced.extend(&records.documents);
            real.push(order);
        }
    }
    ensure!(all.is_empty(), "these belong to no order: {all:?}");
    check_reports(evidence, &sold, &invoiced)?;
    check_books(evidence, &real, &invoiced)
}

fn check_order(order: &Value, records: &Records, had_label: bool, uncredited: i64) -> Result<()> {
    let funds = Funds::of(order, None);
    let is_sale = matches!(text(order, "status"), "open" | "completed");
    ensure!(records.money == funds.kept() + funds.owed, "there are {funds:?}, but {records:?} for {order}");
    let is_written_off = each(order, "adjustments").any(|adjustment| adjustment["reason"] == "write_off");
    let due = if is_written_off || !is_sale {
        0
    } else if edits(order) > 0 && funds.captured > 0 {
        number(order, "balance_due")
    } else {
        (number(order, "total") - number(order, "credited") - funds.captured - funds.waived).max(0)
    };
    let kept = funds.kept() + uncredited;
    let paid = if is_sale && kept > 0 { kept + funds.waived } else { 0 };
    let (net, tax) = records.ledger.sum();
    ensure!(net + tax == paid + due, "{paid} are paid and {due} due, but there are {records:?} for {order}");
    ensure!(
        records.ledger == records.ledger_in_sql && records.documents == records.documents_in_sql,
        "SQL has other figures: {records:?} for {order}"
    );
    // Items are invoiced once they are paid or shipped. An edit can add some to an order that has an invoice.
    let is_right = if due == 0 {
        records.documents == records.ledger
    } else if each(order, "fulfilments").next().is_some() {
        records.documents == records.ledger || lacks_only_added_lines(order, records)
    } else {
        // The invoice stays when a label is canceled, or a payment reversed.
        edits(order) > 0
            || records.documents.0.is_empty()
            || ((had_label || records.has_reversal) && records.documents == records.ledger)
    };
    ensure!(is_right, "the documents differ from the ledger: {records:?} for {order}");
    Ok(())
}

/// A label ships the units of its request, so a line that was added meanwhile is neither shipped nor invoiced.
fn lacks_only_added_lines(order: &Value, records: &Records) -> bool {
    let [sold, invoiced] = [&records.ledger, &records.documents].map(Rates::sum).map(|(net, tax)| net + tax);
    let lines = Vec::from_iter(each(order, "lines"));
    let waiting = lines.into_iter().rev().take_while(|line| is_added(line) && number(line, "shipped") == 0);
    (1..=waiting.map(|line| number(line, "total")).sum()).contains(&(sold - invoiced))
}

fn check_reports(evidence: &Evidence, sold: &Rates, invoiced: &Rates) -> Result<()> {
    let mut reported = Rates::default();
    for row in each(&evidence.tax_report, "data") {
        reported.add(text(row, "percent"), number(row, "net"), number(row, "tax"));
    }
    ensure!(reported == *invoiced, "the documents have {invoiced:?}, and the tax report {reported:?}");
    for (report, rates) in [(&evidence.tax_report, invoiced), (&evidence.sales_report, sold)] {
        let totals = &report["totals"][0];
        ensure!(
            (number(totals, "net"), number(totals, "tax")) == rates.sum(),
            "the records have {rates:?}, and a report {totals}"
        );
    }
    Ok(())
}

fn check_books(evidence: &Evidence, orders: &[&Value], invoiced: &Rates) -> Result<()> {
    let mut payments = 0;
    let mut refunds = 0;
    let mut lost = 0;
    let mut received = 0;
    for order in orders {
        let funds = Funds::of(order, None);
        let transfers = Funds::of(order, Some("manual"));
        // What an exchange moves between its two orders, in either direction, is neither paid nor refunded.
        let passed_back = if order["exchange_of"].is_null() { 0 } else { transfers.sent_back() };
        payments += funds.captured - funds.exchanged - passed_back;
        refunds += funds.sent_back() - passed_back;
        lost += funds.lost;
        received += evidence.moved(order, &["charge", "capture"]) - evidence.refunded(order);
        // The manual payment of an exchange is the value of a return.
        if order["exchange_of"].is_null() {
            received += transfers.captured - transfers.sent_back();
        }
    }
    let books = &evidence.books["data"][0];
    let (net, tax) = invoiced.sum();
    for (part, figure, expected) in [
        ("documents", "total", net + tax),
        ("documents", "tax", tax),
        ("money", "payments", payments),
        ("money", "refunds", -refunds),
        ("money", "lost_disputes", -lost),
        ("money", "received", received - lost),
        ("difference", "total", net + tax - (payments - refunds - lost)),
    ] {
        ensure!(number(&books[part], figure) == expected, "{part}.{figure} should be {expected}: {books}");
    }
    let way = &books["reconciliation"];
    let step = |name| each(way, name).map(|line| number(line, "amount")).sum::<i64>();
    ensure!(
        number(way, "sales") + step("to_documents") == net + tax
            && net + tax + step("to_money") == received - lost,
        "the reconciliation does not add up: {books}"
    );
    Ok(())
}

fn records(evidence: &Evidence) -> BTreeMap<&str, Records> {
    let mut all = BTreeMap::<&str, Records>::new();
    for document in &evidence.invoices {
        let records = all.entry(text(document, "order_id")).or_default();
        records.is_test = document["is_test"].as_bool();
        let sign = if document["kind"] == "credit_note" { -1 } else { 1 };
        records.documents.add_groups(document, sign);
    }
    for (order, entries) in &evidence.order_ledgers {
        let records = all.entry(order.as_str()).or_default();
        for entry in each(entries, "data") {
            records.money += number(entry, "money");
            records.has_reversal |= entry["reason"] == "payment" && number(entry, "money") < 0;
            records.ledger.add_groups(entry, 1);
        }
    }
    for (source, order, percent, net, tax) in &evidence.taxes_in_sql {
        let records = all.entry(order.as_str()).or_default();
        let rates =
            if source == "ledger" { &mut records.ledger_in_sql } else { &mut records.documents_in_sql };
        rates.add(&percent.to_string(), *net, *tax);
    }
    all
}

impl Rates {
    fn add(&mut self, percent: &str, net: i64, tax: i64) {
        let sums = self.0.entry(percent.to_owned()).or_default();
        *sums = (sums.0 + net, sums.1 + tax);
        self.0.retain(|_, sums| *sums != (0, 0));
    }

    /// Adds a document or an entry. In this shop, an amount bears at most one tax.
    fn add_groups(&mut self, record: &Value, sign: i64) {
        for group in each(record, "tax_groups") {
            let tax = &group["taxes"][0];
            let percent = tax["percent"].as_str().unwrap_or("0");
            self.add(percent, sign * number(group, "net"), sign * number(tax, "amount"));
        }
    }

    fn extend(&mut self, other: &Rates) {
        other.0.iter().for_each(|(percent, (net, tax))| self.add(percent, *net, *tax));
    }

    fn sum(&self) -> (i64, i64) {
        self.0.values().fold((0, 0), |sums, (net, tax)| (sums.0 + net, sums.1 + tax))
    }
}
