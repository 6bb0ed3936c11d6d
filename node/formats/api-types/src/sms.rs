use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::rejection::Rejection;
use shop::sms::{Message, State, Status};
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit};

/// The query of `GET /admin/v1/sms`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct SmsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Only messages with this status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
}

impl SmsQuery {
    /// Returns the arguments of [`list`](shop::sms::queries::list): status, `before`, limit.
    pub fn read(&self) -> Result<(Option<Status>, Option<u64>, usize), Rejection> {
        let before = self.cursor.as_ref().map(Cursor::key).transpose()?;
        Ok((self.status, before, self.limit.unwrap_or_default().get()))
    }
}

/// An SMS message, as the admin API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SmsView {
    /// The message's id: the sequence number of the event that caused it.
    pub cause_seq: u64,
    /// `order_shipped`.
    pub kind: String,
    pub order_id: OrderId,
    pub status: Status,
    pub tries: u32,
    pub created_at: Timestamp,
    /// If the status is `pending`, the time of the next attempt. If it is `sending`, the time of the next
    /// status check. Otherwise, when the message was sent or failed.
    pub at: Timestamp,
    /// The reason for a failure.
    pub reason: Option<String>,
}

impl From<(u64, &Message)> for SmsView {
    fn from((seq, message): (u64, &Message)) -> Self {
        let (at, reason) = match &message.state {
            State::Pending { next_at: at, .. }
            | State::Sending { look_up_at: at, .. }
            | State::Sent { at } => (*at, None),
            State::Failed { at, reason } => (*at, Some(reason.clone())),
        };
        Self {
            cause_seq: seq,
            kind: message.kind.as_str().to_owned(),
            order_id: message.order,
            status: message.state.status(),
            tries: message.tries,
            created_at: message.created_at,
            at,
            reason,
        }
    }
}
