//! The calls for webhook endpoints.
//!
//! Source: <https://docs.stripe.com/api/webhook_endpoints>.

use secrecy::SecretString;
use serde::Deserialize;
use serde_json::Value;

use super::client::{Fields, path_id};
use super::failure::read_answer;
use super::objects::List;
use super::{API_VERSION, Stripe};
use crate::payment::{CallError, Source};

/// The events that the shop needs. Stripe accepts only full names.
pub const EVENTS: &[&str] = &[
    "checkout.session.completed",
    "checkout.session.expired",
    "checkout.session.async_payment_succeeded",
    "checkout.session.async_payment_failed",
    "payment_intent.succeeded",
    "payment_intent.amount_capturable_updated",
    "payment_intent.processing",
    "payment_intent.requires_action",
    "payment_intent.payment_failed",
    "payment_intent.canceled",
    "refund.created",
    "refund.updated",
    "refund.failed",
    "charge.refunded",
    "charge.dispute.created",
    "charge.dispute.updated",
    "charge.dispute.closed",
];
const ENDPOINTS: &str = "/v1/webhook_endpoints";
const CREATOR: &str = "shopnode";

#[derive(Deserialize)]
pub struct Endpoint {
    pub id: String,
    url: String,
    #[serde(default)]
    metadata: Value,
}

impl Endpoint {
    /// Returns whether the shop has created it.
    pub fn is_own(&self) -> bool {
        self.metadata["created_by"] == CREATOR
    }
}

#[derive(Deserialize)]
struct Created {
    id: String,
    secret: String,
}

impl Stripe {
    /// Returns the endpoints with this URL. An account has at most 16, so one page has them all.
    pub async fn endpoints(&self, url: &str) -> Result<Vec<Endpoint>, CallError> {
        let query: Fields = vec![("limit", "100".to_owned())];
        let answer = self.client.get(ENDPOINTS, &query, None).await?;
        let list: List<Endpoint> = read_answer(answer, &Source::Poll)?.or_not_done()?;
        Ok(list.data.into_iter().filter(|endpoint| endpoint.url == url).collect())
    }

    /// Returns the new endpoint's id and its signing secret, which the API never shows again.
    pub async fn create_endpoint(&self, url: &str) -> Result<(String, SecretString), CallError> {
        let mut fields = vec![("url", url), ("api_version", API_VERSION), ("metadata[created_by]", CREATOR)];
        fields.extend(EVENTS.iter().map(|event| ("enabled_events[]", *event)));
        let form =
            Vec::from_iter(fields.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())));
        let created: Created =
            read_answer(self.client.ask(ENDPOINTS, &form).await?, &Source::Answer)?.or_not_done()?;
        Ok((created.id, created.secret.into()))
    }

    pub async fn delete_endpoint(&self, id: &str) -> Result<(), CallError> {
        let answer = self.client.delete(&format!("{ENDPOINTS}/{}", path_id(id)?)).await?;
        read_answer::<Value>(answer, &Source::Answer)?.or_not_done().map(drop)
    }
}
