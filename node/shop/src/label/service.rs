//! The services with which an order's labels can be bought, after its shipping method has changed.

use storage::{Fault, Read, ReadBytes};

use crate::label::State;
use crate::order::Order;
use crate::pricing::shipping::{CarrierService, Shipping};
use crate::version::PROVIDER_DETAILS_SINCE;

/// Returns the order's own service. Once a label with it has failed, that of today's method takes its place.
///
/// It does not do so earlier, because the new service may not deliver to the buyer's pickup point.
pub(super) fn preferred(
    read: &dyn ReadBytes,
    order: &Order,
    active_version: u32,
) -> Result<Option<CarrierService>, Fault> {
    let Some(own) = order.carrier_service() else { return Ok(None) };
    let has_failed =
        order.labels.iter().any(|label| label.state == State::Failed && label.service == own.code);
    if !has_failed || active_version < PROVIDER_DETAILS_SINCE {
        return Ok(Some(own.clone()));
    }
    let table = read.get::<Shipping>(&())?.unwrap_or_default();
    let charge = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
    let [destination, _] = order.personal.as_ref().map(|it| it.reveal().places()).unwrap_or_default();
    let current = charge
        .zip(destination)
        .and_then(|(charge, area)| table.service_for(&charge.method, &area, active_version));
    Ok(Some(current.filter(|current| is_alike(current, own)).unwrap_or(own).clone()))
}

/// Returns the services that may deliver to the order's pickup point: its own, and that connection's in the shipping table.
pub(super) fn to_point(
    read: &dyn ReadBytes,
    order: &Order,
    active_version: u32,
) -> Result<Vec<CarrierService>, Fault> {
    let Some(own) = order.carrier_service().filter(|own| own.needs_point) else { return Ok(Vec::new()) };
    let mut services = vec![own.clone()];
    if active_version >= PROVIDER_DETAILS_SINCE {
        let methods = read.get::<Shipping>(&())?.unwrap_or_default().methods;
        services
            .extend(methods.into_iter().filter_map(|method| method.service).filter(|it| is_alike(it, own)));
    }
    Ok(services)
}

fn is_alike(one: &CarrierService, other: &CarrierService) -> bool {
    one.connection == other.connection && one.needs_point == other.needs_point
}
