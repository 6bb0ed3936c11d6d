//! Delivery to a carrier's parcel shop or locker. The point replaces the shipping address for prices, zones and tax.

use serde::{Deserialize, Serialize};

use crate::order::{Order, Personal, PlaceOrder, Wanted};
use crate::pricing::shipping::{CarrierService, ShippingCharge};
use crate::pricing::{Area, Priced};
use crate::user::Address;
use crate::{Code, Detail, Rejection, detail};

/// A parcel shop or locker, as the carrier described it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PickupPoint {
    /// The carrier's ID.
    pub id: String,
    pub name: String,
    /// The street and number.
    pub line1: String,
    pub postal_code: String,
    pub city: String,
    pub region: Option<String>,
    pub country: String,
    /// Whether the recipient needs a customer number of the carrier, as for a DHL Packstation.
    pub needs_post_number: bool,
    /// That number. Only an order has it.
    pub post_number: Option<String>,
}

impl PickupPoint {
    /// Returns the point's address, under its own name.
    pub fn address(&self) -> Address {
        let Self { name, line1, postal_code, city, region, country, .. } = self.clone();
        let postal_code = Some(postal_code).filter(|code| !code.is_empty());
        Address { name, line1, postal_code, city, region, country, ..Address::default() }
    }
}

impl std::fmt::Display for PickupPoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { name, line1, postal_code, city, country, .. } = self;
        write!(f, "{name}, {line1}, {postal_code} {city}, {country}")
    }
}

impl Order {
    pub fn pickup_point(&self) -> Option<&PickupPoint> {
        self.personal.as_ref()?.reveal().pickup_point.as_deref()
    }

    /// Returns the buyer's point, unless staff have sent the latest parcel to the shipping address instead.
    pub fn delivery_point(&self) -> Option<&PickupPoint> {
        let latest = self.labels.iter().rfind(|label| label.fulfilment.is_some());
        self.pickup_point().filter(|_| latest.is_none_or(|label| label.to_pickup_point))
    }

    /// Returns the address to which the goods are sent, under the recipient's name.
    pub fn delivery_address(&self) -> Option<Address> {
        let own = self.personal.as_ref()?.reveal().shipping_address.clone();
        let own = own.filter(|_| self.pickup().is_none())?;
        Some(match self.delivery_point() {
            Some(point) => Address { name: own.name, line2: Some(point.name.clone()), ..point.address() },
            None => own,
        })
    }

    /// Returns the service that the shipping method had when the order was placed.
    pub fn carrier_service(&self) -> Option<&CarrierService> {
        self.pricing.as_ref()?.shipping.as_ref()?.service.as_ref()
    }
}

impl Personal {
    /// Returns where the goods go, and where the buyer lives if that is known apart from it.
    pub fn places(&self) -> [Option<Area>; 2] {
        let [shipping, billing] =
            [&self.shipping_address, &self.billing_address].map(|address| address.as_ref().map(Area::of));
        match &self.pickup_point {
            Some(point) => [Some(Area::of(&point.address())), billing.or(shipping)],
            None => [shipping, billing],
        }
    }
}

/// Adds an obstacle unless the order has a point exactly if its method needs one, and the point is of that method's service.
pub(super) fn check(order: &PlaceOrder, mut priced: Priced) -> Priced {
    let charge = priced.breakdown.shipping.as_ref();
    let refuse = |pointer: &str, detail: Detail| Rejection::at(Code::InvalidValue, pointer, detail);
    let Some(point) = &order.personal.reveal().pickup_point else {
        if charge.is_some_and(ShippingCharge::needs_point) {
            priced.obstacles.push(match order.wanted {
                Wanted::Agreed(_) => refuse(
                    "/shipping_method",
                    detail!("this method needs a pickup point, which only the buyer can choose: use another method")
                        .into(),
                ),
                Wanted::Lines { .. } | Wanted::Cart { .. } => {
                    refuse("/pickup_point", "this shipping method needs a pickup point: choose one".into())
                }
            });
        }
        return priced;
    };
    let is_about_place =
        |obstacle: &Rejection| obstacle.errors.iter().any(|at| at.pointer.starts_with("/shipping_"));
    let is_other =
        |charge: &ShippingCharge| !charge.needs_point() || charge.service != order.checkout.point_service;
    if charge.is_some_and(is_other) || priced.obstacles.iter().any(is_about_place) {
        let detail = "the shipping method does not deliver to this pickup point: choose another";
        priced.obstacles.insert(0, refuse("/pickup_point/id", detail.into()));
    } else if point.needs_post_number && point.post_number.is_none() {
        let detail = "this pickup point needs the recipient's post number";
        priced.obstacles.push(refuse("/pickup_point/post_number", detail.into()));
    }
    priced
}
