//! The queries for lists of past orders.

use serde::{Deserialize, Serialize};
use shop::ids::CustomerId;
use utoipa::IntoParams;

use crate::{Cursor, Limit};

/// The query of `GET /admin/v1/past-orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PastOrdersQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
    /// Only this customer's orders.
    pub customer_id: Option<CustomerId>,
    /// Only orders with this number, with or without its `#`.
    pub number: Option<String>,
}

/// The query of `GET /store/v1/me/past-orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct MyPastOrdersQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}
