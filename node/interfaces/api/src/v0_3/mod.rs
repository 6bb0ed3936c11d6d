//! Serves programs that were written for 0.3.0. Handlers know only today's API: this module converts their input and output.
//!
//! 0.4.0 added to closed objects and enums. No later release does (`tests/released/growth.py`), so none needs such a module.

mod changes;
mod keep;

use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::{FromRequest, Request};
use axum::response::Response;
use http::header::{CONTENT_LENGTH, CONTENT_TYPE, ETAG, IF_MATCH, IF_NONE_MATCH};
use http::{Method, StatusCode};
use serde_json::Value;
use shop::Code;
use shop::ids::OrderId;
use shop::order::queries;
use shopnode_api_types::Reference;
use shopnode_app::names::{Place, resolve};
use shopnode_gateway::{Call, Json, Problem, forbid_caching};
use shopnode_operations::input::InputKind;
use shopnode_operations::schema::{AddSchema, JSON};
use shopnode_operations::{self as op, Operation};

use self::changes::{NO_STREET, Schema};
use crate::adapter::{Endpoint, Received};

/// How often a write without `If-Match` starts again because somebody else wrote in between.
const RETRIES: u32 = 3;

pub(crate) async fn serve(endpoint: &Endpoint, received: Received) -> Result<Response, Problem> {
    let description = endpoint.description;
    let may_erase = received.call.method == Method::PATCH || keep::stored_form(description.name).is_some();
    let body = description.inputs.iter().find_map(|input| match input.kind {
        InputKind::Body(schema) if may_erase => Some(schema),
        _ => None,
    });
    let response = match body {
        Some(schema) => write(endpoint, received, Schema::of(schema)).await?,
        None => (endpoint.handler)(received).await?,
    };
    let status = response.status();
    let declared = description.responses.iter().filter(|declared| declared.status == status);
    match declared.flat_map(|declared| declared.bodies).find(|(_, media)| *media == JSON) {
        Some(&(schema, _)) => convert(response, schema).await,
        None => Ok(response),
    }
}

async fn convert(response: Response, schema: AddSchema) -> Result<Response, Problem> {
    let is_json = response.headers().get(CONTENT_TYPE).is_some_and(|media| media == JSON[0]);
    if !is_json || response.body().size_hint().exact().is_none() {
        return Ok(response);
    }
    let (mut parts, body) = response.into_parts();
    let mut value = parse(body).await?;
    let converted = tokio::task::spawn_blocking(move || {
        Schema::of(schema).downgrade(&mut value);
        value.to_string()
    });
    parts.headers.remove(CONTENT_LENGTH);
    // The version may come from the client's setting, which no cache can see.
    forbid_caching(&mut parts.headers);
    Ok(Response::from_parts(parts, converted.await.map_err(failed)?.into()))
}

/// Adds what the client cannot know to its request, and calls the handler.
async fn write(endpoint: &Endpoint, received: Received, schema: Schema) -> Result<Response, Problem> {
    let Received { call, ids, request, .. } = received;
    let mut body = Json::<Value>::from_request(request, &call.app).await?;
    if call.method == Method::PATCH {
        schema.narrow_nulls(&mut body.value);
    }
    if endpoint.description.name == op::CorrectOrderContact::DESCRIPTION.name
        && let Some(street) =
            body.value.pointer_mut("/shipping_address/line1").filter(|street| **street == NO_STREET)
        && let Some(order) = ids.as_slice().first().and_then(|name| name.parse().ok())
        && lacks_street(&call, order).await?
    {
        *street = "".into();
    }
    let Some((read, stored_form)) = endpoint.read.as_ref().zip(keep::stored_form(endpoint.description.name))
    else {
        return (endpoint.handler)(Received::with_body(call, ids, &body)).await;
    };
    let reader = call.without_header(IF_MATCH).without_header(IF_NONE_MATCH).linearizable();
    let is_unconditional = call.headers.get(IF_MATCH).is_none_or(|tag| tag == "*");
    let mut retries = if is_unconditional { RETRIES } else { 0 };
    loop {
        let (current, stored) =
            read(Received::new(reader.clone(), ids.clone(), Request::default())).await?.into_parts();
        let stored = stored_form(parse(stored).await?);
        let mut known = stored.clone();
        schema.downgrade(&mut known);
        let mut completed = Json { value: body.value.clone(), fingerprint: body.fingerprint };
        keep::restore("", &mut completed.value, &stored, &known)?;
        let writer = match current.headers.get(ETAG) {
            Some(tag) if is_unconditional => call.with_header(IF_MATCH, tag.clone()),
            _ => call.clone(),
        };
        match (endpoint.handler)(Received::with_body(writer, ids.clone(), &completed)).await {
            Err(problem) if problem.status() == StatusCode::PRECONDITION_FAILED && retries > 0 => {
                retries -= 1
            }
            result => return result,
        }
    }
}

async fn lacks_street(call: &Call, order: Reference<OrderId>) -> Result<bool, Problem> {
    let id = resolve(call, order, Place::Path).await?;
    let order = call.read_records(|view| Ok(queries::get(view, id)?)).await?.value;
    let address = order.and_then(|order| order.personal?.into_inner().shipping_address);
    Ok(address.is_some_and(|address| address.line1.is_empty()))
}

/// Parses a handler's response, which is in memory already.
async fn parse(body: Body) -> Result<Value, Problem> {
    serde_json::from_slice(&to_bytes(body, usize::MAX).await.map_err(failed)?).map_err(failed)
}

fn failed(error: impl std::fmt::Display) -> Problem {
    tracing::error!(%error, "a response cannot be converted to version 0.3");
    Problem::new(Code::Internal, "the response cannot be converted to version 0.3")
}
