//! The quantities in which a variant is sold.

use serde::{Deserialize, Serialize};

use crate::catalog::Slug;

/// The quantities of a variant that one order can have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QuantityRule {
    /// The customer group that the rule is for. A rule without a group is for everyone else.
    pub group: Option<Slug>,
    pub min_quantity: Option<u32>,
    pub max_quantity: Option<u32>,
    /// The quantity must be a multiple of this number.
    pub step: Option<u32>,
}
