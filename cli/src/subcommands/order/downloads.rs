//! Prints the lines of an order that have files.

use shopnode_api_types::Page;
use shopnode_api_types::order::DownloadView;

use crate::table::{Cell, Table};

pub fn lines(page: &Page<DownloadView>) -> Vec<Table> {
    let mut table = Table::new(&["LINE", "SKU", "ACCESS", "FROM", "FILES"]);
    for download in &page.data {
        let names = Vec::from_iter(download.files.iter().map(|file| file.name.as_str()));
        table.row(vec![
            Cell::number(download.line),
            Cell::of(&download.sku),
            Cell::word(&download.access),
            Cell::maybe(download.available_on.as_ref()),
            Cell::of(names.join(", ")),
        ]);
    }
    vec![table]
}
