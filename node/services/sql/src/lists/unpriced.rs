//! Finds the products that lack a price in a currency. Most variants have the same currencies, so it compares those sets,
//! and reads only the products that have a set without the currency.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::{Connection, OptionalExtension};
use shop::Currency;
use shop::catalog::{Product, Status};
use shop::ids::ProductId;
use shopnode_api_types::pricing::UnpricedProduct;

use super::parse;
use crate::Error;
use crate::schema::{Cell, Rows, json, table};

table! {
    /// The sets of currencies in which variants have prices. Archived products have no rows.
    CURRENCY_SETS {
        name: "admin_currency_sets",
        owner: &["product_id"],
        key: &["product_id", "currencies"],
        indexes: &["(currencies, product_id, variants)"],
    }
    fn add_set(id: ProductId, currencies: &BTreeSet<Currency>, variants: u64) {
        product_id TEXT = id,
        /// A JSON array
        currencies TEXT = json(currencies),
        /// How many of the product's variants have exactly these
        variants INTEGER = variants,
    }
}

pub(crate) fn add_currency_sets(rows: &mut Rows, id: ProductId, product: &Product) {
    if product.status == Status::Archived {
        return;
    }
    let mut sets = BTreeMap::<BTreeSet<Currency>, u64>::new();
    for variant in &product.variants {
        *sets.entry(variant.prices.iter().map(|price| price.currency).collect()).or_default() += 1;
    }
    for (currencies, variants) in sets {
        add_set(rows, id, &currencies, variants);
    }
}

/// The products with a variant that has no price in a currency. Archived ones do not count.
#[derive(Debug, Default)]
pub struct Unpriced {
    pub count: u64,
    /// The oldest of them.
    pub first: Vec<UnpricedProduct>,
    /// How many of those variants have a price in each other currency.
    pub priced_in: BTreeMap<Currency, u64>,
}

/// Counts all such products, and names up to `most`.
pub fn unpriced(db: &Connection, currency: Currency, most: usize) -> Result<Unpriced, Error> {
    let mut found = Unpriced::default();
    let mut ids = BTreeSet::<ProductId>::new();
    let mut select = db.prepare_cached(
        "SELECT product_id, variants FROM admin_currency_sets INDEXED BY admin_currency_sets_0 WHERE currencies = ?",
    )?;
    for set in sets(db)? {
        let currencies: Vec<Currency> = serde_json::from_str(&set).unwrap_or_default();
        if currencies.contains(&currency) {
            continue;
        }
        let mut rows = select.query([set.as_str()])?;
        while let Some(row) = rows.next()? {
            ids.insert(parse(Some(&row.get(0)?))?);
            let variants: u64 = row.get(1)?;
            for other in &currencies {
                *found.priced_in.entry(*other).or_default() += variants;
            }
        }
    }
    found.count = ids.len() as u64;
    let mut title = db.prepare_cached("SELECT title FROM products WHERE id = ?")?;
    for id in ids.into_iter().take(most) {
        found.first.push(UnpricedProduct { id, title: title.query_one([id.cell()], |row| row.get(0))? });
    }
    Ok(found)
}

/// Returns the different sets, with one seek for each.
fn sets(db: &Connection) -> Result<Vec<String>, Error> {
    let mut next = db.prepare_cached(
        "SELECT currencies FROM admin_currency_sets INDEXED BY admin_currency_sets_0 WHERE currencies > ?
         ORDER BY currencies LIMIT 1",
    )?;
    let mut sets = Vec::<String>::new();
    loop {
        let last = sets.last().map_or("", String::as_str);
        let Some(set) = next.query_one([last], |row| row.get(0)).optional()? else { return Ok(sets) };
        sets.push(set);
    }
}

#[cfg(test)]
mod tests {
    use shop::catalog::Status;
    use shop::catalog::fixtures::{create, tea, with_variants};
    use shop::{Currency, Money};

    use super::unpriced;
    use crate::testing::Bench;

    /// Returns the count, the first title, and the other currencies.
    async fn missing(bench: &Bench, code: &str) -> String {
        let currency: Currency = code.parse().unwrap();
        let found = bench.read(move |db| unpriced(db, currency, 1)).await.unwrap();
        let titles = found.first.into_iter().map(|product| product.title);
        let others = found.priced_in.iter().map(|(other, variants)| format!("{other}={variants}"));
        Vec::from_iter([found.count.to_string()].into_iter().chain(titles).chain(others)).join(", ")
    }

    #[tokio::test]
    async fn a_product_counts_once_and_each_of_its_variants_for_its_currencies() {
        let mut bench = Bench::new();
        assert_eq!(missing(&bench, "EUR").await, "0");
        let francs = Money::new(500, "CHF".parse().unwrap());
        let mut mixed = with_variants(4);
        mixed.title = "Mixed".into();
        for (number, variant) in mixed.variants.iter_mut().enumerate() {
            variant.sku = format!("MIXED-{number}").parse().unwrap();
        }
        mixed.variants[0].prices = vec![francs];
        mixed.variants[1].prices.push(francs);
        let mut archived = tea("old", "OLD-1");
        archived.status = Status::Archived;
        bench.desk.harness.pass_millis(1_000);
        for content in [mixed, archived] {
            create(&mut bench.desk.harness, content);
        }
        assert_eq!(missing(&bench, "EUR").await, "1, Mixed, CHF=1");
        assert_eq!(missing(&bench, "CHF").await, "4, Green tea, EUR=5");
        assert_eq!(missing(&bench, "USD").await, "4, Green tea, CHF=2, EUR=6");
    }
}
