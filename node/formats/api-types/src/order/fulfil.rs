use serde::{Deserialize, Serialize};
use shop::detail;
use shop::ids::{FulfilmentId, OrderId};
use shop::order::{FulfilOrder, MAX_LINES, MAX_QUANTITY, SetTracking, Tracking};
use shop::rejection::Rejection;
use utoipa::ToSchema;

use crate::{Checks, item};

/// The body of `POST /admin/v1/orders/{id}/fulfilments`: the units of one shipment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FulfilmentInput {
    /// The units to ship. Defaults to all unshipped units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 500)]
    pub lines: Option<Vec<FulfilmentLineInput>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracking: Option<Tracking>,
    /// Ships the order although it was paid with test money.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_test_order: bool,
    /// Ships the order although an edit is unpaid, its authorization has ended, or a dispute is lost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_unpaid: bool,
}

/// A quantity of one order line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FulfilmentLineInput {
    /// The zero-based index of the line in the order.
    #[schema(maximum = 99)]
    pub line: u16,
    #[serde(deserialize_with = "shop::input::whole")]
    #[schema(minimum = 1, maximum = 10000)]
    pub quantity: u32,
}

impl FulfilmentInput {
    /// Returns the command that ships the units.
    pub fn command(self, order: OrderId) -> Result<FulfilOrder, Rejection> {
        let mut checks = Checks::new();
        if let Some(lines) = &self.lines {
            check_lines(&mut checks, lines);
        }
        check_tracking(&mut checks, self.tracking.as_ref());
        checks.finish()?;
        Ok(FulfilOrder { tracking: self.tracking, ..FulfilOrder::new(order, positions(self.lines)) })
    }
}

/// The body of `PUT /admin/v1/fulfilments/{id}/tracking`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TrackingInput {
    /// Null removes the tracking. Without `url`, the carrier's link from the shipping table is used.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(required)]
    pub tracking: Option<Tracking>,
    /// Whether the customer gets the shipment's email again if the tracking changes.
    #[serde(default)]
    pub notify: bool,
}

impl TrackingInput {
    pub fn command(self, fulfilment: FulfilmentId) -> Result<SetTracking, Rejection> {
        let mut checks = Checks::new();
        check_tracking(&mut checks, self.tracking.as_ref());
        checks.finish()?;
        Ok(SetTracking { fulfilment, tracking: self.tracking, notify: self.notify })
    }
}

fn check_tracking(checks: &mut Checks, tracking: Option<&Tracking>) {
    let Some(tracking) = tracking else { return };
    checks.line("/tracking/carrier", &tracking.carrier, 1..=64);
    checks.line("/tracking/number", &tracking.number, 1..=128);
    checks.optional_line("/tracking/url", tracking.url.as_deref(), 1..=512);
    let url = tracking.url.as_deref().unwrap_or("https://");
    if !url.starts_with("https://") && !url.starts_with("http://") {
        checks.fail("/tracking/url", "expected a URL that starts with https://");
    }
}

pub(crate) fn check_lines(checks: &mut Checks, lines: &[FulfilmentLineInput]) {
    check_units(checks, "/lines", lines);
}

pub(crate) fn check_units(checks: &mut Checks, pointer: &str, lines: &[FulfilmentLineInput]) {
    checks.length(pointer, lines.len(), 1..=MAX_LINES, "lines");
    for (position, line) in lines.iter().enumerate().take(MAX_LINES) {
        if !(1..=MAX_QUANTITY).contains(&line.quantity) {
            let pointer = format!("{}/quantity", item(pointer, position));
            checks.fail(
                pointer,
                detail!("{least} to {most} units are allowed", least = 1, most = MAX_QUANTITY),
            );
        }
    }
}

/// Returns the lines as commands have them: an empty list stands for all units that are left.
pub(crate) fn positions(lines: Option<Vec<FulfilmentLineInput>>) -> Vec<(u16, u32)> {
    lines.unwrap_or_default().into_iter().map(|line| (line.line, line.quantity)).collect()
}
