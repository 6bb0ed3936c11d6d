//! Converts WooCommerce's product export into rows of Shopify's layout, which the rest of the import reads.
//!
//! A variation may stand anywhere in the file, so the conversion keeps the file in memory. Formats:
//! <https://woocommerce.com/document/product-csv-importer-exporter/>, and the class `WC_Product_CSV_Exporter`.

mod layout;
mod product;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};

use csv::StringRecord;
use shop::catalog::Slug;

pub(super) use self::layout::Layout;
use self::layout::{Field, Line};
use super::{MAX_ROWS, Notes};
use crate::spreadsheet::{Rows, unreadable};

const MAX_BYTES: usize = 64 << 20;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Converted {
    /// Each with the line of the file that it comes from.
    pub rows: Vec<(u32, StringRecord)>,
    pub notes: Notes,
    bytes: usize,
}

impl Layout {
    pub(super) fn convert(&self, mut rows: Rows<impl Read>) -> io::Result<Converted> {
        let (mut lines, mut converted, mut bytes) = (Vec::new(), Converted::default(), 0);
        while rows.advance()? {
            bytes += rows.record.as_slice().len() + 8 * rows.record.len();
            check_size(rows.number, lines.len(), bytes)?;
            match self.line(rows.number, &rows.record) {
                Ok(line) => lines.push(line),
                Err(detail) => converted.notes.fail(rows.number, "", detail),
            }
        }
        let (variations, products): (Vec<_>, Vec<_>) = lines.iter().partition(|line| line.is("variation"));
        let mut children = BTreeMap::<&str, Vec<&Line<'_>>>::new();
        variations
            .into_iter()
            .for_each(|line| children.entry(line.text(Field::Parent)).or_default().push(line));
        let mut handles = BTreeSet::new();
        for product in products {
            let names = [product.text(Field::Sku).to_owned(), format!("id:{}", product.text(Field::Id))];
            let names = names.iter().filter(|name| !name.is_empty() && product.is("variable"));
            let own: Vec<_> = names.flat_map(|name| children.remove(name.as_str())).flatten().collect();
            converted.add_product(product, &own, &handle(product, &mut handles));
            check_size(product.number, converted.rows.len(), converted.bytes)?;
        }
        for orphan in children.into_values().flatten() {
            let detail =
                "the file has no variable product with this SKU or id: export the variation with its product";
            converted.notes.fail(orphan.number, Field::Parent.name(), detail);
        }
        Ok(converted)
    }
}

fn check_size(line: u32, rows: usize, bytes: usize) -> io::Result<()> {
    match rows > MAX_ROWS as usize || bytes > MAX_BYTES {
        true => Err(unreadable(line, "the file is too large: export it category by category")),
        false => Ok(()),
    }
}

/// The export has no slugs. WordPress derives them from names, and numbers the repeated ones.
fn handle(product: &Line<'_>, taken: &mut BTreeSet<String>) -> String {
    let name = product.plain(Field::Name);
    let plain = Slug::derive(&name).map_or(name.to_lowercase(), |slug| slug.to_string());
    let numbered = (2..).map(|number| format!("{plain}-{number}"));
    let handle = std::iter::once(plain.clone()).chain(numbered).find(|handle| !taken.contains(handle));
    taken.extend(handle.clone());
    handle.unwrap_or(plain)
}
