//! The merchant's redirects. They apply to paths at which the storefront has no page.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use crate::pagination::Found;
use crate::table;

table!(
    /// Redirects by their old path: percent-decoded, in lower case, and without a query or a trailing slash.
    Redirects: String => Target,
    audit: Whole(|_| "redirects".into()), secrets: None, files: Public, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// A path of the storefront, or an absolute URL.
    pub url: String,
}

storage::versioned!(Target, 1);

pub fn redirect(read: &dyn ReadBytes, path: &str) -> Result<Option<Target>, Fault> {
    read.get::<Redirects>(&path.to_owned())
}

/// Returns redirects in the order of their old paths.
pub fn redirects(
    read: &dyn ReadBytes,
    after: Option<String>,
    limit: usize,
) -> Result<Found<(String, Target), String>, Fault> {
    Found::of(read.scan::<Redirects>(after.map_or_else(Span::all, |after| Span::after(&after))), limit)
}
