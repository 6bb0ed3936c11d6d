//! The report of visits, carts, checkouts and orders by source.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{Period, ReportFormat};
use crate::telemetry::MissingNode;

/// What a traffic report has a row for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TrafficGrouping {
    #[default]
    Campaign,
    Source,
}

/// The query of `GET /admin/v1/reports/traffic`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct TrafficReportQuery {
    /// Defaults to `campaign`, which has a row for each source, medium and campaign.
    #[param(inline)]
    pub by: Option<TrafficGrouping>,
    /// The first day, in the shop's time zone. Defaults to the first day of the month of `date[lte]`.
    #[param(format = Date, example = "2026-11-01")]
    #[serde(rename = "date[gte]")]
    pub from: Option<String>,
    /// The last day, which is included. Defaults to today.
    #[param(format = Date, example = "2026-11-30")]
    #[serde(rename = "date[lte]")]
    pub to: Option<String>,
    /// A whole month instead of `date[gte]` and `date[lte]`: `2026-11`, `this` or `last`.
    pub month: Option<String>,
    /// The maximum number of rows. Defaults to 1,000 for JSON, and to all rows for CSV.
    #[param(minimum = 1, maximum = 100_000)]
    pub limit: Option<u32>,
    #[param(inline)]
    pub format: Option<ReportFormat>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrafficFigures {
    /// Arrivals from outside the shop.
    pub visits: u64,
    /// New carts.
    pub carts: u64,
    /// Carts whose checkout was opened.
    pub checkouts: u64,
    /// Carts that became a confirmed order.
    pub orders: u64,
}

impl TrafficFigures {
    pub fn values(self) -> [u64; 4] {
        [self.visits, self.carts, self.checkouts, self.orders]
    }

    pub fn of([visits, carts, checkouts, orders]: [u64; 4]) -> Self {
        Self { visits, carts, checkouts, orders }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrafficRow {
    /// From the link or the referrer, so anybody can choose it. Otherwise `(direct)`, `(unknown)` or `(other)`.
    pub source: String,
    pub medium: Option<String>,
    pub campaign: Option<String>,
    #[serde(flatten)]
    pub figures: TrafficFigures,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrafficReport {
    pub by: TrafficGrouping,
    pub period: Period,
    /// With the most orders first, and then by carts and visits.
    pub data: Vec<TrafficRow>,
    /// Whether `limit` has left rows out. The totals include them.
    pub has_more: bool,
    pub totals: TrafficFigures,
    /// The nodes whose counts are not included.
    pub missing: Vec<MissingNode>,
}
