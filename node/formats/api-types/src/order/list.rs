use serde::{Deserialize, Deserializer, Serialize};
use shop::ids::CustomerId;
use shop::input::refused;
use shop::money::Currency;
use shop::order::queries::Filter;
use shop::order::{FulfilmentStatus, PaymentStatus, Status};
use shop::private::Private;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{AnyOf, Cursor, Limit, Sort};

/// The query of `GET /admin/v1/orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct OrdersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// `to_ship`: open orders with units that may be shipped now. `unpaid`: orders whose money has not been captured.
    /// `payment_problems`: orders with an open dispute, an ended authorization, or a refund that failed, waits or must be sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub view: Option<OrdersView>,
    /// Only orders with this status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// `failed`: returns only orders with a failed refund that no later refund covers. While an upgraded shop
    /// builds its index, a page may be short or empty and still have a `next_cursor`.
    ///
    /// `to_send`: returns only orders with a refund of a manual payment that staff have not recorded as sent.
    ///
    /// `waiting`: returns only orders whose money waits for a dispute, or that have a refund to classify.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub refund: Option<RefundFilter>,
    /// Placed at this time or later.
    #[serde(rename = "created_at[gte]", skip_serializing_if = "Option::is_none")]
    pub from: Option<Timestamp>,
    /// Placed before this time.
    #[serde(rename = "created_at[lt]", skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
    /// Last changed at this time or later.
    #[serde(rename = "updated_at[gte]", skip_serializing_if = "Option::is_none")]
    pub updated_from: Option<Timestamp>,
    /// Last changed before this time.
    #[serde(rename = "updated_at[lt]", skip_serializing_if = "Option::is_none")]
    pub updated_before: Option<Timestamp>,
    /// Words to search for: a number, an id, a name, a company, an email address, a phone number, a SKU, a postal code, a tracking number,
    /// or a provider's id of a payment, a refund or a dispute.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub q: Option<Private<String>>,
    /// One or more payment statuses, separated by commas: `none`, `processing`, `authorized`, `partially_paid`, `paid`,
    /// `partially_refunded`, `refunded`, `disputed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub payment_status: Option<AnyOf<PaymentStatus>>,
    /// One or more fulfilment statuses, separated by commas: `unfulfilled`, `partial`, `fulfilled`, `delivered`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub fulfilment_status: Option<AnyOf<FulfilmentStatus>>,
    /// The lowest total, in the smallest currency unit. Requires `currency`.
    #[serde(
        rename = "total[gte]",
        deserialize_with = "minor_units",
        skip_serializing_if = "Option::is_none"
    )]
    pub min_total: Option<i64>,
    /// The highest total, in the smallest currency unit. Requires `currency`.
    #[serde(
        rename = "total[lte]",
        deserialize_with = "minor_units",
        skip_serializing_if = "Option::is_none"
    )]
    pub max_total: Option<i64>,
    /// Only orders in this currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub currency: Option<Currency>,
    /// The country of the shipping address, or else of the billing address, such as `DE`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    /// Only orders of this customer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customer_id: Option<CustomerId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub sort: Option<OrderSort>,
    /// Whether to return the number of matches as `count`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<bool>,
    /// Whether `to_ship` leaves out test orders. The node sets it.
    #[serde(skip)]
    pub holds_test_orders: bool,
    /// Whether the shop's time was ever set back, so that numbers need not grow with dates. The node sets it.
    #[serde(skip)]
    pub was_time_rewound: bool,
}

/// Refuses `50.00`, which could mean 50 or 5000.
fn minor_units<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<i64>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let expected = "expected an integer in the smallest currency unit, such as 1250 for 12.50 EUR";
    text.parse().map(Some).map_err(|_| serde::de::Error::custom(refused(&text, expected)))
}

impl OrdersQuery {
    /// Returns whether the query asks for more than the indexes of the state can answer.
    pub fn needs_read_model(&self) -> bool {
        let Self { limit, cursor, status, refund, from, until, sort, .. } = self.clone();
        let sort = sort.filter(|sort| matches!(sort, OrderSort::OldestFirst | OrderSort::NewestFirst));
        *self != Self { limit, cursor, status, refund, from, until, sort, ..Self::default() }
    }

    /// Returns the filter for [`list`](shop::order::queries::list). Newest first by default.
    pub fn filter(&self) -> Filter {
        let newest_first = self.sort.unwrap_or_default().is_descending();
        let refund_failed = self.refund == Some(RefundFilter::Failed);
        let refund_to_send = self.refund == Some(RefundFilter::ToSend);
        Filter {
            status: self.status,
            refund_failed,
            refund_to_send,
            refund_waiting: self.refund == Some(RefundFilter::Waiting),
            from: self.from,
            until: self.until,
            newest_first,
        }
    }
}

/// The sort order of orders. A leading `-` means descending.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum OrderSort {
    #[serde(rename = "created_at")]
    OldestFirst,
    #[default]
    #[serde(rename = "-created_at")]
    NewestFirst,
    #[serde(rename = "number")]
    LowestNumber,
    #[serde(rename = "-number")]
    HighestNumber,
    #[serde(rename = "total")]
    LowestTotal,
    #[serde(rename = "-total")]
    HighestTotal,
    #[serde(rename = "updated_at")]
    LeastRecentlyUpdated,
    #[serde(rename = "-updated_at")]
    MostRecentlyUpdated,
}

impl OrderSort {
    pub fn is_descending(self) -> bool {
        matches!(
            self,
            Self::NewestFirst | Self::HighestNumber | Self::HighestTotal | Self::MostRecentlyUpdated
        )
    }
}

/// The orders that wait for staff.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OrdersView {
    ToShip,
    Unpaid,
    PaymentProblems,
}

/// Filters orders by the state of their refunds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundFilter {
    Failed,
    ToSend,
    Waiting,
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
