//! What a wholesale shop withholds from everyone outside its groups.

use serde::{Deserialize, Serialize};

use super::Settings;
use crate::catalog::Slug;
use crate::codes::Code;
use crate::rejection::Rejection;

/// What is hidden. Each value includes those before it.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema,
)]
#[serde(rename_all = "snake_case")]
#[schema(as = HiddenFromPublic)]
pub enum Hidden {
    #[default]
    Nothing,
    /// Prices, carts, quotes and ordering.
    Prices,
    /// The whole catalogue.
    Products,
}

impl Hidden {
    /// Rejects a request that needs what is hidden. The rejection is the same whether or not its product exists.
    pub fn require(self, needed: Hidden) -> Result<(), Rejection> {
        let detail = match self {
            Self::Prices if needed == Self::Prices => {
                "only approved business customers can see prices and order"
            }
            Self::Products => "only approved business customers can see products and order",
            Self::Nothing | Self::Prices => return Ok(()),
        };
        Err(Rejection::new(Code::CustomerGroupRequired, detail))
    }
}

impl Settings {
    /// Returns what is hidden from a shopper in this group.
    pub fn hidden_from(&self, group: Option<&Slug>) -> Hidden {
        let is_member = group.is_some_and(|group| self.wholesale_groups.contains(group));
        if is_member { Hidden::Nothing } else { self.hidden_from_public }
    }
}
