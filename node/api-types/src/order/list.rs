use serde::{Deserialize, Serialize};
use shop::ids::CustomerId;
use shop::order::Status;
use shop::order::queries::Filter;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit, Sort};

/// The query of `GET /admin/v1/orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct OrdersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Only orders with this status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// `failed`: returns only orders with a failed refund that no later refund covers. Until the upgrade to
    /// active version 8 is finished and its index is complete, a page may be short or empty and still have a
    /// `next_cursor`.
    ///
    /// `to_send`: returns only orders with a refund of a manual payment that staff have not recorded as sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub refund: Option<RefundFilter>,
    /// Placed at this time or later.
    #[serde(rename = "created_at[gte]", skip_serializing_if = "Option::is_none")]
    pub from: Option<Timestamp>,
    /// Placed before this time.
    #[serde(rename = "created_at[lt]", skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
}

impl OrdersQuery {
    /// Returns the filter for [`list`](shop::order::queries::list). Newest first by default.
    pub fn filter(&self) -> Filter {
        let newest_first = self.sort.unwrap_or_default() == Sort::NewestFirst;
        let refund_failed = self.refund == Some(RefundFilter::Failed);
        let refund_to_send = self.refund == Some(RefundFilter::ToSend);
        Filter {
            status: self.status,
            refund_failed,
            refund_to_send,
            from: self.from,
            until: self.until,
            newest_first,
        }
    }
}

/// Filters orders by the state of their refunds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundFilter {
    Failed,
    ToSend,
}

/// The query of `GET /store/v1/me/orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct MyOrdersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
}

/// The query of `GET /store/v1/orders`, which lists a client's own orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct OwnOrdersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Returns only orders for this customer. If omitted, orders are grouped by customer, and orders without
    /// a customer come first or last.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_id: Option<CustomerId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
}
