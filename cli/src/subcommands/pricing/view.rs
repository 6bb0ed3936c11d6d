//! Rules and prices as tables.

use shop::pricing::{Area, Breakdown};
use shop::{Currency, Money};
use shopnode_files::rule_sheet::{Row, cells};

use crate::context::Context;
use crate::table::{Cell, Table};

/// Shows rules with the columns of their file, without the empty ones.
pub fn rules<T: Row>(context: &Context, rows: &[T]) -> Table {
    let zone = context.client.zone();
    let rows: Vec<Vec<String>> = rows.iter().map(|row| cells(row, &zone)).collect();
    let used: Vec<usize> =
        (0..T::COLUMNS.len()).filter(|at| *at == 0 || rows.iter().any(|row| !row[*at].is_empty())).collect();
    let mut table = Table::new(&used.iter().map(|at| T::COLUMNS[*at].0).collect::<Vec<_>>());
    for row in &rows {
        table.row(
            used.iter().map(|at| Cell::maybe(Some(&row[*at]).filter(|text| !text.is_empty()))).collect(),
        );
    }
    table
}

/// Warns of areas that no address is in.
pub fn warn_of_impossible<'a>(context: &Context, areas: impl Iterator<Item = &'a Area>) {
    for area in areas.filter(|area| area.is_impossible()) {
        context
            .output
            .say(&format!("warning: {area} matches no address: no postal code there has this prefix"));
    }
}

/// Shows how a total came about.
pub fn breakdown(pricing: &Breakdown, currency: Currency) -> Table {
    let mut table = Table::new(&["RULE", "NAME", "RESULT", "AMOUNT"]);
    let mut row = |rule, name: &str, result, amount| {
        table.row(vec![Cell::text(rule), Cell::text(name), result, Cell::money(Money::new(amount, currency))])
    };
    for promotion in &pricing.promotions {
        row("promotion", promotion.name.as_str(), Cell::word(&promotion.status), -promotion.amount);
    }
    if let Some(charge) = &pricing.shipping {
        row(
            "shipping",
            charge.method.as_str(),
            Cell::text(if charge.is_pickup { "pickup" } else { "delivery" }),
            charge.price,
        );
    }
    // A replaced rate keeps its position, with nothing in it.
    for tax in pricing.taxes.iter().filter(|tax| tax.net != 0 || tax.amount != 0) {
        let result = format!("{} % of {}", tax.percent, Money::new(tax.net, currency));
        row("tax", &format!("{} {}", tax.name, tax.area), Cell::text(result), tax.amount);
    }
    table
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};
    use shop::Currency;
    use shop::pricing::Breakdown;

    use super::breakdown;

    #[test]
    fn a_replaced_rate_has_no_row() {
        let taxes = json!([
            {"name": "VAT", "percent": "19", "area": "DE", "net": 0, "amount": 0},
            {"name": "VAT", "percent": "21", "area": "DE", "net": 983, "amount": 207},
        ]);
        let pricing = Breakdown { taxes: from_value(taxes).unwrap(), ..Breakdown::default() };
        let shown = breakdown(&pricing, Currency::EUR).render(None, false);
        assert!(shown.contains("21 %") && !shown.contains("19 %"), "{shown}");
    }
}
