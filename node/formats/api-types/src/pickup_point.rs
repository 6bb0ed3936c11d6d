//! Searching and choosing a carrier's pickup point.

use serde::{Deserialize, Serialize};
use shop::catalog::Slug;
use shop::order::PickupPoint;
use shop::{Private, input};
use utoipa::{IntoParams, ToSchema};

use crate::Checks;

/// The buyer's choice. The shop gets the point's name and address from the carrier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PickupPointInput {
    /// From `GET /store/v1/pickup-points`.
    #[schema(min_length = 1, max_length = 200)]
    pub id: String,
    /// 6 to 10 digits. Required if the point has `needs_post_number`, and otherwise not stored.
    #[schema(value_type = Option<String>)]
    pub post_number: Option<Private<String>>,
}

impl PickupPointInput {
    /// Returns a point without an address. An order with it is rejected until the node has looked it up.
    pub(crate) fn read(self, checks: &mut Checks) -> Box<PickupPoint> {
        checks.line("/pickup_point/id", &self.id, 1..=200);
        let post_number = self.post_number.map(|typed| input::code(typed.reveal()).replace([' ', '-'], ""));
        let post_number = post_number.filter(|number| !number.is_empty());
        let is_valid = |number: &String| {
            (6..=10).contains(&number.len()) && number.bytes().all(|it| it.is_ascii_digit())
        };
        if !post_number.as_ref().is_none_or(is_valid) {
            checks.fail(
                "/pickup_point/post_number",
                "a post number has 6 to 10 digits: it is not the locker's number",
            );
        }
        Box::new(PickupPoint { id: self.id, post_number, ..PickupPoint::default() })
    }
}

#[derive(Debug, Clone, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PickupPointsQuery {
    /// A shipping option with `needs_point`.
    pub shipping_method: Slug,
    /// The country of the shipping address.
    pub country: String,
    /// Where to search.
    pub postal_code: String,
    /// The quote's `pricing.shipping.service.code`. Needed only if the method's service depends on the weight, the
    /// currency or the region.
    pub service: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct NearbyPointView {
    pub point: PickupPoint,
    /// From the centre of the postal code.
    pub distance_meters: Option<u32>,
    /// Seven days from Monday. A day is empty if the point is closed. Null if the carrier does not say.
    pub opening_hours: Option<Vec<Vec<OpeningTime>>>,
}

/// Local times as `HH:MM`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OpeningTime {
    pub from: String,
    pub until: String,
}
