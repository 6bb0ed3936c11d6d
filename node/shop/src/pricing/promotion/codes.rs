//! Single-use codes. Carts find them in [`PromotionsByCode`](super::PromotionsByCode), and each has a counter of its own
//! in [`uses`](super::uses).

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::catalog::Slug;
use crate::table;
use crate::tables::Present;

/// The most codes that one command adds or deletes. Each has two keys, and a command can change 5,000.
pub const MAX_CODES_PER_COMMAND: usize = 2_000;
pub const MAX_PER_PROMOTION: u64 = 100_000;

table!(
    /// The single-use codes of each promotion.
    SingleUseCodes: (Slug, String) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// How many single-use codes a promotion has, if it has any.
    CodeCounts: Slug => CodeCount,
    audit: Whole(|key| format!("promotions/{key}")), secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeCount(pub u64);

storage::versioned!(CodeCount, 1);

pub fn count(read: &dyn ReadBytes, promotion: &Slug) -> Result<u64, Fault> {
    Ok(read.get::<CodeCounts>(promotion)?.map_or(0, |count| count.0))
}

/// Returns codes of a promotion in alphabetical order.
pub fn list(
    read: &dyn ReadBytes,
    promotion: &Slug,
    after: Option<String>,
    limit: usize,
) -> Result<Vec<String>, Fault> {
    let mut span = Span::<SingleUseCodes>::prefix(promotion);
    if let Some(after) = after {
        span = span.resume_after(&(promotion.clone(), after));
    }
    read.scan(span).take(limit).map(|entry| entry.map(|((_, code), _)| code)).collect()
}
