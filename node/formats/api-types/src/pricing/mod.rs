//! Quotes and the merchant's rules in the HTTP API.

mod codes;
mod conversion;
mod list;
mod prices;
mod promotion;
mod quote;
mod simulation;
mod tables;
mod zone;

pub use codes::*;
pub use conversion::*;
pub use list::*;
pub use prices::*;
pub use promotion::*;
pub use quote::*;
pub use simulation::*;
pub use tables::*;
pub use zone::{Bound, ShopZone, TIME_ZONE, date_or_time};

/// The header field with the time after which the promotions, the tax or the shipping have not changed. It comes with these rules,
/// because not everyone who may change them may read the audit trail.
pub const RULES_CHANGED_AT: &str = "shopnode-rules-changed-at";
