//! The query that finds records by a value in their metadata.

use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit};

#[derive(Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct MetadataQuery {
    pub key: String,
    /// The exact value. `42` matches both the number and the string.
    pub value: String,
    /// For orders and customers. If `true`, searches `internal.metadata`. Otherwise searches `details.metadata`, which
    /// customers can set.
    #[serde(default)]
    pub internal: bool,
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}
