//! The flags that select and sort products.

use shop::catalog::{Slug, Status};
use shop::time::Timestamp;
use shopnode_api_types::catalog::{ProductSort, ProductsQuery};
use shopnode_api_types::pricing::read_time;

use crate::subcommands::words::word;

#[derive(Debug, clap::Args)]
pub struct ProductFilters {
    /// Search by title, SKU or barcode
    #[arg(long, short = 'q', value_name = "WORDS")]
    search: Option<String>,
    /// Filter by status: draft, published or archived
    #[arg(long, value_parser = word::<Status>)]
    status: Option<Status>,
    /// Filter by category slug
    #[arg(long, value_name = "SLUG", value_parser = word::<Slug>)]
    category: Option<Slug>,
    /// Filter by vendor
    #[arg(long, value_name = "NAME")]
    vendor: Option<String>,
    /// Filter by tag
    #[arg(long)]
    tag: Option<String>,
    /// Only products that have no units available
    #[arg(long)]
    out_of_stock: bool,
    /// Only products with a variant whose stock is low at a location
    #[arg(long)]
    low_stock: bool,
    /// Only products created at or after this time, e.g. 2026-01-31 (00:00 UTC) or 2026-01-31T09:00:00+01:00
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    from: Option<Timestamp>,
    /// Only products created before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Timestamp>,
    /// Only products last changed at or after this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    updated_from: Option<Timestamp>,
    /// Only products last changed before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    updated_until: Option<Timestamp>,
    /// Sort by created_at, updated_at or title. A leading minus sorts in descending order (default: -created_at)
    #[arg(long, value_name = "FIELD", allow_hyphen_values = true, value_parser = word::<ProductSort>)]
    sort: Option<ProductSort>,
}

impl ProductFilters {
    pub fn query(self) -> ProductsQuery {
        ProductsQuery {
            q: self.search,
            status: self.status,
            category: self.category,
            vendor: self.vendor,
            tag: self.tag,
            out_of_stock: self.out_of_stock.then_some(true),
            low_stock: self.low_stock.then_some(true),
            created_from: self.from,
            created_before: self.until,
            updated_from: self.updated_from,
            updated_before: self.updated_until,
            sort: self.sort,
            ..ProductsQuery::default()
        }
    }
}
