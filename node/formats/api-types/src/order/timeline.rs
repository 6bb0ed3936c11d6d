use serde::{Deserialize, Serialize};
use shop::ids::RequestId;
use shop::order::queries::Step;
use shop::time::Timestamp;
use utoipa::ToSchema;

use crate::CloudEvent;
use crate::email::NotificationView;
use crate::sms::SmsView;

/// A step of an order's history: the effects of one command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TimelineStepView {
    /// The index of the log entry that caused the step.
    pub index: u64,
    pub at: Timestamp,
    /// The principal: `system`, `guest`, `worker`, `provider`, or the id of a client, an API key or a customer.
    pub actor: String,
    /// The name of the staff member, client or API key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor_name: Option<String>,
    pub request_id: RequestId,
    /// The trace id of the command, for `GET /admin/v1/traces/{id}`.
    #[serde(default)]
    pub trace_id: Option<String>,
    pub events: Vec<CloudEvent>,
    /// The emails that these events triggered, each with its current status.
    #[serde(default)]
    #[schema(required)]
    pub notifications: Vec<NotificationView>,
    /// The SMS messages that these events triggered.
    #[serde(default)]
    #[schema(required)]
    pub sms: Vec<SmsView>,
}

impl TimelineStepView {
    /// Makes the view of a step in a store.
    pub fn of(store: u32, step: &Step) -> Self {
        Self {
            index: step.index,
            at: step.at,
            actor: step.actor.to_string(),
            actor_name: None,
            request_id: step.request,
            trace_id: step.events.first().and_then(|event| event.trace).map(|trace| trace.id_text()),
            events: step.events.iter().map(|recorded| CloudEvent::of(store, recorded)).collect(),
            notifications: step.mails.iter().map(|(seq, mail)| (*seq, mail).into()).collect(),
            sms: step.texts.iter().map(|(seq, text)| (*seq, text).into()).collect(),
        }
    }
}
