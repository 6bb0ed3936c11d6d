//! The calls to a carrier that change nothing, and that a request therefore makes itself.

use std::fmt::Display;
use std::sync::Arc;

use futures::future::try_join_all;
use shop::ids::LabelId;
use shop::label::{self, State, queries};
use shop::pricing::shipping::{Shipping, ShippingTable};
use shop::providers::connection;
use shop::{Code, detail, order};
use shopnode_api_types::label::{CarrierServiceView, CarrierServicesQuery};
use shopnode_gateway::{Call, Problem};
use shopnode_integrations::carrier::{Carrier, Service};
use storage::Read;

/// Each country takes a call, which counts against the carrier's rate limit.
const MAX_DESTINATIONS: usize = 12;

pub(crate) fn unavailable(error: impl Display) -> Problem {
    let detail = detail!("the carrier is unavailable: {cause}", cause = error.to_string());
    Problem::new(Code::CarrierUnavailable, detail)
}

/// Returns the carrier of a bought label, and its id there.
///
/// # Errors
/// `not_found`, `conflict`, `carrier_unavailable`, and as [`Call::read`].
pub async fn carrier_of(call: &Call, id: LabelId) -> Result<(Arc<dyn Carrier>, String), Problem> {
    let found = call.read_records(|view| {
        let order = order::queries::get(view, id.order())?.ok_or_else(|| label::not_found(id))?;
        let label = order.label(id)?;
        let detail = match (queries::connection_of(view, label)?, &label.carrier_id) {
            _ if order.personal.is_none() => detail!("the label shows personal data that was erased"),
            (Some(connection), Some(id)) if label.is_in_use() => {
                return Ok((connection, id.clone()));
            }
            (Some(_), _) if label.state == State::Bought => {
                detail!("this label was to be canceled, and has no items: buy a new one")
            }
            (Some(_), _) => detail!("only a label that is bought and not canceled can be printed"),
            (None, _) => detail!("the label's account is no longer connected"),
        };
        Err(Problem::new(Code::Conflict, detail))
    });
    let (connection, id) = found.await?.value;
    Ok((call.app.connections.carrier(&connection).map_err(unavailable)?, id))
}

/// Returns a carrier's services from the shop's country. If it lists none without a destination, it is asked for each zone.
///
/// # Errors
/// `invalid_parameter`, `conflict` without a sender's address, `carrier_unavailable`, and as [`Call::read`].
pub async fn list_services(
    call: &Call,
    query: CarrierServicesQuery,
) -> Result<Vec<CarrierServiceView>, Problem> {
    let invalid = |detail: &str| Problem::new(Code::InvalidParameter, detail);
    let to = query.country.as_deref().map(shop::input::country);
    let to = to.map(|code| code.ok_or_else(|| invalid("country: expected a code such as DE"))).transpose()?;
    let found = call.read_records(|view| {
        let name = query.connection.parse::<shop::catalog::Slug>().ok();
        let found = name.map(|name| connection(view, name.as_str())).transpose()?.flatten();
        let found = found
            .filter(|it| it.shipping.is_some())
            .ok_or_else(|| invalid("connection: no carrier has this name"))?;
        Ok((found, label::sender(view, None)?, view.get::<Shipping>(&())?.unwrap_or_default()))
    });
    let (connection, from, table) = found.await?.value;
    let carrier = call.app.connections.carrier(&connection).map_err(unavailable)?;
    let mut services = carrier.services(&from.country, to).await.map_err(unavailable)?;
    if services.is_empty() && to.is_none() {
        let mut calls = Vec::new();
        for country in destinations(&table, &from.country) {
            calls.push(carrier.services(&from.country, Some(country)));
        }
        for service in try_join_all(calls).await.map_err(unavailable)?.into_iter().flatten() {
            match services.iter_mut().find(|known| known.code == service.code) {
                Some(known) => known.needs_phone |= service.needs_phone,
                None => services.push(service),
            }
        }
    }
    let view = |Service { code, name, needs_point, needs_phone }| CarrierServiceView {
        code,
        name,
        needs_point,
        needs_phone,
    };
    Ok(services.into_iter().map(view).collect())
}

/// Returns the home country, and a foreign one of each zone. A method has one service, which must serve its whole zone.
fn destinations<'a>(table: &'a ShippingTable, home: &'a str) -> Vec<&'a str> {
    let overseas = if home == "US" { "GB" } else { "US" };
    let mut countries = vec![home];
    for method in &table.methods {
        let mut zone =
            method.zone.iter().map(|area| if area.is_everywhere() { overseas } else { area.country() });
        let abroad = zone.find(|country| *country != home).filter(|country| !countries.contains(country));
        countries.extend(abroad);
    }
    countries.truncate(MAX_DESTINATIONS);
    countries
}
