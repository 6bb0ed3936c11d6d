//! Tells that only the prices of a product have changed. The words and the codes of thousands of variants then need neither
//! be made nor compared.

use rusqlite::types::Value;
use rusqlite::{Connection, OptionalExtension, params_from_iter};
use shop::Timestamp;
use shop::catalog::Product;
use shop::ids::ProductId;
use storage::Fault;
use xxhash_rust::xxh3::xxh3_64;

use crate::schema::table;

table! {
    /// The hash of each product without its prices.
    PRODUCT_HASHES { name: "admin_product_hashes", owner: &["product_id"], key: &["product_id"] }
    fn add_hash(id: ProductId, hash: i64) {
        product_id TEXT = id,
        hash INTEGER = hash,
    }
}

/// Removes all that a change of prices alters.
pub(super) fn without_prices(mut product: Product) -> Product {
    product.updated_at = Timestamp::default();
    product.revision = 0;
    for variant in &mut product.variants {
        variant.prices.clear();
        variant.details.compare_at.clear();
        variant.details.price_rules.clear();
    }
    product
}

pub(super) fn hash(product: &Product) -> Result<i64, Fault> {
    Ok(xxh3_64(&storage::encode(product)?).cast_signed())
}

pub(crate) fn stored(db: &Connection, owner: &[Value]) -> rusqlite::Result<Option<i64>> {
    let mut select = db.prepare_cached("SELECT hash FROM admin_product_hashes WHERE product_id = ?")?;
    select.query_one(params_from_iter(owner), |row| row.get(0)).optional()
}
