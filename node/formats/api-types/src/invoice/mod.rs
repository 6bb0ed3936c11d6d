//! Invoices and credit notes, and their settings.

mod settings;
mod view;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::invoice::Kind;
use shop::{Code, Rejection, Timestamp};
use utoipa::{IntoParams, ToSchema};

pub use self::settings::{
    InvoiceSettingsView, NextInvoiceNumbers, patch_invoice_settings, renewed_offsets, utc_offsets,
};
pub use self::view::{
    InvoiceBuyerView, InvoiceLineView, InvoiceReferenceView, InvoiceSellerView, InvoiceTaxGroupView,
    InvoiceTaxView, InvoiceView,
};
use crate::report::Days;
use crate::{Cursor, Limit, Reference, Sort};

/// The response header of an erasure that has the last day on which invoices keep the buyer's name and address.
pub const INVOICES_KEPT_UNTIL: &str = "shopnode-invoices-kept-until";

/// The query of `GET /admin/v1/invoices`. Days are those of the shop's time zone.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct InvoicesQuery {
    /// The first day.
    #[param(format = Date)]
    #[serde(rename = "date[gte]", skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The last day.
    #[param(format = Date)]
    #[serde(rename = "date[lte]", skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Instead of `date[gte]` and `date[lte]`: a month such as `2026-11`, `this` or `last`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub month: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<Kind>,
    /// The id or the number of an order.
    #[param(value_type = Option<String>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order_id: Option<Reference<OrderId>>,
    /// The whole number of a document, or of an order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sort: Option<Sort>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

impl InvoicesQuery {
    /// Returns the first moment of the period, and the first after it. Either end may be open.
    pub fn period(
        &self,
        zone: &TimeZone,
        now: Timestamp,
    ) -> Result<(Option<Timestamp>, Option<Timestamp>), Rejection> {
        let from = self.from.as_deref();
        let to = self.to.as_deref();
        if self.month.is_some() {
            let period = Days::of(from, to, self.month.as_deref(), zone, now)?.period;
            return Ok((Some(period.starts_at), Some(period.ends_at)));
        }
        let day = |name: &str, text: Option<&str>| {
            let found = text.map(|text| Days::of(Some(text), Some(text), None, zone, now)).transpose();
            found.map_err(|_| invalid(&format!("{name}: expected a date such as 2026-11-30")))
        };
        let start = day("first day", from)?.map(|days| days.period.starts_at);
        let end = day("last day", to)?.map(|days| days.period.ends_at);
        match start.zip(end) {
            Some((start, end)) if start >= end => Err(invalid("the first day must not be after the last")),
            _ => Ok((start, end)),
        }
    }
}

fn invalid(detail: &str) -> Rejection {
    Rejection::new(Code::InvalidParameter, detail)
}

/// The body of `POST /admin/v1/orders/{id}/invoices`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct IssueInvoiceInput {
    /// Whether a credit note first cancels what is invoiced. The new invoice has the order's current address.
    pub replace: bool,
}
