//! What the order and the catalog say about a parcel: its route, its weight and its customs data.

use storage::{Fault, Read, ReadBytes};

use crate::catalog::{Skus, Slug, VariantDetails};
use crate::ids::{LocationId, OrderId};
use crate::label::{Street, service};
use crate::order::{Deliveries, Delivery, Line, Order};
use crate::pricing::Area;
use crate::pricing::shipping::CarrierService;
use crate::pricing::tax::needs_customs;
use crate::user::Address;
use crate::{Code, Halt, Rejection, detail, inventory, providers, storefront, withdrawal};

/// The values with which a form for an order's label starts.
#[derive(Debug, Clone)]
pub struct Defaults {
    pub connection: Option<Slug>,
    pub service: Option<String>,
    /// The services that may deliver to the buyer's pickup point.
    pub point_services: Vec<CarrierService>,
    /// The goods that are neither shipped, withdrawn nor claimed.
    pub lines: Vec<(u16, u32)>,
    pub weight_grams: Option<u32>,
    pub street: Option<Street>,
}

pub fn defaults(
    read: &dyn ReadBytes,
    id: OrderId,
    order: &Order,
    active_version: u32,
) -> Result<Defaults, Fault> {
    let mut free = withdrawal::may_ship(read, id, order)?;
    for &(at, units) in order.requested_label().into_iter().flat_map(|label| &label.lines) {
        free[usize::from(at)] = free[usize::from(at)].saturating_sub(units);
    }
    let lines = goods(read, order)?.into_iter().map(|(at, _)| (at, free[usize::from(at)]));
    let lines = Vec::from_iter(lines.filter(|(_, units)| *units > 0));
    let connection = default_connection(read, order)?;
    let service = service::preferred(read, order, active_version)?
        .filter(|service| Some(&service.connection) == connection.as_ref());
    Ok(Defaults {
        service: service.map(|service| service.code),
        point_services: service::to_point(read, order, active_version)?,
        connection,
        weight_grams: weight(read, order, &lines)?.ok().filter(|grams| *grams > 0),
        lines,
        street: recipient(order).and_then(|address| Street::of(address, active_version)),
    })
}

/// Returns the carrier of the order's shipping method, or else the only one.
pub(super) fn default_connection(read: &dyn ReadBytes, order: &Order) -> Result<Option<Slug>, Fault> {
    let mut carriers = providers::connections(read)?;
    carriers.retain(|connection| connection.shipping.is_some() && connection.is_offered);
    let named = order.carrier_service().map(|service| &service.connection);
    let found = carriers.iter().find(|it| carriers.len() == 1 || Some(&it.name) == named);
    Ok(found.map(|connection| connection.name.clone()))
}

/// Returns the unshipped units that go into a parcel.
pub(super) fn goods(read: &dyn ReadBytes, order: &Order) -> Result<Vec<(u16, u32)>, Fault> {
    let deliveries = Deliveries::of(read, order)?;
    let left = (0..).zip(order.lines.iter().map(Line::outstanding));
    Ok(left.filter(|(at, units)| *units > 0 && deliveries.of_line(*at) == Delivery::Shipping).collect())
}

/// Returns the grams of the units, or a line that has no weight.
pub(super) fn weight<'a>(
    read: &dyn ReadBytes,
    order: &'a Order,
    lines: &[(u16, u32)],
) -> Result<Result<u32, &'a Line>, Fault> {
    let mut sum = 0_u32;
    for &(at, units) in lines {
        let line = &order.lines[usize::from(at)];
        let Some(grams) = details_of(read, line)?.weight_grams else { return Ok(Err(line)) };
        sum = sum.saturating_add(grams.saturating_mul(units));
    }
    Ok(Ok(sum))
}

/// Returns what the catalog says about a line's variant today.
pub fn details_of(read: &dyn ReadBytes, line: &Line) -> Result<VariantDetails, Fault> {
    Ok(read.get::<Skus>(&line.current_sku(read)?)?.map(|record| record.details).unwrap_or_default())
}

/// Returns the tariff number without its punctuation. The Harmonized System has six digits, to which countries add more.
pub fn hs_digits(details: &VariantDetails) -> Option<String> {
    let digits: String = details.hs_code.as_ref()?.chars().filter(char::is_ascii_digit).collect();
    (6..=12).contains(&digits.len()).then_some(digits)
}

fn recipient(order: &Order) -> Option<&Address> {
    order.personal.as_ref()?.reveal().shipping_address.as_ref()
}

/// Returns the address of a location, by default of the first one, or else that of the shop.
pub fn sender(read: &dyn ReadBytes, location: Option<LocationId>) -> Result<Address, Halt> {
    let book = inventory::queries::locations(read)?;
    let location = location.and_then(|id| book.get(id)).or(book.locations.first());
    let identity = storefront::storefront(read)?.settings.identity;
    let Some(address) = location.and_then(|it| it.details.address.clone()).or(identity.address) else {
        let detail = detail!(
            "a label needs the sender's address: enter the address of the shop or of its stock location"
        );
        return Err(Rejection::new(Code::Conflict, detail).into());
    };
    Ok(Address { phone: address.phone.clone().or(identity.phone), ..address })
}

/// The way of a parcel.
pub struct Route<'a> {
    pub from: Address,
    pub to: &'a Address,
    pub needs_customs: bool,
}

impl<'a> Route<'a> {
    /// Rejects if an address is missing, or the customs data of a line.
    pub fn of(
        read: &dyn ReadBytes,
        order: &'a Order,
        lines: &[(u16, u32)],
        to_pickup_point: bool,
    ) -> Result<Self, Halt> {
        let lines = lines.iter().map(|(at, _)| &order.lines[usize::from(*at)]);
        let source = lines.clone().flat_map(|line| &line.allocations).find(|from| from.outstanding() > 0);
        let from = sender(read, source.map(|from| from.location))?;
        let to = recipient(order).ok_or_else(no_parcel)?;
        let point = order.pickup_point().filter(|_| to_pickup_point).map(|point| point.address());
        let needs_customs = needs_customs(&Area::of(&from), &Area::of(point.as_ref().unwrap_or(to)));
        for line in lines.filter(|_| needs_customs) {
            let details = details_of(read, line)?;
            if hs_digits(&details).is_none() || details.origin.is_none() {
                let detail = detail!(
                    "this parcel goes through customs: give {sku} a country of origin and an HS code of 6 to 12 digits",
                    sku = line.current_sku(read)?
                );
                return Err(Rejection::new(Code::Conflict, detail).into());
            }
        }
        Ok(Self { from, to, needs_customs })
    }
}

pub(super) fn no_parcel() -> Rejection {
    Rejection::new(Code::Conflict, detail!("only goods that go to a shipping address can have a label"))
}
