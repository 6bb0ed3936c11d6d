use serde::{Deserialize, Serialize};

use crate::ids::OrderId;
use crate::outbox::{Position, Record};
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

table!(
    /// One SMS message per event that calls for one, under the event's sequence number.
    Messages: u64 => Message,
    audit: Whole(|key| format!("sms/{key}")), secrets: None, files: None, personal: None;

    /// Messages that are to be sent or looked up, by the time at which that is due: the worker's queue.
    MessagesDue: (Timestamp, u64) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// All messages by status, oldest first.
    MessagesByStatus: (u8, u64) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// The last event from which SMS messages were derived.
    Cursor: () => Position,
    audit: None, secrets: None, files: None, personal: None;
);

/// The subject of an SMS message. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    /// The fulfilment with this ordinal of the order was shipped.
    Shipped(u8),
}

impl Kind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Shipped(_) => "order_shipped",
        }
    }
}

/// An SMS message that is to be sent, or that has ended. The worker reads the phone number from the order
/// when it sends the message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub kind: Kind,
    pub order: OrderId,
    pub created_at: Timestamp,
    /// The number of finished tries.
    pub tries: u32,
    pub state: State,
}

storage::versioned!(Message, 1);

impl Record for Message {
    const NAME: &'static str = "SMS message";
    type Table = Messages;
    type Due = MessagesDue;
    type ByStatus = MessagesByStatus;

    fn status_key(&self) -> u8 {
        self.state.status().key()
    }

    fn due_at(&self) -> Option<Timestamp> {
        self.state.due_at()
    }

    fn ended_at(&self) -> Option<Timestamp> {
        self.state.ended_at()
    }

    fn retried(&self, now: Timestamp) -> Result<Self, &'static str> {
        let state = State::Pending { since: now, next_at: now };
        match self.state {
            State::Failed { .. } => Ok(Self { tries: 0, state, ..*self }),
            State::Pending { .. } => Err("is still pending"),
            State::Sending { .. } => Err("may have been sent: its status is being checked"),
            State::Sent { .. } => Err("was already sent"),
        }
    }
}

/// The state of an SMS message: `pending → sending → sent | failed`. It returns from `sending` to `pending`
/// if the provider provably did not accept the message, and from `failed` if staff retry it. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// The message is to be sent, for the first time or again.
    Pending { since: Timestamp, next_at: Timestamp },
    /// The message may have been sent. `attempt` is the index of the log entry that began the try. A report
    /// with an earlier `attempt` does not concern this try.
    Sending { attempt: u64, since: Timestamp, look_up_at: Timestamp, look_ups: u32 },
    /// The provider accepted the message.
    Sent { at: Timestamp },
    /// The message was not sent, and is not tried again. The reason is a code or a phrase of the shop's,
    /// never a phone number.
    Failed { at: Timestamp, reason: String },
}

impl State {
    pub fn status(&self) -> Status {
        match self {
            Self::Pending { .. } => Status::Pending,
            Self::Sending { .. } => Status::Sending,
            Self::Sent { .. } => Status::Sent,
            Self::Failed { .. } => Status::Failed,
        }
    }

    /// Returns when the worker has to send the message or look it up.
    pub fn due_at(&self) -> Option<Timestamp> {
        match self {
            Self::Pending { next_at: at, .. } | Self::Sending { look_up_at: at, .. } => Some(*at),
            Self::Sent { .. } | Self::Failed { .. } => None,
        }
    }

    /// Returns when the message ended.
    pub fn ended_at(&self) -> Option<Timestamp> {
        match self {
            Self::Sent { at } | Self::Failed { at, .. } => Some(*at),
            Self::Pending { .. } | Self::Sending { .. } => None,
        }
    }
}

/// The status of an SMS message, without its time and reason. Stored in keys only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = SmsStatus)]
pub enum Status {
    Pending,
    /// The message may have been sent. The worker is checking its status with the provider.
    Sending,
    Sent,
    Failed,
}

impl Status {
    /// Returns the status as it stands in keys.
    pub const fn key(self) -> u8 {
        match self {
            Self::Pending => 0,
            Self::Sending => 1,
            Self::Sent => 2,
            Self::Failed => 3,
        }
    }
}
