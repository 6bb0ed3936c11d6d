//! The calls for disputes.
//!
//! Source: <https://docs.stripe.com/api/disputes/list>.

use shop::payment::Dispute;

use super::client::{Client, Fields, path_id};
use super::failure::{malformed, read_answer};
use super::objects::{DisputeObject, List};
use super::pages;
use crate::payment::{CallError, ListSince, Listed, ObservedDispute, Retrieve, Source};

pub(super) async fn list(client: &Client, request: &ListSince) -> Result<Listed<ObservedDispute>, CallError> {
    pages::since(client, "/v1/disputes", request, |object: DisputeObject, _| object.observed()).await
}

/// A payment has few disputes, so they fit on the first page.
pub(super) async fn of_payment(client: &Client, request: &Retrieve) -> Result<Vec<Dispute>, CallError> {
    let id = path_id(&request.provider_id)?;
    let query: Fields = vec![("payment_intent", id.to_owned())];
    let answer = client.get("/v1/disputes", &query, request.traceparent.as_deref()).await?;
    // Refunds must work with a key that may not read disputes, and with a compatible server that has none.
    if matches!(answer.status, 400 | 403 | 404) {
        return Ok(Vec::new());
    }
    let page: List<DisputeObject> = read_answer(answer, &Source::Poll)?.or_not_done()?;
    let mut disputes = Vec::new();
    for object in page.data {
        let seen = object.observed().map_err(|error| malformed(&error))?;
        disputes.extend((seen.provider_id.as_deref() == Some(id)).then_some(seen.dispute));
    }
    Ok(disputes)
}

pub(super) async fn retrieve(client: &Client, request: &Retrieve) -> Result<ObservedDispute, CallError> {
    let path = format!("/v1/disputes/{}", path_id(&request.provider_id)?);
    let answer = client.get(&path, &Fields::new(), request.traceparent.as_deref()).await?;
    let object: DisputeObject = read_answer(answer, &Source::Poll)?.or_not_done()?;
    object.observed().map_err(|error| malformed(&error))
}
