//! The carriers' services as the options of one field: `CONNECTION home CODE`, or `CONNECTION point CODE`.

use std::time::Duration;

use futures::future::join_all;
use serde_json::{Value, json};
use shop::pricing::shipping::{CarrierService, ShippingMethod, ShippingTable};
use shop::providers::Connection;
use shop::{Code, detail};
use shopnode_api_types::label::{CarrierServiceView, CarrierServicesQuery};
use shopnode_app::labels::list_services;
use shopnode_gateway::{Call, Problem};

use crate::kit::keyed;

/// Prices must stay editable while a carrier is down.
const DEADLINE: Duration = Duration::from_secs(4);

pub fn write(CarrierService { connection, code, needs_point }: &CarrierService) -> String {
    format!("{connection} {} {code}", if *needs_point { "point" } else { "home" })
}

pub fn read(value: &str) -> Value {
    let mut parts = value.splitn(3, ' ');
    let connection = parts.next();
    let way = parts.next();
    let code = parts.next();
    json!({"connection": connection, "code": code, "needs_point": way == Some("point")})
}

/// Returns the connected carriers, and their services. Those that the table has are options even if no carrier lists them.
pub async fn content(call: &Call, table: &ShippingTable) -> Result<Value, Problem> {
    let connected = Vec::from_iter(call.app.connected().iter().filter(|it| it.shipping.is_some()).cloned());
    let asked = Vec::from_iter(connected.iter().map(|connection| services(call, connection)));
    let listed = join_all(asked).await;
    let mut carriers = Vec::new();
    let mut options = Vec::new();
    for (Connection { name, title, is_offered, .. }, listed) in connected.iter().zip(listed) {
        let wrong = listed.as_ref().err().map(|problem| keyed(problem.detail()));
        carriers.push(json!({"name": name, "title": title, "offered": is_offered, "wrong": wrong}));
        for CarrierServiceView { code, name: label, needs_point, .. } in listed.unwrap_or_default() {
            let value = write(&CarrierService { connection: name.clone(), code, needs_point });
            options.push((value, format!("{title}: {label}"), needs_point));
        }
    }
    for service in table.methods.iter().filter_map(|method| method.service.as_ref()) {
        let value = write(service);
        if options.iter().all(|(known, ..)| *known != value) {
            options.push((value, format!("{}: {}", service.connection, service.code), service.needs_point));
        }
    }
    let theme_lacks_points = table.methods.iter().any(ShippingMethod::needs_point)
        && call.app.read_now(|view| Ok(call.app.themes.live(view)?))?.value.lacks_pickup_points;
    Ok(json!({"connected": carriers, "services": options, "theme_lacks_points": theme_lacks_points}))
}

async fn services(call: &Call, connection: &Connection) -> Result<Vec<CarrierServiceView>, Problem> {
    let query = CarrierServicesQuery { connection: connection.name.to_string(), country: None };
    let late =
        |_| Problem::new(Code::CarrierUnavailable, detail!("the carrier did not list its services in time"));
    tokio::time::timeout(DEADLINE, list_services(call, query)).await.map_err(late)?
}
