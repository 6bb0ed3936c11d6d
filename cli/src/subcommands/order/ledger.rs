//! Prints an order's ledger, with one line for each rate of an entry.

use shopnode_api_types::Page;
use shopnode_api_types::order::LedgerEntryView;

use crate::table::{Cell, Table, word_of};

pub fn entries(page: &Page<LedgerEntryView>) -> Vec<Table> {
    let mut table = Table::new(&["TIME", "REASON", "RATE", "NET", "TAX", "MONEY"]);
    let blank = || Cell::maybe(None::<String>);
    for entry in &page.data {
        let mut row = |rate, net, tax, money| {
            table.row(vec![Cell::time(entry.at), Cell::word(&entry.reason), rate, net, tax, money]);
        };
        for group in &entry.tax_groups {
            let rates = Vec::from_iter(
                group.taxes.iter().filter_map(|tax| tax.percent).map(|rate| format!("{rate}%")),
            );
            let rate =
                if rates.is_empty() { group.reason.as_ref().map(word_of) } else { Some(rates.join("+")) };
            row(Cell::maybe(rate), Cell::money(group.net), Cell::money(group.tax), blank());
        }
        if let Some(money) = entry.money {
            row(blank(), blank(), blank(), Cell::money(money));
        }
    }
    vec![table]
}
