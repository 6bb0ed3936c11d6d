//! `shopctl books`: the accountant's export, its summary, and the figures for the one-stop shop.

use std::io::{self, IsTerminal};
use std::path::PathBuf;

use shop::money::Money;
use shopnode_api_types::books::{
    BooksExportQuery, BooksFile, BooksReport, OneStopShopQuery, OneStopShopReport, RateType, Separator,
};
use shopnode_api_types::report::{Period, ReportFormat};
use shopnode_operations::{self as op, Operation, Target};

use super::export::Destination;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, Output};
use crate::table::{Cell, Table};

/// Export the books for your accountant, and report VAT for the EU's one-stop shop
#[derive(Debug, clap::Subcommand)]
pub enum Books {
    /// Reconcile invoices with payments, and show what you owe on gift cards
    Summary {
        #[command(flatten)]
        days: Days,
        #[command(flatten)]
        style: Style,
    },
    /// Export invoices, payments, gift-card liabilities and their summary as a ZIP archive of CSV files
    Export {
        /// File to write or replace (`-` for stdout)
        file: PathBuf,
        /// Write this one CSV file instead of the archive
        #[arg(long, value_enum, value_name = "FILE")]
        only: Option<Part>,
        #[command(flatten)]
        days: Days,
        #[command(flatten)]
        style: Style,
    },
    /// Report a quarter's VAT for other EU member states, by state and rate
    #[command(visible_alias = "oss")]
    OneStopShop {
        /// The quarter, e.g. 2026-Q4, this or last (default: last)
        #[arg(long)]
        quarter: Option<String>,
        #[command(flatten)]
        style: Style,
    },
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum Part {
    Summary,
    Invoices,
    Payments,
    GiftCards,
}

#[derive(Debug, clap::Args)]
pub struct Days {
    /// A month, e.g. 2026-11, this or last (default: last)
    #[arg(long, conflicts_with_all = ["quarter", "year", "from", "to"])]
    month: Option<String>,
    /// A quarter, e.g. 2026-Q4, this or last
    #[arg(long, conflicts_with_all = ["year", "from", "to"])]
    quarter: Option<String>,
    /// A year, e.g. 2026, this or last
    #[arg(long, conflicts_with_all = ["from", "to"])]
    year: Option<String>,
    /// First day in the shop's time zone, e.g. 2026-11-01 (default: the first of the month of --to)
    #[arg(long, value_name = "DATE")]
    from: Option<String>,
    /// Last day, which is included (default: today)
    #[arg(long, value_name = "DATE")]
    to: Option<String>,
}

#[derive(Debug, clap::Args)]
pub struct Style {
    /// Write CSV with semicolons and decimal commas, for Excel in German and most other European languages
    #[arg(long)]
    semicolons: bool,
}

impl Style {
    fn separator(&self) -> Option<Separator> {
        self.semicolons.then_some(Separator::Semicolon)
    }
}

impl Days {
    fn query(self, file: Option<BooksFile>, style: &Style) -> BooksExportQuery {
        let Self { month, quarter, year, from, to } = self;
        BooksExportQuery { month, quarter, year, from, to, file, separator: style.separator() }
    }
}

impl Books {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let output = &context.output;
        let is_csv = context.output.format == Format::Csv;
        match self {
            Self::Summary { days, style } if is_csv => {
                let query = days.query(Some(BooksFile::Summary), &style);
                save(context, "-".into(), &op::ExportBooks.at([]), &query).await
            }
            Self::Summary { days, style } => {
                let query = days.query(None, &style).days();
                let body = context.client.get(&op::ReportBooks.at([]), &query).await?.body;
                output.answer(&body, |report| summary(output, report))
            }
            Self::Export { file, only, days, style } => {
                let is_named_csv = file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("csv"));
                let is_terminal = file.as_os_str() == "-" && io::stdout().is_terminal();
                if only.is_none() && (is_csv || is_named_csv || is_terminal) {
                    let advice = "the export is a ZIP archive: name a file such as books.zip, or choose one CSV file with --only";
                    return Err(Failure::Usage(advice.into()));
                }
                let only = only.map(|part| match part {
                    Part::Summary => BooksFile::Summary,
                    Part::Invoices => BooksFile::Invoices,
                    Part::Payments => BooksFile::Payments,
                    Part::GiftCards => BooksFile::GiftCards,
                });
                save(context, file, &op::ExportBooks.at([]), &days.query(only, &style)).await
            }
            Self::OneStopShop { quarter, style } => {
                let target = op::ReportOneStopShop.at([]);
                let format = is_csv.then_some(ReportFormat::Csv);
                let query = OneStopShopQuery { quarter, format, separator: style.separator() };
                if is_csv {
                    return save(context, "-".into(), &target, &query).await;
                }
                let body = context.client.get(&target, &query).await?.body;
                output.answer(&body, |report| one_stop_shop(output, report))
            }
        }
    }
}

fn announce(output: &Output, Period { from, to, time_zone, .. }: &Period, is_over: bool) {
    let open = if is_over { "" } else { "; the period has not ended" };
    output.say(&format!("{from} to {to} ({time_zone}){open}"));
}

fn summary(output: &Output, report: &BooksReport) -> Vec<Table> {
    announce(output, &report.period, report.is_over);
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
    }
    let mut tables = Vec::new();
    for totals in &report.data {
        let mut table = Table::new(&["GROUP", "FIGURE", "AMOUNT"]);
        for (group, lines) in totals.groups() {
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

fn one_stop_shop(output: &Output, report: &OneStopShopReport) -> Vec<Table> {
    announce(output, &report.period, report.is_over);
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

async fn save(
    context: &Context,
    file: PathBuf,
    target: &Target,
    query: &impl serde::Serialize,
) -> Result<(), Failure> {
    Destination { file }.download(context, target, query).await
}
