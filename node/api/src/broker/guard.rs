//! Routes for the guard's rules and the waiting room.

use std::net::IpAddr;

use axum::response::Response;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use shop::Code;
use shop::guard::guard;
use shop::user::Scope;
use shopnode_api_types::guard::{
    GuardInput, GuardRuleView, GuardTestQuery, GuardTestView, GuardView, WaitingRoomInput,
};
use shopnode_gateway::{Call, ClientAddress, Json, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(get), Policy::staff(Scope::SettingsWrite))
        .add(routes!(put), Policy::staff(Scope::SettingsWrite))
        .add(routes!(test), Policy::staff(Scope::SettingsWrite))
        .add(routes!(put_waiting_room), Policy::staff(Scope::SettingsWrite))
}

/// Returns the guard rules and the number of requests that each has rejected on this node.
#[utoipa::path(
    get, path = "/admin/v1/guard/rules", tag = "settings", operation_id = "get_guard_rules",
    responses((status = 200, description = "The rules", body = GuardView))
)]
async fn get(call: Call) -> Result<Response, Problem> {
    let app = call.app.clone();
    let seen = call.read_records(|view| {
        let guard = guard(view)?;
        app.guard.replace(&guard);
        let rules = guard.rules.into_iter().map(|rule| {
            let refused_last_hour = app.guard.refused_last_hour(&rule);
            GuardRuleView { rule, refused_last_hour }
        });
        let rules = rules.collect();
        Ok(GuardView {
            revision: guard.revision,
            updated_at: guard.updated_at,
            node: app.node,
            rules,
            admitted_per_minute: guard.waiting_room.map(|room| room.admitted_per_minute),
        })
    });
    seen.await?.answer()
}

/// Replaces the guard rules.
///
/// The new rules take effect on every node within a second.
#[utoipa::path(
    put, path = "/admin/v1/guard/rules", tag = "settings", operation_id = "put_guard_rules",
    request_body = GuardInput,
    responses((status = 204, description = "The rules were replaced"))
)]
async fn put(call: Call, body: Json<GuardInput>) -> Result<Response, Problem> {
    let needs_countries = body.value.rules.iter().position(|rule| rule.country.is_some());
    if let Some(place) = needs_countries.filter(|_| !call.app.guard.knows_countries()) {
        let detail = "this node has no IP-to-country database: set `http.countries_file` on every node";
        return Err(Problem::at(Code::InvalidValue, format!("/rules/{place}/country"), detail));
    }
    let current = call.read_records(|view| Ok(guard(view)?)).await?;
    let done = call.execute(body.value.command(&current.value)?, body.fingerprint).await?;
    use_now(&call, done.index).await;
    Ok(done.no_content())
}

/// Opens the waiting room, changes how many visitors it admits, or closes it.
#[utoipa::path(
    put, path = "/admin/v1/guard/waiting-room", tag = "settings", operation_id = "put_waiting_room",
    request_body = WaitingRoomInput,
    responses((status = 204, description = "The change takes effect on every node within a second"))
)]
async fn put_waiting_room(call: Call, body: Json<WaitingRoomInput>) -> Result<Response, Problem> {
    let done = call.execute(body.value.command()?, body.fingerprint).await?;
    use_now(&call, done.index).await;
    Ok(done.no_content())
}

/// Loads the rules written at `index` on this node. If they are not readable yet, the node loads them within a second.
async fn use_now(call: &Call, index: u64) {
    if let Ok(set) = call.read_after(index, |view| Ok(guard(view)?)).await {
        call.app.guard.replace(&set.value);
    }
}

/// Returns the guard rules that match a request.
///
/// This is a dry run: nothing is sent, rejected or counted.
#[utoipa::path(
    get, path = "/admin/v1/guard/test", tag = "settings", operation_id = "test_guard_rules",
    params(GuardTestQuery),
    responses((status = 200, description = "The matching rules, in order", body = GuardTestView))
)]
async fn test(call: Call, Query(query): Query<GuardTestQuery>) -> Result<Response, Problem> {
    let invalid = |detail: &str| Problem::new(Code::InvalidParameter, detail);
    let method = Method::from_bytes(query.method.as_bytes())
        .map_err(|_| invalid("method: expected an HTTP method, such as GET"))?;
    let address = query
        .address
        .parse::<IpAddr>()
        .map_err(|_| invalid("address: expected an IP address, such as 203.0.113.9"))?;
    let mut headers = HeaderMap::new();
    if let Some(field) = &query.header {
        let named = field.split_once(':').and_then(|(name, value)| {
            Some((HeaderName::try_from(name.trim()).ok()?, HeaderValue::try_from(value.trim()).ok()?))
        });
        let (name, value) =
            named.ok_or_else(|| invalid("header: expected a name and a value, such as `User-Agent: bot`"))?;
        headers.insert(name, value);
    }
    let app = call.app.clone();
    let seen = call.read_records(|view| {
        app.guard.replace(&guard(view)?);
        let (country, rules) =
            app.guard.test(&method, &query.path, &headers, ClientAddress(address.to_canonical()));
        Ok(GuardTestView { country: country.map(str::to_owned), rules })
    });
    seen.await?.answer()
}
