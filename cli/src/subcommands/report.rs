//! `shopctl report`: sales, tax, traffic and the value of the stock.

use std::io::{self, IsTerminal};

use serde::de::DeserializeOwned;
use serde_json::json;
use shop::money::{Currency, Money};
use shopnode_api_types::report::{
    Period, ReportFormat, SalesFigures, SalesGrouping, SalesReport, StockReport, TaxBasis, TaxFigures,
    TaxReport, TrafficFigures, TrafficReport,
};
use shopnode_operations as op;

use crate::failure::Failure;
use crate::output::{Format, Output, clean};
use crate::table::{Cell, Table, format_money};
use crate::verb::{Arguments, Request, Verb};

pub const NOUN: Verb = noun! {
    /// Report sales, tax, traffic and the value of the stock
    "report":

    /// Report sales and refunds by day, product, country or promotion
    "sales"(
        /// What each row is for
        --by: String [Default("day"), OneOf(&["day", "product", "country", "promotion"])] => "by",
        ..DATES,
        ..ROWS,
    ) => read(op::ReportSales) via print({ sales });
    /// Report the tax that you owe, by country and rate
    "tax"(..DATES, ..ROWS) => read(op::ReportTax) via print({ tax });
    /// Report visits, carts, checkouts and orders by source and campaign
    "traffic"(
        /// What each row is for
        --by: String [OneOf(&["campaign", "source"]), Default("campaign")] => "by",
        ..DATES,
        /// Maximum number of rows, up to 100000 (default: 1000, or all for CSV)
        --limit "N": Option<u32> = clap::value_parser!(u32).range(1..=100_000) => "limit",
    ) => read(op::ReportTraffic) via print({ traffic });
    /// Report the units on hand, and their value at price and at cost
    "stock"(
        /// Currency of the prices (default: the shop's currency)
        --currency "CODE": Option<Currency> => "currency",
        ..ROWS,
    ) => read(op::ReportStock) via print({ stock });
};

const DATES: Arguments = arguments! {
    /// First day in the shop's time zone, e.g. 2026-11-01 (default: the first of the month)
    --from "DATE": Option<String> => "date[gte]",
    /// Last day, which is included (default: today)
    --to "DATE": Option<String> => "date[lte]",
    /// A whole month, e.g. 2026-11, this or last
    --month: Option<String> [Excludes(&["from", "to"])] => "month",
};

const ROWS: Arguments = arguments! {
    /// Maximum number of rows for each currency, up to 100000 (default: 1000, or all for CSV)
    --limit "N": Option<u32> = clap::value_parser!(u32).range(1..=100_000) => "limit",
};

async fn print<T: DeserializeOwned>(
    mut request: Request<'_>,
    tables: fn(&Output, &T) -> Vec<Table>,
) -> Result<(), Failure> {
    let output = &request.context.output;
    if output.format == Format::Csv {
        request.set(&["format"], json!(ReportFormat::Csv));
    }
    let body = request.send().await?.body;
    let rows = body.trim_start_matches('\u{feff}');
    match output.format {
        Format::Csv if io::stdout().is_terminal() => output.line(&clean(&rows.replace("\r\n", "\n"))),
        // Without the byte-order mark, Excel does not read UTF-8.
        Format::Csv => output.line(&format!("\u{feff}{rows}")),
        Format::Table | Format::Json => output.answer(&body, |report| tables(output, report)),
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

pub fn say_basis(output: &Output, basis: TaxBasis) {
    output.say(match basis {
        TaxBasis::Documents => "tax counts by invoices and credit notes",
        TaxBasis::Orders => "tax counts by orders, once they are paid or shipped",
        TaxBasis::Mixed => "tax counts by invoices and credit notes, and by orders that get no invoice",
    });
}

fn tax(output: &Output, report: &TaxReport) -> Vec<Table> {
    say_basis(output, report.basis);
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
