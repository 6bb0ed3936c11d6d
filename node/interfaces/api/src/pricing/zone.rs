//! The shop's time zone in the routes for rules.

use axum::response::Response;
use http::HeaderValue;
use serde::de::DeserializeOwned;
use serde_json::Value;
use shop::settings::settings;
use shopnode_api_types::from_body;
use shopnode_api_types::pricing::{ShopZone, TIME_ZONE};
use shopnode_gateway::{Call, Problem};

/// Adds `Shopnode-Time-Zone` to the response to a read, if the shop has set a zone.
pub(crate) async fn with_zone(call: &Call, mut response: Response) -> Result<Response, Problem> {
    // The read has already waited until this node is fresh enough.
    let name = call.app.read_local(|view| Ok(settings(view)?.time_zone)).await?.value;
    if let Some(name) = name.and_then(|name| HeaderValue::from_str(&name).ok()) {
        response.headers_mut().insert(TIME_ZONE, name);
    }
    Ok(response)
}

/// Reads a body whose times may lack an offset if the shop has set a zone. A body that is valid as it is never depends on
/// the setting.
pub(super) async fn read_in_zone<T: DeserializeOwned>(call: &Call, mut body: Value) -> Result<T, Problem> {
    let rejection = match from_body(&body) {
        Ok(value) => return Ok(value),
        Err(rejection) => rejection,
    };
    let name = call.read_records(|view| Ok(settings(view)?.time_zone)).await?.value;
    name.as_deref().and_then(ShopZone::named).ok_or(rejection)?.complete(&mut body);
    Ok(from_body(&body)?)
}
