//! Service points. Every postal code has the same four, and a point's id encodes its place, so none is stored.

use axum::extract::Path;
use axum::response::Response;
use http::{StatusCode, Uri};
use serde_json::{Value, json};

use super::{Refusal, data, parameter};

/// The name, the street, and the distance in meters.
const POINTS: [(&str, &str, u32); 4] = [
    ("Kiosk am Markt", "Marktplatz", 240),
    ("Packstation 142", "Bahnhofstraße", 650),
    ("Blumen & Pakete", "Lindenallee", 1_380),
    (CLOSED, "Am Hafen", 2_900),
];
/// It is listed, and fails the check of availability.
const CLOSED: &str = "Closed Corner Shop";

pub(super) async fn search(uri: Uri) -> Result<Response, Refusal> {
    let required = |name| parameter(&uri, name).ok_or_else(|| Refusal::at(name, "This field is required."));
    let country = required("country_code")?;
    let carrier = required("carrier_code")?;
    let postal_code = parameter(&uri, "address_postal_code").unwrap_or_default().replace([' ', '-'], "");
    let is_known = postal_code.contains(|digit| ('1'..='9').contains(&digit));
    let nearby = |(at, (_, _, meters)): (usize, &(&str, &str, u32))| {
        let mut point =
            point(&i64::from_str_radix(&format!("{country}{postal_code}{at}"), 36).ok()?.to_string())?;
        point["distance"] = json!(meters);
        (is_known && carrier == "dhl_de").then_some(point)
    };
    let geocoding = json!({
        "status": if is_known { "matched" } else { "not_found" },
        "precision": is_known.then_some("postal_code"),
        "formatted_address": is_known.then_some(&postal_code),
    });
    let geocoding = (!postal_code.is_empty()).then_some(geocoding);
    let results = Value::from_iter(POINTS.iter().enumerate().filter_map(nearby));
    Ok(data(StatusCode::OK, json!({"results": results, "geocoding": geocoding})))
}

pub(super) async fn retrieve(Path(id): Path<String>) -> Result<Response, Refusal> {
    Ok(data(StatusCode::OK, point(&id).ok_or_else(Refusal::not_found)?))
}

pub(super) async fn check(Path(id): Path<String>) -> Result<Response, Refusal> {
    point(&id).ok_or_else(Refusal::not_found)?;
    Ok(data(StatusCode::OK, json!({"is_available": open(&id).is_some()})))
}

pub(super) fn open(id: &str) -> Option<Value> {
    point(id).filter(|point| point["name"] != CLOSED)
}

/// In base 36, an id is the country, the postal code, and the position in [`POINTS`].
fn point(id: &str) -> Option<Value> {
    let id: u64 = id.parse().ok()?;
    let (name, street, _) = POINTS.get((id % 36) as usize)?;
    let mut place = String::new();
    let mut rest = id / 36;
    while rest > 0 {
        place.insert(0, char::from_digit((rest % 36) as u32, 36)?.to_ascii_uppercase());
        rest /= 36;
    }
    let (country, postal_code) = place.split_at_checked(2).filter(|_| place.len() > 4)?;
    let is_locker = name.starts_with("Packstation");
    let range = |start: &str, end: &str| json!({"start_time": start, "end_time": end});
    let hours =
        ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"].map(|day| match day {
            _ if is_locker => (day, json!([range("00:00", "23:59")])),
            "sunday" => (day, Value::Null),
            "saturday" => (day, json!([range("09:00", "13:00")])),
            _ => (day, json!([range("08:00", "12:30"), range("14:00", "18:30")])),
        });
    Some(json!({
        "id": id, "name": name, "carrier_service_point_id": id.to_string(),
        "carrier": {"code": "dhl_de", "name": "DHL", "logo_url": null, "icon_url": null},
        "carrier_shop_type": if is_locker { "packStation" } else { "parcelShop" },
        "general_shop_type": if is_locker { "locker" } else { "servicepoint" },
        "address": {
            "street": street, "house_number": "7", "postal_code": postal_code, "city": "Musterstadt", "country_code": country,
        },
        "position": {"latitude": 52.5, "longitude": 13.4}, "contact": {"email": "", "phone": ""},
        "opening_times": Value::from_iter(hours), "is_open_tomorrow": true, "next_open_at": null, "is_expired": false,
    }))
}
