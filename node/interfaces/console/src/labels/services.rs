//! The choice of a carrier's service in a form. Its value is `CONNECTION/CODE`.

use std::time::Duration;

use futures::future::join_all;
use serde_json::{Value, json};
use shop::providers::Connection;
use shopnode_api_types::label::{CarrierServicesQuery, LabelInput};
use shopnode_app::labels::list_services;
use shopnode_gateway::Problem;

use crate::kit::{Page, keyed, malformed};

/// A form also works without the list, with the service of the shipping method.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the carriers that are switched on, with their services to a country or to any.
pub(super) async fn carriers(page: &Page, country: Option<&str>) -> Vec<Value> {
    let connected = page.call.app.connected();
    let mut calls = Vec::new();
    for connection in connected.iter().filter(|it| it.is_offered && it.shipping.is_some()) {
        calls.push(carrier(page, connection, country));
    }
    join_all(calls).await
}

async fn carrier(page: &Page, connection: &Connection, country: Option<&str>) -> Value {
    let query =
        CarrierServicesQuery { connection: connection.name.to_string(), country: country.map(str::to_owned) };
    let listed = tokio::time::timeout(TIMEOUT, list_services(&page.call, query)).await.ok().transpose();
    json!({
        "name": connection.name,
        "title": connection.title,
        "is_test": !connection.account.is_live,
        "rules": connection.shipping,
        "error": listed.as_ref().err().map(|problem| keyed(problem.detail())),
        "services": listed.ok().flatten(),
    })
}

/// Splits a form's `service` into the carrier and the code.
pub(super) fn with_service(input: LabelInput) -> Result<LabelInput, Problem> {
    let Some((connection, code)) = input.service.as_deref().and_then(|it| it.split_once('/')) else {
        return Ok(input);
    };
    let connection = Some(connection.parse().map_err(|_| malformed())?);
    Ok(LabelInput { connection, service: Some(code.to_owned()), ..input })
}
