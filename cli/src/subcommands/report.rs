//! `shopctl report`: sales, tax, traffic and the value of the stock.

use std::io::{self, IsTerminal};

use serde::Serialize;
use serde::de::DeserializeOwned;
use shop::money::{Currency, Money};
use shopnode_api_types::report::{
    Period, ReportFormat, SalesFigures, SalesGrouping, SalesReport, SalesReportQuery, StockReport,
    StockReportQuery, TaxFigures, TaxReport, TaxReportQuery, TrafficFigures, TrafficGrouping, TrafficReport,
    TrafficReportQuery,
};
use shopnode_operations::{self as op, Operation, Target};

use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, Output, clean};
use crate::table::{Cell, Table, format_money};

/// Report sales, tax, traffic and the value of the stock
#[derive(Debug, clap::Subcommand)]
pub enum Report {
    /// Report sales and refunds by day, product, country or promotion
    Sales {
        /// What each row is for
        #[arg(long, value_enum, default_value = "day")]
        by: By,
        #[command(flatten)]
        dates: Dates,
        #[command(flatten)]
        rows: Rows,
    },
    /// Report tax by country and rate, net of refunds
    Tax {
        #[command(flatten)]
        dates: Dates,
        #[command(flatten)]
        rows: Rows,
    },
    /// Report visits, carts, checkouts and orders by source and campaign
    Traffic {
        /// What each row is for
        #[arg(long, value_parser = ["campaign", "source"], default_value = "campaign")]
        by: String,
        #[command(flatten)]
        dates: Dates,
        /// Maximum number of rows, up to 100000 (default: 1000, or all for CSV)
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000))]
        limit: Option<u32>,
    },
    /// Report the units on hand, and their value at price and at cost
    Stock {
        /// Currency of the prices (default: the shop's currency)
        #[arg(long, value_name = "CODE")]
        currency: Option<Currency>,
        #[command(flatten)]
        rows: Rows,
    },
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum By {
    Day,
    Product,
    Country,
    Promotion,
}

#[derive(Debug, clap::Args)]
pub struct Dates {
    /// First day in the shop's time zone, e.g. 2026-11-01 (default: the first of the month)
    #[arg(long, value_name = "DATE")]
    from: Option<String>,
    /// Last day, which is included (default: today)
    #[arg(long, value_name = "DATE")]
    to: Option<String>,
    /// A whole month, e.g. 2026-11, this or last
    #[arg(long, value_name = "MONTH", conflicts_with_all = ["from", "to"])]
    month: Option<String>,
}

#[derive(Debug, clap::Args)]
pub struct Rows {
    /// Maximum number of rows for each currency, up to 100000 (default: 1000, or all for CSV)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    limit: Option<u32>,
}

async fn print<T: DeserializeOwned>(
    context: &Context,
    target: &Target,
    query: &impl Serialize,
    tables: fn(&Output, &T) -> Vec<Table>,
) -> Result<(), Failure> {
    let body = context.client.get(target, query).await?.body;
    let output = &context.output;
    let rows = body.trim_start_matches('\u{feff}');
    match output.format {
        Format::Csv if io::stdout().is_terminal() => output.line(&clean(&rows.replace("\r\n", "\n"))),
        // Without the byte-order mark, Excel does not read UTF-8.
        Format::Csv => output.line(&format!("\u{feff}{rows}")),
        Format::Table | Format::Json => output.answer(&body, |report| tables(output, report)),
    }
}

impl Report {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let format = (context.output.format == Format::Csv).then_some(ReportFormat::Csv);
        match self {
            Self::Sales { by, dates: Dates { from, to, month }, rows } => {
                let by = Some(match by {
                    By::Day => SalesGrouping::Day,
                    By::Product => SalesGrouping::Product,
                    By::Country => SalesGrouping::Country,
                    By::Promotion => SalesGrouping::Promotion,
                });
                let query = SalesReportQuery { by, from, to, month, limit: rows.limit, format };
                print(context, &op::ReportSales.at([]), &query, sales).await
            }
            Self::Tax { dates: Dates { from, to, month }, rows } => {
                let query = TaxReportQuery { from, to, month, limit: rows.limit, format };
                print(context, &op::ReportTax.at([]), &query, tax).await
            }
            Self::Traffic { by, dates: Dates { from, to, month }, limit } => {
                let by = (by == "source").then_some(TrafficGrouping::Source);
                let query = TrafficReportQuery { by, from, to, month, limit, format };
                print(context, &op::ReportTraffic.at([]), &query, traffic).await
            }
            Self::Stock { currency, rows } => {
                let query = StockReportQuery { currency, limit: rows.limit, format };
                print(context, &op::ReportStock.at([]), &query, stock).await
            }
        }
    }
}

/// Says what a report covers, and returns its table unless that is empty.
fn announce(output: &Output, period: Option<&Period>, has_more: bool, table: Table) -> Vec<Table> {
    if let Some(Period { from, to, time_zone, .. }) = period {
        output.say(&format!("{from} to {to} ({time_zone})"));
    }
    if has_more {
        output.say(
            "some rows are left out, but the totals include them: use --limit, or `-o csv` for all rows",
        );
    }
    if table.is_empty() {
        output.say("no sales or refunds");
        return Vec::new();
    }
    vec![table]
}

fn sales(output: &Output, report: &SalesReport) -> Vec<Table> {
    let (first, without_key) = match report.by {
        SalesGrouping::Day => ("DAY", ""),
        SalesGrouping::Product => ("PRODUCT", "(shipping and other refunds)"),
        SalesGrouping::Country => ("COUNTRY", "(unknown)"),
        SalesGrouping::Promotion => ("PROMOTION", "(none)"),
    };
    let mut table = Table::new(&[
        first,
        "ORDERS",
        "UNITS",
        "DISCOUNTS",
        "SALES",
        "SHIPPING",
        "REFUNDS",
        "NET",
        "TAX",
        "TOTAL",
    ]);
    let mut add = |name: &str, currency: Currency, figures: SalesFigures| {
        let [orders, units, _, amounts @ ..] = figures.values();
        let amounts = amounts.map(|amount| Cell::money(Money::new(amount, currency)));
        table.row(
            [Cell::text(name), Cell::number(orders), Cell::number(units)]
                .into_iter()
                .chain(amounts)
                .collect(),
        );
    };
    for total in &report.totals {
        for row in report.data.iter().filter(|row| row.currency == total.currency) {
            add(
                row.title.as_deref().or(row.key.as_deref()).unwrap_or(without_key),
                row.currency,
                row.figures,
            );
        }
        add("total", total.currency, total.figures);
    }
    announce(output, Some(&report.period), report.has_more, table)
}

fn tax(output: &Output, report: &TaxReport) -> Vec<Table> {
    let mut table =
        Table::new(&["AREA", "RATE", "SALES", "TAX ON SALES", "REFUNDS", "TAX ON REFUNDS", "NET", "TAX"]);
    let mut add = |names: [Cell; 2], currency: Currency, figures: TaxFigures| {
        let amounts = figures.values().map(|amount| Cell::money(Money::new(amount, currency)));
        table.row(names.into_iter().chain(amounts).collect());
    };
    for total in &report.totals {
        for row in report.data.iter().filter(|row| row.currency == total.currency) {
            let group = &row.group;
            let rate = group.name.as_ref().map(|name| format!("{name} {}%", group.percent));
            let place = group.area.as_ref().or(group.country.as_ref());
            add(
                [Cell::maybe(place), Cell::maybe(rate.or_else(|| group.reason.clone()))],
                row.currency,
                row.figures,
            );
        }
        add([Cell::text("total"), Cell::text("")], total.currency, total.figures);
    }
    announce(output, Some(&report.period), report.has_more, table)
}

fn traffic(output: &Output, report: &TrafficReport) -> Vec<Table> {
    let mut table = Table::new(&["SOURCE", "MEDIUM", "CAMPAIGN", "VISITS", "CARTS", "CHECKOUTS", "ORDERS"]);
    let mut add = |names: [Cell; 3], figures: TrafficFigures| {
        table.row(names.into_iter().chain(figures.values().map(Cell::number)).collect());
    };
    for row in &report.data {
        add([Some(&row.source), row.medium.as_ref(), row.campaign.as_ref()].map(Cell::maybe), row.figures);
    }
    add(["total", "", ""].map(Cell::text), report.totals);
    for missing in &report.missing {
        output.say(&format!("the report is incomplete: {}", missing.reason));
    }
    announce(output, Some(&report.period), report.has_more, table)
}

fn stock(output: &Output, report: &StockReport) -> Vec<Table> {
    let value = |value: Option<Money>| value.map_or_else(|| Cell::number("-"), Cell::money);
    let mut table = Table::new(&["SKU", "TITLE", "UNITS", "AT PRICE", "AT COST"]);
    for row in &report.data {
        let sku = Cell::text(&row.sku);
        let title = Cell::maybe(row.title.as_ref());
        let units = Cell::number(row.units);
        table.row(vec![sku, title, units, value(row.value_at_price), value(row.value_at_cost)]);
    }
    let totals = &report.totals;
    let costs =
        totals.value_at_cost.iter().flatten().map(|cost| format_money(*cost)).collect::<Vec<_>>().join(" + ");
    let at_cost = match totals.skus_without_cost {
        None => "requires the scope catalog:write".to_owned(),
        Some(_) if costs.is_empty() => "no SKU has a cost".to_owned(),
        Some(without) => format!("{costs} (SKUs without a cost: {without})"),
    };
    let at_price = format!(
        "{} (SKUs without a price: {})",
        format_money(totals.value_at_price),
        totals.skus_without_price
    );
    let summary = Table::details([
        ("SKUs", Cell::of(totals.skus)),
        ("units", Cell::of(totals.units)),
        ("at price", Cell::text(at_price)),
        ("at cost", Cell::text(at_cost)),
    ]);
    let rows = if table.is_empty() { Vec::new() } else { announce(output, None, report.has_more, table) };
    rows.into_iter().chain([summary]).collect()
}
