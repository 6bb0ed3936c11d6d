//! Reports as CSV. A file has no row of totals, so that a spreadsheet can sum and filter its columns.

use std::io;

use shop::Money;
use shopnode_api_types::report::{SalesGrouping, SalesReport, StockReport, TaxReport, TrafficReport};

use crate::export::{Cell, Csv};

/// A report that is also a file.
pub trait ToCsv {
    fn csv(&self) -> io::Result<Vec<u8>>;
}

fn write(header: &str, rows: impl Iterator<Item = Vec<Cell>>) -> io::Result<Vec<u8>> {
    let mut csv = Csv::new(Vec::new())?;
    csv.row(header.split(' ').map(Cell::plain))?;
    for row in rows {
        csv.row(row)?;
    }
    csv.finish()
}

fn text(text: &Option<String>) -> Cell {
    text.as_ref().map(Cell::text).unwrap_or_default()
}

impl ToCsv for SalesReport {
    fn csv(&self) -> io::Result<Vec<u8>> {
        let key = match self.by {
            SalesGrouping::Day => "day",
            SalesGrouping::Product => "product_id title",
            SalesGrouping::Country => "country",
            SalesGrouping::Promotion => "promotion",
        };
        let rows = self.data.iter().map(|row| {
            let mut cells = match self.by {
                SalesGrouping::Day => vec![row.key.as_ref().map(Cell::plain).unwrap_or_default()],
                SalesGrouping::Product => vec![text(&row.key), text(&row.title)],
                SalesGrouping::Country | SalesGrouping::Promotion => vec![text(&row.key)],
            };
            let [orders, units, refunded_units, amounts @ ..] = row.figures.values();
            cells.push(Cell::plain(row.currency));
            cells.extend([orders, units, refunded_units].map(Cell::plain));
            cells.extend(amounts.map(|amount| Cell::amount(amount, row.currency)));
            cells
        });
        write(
            &format!(
                "{key} currency orders units refunded_units discounts sales shipping refunds net tax total"
            ),
            rows,
        )
    }
}

impl ToCsv for TaxReport {
    fn csv(&self) -> io::Result<Vec<u8>> {
        let rows = self.data.iter().map(|row| {
            let group = &row.group;
            let mut cells = Vec::from([&group.country, &group.area, &group.name].map(text));
            cells.extend([Cell::plain(group.percent), text(&group.reason), Cell::plain(row.currency)]);
            cells.extend(row.figures.values().map(|amount| Cell::amount(amount, row.currency)));
            cells.push(Cell::plain(self.basis.as_str()));
            cells
        });
        write(
            "country area name percent reason currency sales sales_tax refunds refunds_tax net tax basis",
            rows,
        )
    }
}

impl ToCsv for TrafficReport {
    fn csv(&self) -> io::Result<Vec<u8>> {
        let missing = Vec::from_iter(self.missing.iter().map(|it| it.node.to_string())).join(" ");
        let rows = self.data.iter().map(|row| {
            let mut cells = vec![Cell::text(&row.source), text(&row.medium), text(&row.campaign)];
            cells.extend(row.figures.values().map(Cell::plain));
            cells.push(Cell::plain(&missing));
            cells
        });
        write("source medium campaign visits carts checkouts orders missing_nodes", rows)
    }
}

impl ToCsv for StockReport {
    fn csv(&self) -> io::Result<Vec<u8>> {
        let money = |money: Money| [Cell::amount(money.amount, money.currency), Cell::plain(money.currency)];
        let rows = self.data.iter().map(|row| {
            let product = row.product_id.map(Cell::plain).unwrap_or_default();
            let mut cells = vec![Cell::text(&row.sku), product, text(&row.title), Cell::plain(row.units)];
            for value in [row.value_at_price, row.value_at_cost] {
                cells.extend(value.map(money).unwrap_or_default());
            }
            cells
        });
        write("sku product_id title units value_at_price price_currency value_at_cost cost_currency", rows)
    }
}
