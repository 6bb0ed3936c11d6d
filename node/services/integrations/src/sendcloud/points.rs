//! Service points: Sendcloud's parcel shops and lockers.

use serde_json::Value;
use shop::order::PickupPoint;

use super::{Sendcloud, items, text};
use crate::carrier::{CarrierError, NearbyPoint, PointSearch};

const DAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

pub(super) async fn search(api: &Sendcloud, search: &PointSearch) -> Result<Vec<NearbyPoint>, CarrierError> {
    let mut query = vec![
        ("country_code", search.country.as_str()),
        ("carrier_code", carrier(&search.service)),
        ("address_postal_code", search.postal_code.as_str()),
        ("limit", "20"),
    ];
    query.extend(search.city.as_deref().map(|city| ("address_city", city)));
    let found = api.get(&["service-points"], &query).await?.data()?;
    let nearby = |found: &Value| {
        let range = |range: &Value| text(&range["start_time"]).zip(text(&range["end_time"]));
        let hours =
            DAYS.map(|day| Vec::from_iter(items(&found["opening_times"][day]).iter().filter_map(range)));
        Some(NearbyPoint {
            point: point(found)?,
            distance_meters: found["distance"].as_u64().and_then(|meters| meters.try_into().ok()),
            hours: hours.iter().any(|day| !day.is_empty()).then_some(hours),
        })
    };
    Ok(items(&found["results"])
        .iter()
        .filter(|found| found["is_expired"] != true)
        .filter_map(nearby)
        .collect())
}

pub(super) async fn available(
    api: &Sendcloud,
    service: &str,
    id: &str,
) -> Result<Option<PickupPoint>, CarrierError> {
    if !id.parse::<i64>().is_ok_and(|number| number > 0 && number.to_string() == id) {
        return Ok(None);
    }
    let response = api.get(&["service-points", id], &[]).await?;
    if response.status == 404 {
        return Ok(None);
    }
    let found = response.data()?;
    let point = point(&found).ok_or_else(|| response.unexpected())?;
    // A carrier can use another's network. Only a search tells whether it does.
    if found["carrier"]["code"] != carrier(service) {
        let query = [
            ("country_code", point.country.as_str()),
            ("carrier_code", carrier(service)),
            ("carrier_service_point_id", found["carrier_service_point_id"].as_str().unwrap_or_default()),
        ];
        let served = api.get(&["service-points"], &query).await?.data()?;
        if items(&served["results"]).iter().all(|other| other["id"] != found["id"]) {
            return Ok(None);
        }
    }
    let checked = api.post(&["service-points", id, "check-availability"], None).await?.data()?;
    Ok((checked["is_available"] == true).then_some(point))
}

/// A shipping option's code starts with its carrier's, as in `postnl:standard`.
fn carrier(service: &str) -> &str {
    service.split_once(':').map_or(service, |(carrier, _)| carrier)
}

fn point(found: &Value) -> Option<PickupPoint> {
    let address = &found["address"];
    let country = text(&address["country_code"])?;
    let mut line = Vec::from_iter(text(&address["street"]).into_iter().chain(text(&address["house_number"])));
    if matches!(country.as_str(), "FR" | "GB" | "IE" | "LU" | "US") {
        line.reverse();
    }
    let is_packstation = text(&found["carrier_shop_type"])
        .is_some_and(|kind| kind.eq_ignore_ascii_case("packstation"))
        || (found["general_shop_type"] == "locker" && found["carrier"]["code"] == "dhl_de");
    Some(PickupPoint {
        id: found["id"].as_u64()?.to_string(),
        name: text(&found["name"])?,
        line1: line.join(" "),
        postal_code: text(&address["postal_code"])?,
        city: text(&address["city"])?,
        needs_post_number: is_packstation && country == "DE",
        country,
        ..PickupPoint::default()
    })
}
