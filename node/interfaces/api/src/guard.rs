//! Routes for the guard's rules and the waiting room.

use std::net::IpAddr;

use axum::response::Response;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use shop::Code;
use shop::guard::guard;
use shopnode_api_types::guard::{GuardRuleView, GuardTestQuery, GuardTestView, GuardView};
use shopnode_gateway::{Call, ClientAddress, Problem, ReadResult};
use shopnode_operations as op;

use crate::adapter::Api;
use crate::pricing::zone::with_zone;

pub fn routes(api: &mut Api) {
    api.add(op::GetGuardRules, |call, ()| get(call));
    api.add(op::PutGuardRules, async |call, body| {
        let needs_countries = body.value.rules.iter().position(|rule| rule.country.is_some());
        if let Some(place) = needs_countries.filter(|_| !call.app.guard.knows_countries()) {
            let detail = "this node has no IP-to-country database: set `http.countries_file` on every node";
            return Err(Problem::at(Code::InvalidValue, format!("/rules/{place}/country"), detail));
        }
        let current = call.read_records(|view| Ok(guard(view)?)).await?;
        let done = call.execute(body.value.command(&current.value)?, body.fingerprint).await?;
        use_now(&call, done.index).await;
        Ok(done.no_content())
    });
    api.add(op::PutWaitingRoom, async |call, body| {
        let done = call.execute(body.value.command()?, body.fingerprint).await?;
        use_now(&call, done.index).await;
        Ok(done.no_content())
    });
    api.add(op::TestGuardRules, test);
}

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
        let start = guard.waiting_room.and_then(|room| room.start);
        Ok(GuardView {
            revision: guard.revision,
            updated_at: guard.updated_at,
            node: app.node,
            rules,
            admitted_per_minute: guard.waiting_room.map(|room| room.admitted_per_minute),
            starts_at: start.map(|start| start.at),
            one_buyer_per_ticket: guard.one_buyer_per_ticket,
            random_order: guard.random_order,
            entrants: start.map_or(0, |start| start.entrants),
        })
    });
    let response = seen.await?.answer()?;
    with_zone(&call, response).await
}

/// Loads the rules written at `index` on this node. If they are not readable yet, the node loads them within a second.
async fn use_now(call: &Call, index: u64) {
    if let Ok(set) = call.read_after(index, |view| Ok(guard(view)?)).await {
        call.app.guard.replace(&set.value);
    }
}

async fn test(call: Call, query: GuardTestQuery) -> Result<Response, Problem> {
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
            Some((
                HeaderName::try_from(name.trim()).ok()?,
                HeaderValue::from_bytes(value.trim().as_bytes()).ok()?,
            ))
        });
        let (name, value) =
            named.ok_or_else(|| invalid("header: expected a name and a value, such as `User-Agent: bot`"))?;
        headers.insert(name, value);
    }
    let app = &call.app;
    let ReadResult { value: stored, index } = call.read_records(|view| Ok(guard(view)?)).await?;
    app.guard.replace(&stored);
    let (country, rules) =
        app.guard.test(app, &method, &query.path, &headers, ClientAddress(address.to_canonical()));
    ReadResult { value: GuardTestView { country: country.map(str::to_owned), rules }, index }.answer()
}
