//! The calls for disputes.
//!
//! Source: <https://docs.stripe.com/api/disputes/list>.

use super::client::{Client, Fields, path_id};
use super::failure::{malformed, read_answer};
use super::objects::DisputeObject;
use super::pages;
use crate::payment::{CallError, ListSince, Listed, ObservedDispute, Retrieve, Source};

pub(super) async fn list(client: &Client, request: &ListSince) -> Result<Listed<ObservedDispute>, CallError> {
    pages::since(client, "/v1/disputes", request, |object: DisputeObject, _| object.observed()).await
}

pub(super) async fn retrieve(client: &Client, request: &Retrieve) -> Result<ObservedDispute, CallError> {
    let path = format!("/v1/disputes/{}", path_id(&request.provider_id)?);
    let answer = client.get(&path, &Fields::new(), request.traceparent.as_deref()).await?;
    let object: DisputeObject = read_answer(answer, &Source::Poll)?.or_not_done()?;
    object.observed().map_err(|error| malformed(&error))
}
