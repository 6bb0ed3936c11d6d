//! The flags that select and sort products.

use shop::catalog::{Slug, Status};
use shopnode_api_types::catalog::ProductSort;
use shopnode_api_types::pricing::{Bound, date_or_time};

use crate::subcommands::input::word;
use crate::verb::Arguments;

pub const PRODUCT_FILTERS: Arguments = arguments! {
    /// Search by title, SKU or barcode
    --search "WORDS": Option<String> [Short('q')] => "q",
    /// Filter by status: draft, published or archived
    --status: Option<Status> = word => "status",
    /// Filter by category slug
    --category "SLUG": Option<Slug> = word => "category",
    /// Filter by vendor
    --vendor "NAME": Option<String> => "vendor",
    /// Filter by tag
    --tag: Option<String> => "tag",
    /// Only products that have no units available
    --out_of_stock: bool => "out_of_stock",
    /// Only products with a variant whose stock is low at a location
    --low_stock: bool => "low_stock",
    /// Only products created from this day or time on, e.g. 2026-01-31 or 2026-01-31T09:00:00+01:00
    --from "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "created_at[gte]",
    /// Only products created up to and including this day, or before this time
    --until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "created_at[lt]",
    /// Only products last changed from this day or time on
    --updated_from "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "updated_at[gte]",
    /// Only products last changed up to and including this day, or before this time
    --updated_until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "updated_at[lt]",
    /// Sort by created_at, updated_at or title. A leading minus sorts in descending order (default: -created_at)
    --sort "FIELD": Option<ProductSort> [Hyphen] = word => "sort",
};
