use serde::{Deserialize, Serialize};

/// A unit of weight. The shop stores all weights in grams.
// Stored by position: append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum WeightUnit {
    #[default]
    G,
    Kg,
    Oz,
    Lb,
}
