//! The query of the list of payments.

use serde::{Deserialize, Serialize};
use shop::payment::State;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit};

/// The query of `GET /admin/v1/payments`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PaymentsQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
    /// Only return payments with this status. With `created` and `sending`, a page can be short or empty and still have
    /// a `next_cursor`.
    pub status: Option<State>,
}
