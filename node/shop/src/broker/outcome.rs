use serde::{Deserialize, Serialize};

use crate::broker::Topic;
use crate::ids::{JobId, WebhookId};
use crate::settings::Settings;

/// The outcomes of this slice's commands. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The epoch of the new lease.
    Lease(u64),
    Topic {
        name: String,
        topic: Topic,
    },
    /// The sequence number of the event.
    Published {
        seq: u64,
    },
    /// The group's epoch after a change of its membership.
    Membership {
        epoch: u64,
    },
    Settings(Settings),
    Job {
        id: JobId,
    },
    /// The result of a trim. `more` says that more can be removed now: send the command again.
    Trimmed {
        removed: u32,
        more: bool,
    },
    Webhook {
        id: WebhookId,
    },
}

impl From<Outcome> for crate::Outcome {
    fn from(outcome: Outcome) -> Self {
        Self::Broker(outcome)
    }
}
