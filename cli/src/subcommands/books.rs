//! `shopctl books`: the accountant's export, its summary, and the figures for the one-stop shop.

use std::path::{Path, PathBuf};

use clap::builder::{PossibleValuesParser, TypedValueParser};
use serde_json::json;
use shop::money::{Currency, Money};
use shopnode_api_types::books::{
    BooksFile, BooksReport, Difference, DifferenceOrders, OneStopShopReport, RateType, Separator,
};
use shopnode_api_types::report::{Period, ReportFormat};
use shopnode_operations::{self as op, Operation};

use super::export;
use super::report::say_basis;
use crate::failure::Failure;
use crate::output::{Format, Output};
use crate::table::{Cell, Table};
use crate::verb::{Arguments, Request, Verb};

pub const NOUN: Verb = noun! {
    /// Export the books for your accountant, and report VAT for the EU's one-stop shop
    "books":

    /// Reconcile sales with invoices and payments, and show what you owe in tax and on gift cards
    "summary"(..DAYS, ..STYLE) => read(op::ReportBooks) via show_summary();
    /// List the orders behind the differences in the summary
    "orders"(
        /// Only the orders behind this difference
        --difference "NAME": Option<String> [OneOf(Difference::NAMES)] => "difference",
        /// Only the orders in this currency
        --currency "CODE": Option<Currency> => "currency",
        ..DAYS,
        /// Maximum number of rows, up to 100000 (default: 1000)
        --limit "N": Option<u32> = clap::value_parser!(u32).range(1..=100_000) => "limit",
    ) => read(op::ReportBooksOrders) via show_orders();
    /// Export invoices, payments, gift-card liabilities and their summary as a ZIP archive of CSV files
    "export"(
        /// File to write or replace (`-` for stdout)
        file: PathBuf,
        /// Write this one CSV file instead of the archive
        --only "FILE": Option<String> = part() => "file",
        ..DAYS,
        ..STYLE,
    ) => download(op::ExportBooks) via save(file);
    /// Report a quarter's VAT for other EU member states, by state and rate
    "one-stop-shop"(
        /// The quarter, e.g. 2026-Q4, this or last (default: last)
        --quarter: Option<String> => "quarter",
        ..STYLE,
    ) [aliases(&["oss"])] => read(op::ReportOneStopShop) via show_one_stop_shop();
};

const DAYS: Arguments = arguments! {
    /// A month, e.g. 2026-11, this or last (default: last)
    --month: Option<String> [Excludes(&["quarter", "year", "from", "to"])] => "month",
    /// A quarter, e.g. 2026-Q4, this or last
    --quarter: Option<String> [Excludes(&["year", "from", "to"])] => "quarter",
    /// A year, e.g. 2026, this or last
    --year: Option<String> [Excludes(&["from", "to"])] => "year",
    /// First day in the shop's time zone, e.g. 2026-11-01 (default: the first of the month of --to)
    --from "DATE": Option<String> => "date[gte]",
    /// Last day, which is included (default: today)
    --to "DATE": Option<String> => "date[lte]",
};

const STYLE: Arguments = arguments! {
    /// Write CSV with semicolons and decimal commas, for Excel in German and most other European languages
    --semicolons: bool,
};

fn part() -> impl TypedValueParser<Value = String> {
    PossibleValuesParser::new(["summary", "invoices", "payments", "gift-cards"])
        .map(|part| part.replace('-', "_"))
}

fn set_separator(request: &mut Request<'_>) {
    if request.is_given("semicolons") {
        request.set(&["separator"], json!(Separator::Semicolon));
    }
}

async fn show_summary(mut request: Request<'_>) -> Result<(), Failure> {
    let context = request.context;
    if context.output.format != Format::Csv {
        return context.output.answer(&request.send().await?.body, |report| summary(&context.output, report));
    }
    set_separator(&mut request);
    request.set(&["file"], json!(BooksFile::Summary));
    export::download(context, Path::new("-"), &op::ExportBooks.at([]), &request.fields).await
}

async fn show_orders(request: Request<'_>) -> Result<(), Failure> {
    let output = &request.context.output;
    output.answer(&request.send().await?.body, |report| orders(output, report))
}

async fn save(mut request: Request<'_>, file: PathBuf) -> Result<(), Failure> {
    let is_csv = request.context.output.format == Format::Csv;
    let is_named_csv = file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("csv"));
    if !request.is_given("only") && (is_csv || is_named_csv || export::is_terminal(&file)) {
        let advice =
            "the export is a ZIP archive: name a file such as books.zip, or choose one CSV file with --only";
        return Err(Failure::Usage(advice.into()));
    }
    set_separator(&mut request);
    request.finish().await
}

async fn show_one_stop_shop(mut request: Request<'_>) -> Result<(), Failure> {
    let context = request.context;
    set_separator(&mut request);
    if context.output.format != Format::Csv {
        let answer = request.send().await?;
        return context.output.answer(&answer.body, |report| one_stop_shop(&context.output, report));
    }
    request.set(&["format"], json!(ReportFormat::Csv));
    export::download(context, Path::new("-"), &request.target()?, &request.fields).await
}

fn announce(output: &Output, Period { from, to, time_zone, .. }: &Period, is_over: bool) {
    let open = if is_over { "" } else { "; the period has not ended" };
    output.say(&format!("{from} to {to} ({time_zone}){open}"));
}

fn summary(output: &Output, report: &BooksReport) -> Vec<Table> {
    announce(output, &report.period, report.is_over);
    say_basis(output, report.tax_basis);
    if report.orders_without_invoice > 0 {
        output.say(&format!(
            "orders with payments or refunds, but no invoice: {}",
            report.orders_without_invoice
        ));
    }
    if report.test_records > 0 {
        output.say(&format!("test documents and payments that are left out: {}", report.test_records));
    }
    if report.data.is_empty() {
        output.say("no invoices, payments or gift cards");
    } else {
        output.say("`shopctl books orders` lists the orders behind each difference");
    }
    let mut tables = Vec::new();
    for totals in &report.data {
        let mut table = Table::new(&["GROUP", "FIGURE", "AMOUNT"]);
        // `to_money` has the same in more detail.
        for (group, lines) in totals.groups().into_iter().filter(|(group, _)| *group != "difference") {
            for (name, amount) in lines.into_iter().filter(|(name, amount)| *amount != 0 || *name == "total")
            {
                let [group, name] = [group, name].map(|word| Cell::text(word.replace('_', " ")));
                table.row(vec![group, name, Cell::money(Money::new(amount, totals.currency))]);
            }
        }
        tables.push(table);
    }
    tables
}

fn orders(output: &Output, report: &DifferenceOrders) -> Vec<Table> {
    announce(output, &report.period, true);
    if report.has_more {
        output.say("some rows are left out: use --limit, --difference, or a shorter period");
    }
    if report.data.is_empty() {
        output.say("no order makes a difference");
        return Vec::new();
    }
    let mut table = Table::new(&["ORDER", "DIFFERENCE", "AMOUNT"]);
    for row in &report.data {
        let amount = Cell::money(Money::new(row.amount, row.currency));
        table.row(vec![Cell::text(&row.order_number), Cell::text(row.difference.as_str()), amount]);
    }
    vec![table]
}

fn one_stop_shop(output: &Output, report: &OneStopShopReport) -> Vec<Table> {
    announce(output, &report.period, report.is_over);
    say_basis(output, report.basis);
    if report.home.is_none() {
        output.say("the Union scheme is for shops in the EU: set your location with `shopctl tax`");
    } else if !report.is_enabled {
        output.say("the one-stop shop is off in the tax settings: sales at your home rate are not listed");
    }
    if report.orders_without_invoice > 0 {
        let count = report.orders_without_invoice;
        output.say(&format!(
            "orders that count by their own date, because invoices were off for them: {count}"
        ));
    }
    if report.totals.iter().any(|total| total.currency.as_str() != "EUR") {
        output.say("convert other currencies at the ECB's rate of the quarter's last day, or else of the next day that has one");
    }
    if report.totals.is_empty() {
        output.say("no VAT for other member states");
        return Vec::new();
    }
    let mut rows = Table::new(&["KIND", "QUARTER", "STATE", "RATE", "TYPE", "TAXABLE", "VAT", "FOR"]);
    for (kind, list) in [("supply", &report.supplies), ("correction", &report.corrections)] {
        let parts = list.iter().flat_map(|row| [(row, "goods", row.goods), (row, "services", row.services)]);
        for (row, supply, part) in parts.filter(|(_, _, part)| part.taxable != 0 || part.tax != 0) {
            let names = [kind, &row.quarter, &row.member_state].map(Cell::text);
            let rate =
                [Cell::number(format!("{}%", row.percent)), Cell::maybe(row.rate_type.map(RateType::as_str))];
            let amounts =
                [part.taxable, part.tax].map(|amount| Cell::money(Money::new(amount, row.currency)));
            rows.row(names.into_iter().chain(rate).chain(amounts).chain([Cell::text(supply)]).collect());
        }
    }
    let mut totals = Table::new(&["VAT ON SUPPLIES", "CORRECTIONS", "DUE"]);
    for total in &report.totals {
        let amounts = [total.supplies, total.corrections, total.due];
        totals.row(amounts.map(|amount| Cell::money(Money::new(amount, total.currency))).into());
    }
    vec![rows, totals]
}
